/**
 * Defines how the status describes a service across the cluster. It is plain data that can be
 * converted to JSON, and all ages are in ms.
 *
 * An *instance* is a service on one node, and a *clone* (`flex`) is a service that runs on several
 * nodes at once. An *order* is a directive that all nodes store, such as a freeze. The *epoch*
 * grows with each start of the service. A *proof* is the evidence that an unreachable node has
 * stopped the service.
 */

import type {ServiceClass} from '../config/types.ts';
import type {NodeName, ServiceName} from '../base/common/ids.ts';
import type {AgedCheck, CopyOrigin, ReadyWord} from '../base/common/readiness.ts';
import type {Cause, ServiceState} from '../base/common/words.ts';
import type {FreezeInfo, DirectiveKind} from './saved-state.ts';
import type {LocalInstanceView} from './view-local-instance.ts';

/** One service across all its nodes. */
export interface ServiceView {
  /** The active directives about the service. Absent if there are none. */
  readonly orders?: readonly DirectiveView[];
  readonly name: ServiceName;
  readonly serviceClass: ServiceClass;
  /** True if the service is in OpenHA's services file. Absent if it is not. */
  readonly openha?: true;
  readonly orchestrate: 'ha' | 'start' | 'no';
  /**
   * Why there would be no takeover even with a proof: `takeover = manual` is set (`manual`), no
   * other replica is up to date (`no-copy`), or the replicas are only updated on a schedule
   * (`old-copy`).
   */
  readonly noTakeover?: 'manual' | 'no-copy' | 'old-copy';
  /** Absent if no node would take the service over, or that node has announced no forecast. */
  readonly forecast?: ServiceForecastView;
  /**
   * Describes the placement policy, the order of nodes, and the relations to other services. Absent
   * if all of these have their defaults.
   */
  readonly placement?: string;
  /** The services without which this one does not start. Absent if there are none. */
  readonly needs?: readonly ServiceName[];
  /**
   * Set while the service cannot start, because a reachable node holds one of its resources for
   * another service.
   */
  readonly heldBy?: {readonly node: NodeName; readonly holder: ServiceName | null};
  /** The effective value of the key `parents_down`. Absent if the service has no parents. */
  readonly parentsDown?: 'stop' | 'keep';
  /**
   * Set if the service has `failback = auto`, and is running on a node other than the one it
   * prefers.
   */
  readonly failback?: {
    readonly to: NodeName;
    /** The status of the failback. Null on the nodes that do not run the service. */
    readonly cause: Cause | null;
    /** The time until the move. Null if the move is waiting for anything other than that time. */
    readonly leftMs: number | null;
  };
  readonly nodes: readonly NodeName[];
  /**
   * The nodes of the disaster site, which start the service only on an operator's command. Absent
   * if there are none.
   */
  readonly drpnodes?: readonly NodeName[];
  /** With `synchronous_strict`, the nodes of which two must be up for a commit. */
  readonly strictNodes?: readonly NodeName[];
  /** Absent unless the service is a clone. */
  readonly flex?: FlexView;
  /** The node that runs the service, as far as this node knows. Null if none, and for a clone. */
  readonly owner: NodeName | null;
  readonly epoch: number;
  readonly frozen: boolean;
  readonly avail: 'up' | 'down' | 'warn' | 'n/a';
  readonly instances: readonly InstanceView[];
}

/** One active directive. */
export interface DirectiveView extends FreezeInfo {
  readonly kind: DirectiveKind;
  /** Null if the directive is about a node or the cluster. */
  readonly service: ServiceName | null;
  /** Null if the directive applies to all nodes except those in `except`. */
  readonly node: NodeName | null;
  readonly except: readonly NodeName[];
  readonly version: number;
}

/** The configured limits of a clone, and its current numbers of instances. */
export interface FlexView {
  readonly min: number;
  readonly max: number;
  readonly target: number;
  readonly up: number;
  readonly starting: number;
  /** The number of nodes on which an instance may be running, such as unreachable ones. */
  readonly unknown: number;
}

