/**
 * Holds the results of a service's `[track#N]` checks, and the state of its role commands. A track
 * check runs on every node and tests whether that node is fit for the service, like a
 * `track_script` in keepalived. A role command, such as `on_passive`, runs when the node's role for
 * the service changes.
 */

import type {Role} from '../config/options/role-commands.ts';
import type {TrackCheck} from '../config/options/track-checks.ts';

/** A command that the daemon was asked to run. After `untilMs` its result counts as lost. */
export interface Run {
  readonly id: number;
  readonly untilMs: number;
}

/** The state of one track check. Its verdict changes after enough contrary results in a row. */
export interface CheckRuntime {
  /**
   * Why the check counts as failed. Null if it counts as passed, and undefined if there is no
   * verdict yet.
   */
  fault: string | null | undefined;
  /** How many results in a row have contradicted the current verdict. */
  against: number;
  sinceMs: number;
  nextMs: number;
  run: Run | null;
}

/** The track checks and role commands of one service. */
export interface TrackingRuntime {
  /** The state of each check, by the name of its section. */
  readonly checks: Map<string, CheckRuntime>;
  /** The role whose command ran last. Null until this daemon has determined a role. */
  role: Role | 'active' | null;
  /** The role command that is running, or null. */
  roleRun: (Run & {readonly name: string}) | null;
  /** Counts the commands that were started, in order to give each an id. */
  runs: number;
}

/** Returns the initial state, in which no check has a verdict. */
export function createTracking(): TrackingRuntime {
  return {checks: new Map(), role: null, roleRun: null, runs: 0};
}

interface Tracked {
  readonly config: {readonly trackChecks?: readonly TrackCheck[] | undefined};
  readonly tracking: TrackingRuntime;
}

/**
 * Selects the checks to consider: all of them (`any`), or only those without which the service must
 * not run (`required`).
 */
type Which = 'any' | 'required';

/** Returns the first of the selected checks whose `fault` satisfies the predicate `is`. */
function findCheck(
  {config, tracking}: Tracked,
  which: Which,
  is: (fault: CheckRuntime['fault']) => boolean,
): TrackCheck | undefined {
  return config.trackChecks?.find(
    ({id, required}) => (required || which === 'any') && is(tracking.checks.get(id)?.fault),
  );
}

/**
 * Returns a message about the first check that counts as failed on this node, or null if none does.
 */
export function trackFault(service: Tracked, which: Which): string | null {
  const id = findCheck(service, which, (fault) => typeof fault === 'string')?.id;
  return id === undefined ? null : `${id} fails: ${service.tracking.checks.get(id)!.fault}`;
}

/** Returns the name of the first check that has no verdict yet, or null if all have one. */
export function unansweredCheck(service: Tracked, which: Which): string | null {
  return findCheck(service, which, (fault) => fault === undefined)?.id ?? null;
}
