/**
 * Defines the state of services and nodes that the engine saves to disk, and loads after a restart.
 *
 * A freeze is an operator's maintenance mode. A directive is an instruction that all nodes store,
 * such as a freeze, a stop or a drain. An incarnation is one run of a daemon, and its number grows
 * with each start.
 */

import type {NodeName, ResourceId, ServiceName, DiskId} from '../base/common/ids.ts';
import type {OwnLink} from '../config/cluster/own-link.ts';
import type {HoldElsewhere} from './inventory.ts';
import type {StoreFacts} from './store-trust.ts';
import type {KnownPositions} from '../replica/position.ts';
import type {ReplicationRecord} from '../replica/record.ts';

/** A freeze as it is stored and shown: who set it, why, since when and until when. */
export interface FreezeInfo {
  readonly by: string;
  readonly why: string;
  /** When the freeze began, as text (RFC 3339). */
  readonly since: string;
  /**
   * When the freeze expires, in ms on this daemon's monotonic clock. Null if it lasts until an
   * operator ends it.
   */
  readonly untilMs: number | null;
  /** `untilMs` as text, for people and for the next daemon. Null if `untilMs` is null. */
  readonly until: string | null;
}

/**
 * The state of a service that is saved to disk, so that it survives a restart of the daemon. Saved
 * state can keep the next daemon from acting, but never makes it start or stop anything.
 */
export interface ServiceFacts {
  /** The service's highest epoch that this node knows. The epoch grows with each start. */
  readonly epoch: number;
  /** True if the start with this epoch happened on this node. */
  readonly owner: boolean;
  /** `stop` means FROZEN_STOP, `start` means FROZEN_START. Null if it is not frozen. */
  readonly frozen: 'stop' | 'start' | null;
  readonly freeze: FreezeInfo | null;
  /** A failure that lasts until an operator clears it or a later start succeeds. */
  readonly failed: 'start' | 'stop' | null;
  /**
   * The last action that was completed here, and the boot id at that time. This determines the
   * state of a service that cannot be probed.
   */
  readonly lastAction: 'started' | 'stopped' | null;
  readonly bootId: string;
  /**
   * An action that has begun, but is not known to have ended. Its scripts may outlive the daemon,
   * so the next daemon must not trust a probe until they have exited.
   */
  readonly underWay: 'start' | 'stop' | null;
  /**
   * Set if a peer last reported the service as FROZEN_START or STOP_FAILED. These two states forbid
   * a takeover from that peer, so they must survive a restart of this daemon.
   */
  readonly peerLatch: PeerLatch | null;
  /**
   * The equivalent of `peerLatch` for a clone: the peers whose instance would keep running after
   * their lease has expired. Absent if there are none.
   */
  readonly outlasting?: readonly NodeName[];
  /** Resources that an operator stopped while the service ran. Absent if there are none. */
  readonly held?: readonly ResourceId[];
  /**
   * The newest replication record, which names the last primary and its up-to-date replicas.
   * - `unsure`: this node's saved state was lost or restored (see `Belief`).
   * - `open`: this node made the record, and another node may still act on an earlier one.
   * - `openTo`: the replicas that those earlier records name. If it is absent, they may name any.
   * - `reloaded`: the local instance has crashed, and may have lost writes (see
   *   `ReplicationRuntime`).
   * - `relies`: all peers are bound to store any newer record (see `StorePromise`).
   * - `primaryBoot`: the boot in which this node has last been the primary (see
   *   `ReplicationRuntime`).
   * - `positions`: the confirmed positions of the service's databases (see `Positions`).
   */
  readonly copies?: {
    readonly record: ReplicationRecord;
    readonly unsure?: true;
    readonly open?: true;
    readonly openTo?: readonly NodeName[];
    readonly reloaded?: true;
    readonly relies?: true;
    readonly primaryBoot?: string;
    readonly positions?: Readonly<Record<string, KnownPositions>>;
  };
  /**
   * The peer that most recently reported the service as running or possibly running. Absent if
   * there is none.
   */
  readonly holder?: NodeName;
  /**
   * Why, according to the holder, the service may keep running after the holder's lease has
   * expired. Absent if it has reported no reason.
   */
  readonly outlives?: Outliving;
  /**
   * When a freeze ends, this node asks its peers to probe the service again. True while an answer
   * is missing, so that a restarted daemon repeats the request. Absent otherwise.
   */
  readonly unlooked?: true;
  /** The durations of the last successful starts here, oldest first. Absent if there are none. */
  readonly startsMs?: readonly number[];
  /** How many starts in a row have failed here. Absent if none. */
  readonly tries?: TriesFacts;
  /** True if the service has failed here, and nothing has shown since that the cause is gone. */
  readonly marked?: true;
  /** The state that delays or prevents a failback. Absent if there is none. */
  readonly failback?: FailbackFacts;
  /**
   * True if the service may run without a lease, because the other nodes know that this node is
   * frozen.
   */
  readonly spared?: true;
  /**
   * True from when the service is suspended (paused at the end of a lease) until its addresses have
   * been restored. It is saved because the guard process, which suspended it, may exit before then.
   */
  readonly suspended?: true;
  /** See `isUnseen` of `ServiceRuntime`. */
  readonly unseen?: true;
  /**
   * The resources that this node has started (`itemsText`), and the boot in which it started them.
   * Absent if there are none.
   */
  readonly inventory?: string;
  readonly inventoryBoot?: string;
  /** The `StartedAs` of a renamed service that may still run under its old name (`asText`). */
  readonly startedAs?: string;
  /** The settings of a service that was removed, but may still run here (`asText`). */
  readonly removed?: string;
  /**
   * Set in the entry under a service's old name. It gives the name under which the state is now
   * saved.
   */
  readonly renamedTo?: ServiceName;
}

