/** What a node knows of a service's `[track#N]` checks, and which role it has announced. */

import type {Role} from '../config/options/role-commands.ts';
import type {TrackCheck} from '../config/options/track-checks.ts';

/** A command that the daemon was asked to run. After `untilMs` its result counts as lost. */
export interface Run {
  readonly id: number;
  readonly untilMs: number;
}

export interface CheckRuntime {
  /** Why the check counts as failed. Null if it counts as passed, undefined before a verdict. */
  fault: string | null | undefined;
  /** How many results in a row have contradicted the verdict. */
  against: number;
  sinceMs: number;
  nextMs: number;
  run: Run | null;
}

export interface TrackingRuntime {
  /** By the name of the section. */
  readonly checks: Map<string, CheckRuntime>;
  /** The role whose command ran last. Null until this daemon has seen one. */
  role: Role | 'active' | null;
  roleRun: (Run & {readonly name: string}) | null;
  runs: number;
}

export function createTracking(): TrackingRuntime {
  return {checks: new Map(), role: null, roleRun: null, runs: 0};
}

interface Tracked {
  readonly config: {readonly trackChecks?: readonly TrackCheck[] | undefined};
  readonly tracking: TrackingRuntime;
}

/** `any`: all checks count. `required`: only those that the service must not run without. */
type Which = 'any' | 'required';

function findCheck(
  {config, tracking}: Tracked,
  which: Which,
  is: (fault: CheckRuntime['fault']) => boolean,
): TrackCheck | undefined {
  return config.trackChecks?.find(
    ({id, required}) => (required || which === 'any') && is(tracking.checks.get(id)?.fault),
  );
}

/** Names the first check that counts as failed on this node. Null if none does. */
export function trackFault(service: Tracked, which: Which): string | null {
  const id = findCheck(service, which, (fault) => typeof fault === 'string')?.id;
  return id === undefined ? null : `${id} fails: ${service.tracking.checks.get(id)!.fault}`;
}

/** The first check that has no verdict yet. Null if all have one. */
export function unansweredCheck(service: Tracked, which: Which): string | null {
  return findCheck(service, which, (fault) => fault === undefined)?.id ?? null;
}