/** One service on one node. */
export interface InstanceView {
  readonly node: NodeName;
  readonly state: ServiceState;
  /** How long the state has lasted, as far as this node knows. */
  readonly stateAgeMs: number;
  readonly epoch: number;
  readonly owner: boolean;
  /**
   * Set if the node has reported that the service may keep running there after its lease has
   * expired.
   */
  readonly unguarded?: true;
  /** Set if the node is unreachable, but is known not to run the service. */
  readonly isOut?: true;
  /** Set if the node last had no daemon, but may have returned and taken over unnoticed since. */
  readonly mayHaveReturned?: true;
  /**
   * Set if the service is suspended there, or if a required resource is down or has failed its
   * check.
   */
  readonly isUnwell?: true;
  /**
   * Whether the node could take the service over. Absent if it runs the service, is unreachable, or
   * has not reported its readiness.
   */
  readonly readiness?: ReadinessView;
  /** Absent unless the service has a promotable resource. */
  readonly role?: RoleView;
  /**
   * The state of the node's replica. Absent unless the service is replicated and has run before.
   */
  readonly copy?: CopyState;
  /** Further data about the service on this node. Null for other nodes. */
  readonly local: LocalInstanceView | null;
}

/** The role of one instance of a promotable resource. */
export interface RoleView {
  /** The node's role. `changing` means that it is being promoted or demoted. */
  readonly word: 'primary' | 'standby' | 'changing' | 'down' | 'unknown';
  /**
   * How far a standby lags. Null if that is currently unknown, and absent if its resource type does
   * not report it.
   */
  readonly lag?: CopyOrigin['lacks'];
  /** Set only on a primary that archives its log. */
  readonly archive?: {readonly lagBytes: number; readonly hasGap: boolean};
}

/** How current the replica on one node is. */
export interface CopyState {
  /**
   * Whether the replica has every confirmed write. `in-quorum` means that it belongs to a set of
   * replicas of which the most advanced one does. `asynchronous` means that it receives each write
   * after that write was confirmed.
   */
  readonly word: 'complete' | 'in-quorum' | 'asynchronous' | 'incomplete' | 'unknown';
  readonly why: string;
  /**
   * What the replica lacks, as a lower bound in bytes and an upper bound in time. Unknown values
   * are absent.
   */
  readonly lacks: CopyOrigin['lacks'];
  /**
   * While the service is down, the reachable nodes whose replica is newer (`newer`), or may be
   * newer (`uncompared`).
   */
  readonly newer: readonly NodeName[];
  readonly uncompared: readonly NodeName[];
  /** Set if the saved state of the replica's node was lost or restored. */
  readonly stateLost?: true;
}

/** Whether a node could take a service over. `word` is the overall result. */
export interface ReadinessView {
  readonly word: ReadyWord;
  /**
   * Like `word`, but without the checks for a takeover's proof. It says whether a switchover to the
   * node would work.
   */
  readonly startWord: ReadyWord;
  /**
   * The check with the worst result. Null if all have passed, or if the node has not sent its
   * checks yet.
   */
  readonly why: AgedCheck | null;
  /**
   * The individual checks. If `word` is `ready`, the status of all services includes only the
   * checks of this node's replicas.
   */
  readonly checks: readonly AgedCheck[];
  /**
   * The time since the resources were last checked. Absent for other nodes, and before the first
   * check.
   */
  readonly ageMs?: number;
}

/** How long the takeover of a service would take, as forecast by the node that would take over. */
export interface ServiceForecastView {
  readonly by: NodeName;
  /** The source of the proof, such as `disk lease`. */
  readonly source: string;
  /** The usual and the longest time from the failure until the start. Both include damping. */
  readonly usualMs: number;
  readonly worstMs: number;
  /** The time for which damping still applies, or 0. */
  readonly dampedMs: number;
  /** The median duration of the start itself, which follows these times. 0 if it is unknown. */
  readonly startMs: number;
}