/** See `FailbackRuntime`. The next daemon counts all times from its own start. */
export interface FailbackFacts {
  readonly tries: number;
  readonly isChosen: boolean;
}

/** The saved count of failed starts in a row. */
export interface TriesFacts {
  readonly count: number;
  /**
   * How many retry delays these failed starts have caused. It is saved so that the backoff
   * continues after a daemon restart: each delay is twice the previous one, up to a limit.
   */
  readonly pauses: number;
  /**
   * True if the failed start is retried only after an operator has cleared the failure. Absent if
   * the start is retried automatically.
   */
  readonly latched?: true;
}

/** A peer, and the state that it has reported which forbids a takeover from it. */
export interface PeerLatch {
  readonly node: NodeName;
  readonly state: 'FROZEN_START' | 'STOP_FAILED';
}

/**
 * All saved data with which an engine starts. If a service is missing here, nothing was saved about
 * it.
 */
export interface DurableFacts {
  readonly services: ReadonlyMap<ServiceName, ServiceFacts>;
  readonly node: NodeFacts;
}

/** The saved state that concerns this node and its peers, as opposed to one service. */
export interface NodeFacts {
  readonly frozen: FreezeInfo | null;
  readonly drained: FreezeInfo | null;
  /** The freeze of the whole cluster, as this node knows it. */
  readonly clusterFrozen: FreezeInfo | null;
  /** Nodes for which there is saved data about fencing. */
  readonly fences: readonly FenceFact[];
  /** Saved data about the other nodes, at most one entry for each. */
  readonly peers: readonly PeerFacts[];
  /** The nodes that an operator has confirmed dead, and that have not returned. May be absent. */
  readonly confirmed?: readonly Confirmation[];
  /** What is known about each shared disk, each bucket and the witness. May be absent. */
  readonly media?: readonly StoreFacts[];
  /**
   * The peers whose heartbeat on a shared disk stayed unchanged while their network heartbeats
   * arrived, which suggests that the disk is not really shared. May be absent.
   */
  readonly stillSlots?: readonly {readonly node: NodeName; readonly disk: DiskId}[];
  /**
   * The incarnation number that this daemon switched to while running, because the peers remembered
   * a higher number than the one it started with. Absent if that did not happen. The next daemon on
   * this node must use an even higher number.
   */
  readonly life?: number;
  /** The digest of the configuration that this node last activated. Absent before the first one. */
  readonly configDigest?: string;
  /** The nodes that may use another configuration than this node. May be absent. */
  readonly skewed?: readonly NodeName[];
  /** The nodes that have changed the configuration without this node. May be absent. */
  readonly supersededBy?: readonly NodeName[];
  /** The nodes whose daemons have refused this node as unknown. May be absent. */
  readonly refusedBy?: readonly NodeName[];
  /**
   * The heartbeat links of earlier configurations, which nodes that missed a change may still use.
   * May be absent.
   */
  readonly formerLinks?: readonly OwnLink[];
  /**
   * The resources that other nodes still hold for one service, although the configuration now
   * assigns them to another. May be absent.
   */
  readonly holds?: readonly HoldElsewhere[];
  /**
   * All cluster-wide directives. The fields `frozen`, `drained` and `clusterFrozen` repeat what
   * they say about this node.
   */
  readonly orders?: readonly DirectiveRow[];
}

