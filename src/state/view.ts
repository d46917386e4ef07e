/**
 * Defines `EngineView`, the engine's state as the code outside the engine sees it, for example for
 * `ha status`. It is plain data that can be converted to JSON, and all ages are in ms. The files
 * named view-*.ts define its parts.
 *
 * The field `arbiter` describes the witness, an etcd server that stores the leases. `media` are the
 * links and disks that carry heartbeats. An *order* is a directive that all nodes store, such as a
 * freeze or a drain. A *proof* is the evidence that an unreachable node has stopped its services.
 * The *guard* is the process that suspends or stops services when the node's lease expires.
 */

import type {Alarm} from '../base/common/problem-codes.ts';
import type {ProofClass} from '../judge/types.ts';
import type {NodeName, ServiceName} from '../base/common/ids.ts';
import type {FreezeInfo} from './saved-state.ts';
import type {Work} from './work.ts';
import type {NodeView, MediumView} from './view-nodes.ts';
import type {ServiceView, DirectiveView} from './view-services.ts';
import type {GuardView, WatchdogView, PingView, WitnessView} from './view-protection.ts';

/** The whole cluster, as this node sees it. */
export interface EngineView {
  readonly cluster: string;
  readonly node: NodeName;
  readonly nowMs: number;
  readonly incarnation: number;
  readonly configDigest: string;
  /** The configuration that this node has loaded, if it is not active yet. */
  readonly proposal?: {readonly digest: string; readonly awaited: readonly Awaited[]};
  readonly takeover: TakeoverView;
  /** The nodes that the configuration lets the others fence after a failed stop. */
  readonly fencedIfStuck?: readonly NodeName[];
  readonly nodes: readonly NodeView[];
  readonly media: readonly MediumView[];
  readonly services: readonly ServiceView[];
  /** The current alarms: JEOPARDY, DUAL_ACTIVE, CONFIG_SKEW, PERSIST_FAILED and others. */
  readonly alarms: readonly AlarmView[];
  /** How many received heartbeats were discarded, by reason. */
  readonly drops: Readonly<Record<string, number>>;
  readonly stalls: {
    readonly count: number;
    readonly lastAgeMs: number | null;
    readonly worstMs: number;
  };
  /** The state of this node's watchdog. Absent if the daemon is too old to report it. */
  readonly watchdog?: WatchdogView;
  /** The guard of this node. Absent if no service needs one, or if the daemon is too old. */
  readonly guard?: GuardView;
  /**
   * The ping targets of this node. Null if there are none. Absent if the daemon is too old to
   * report them.
   */
  readonly ping?: PingView | null;
  /**
   * The witness, as this node sees it. Absent if none is configured, or if the daemon is too old to
   * report it.
   */
  readonly arbiter?: WitnessView;
  readonly clusterFrozen: FreezeInfo | null;
  readonly nodeFrozen: FreezeInfo | null;
  /** The active directives about nodes and the cluster. */
  readonly orders?: readonly DirectiveView[];
  /** True while any peer is in the state `joining`. */
  readonly joining: boolean;
  /** The operator commands that are in progress. The daemon adds those of the other nodes. */
  readonly work?: readonly Work[];
}

/** Says whether the services would be taken over if the node that runs them failed now. */
export interface TakeoverView {
  readonly possible: boolean;
  /** The source of the proof, such as `disk lease` or `none`. */
  readonly source: string;
  readonly proof: ProofClass;
  /**
   * The longest time from the failure of a node to the start of its services. Null if there is no
   * automatic takeover.
   */
  readonly worstMs: number | null;
  /** The typical time of a takeover from a node that hangs with its power on. */
  readonly usualMs?: number;
  /** Services that would stay down, because a proof or some data is missing. */
  readonly except?: readonly ServiceName[];
  /**
   * The longest wait that the key `damping` would add, either to the fencing of a node or to the
   * takeover of a service. It is included in `worstMs`.
   */
  readonly damping?: {
    readonly delays: 'fencing' | 'takeover';
    readonly of: string;
    readonly leftMs: number;
  };
}

/** An active alarm, and how long it has lasted. */
export interface AlarmView extends Alarm<string> {
  readonly ageMs: number;
}

/** A node for which a proposed configuration waits. */
export interface Awaited {
  readonly node: NodeName;
  /**
   * Why the configuration waits for the node:
   * - `files`: the node has not loaded the same files.
   * - `silent`: it is unreachable, but not proven to be off.
   * - `links`: its heartbeats do not arrive, or it receives none, on the new configuration's links.
   * - `storage`: it cannot save the change, or cannot announce it on the shared disks or in etcd.
   * - `answer`: its next heartbeat has not arrived yet.
   */
  readonly why: 'files' | 'silent' | 'links' | 'storage' | 'answer';
}
