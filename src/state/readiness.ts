/** What this node has measured about its readiness for a service, and what the others say. */

import type {NodeName, ResourceId} from '../base/common/ids.ts';
import {holdsMove, readyClaimOf, weakestOf} from '../base/common/readiness.ts';
import type {AgedCheck, Check, ReadyClaim, Transfers} from '../base/common/readiness.ts';
import type {Bid, Roles} from '../base/common/roles.ts';

export interface ReadyRuntime {
  /** The last answer of each resource since the last start or stop. */
  readonly answers: Map<string, Answered>;
  /** The check that is running. */
  asked: Question | null;
  /** When all resources are asked next. */
  dueMs: number;
  /** How many checks in a row have found a fault. */
  faultCount: number;
  /** What the answers were given for. A change makes the next check due. */
  about: {readonly planCount: number; readonly runner: NodeName | null; readonly config: object};
  /** The count of lifted freezes and drains for which a check was made due. */
  lifts: number;
  /** When the last complete check began. */
  beganMs: number;
  /** Since when another node asks for a new check. Null if none does. */
  wantedMs: number | null;
  /** True while this node asks the others for a new check. */
  asks: boolean;
  /** Null unless a planned move waits, and the service has scheduled copies. */
  transfers: Transfers | null;
  /** Null unless the resources were told to expect a start. */
  expected: {readonly holder?: NodeName; readonly againMs: number} | null;
  /** What our heartbeats say. */
  sent: ReadyClaim;
  /** What each other node reported last. A node that does not check has no entry. */
  readonly heard: Map<NodeName, Heard>;
  /** Only for a service with a promotable resource. */
  election?: Election;
}

export interface Election {
  roles: Roles;
  /** The question that the answers belong to. */
  measured: Question | null;
  /** The last bid of each node, also of this one. */
  readonly bids: Map<NodeName, Bid>;
  /** Why this node is barred. */
  bar: string | null;
  /** Since when this node waits for the bids of others. */
  waitsSinceMs: number | null;
  /** Since when the checks of the instances find a fault, and why readers have to leave. */
  standby: {readonly faultSinceMs: number | null; readonly end: string | null};
}

export interface Answered {
  readonly check: Check;
  readonly atMs: number;
  /** The last few answers, the newest last: true for each that was `not-ready` or `unknown`. */
  readonly faults: readonly boolean[];
}

/** So many answers are remembered, to notice that a check flaps. */
const rememberedMax = 8;

export function answered(last: Answered | null, check: Check, atMs: number): Answered {
  const isFault = check.word === 'not-ready' || check.word === 'unknown';
  return {check, atMs, faults: [...(last?.faults ?? []), isFault].slice(-rememberedMax)};
}

export interface Question {
  readonly sinceMs: number;
  readonly planCount: number;
  /** Null for all resources. */
  readonly only: readonly ResourceId[] | null;
  readonly roles?: Roles;
}

export interface Heard {
  readonly claim: ReadyClaim;
  /** The checks behind the claim, with their ages at `atMs`. Empty until they were fetched. */
  readonly checks: readonly AgedCheck[];
  readonly atMs: number;
}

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
    sent: readyClaimOf(1),
    heard: new Map(),
  };
}

/** The checks that another node has told, unless its heartbeats have said something else since. */
export function heardChecks({claim, checks, atMs}: Heard, nowMs: number): readonly AgedCheck[] {
  const word = weakestOf(checks.filter(holdsMove))?.word ?? 'ready';
  if (word !== claim.word) return [];
  return checks.map((one) => ({...one, ageMs: one.ageMs + nowMs - atMs}));
}