/**
 * What this node must know about the fencing of another node, even after a restart of this daemon.
 */
export interface FenceFact {
  readonly node: NodeName;
  /**
   * True if the node was reported as off, but a heartbeat from it arrived after that. Its fence
   * device is therefore not trusted.
   */
  readonly lied: boolean;
  /** True if the node was recently fenced automatically. */
  readonly spent: boolean;
  /** Whether the node is supposed to be running (see `FenceRuntime`). Absent if it is not. */
  readonly expected?: 'on' | 'unknown';
  /**
   * Identifies the fence device that has reported "on" while the node was alive, by a checksum of
   * the device's settings. Absent if no device has reported "on".
   */
  readonly saidOn?: string;
}

/** What this node must know about another node, even after a restart of this daemon. */
export interface PeerFacts {
  readonly node: NodeName;
  /**
   * `incarnation` identifies one run of the peer's daemon: the last run that this node knows of.
   * `sequence` is the sequence number of the heartbeat that this data came from.
   */
  readonly incarnation: number;
  readonly sequence: number;
  /**
   * The time at which the peer's maintenance ends, as the peer has announced it (RFC 3339). Until
   * then, the peer's services run without a daemon. Null if no maintenance was announced.
   */
  readonly keepingUntil: string | null;
  /**
   * The nonce of that run, and when its first heartbeat arrived (RFC 3339). Releases up to 0.5 save
   * neither.
   */
  readonly nonce?: number;
  readonly since?: string;
}

/** An operator's statement, made with `ha confirm-dead`, that a node is powered off. */
export interface Confirmation {
  readonly node: NodeName;
  readonly by: string;
  /** The node's last known incarnation. The statement says nothing about a later one. */
  readonly incarnation: number;
  /** The boot id of this machine when it received the statement. */
  readonly bootId: string;
}

/**
 * Why a service may keep running after its node's lease has expired. `service` means that the
 * node's guard process cannot stop it, and `frozen` that the node is frozen.
 */
export type Outliving = 'service' | 'frozen';

/**
 * The kinds of directive. `keep` announces that a node's daemon exits and leaves its services
 * running, and `confirm-dead` is an operator's statement that a node is off.
 */
export type DirectiveKind = 'freeze' | 'stop' | 'drain' | 'keep' | 'confirm-dead';

/** The tombstone of a directive that was lifted. */
export interface LiftedDirective {
  readonly id: string;
  /** Higher than every version that the node knew when it issued or lifted the directive. */
  readonly version: number;
}

/** A directive that is active. */
export interface Directive extends LiftedDirective {
  readonly kind: DirectiveKind;
  /** Absent if the directive is about a node or the cluster. */
  readonly service?: ServiceName;
  /**
   * The names that the service has had since the directive was issued, oldest first. If this is
   * set, `service` is the name on this node.
   */
  readonly names?: readonly ServiceName[];
  /** Absent if the directive applies to all nodes, including those that join later. */
  readonly node?: NodeName;
  /** The nodes on which a directive for all nodes has been lifted. */
  readonly except?: readonly NodeName[];
  /** For `keep` and `confirm-dead`, the incarnation to which the directive refers. */
  readonly incarnation?: number;
  /** For `stop`, set if the operator used `--force`. */
  readonly force?: true;
  readonly info: FreezeInfo;
  /** `info.untilMs` as a date on this node's wall clock. This field is local to the node. */
  readonly endsAt?: string;
  /**
   * Set if this node has not carried out the stop or the confirmation yet. This field is local to
   * the node.
   */
  readonly isOwed?: true;
}

/** One entry in the set of directives: an active directive or a tombstone. */
export type DirectiveRow = Directive | LiftedDirective;

/** The node's state if nothing was saved. */
export const noNodeFacts: NodeFacts = {
  frozen: null,
  drained: null,
  clusterFrozen: null,
  fences: [],
  peers: [],
};
