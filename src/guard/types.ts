/** What the engine and the guard tell each other. All times are on a monotonic clock. */

import type {KillTarget} from '../base/common/kill-target.ts';
import type {ServiceName} from '../base/common/ids.ts';

/** The deadline of one or more services. */
export interface Term {
  readonly services: readonly ServiceName[];
  /** `addresses` is for class `address`: nothing else is ended, and the node is never reset. */
  readonly scope: 'service' | 'addresses';
  /** The guard runs the ordinary stop at this time, unless the daemon is doing that. */
  readonly stopMs: number;
  /** The deadline. */
  readonly endMs: number;
  /** True while the daemon stops the services. */
  readonly isStopping: boolean;
  /** Set if they may be suspended instead of stopped: for how long. */
  readonly suspendMs?: number;
  /** Set if they are suspended already, perhaps by an earlier guard. */
  readonly isSuspended?: true;
  /** Set if another node has taken them over. After the deadline they get no further time. */
  readonly isTaken?: true;
}

/** How the guard asks for the long lease, if the daemon fails to. */
export interface Ask {
  /** When the lease became short. No earlier request counts. */
  readonly sinceMs: number;
  /** When the guard asks. */
  readonly atMs: number;
  /** The deadline of the services after a request on the disks, and after one in etcd. */
  readonly diskMs: number;
  readonly arbiterMs: number;
  /** That of class `address` after a request on the disks. */
  readonly addressesMs: number;
}

/** The times of an `Ask` that move with each renewal. */
export const askTimes = ['atMs', 'diskMs', 'arbiterMs', 'addressesMs'] as const;

/** A request of the guard has succeeded. */
export interface Grant {
  /** When it began, and when it had ended. */
  readonly askedMs: number;
  readonly atMs: number;
  readonly untilMs: Readonly<Record<Term['scope'], number>>;
}

export interface GuardOrder {
  /** When the engine decided this. */
  readonly atMs: number;
  /** The daemon counts as absent if no further order follows within this time. */
  readonly quietMs: number;
  readonly mayReset: boolean;
  /**
   * Set while all other nodes are off. A lease watcher then moves the deadlines too: `Guard.keep`.
   */
  readonly isAlone?: true;
  /** Set while a disk or etcd may take the lease for short. */
  readonly ask?: Ask;
  readonly terms: readonly Term[];
  /** The suspended services that have a permit to go on. `terms` has their new deadline. */
  readonly resumed?: readonly ServiceName[];
  /** The services that need no deadline any more. `others`: all that `terms` does not name. */
  readonly released: readonly ServiceName[] | 'others';
}

/** How to end each resource of a service that is not known to have stopped, by resource id. */
export type KillTargets = Readonly<Record<string, KillTarget>>;

export const newsKinds = [
  'suspended',
  'resumed',
  'stopping',
  'stopped',
  'ended',
  'unplugged',
  'reset',
  'left',
] as const;

/** What the guard has done with a service. */
export interface GuardNews {
  readonly service: ServiceName;
  /**
   * - `suspended`: at the deadline it has frozen the processes and removed the addresses.
   * - `resumed`: it has thawed the processes.
   * - `stopping`, `stopped`: it runs the ordinary stop, or that has succeeded.
   * - `ended`: at the deadline it has removed and killed everything.
   * - `unplugged`: it has removed the addresses of a service of class `address`.
   * - `reset`: something was left, so it resets the node.
   * - `left`: something was left, and it can not reset the node.
   */
  readonly kind: (typeof newsKinds)[number];
  /** For `reset` and `left`: what was left. */
  readonly remains: readonly string[];
  /** How long after its due time the guard began to act. */
  readonly lateMs: number;
}

/** A deadline that a new daemon finds. */
export interface FoundHold {
  readonly service: ServiceName;
  readonly endMs: number;
  /** True if the guard has begun to stop or end the service. */
  readonly isDoomed: boolean;
  /** Set if it has only suspended it. Release 0.3 does not read this, and stops the service. */
  readonly isSuspended?: true;
}

/**
 * The pending deadlines of the leased services. They are kept in the run directory, so that they
 * survive the death of both the daemon and the guard.
 */
export interface SavedDeadlines {
  readonly deadlines: readonly {readonly service: ServiceName; readonly endMs: number}[];
  /** True if all other nodes were off, so that the lease watcher would have moved the deadlines. */
  readonly isAlone: boolean;
}

/** What the kill targets of a running service say. */
export interface Measured {
  /** The resources that the guard could not end. */
  readonly loose: readonly string[];
  /** The resources that a suspension removes, so that they need a start afterwards. */
  readonly removed: readonly string[];
  readonly canSuspend: boolean;
}

/** What the daemon tells the engine about the guard. */
export type GuardReport =
  /** A guard answers. `resetFault` says why this daemon could not reset its machine. */
  | {
      readonly kind: 'holding';
      readonly pid: number;
      readonly resetFault: string | null;
      readonly found: readonly FoundHold[];
    }
  | {readonly kind: 'failed'; readonly detail: string}
  /** The saved deadlines that no guard holds. Null if neither a guard nor its file was found. */
  | {readonly kind: 'recovered'; readonly saved: SavedDeadlines | null}
  | ({readonly kind: 'kill-targets'; readonly service: ServiceName} & Measured)
  /** `date` is set if it happened before this daemon, `ageMs` if while this daemon hung. */
  | {
      readonly kind: 'news';
      readonly news: GuardNews;
      readonly date?: string;
      readonly ageMs?: number;
    };
