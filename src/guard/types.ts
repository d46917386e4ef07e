/**
 * Defines what the daemon's engine and the guard tell each other. The guard is a separate process
 * that suspends or stops each service at a deadline, so that none outlives the node's lease. To
 * suspend a service is to pause its processes and remove its IP addresses.
 *
 * With `lease = short`, a healthy node has a short lease, which expires within the heartbeat
 * timeout, so that a takeover after a crash need not wait any longer than that. A node that is
 * alive but in trouble, for example because a peer's acknowledgement is overdue, requests the long
 * lease in order to keep its services. The daemon writes that request into its heartbeats, and so
 * to its slots on the shared disks and the witness. If the daemon has exited or is late, the guard
 * writes it to those slots instead (lease-request.ts).
 *
 * A *proof* is the evidence about a failed node on which a takeover is based, for example that its
 * lease has expired or that it was fenced. A service's *class* says which proof a takeover needs. A
 * service of class `address` has no lease, and moves as soon as its node is unreachable. Its
 * deadline therefore follows from this node's last heartbeat, and comes just before the peers'
 * heartbeat timeout (`addressesEndMs` in ownership/deadline.ts). At that deadline the service only
 * loses its IP addresses.
 *
 * The *lease watcher* is a helper process of the guard that keeps the services running without a
 * daemon while all other nodes are off. It has the deadlines postponed for as long as the disks or
 * the witness show that no other node has returned.
 *
 * All times are on a monotonic clock.
 */

import type {KillTarget} from '../base/common/kill-target.ts';
import type {ServiceName} from '../base/common/ids.ts';

/** The deadline of one or more services. */
export interface ServiceDeadline {
  readonly services: readonly ServiceName[];
  /**
   * What the guard acts on. `addresses` is used for class `address`: the guard then only removes
   * the IP addresses, and never resets the node.
   */
  readonly scope: 'service' | 'addresses';
  /** The guard runs the normal stop at this time, unless the daemon is already doing that. */
  readonly stopMs: number;
  /** The deadline, at which the guard suspends or kills the services. */
  readonly endMs: number;
  /** True while the daemon is stopping the services. */
  readonly isStopping: boolean;
  /**
   * Set if the services may be suspended instead of stopped. The value is the longest suspension.
   */
  readonly suspendMs?: number;
  /** Set if the services are already suspended, perhaps by an earlier guard. */
  readonly isSuspended?: true;
  /**
   * Set if another node has taken the services over. They are then killed at the deadline, without
   * a suspension.
   */
  readonly isTaken?: true;
}

/** Tells the guard when to request the long lease if the daemon fails to, and what that gains. */
export interface LeaseRequestTimes {
  /** When the lease became short. A request from before that time does not count. */
  readonly sinceMs: number;
  /** When the guard makes the request. */
  readonly atMs: number;
  /**
   * The new deadline after a successful request on the disks, and after one on the witness.
   */
  readonly diskMs: number;
  readonly arbiterMs: number;
  /** The new deadline for services of class `address` after a successful request. */
  readonly addressesMs: number;
}

/** The fields of `LeaseRequestTimes` that move with each renewal. */
export const leaseRequestTimeKeys = ['atMs', 'diskMs', 'arbiterMs', 'addressesMs'] as const;

/** The result of a successful request for the long lease, with the new deadlines in `untilMs`. */
export interface LeaseExtension {
  /** When the request began (`askedMs`), and when it completed (`atMs`). */
  readonly askedMs: number;
  readonly atMs: number;
  readonly untilMs: Readonly<Record<ServiceDeadline['scope'], number>>;
}

/** A message in which the engine sets, postpones or releases the guard's deadlines. */
export interface DeadlineMessage {
  /** When the engine issued this deadline message. */
  readonly atMs: number;
  /** The daemon counts as absent if no further deadline message follows within this time. */
  readonly quietMs: number;
  /** True if the guard may reset the node when something survives a kill. */
  readonly mayReset: boolean;
  /**
   * Set while all other nodes are off. The guard's lease watcher then also postpones the deadlines
   * (see `Guard.extendByWatcher`).
   */
  readonly isAlone?: true;
  /** Set while a store may show this node's lease as short. */
  readonly ask?: LeaseRequestTimes;
  /** The deadlines to set or postpone. */
  readonly terms: readonly ServiceDeadline[];
  /** The suspended services that are permitted to resume. `terms` has their new deadline. */
  readonly resumed?: readonly ServiceName[];
  /** The services that no longer need a deadline. `others` means all that `terms` does not name. */
  readonly released: readonly ServiceName[] | 'others';
}

/**
 * How to suspend or kill each resource of a service, by resource id. Resources that are known to
 * have stopped are omitted.
 */
export type KillTargets = Readonly<Record<string, KillTarget>>;

/** The actions that the guard can report. `GuardNews.kind` explains them. */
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
   * The action that the guard has taken:
   * - `suspended`: at the deadline it has paused the processes and removed the addresses.
   * - `resumed`: it has let the paused processes continue.
   * - `stopping`, `stopped`: it is running the normal stop, or that stop has succeeded.
   * - `ended`: at the deadline it has killed all processes and removed the addresses.
   * - `unplugged`: it has removed the addresses of a service of class `address`.
   * - `reset`: something survived the kill, so it resets the node.
   * - `left`: something survived the kill, and it cannot reset the node.
   */
  readonly kind: (typeof newsKinds)[number];
  /** For `reset` and `left`, a description of each resource that survived. */
  readonly remains: readonly string[];
  /** How long after its due time the guard began to act. */
  readonly lateMs: number;
}

/** A pending deadline that an existing guard reports to a new daemon. */
export interface PendingDeadline {
  readonly service: ServiceName;
  readonly endMs: number;
  /** True if the guard has begun to stop, suspend or kill the service. */
  readonly isDoomed: boolean;
  /** Set if the guard has only suspended the service. */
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

/** What the guard could do with a running service, according to its kill targets. */
export interface KillCapabilities {
  /** The resources that the guard could not stop completely by killing them. */
  readonly loose: readonly string[];
  /** The resources that a suspension removes, so that they need a start afterwards. */
  readonly removed: readonly string[];
  readonly canSuspend: boolean;
}

/** What the daemon tells the engine about the guard. */
export type GuardReport =
  /**
   * A guard is running and connected. `resetFault` says why this daemon could not reset its
   * machine, and is null if it could.
   */
  | {
      readonly kind: 'holding';
      readonly pid: number;
      readonly resetFault: string | null;
      readonly found: readonly PendingDeadline[];
    }
  // No guard could be started.
  | {readonly kind: 'failed'; readonly detail: string}
  /** The saved deadlines that no guard holds. Null if neither a guard nor its file was found. */
  | {readonly kind: 'recovered'; readonly saved: SavedDeadlines | null}
  | ({readonly kind: 'kill-targets'; readonly service: ServiceName} & KillCapabilities)
  /**
   * An action of the guard. `date` is set if it happened before this daemon started, and `ageMs` if
   * it happened while this daemon was hanging.
   */
  | {
      readonly kind: 'news';
      readonly news: GuardNews;
      readonly date?: string;
      readonly ageMs?: number;
    };
