/**
 * Holds the readiness of each node for one service. A passive node regularly checks whether it
 * could take the service over, for example whether the disks are visible, and reports the result in
 * its heartbeats.
 *
 * The result of a check is a `word`, such as `ready`, `not-ready` or `unknown`. A `ReadinessReport`
 * is the summary of a node's results that its heartbeats carry.
 */

import type {NodeName, ResourceId} from '../base/common/ids.ts';
import {canBlockSwitchover, readinessReportOf, weakestOf} from '../base/common/readiness.ts';
import type {AgedCheck, Check, ReadinessReport, Transfers} from '../base/common/readiness.ts';
import type {Bid, Roles} from '../replica/roles.ts';

/** The readiness checks of one service on this node, and the peers' results. */
export interface ReadyRuntime {
  /** The last check result of each resource since the service was last started or stopped. */
  readonly answers: Map<string, Answered>;
  /** The check that is running. */
  asked: Question | null;
  /** When all resources are checked next. */
  dueMs: number;
  /** How many checks in a row have found a fault. */
  faultCount: number;
  /**
   * The situation in which the results were obtained: how many starts and stops had begun here,
   * which node ran the service, and the configuration. If it changes, a new check is due.
   */
  about: {readonly planCount: number; readonly runner: NodeName | null; readonly config: object};
  /** How many freezes and drains had ended when a check was last scheduled for that reason. */
  lifts: number;
  /** When the last complete check began. */
  beganMs: number;
  /** Since when another node has been requesting a new check. Null if none does. */
  wantedMs: number | null;
  /** True while this node requests a new check from the other nodes. */
  asks: boolean;
  /**
   * The progress of the replication transfers for which a switchover waits. Null unless a
   * switchover is waiting and the service is replicated on a schedule.
   */
  transfers: Transfers | null;
  /**
   * Set if the resources were told to prepare for a likely start. `holder` is the node that is
   * about to hand the service over, if there is one, and `againMs` is when they are told again.
   */
  expected: {readonly holder?: NodeName; readonly againMs: number} | null;
  /** The readiness that our heartbeats report. */
  sent: ReadinessReport;
  /** What each other node reported last. A node that does not check has no entry. */
  readonly heard: Map<NodeName, Heard>;
  /** Set only for a service with a promotable resource, which has a primary and standbys. */
  election?: Election;
}

/** The state of choosing a standby to promote. Each node reports a bid with its score. */
export interface Election {
  /** Which node is the primary, and which is being promoted or demoted. */
  roles: Roles;
  /** The check from which the current results come. */
  measured: Question | null;
  /** The last bid of each node, including this one. */
  readonly bids: Map<NodeName, Bid>;
  /** Why this node's instance must not be promoted. Null if it may be. */
  bar: string | null;
  /** Since when this node has been waiting for the other nodes' bids. */
  waitsSinceMs: number | null;
  /**
   * The health of the local standby. `faultSinceMs` is since when its checks have found a fault.
   * `end` says why services that read from the standby must leave this node, and is null if they
   * may stay.
   */
  standby: {readonly faultSinceMs: number | null; readonly end: string | null};
}

/** The latest result of one check, and its recent history. */
export interface Answered {
  readonly check: Check;
  readonly atMs: number;
  /** The last few answers, the newest last: true for each that was `not-ready` or `unknown`. */
  readonly faults: readonly boolean[];
}

/** How many results are remembered, in order to detect a check that flaps. */
const rememberedMax = 8;

/** Returns the new result of a check, with the history from the previous result `last`. */
export function withCheckResult(last: Answered | null, check: Check, atMs: number): Answered {
  const isFault = check.word === 'not-ready' || check.word === 'unknown';
  return {check, atMs, faults: [...(last?.faults ?? []), isFault].slice(-rememberedMax)};
}

/** A check is flapping if its result has changed this often among its remembered answers. */
const changesMin = 4;

/** Counts how often a check has changed between passing and failing in its remembered answers. */
export function changesOf({faults}: Answered): number {
  return faults.filter((one, index) => index > 0 && one !== faults[index - 1]).length;
}

export const isFlapping = (answered: Answered): boolean => changesOf(answered) >= changesMin;

/** A readiness check that was requested from the resources. */
export interface Question {
  readonly sinceMs: number;
  readonly planCount: number;
  /** The resources to check, or null for all. */
  readonly only: readonly ResourceId[] | null;
  readonly roles?: Roles;
}

/** The readiness that a peer has reported. `report` is the summary from its heartbeats. */
export interface Heard {
  readonly report: ReadinessReport;
  /**
   * The checks behind the summary, with their ages at `atMs`. Empty until they have been fetched.
   */
  readonly checks: readonly AgedCheck[];
  readonly atMs: number;
}

/** Returns the initial state, in which a check is due at once. */
export function createReady(): ReadyRuntime {
  return {
    answers: new Map(),
    asked: null,
    dueMs: 0,
    faultCount: 0,
    about: {planCount: 0, runner: null, config: {}},
    lifts: 0,
    beganMs: -Infinity,
    wantedMs: null,
    asks: false,
    transfers: null,
    expected: null,
    sent: readinessReportOf(1), // The bits that encode the word `unknown`, with no flags.
    heard: new Map(),
  };
}

/**
 * Returns the checks that a peer has sent, with updated ages. The result is empty if the peer's
 * heartbeats have reported a different readiness since.
 */
export function heardChecks({report, checks, atMs}: Heard, nowMs: number): readonly AgedCheck[] {
  // Recompute the summary, which is the worst result among the checks that can block a switchover.
  const word = weakestOf(checks.filter(canBlockSwitchover))?.word ?? 'ready';
  if (word !== report.word) return [];
  return checks.map((one) => ({...one, ageMs: one.ageMs + nowMs - atMs}));
}
