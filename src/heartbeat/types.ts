/**
 * The content of a heartbeat ("frame" in the code), and the interface for signatures. Heartbeats on
 * links and disks have the same content. A slot on a disk begins with a heartbeat of 512 bytes,
 * followed by further pages.
 */

import type {ConfirmedPosition} from '../replica/position.ts';
import type {NodeLoad} from '../base/common/node-load.ts';
import type {Reach} from '../base/common/reach.ts';
import type {ServiceState} from '../base/common/words.ts';
import type {ReadinessReport} from '../base/common/readiness.ts';
import type {Bid} from '../replica/roles.ts';
import type {ProofClass} from '../base/common/proof.ts';

export interface FrameFlags {
  /** The sender shuts down. All its services are stopped, and probes have confirmed this. */
  readonly leaving: boolean;
  /**
   * The sender's daemon is stopping temporarily, but its services continue to run (`ha daemon stop
   * --keep`).
   */
  readonly keeping: boolean;
  /** An operator froze the node. */
  readonly frozen: boolean;
  /** The node is drained and takes no services over. */
  readonly drained: boolean;
  /**
   * Asks the receiver to send the states of all its services, because the sender lacks some of
   * them. The receiver sends them immediately, in several heartbeats if necessary.
   */
  readonly wantAll: boolean;
  /**
   * The sender can not start a service now. It is stopping its services to shut down, is still
   * working through the input that was queued during a stall, or can not write to its local
   * storage.
   */
  readonly unfit: boolean;
  /**
   * The sender's writes to the shared disks fail, so its slots are expected to stand still.
   */
  readonly diskless: boolean;
}

/**
 * An entry in the list of heard nodes. It names the last heartbeat that the sender has received
 * from the node `peer` on the link or disk `medium`.
 */
export interface Heard {
  /** hashName of the peer. */
  readonly peer: number;
  /** hashName of the link or disk id. */
  readonly medium: number;
  readonly incarnation: number;
  /**
   * The sequence number of the last heartbeat that the sender received from `peer` on `medium`. 0
   * if there was none in this incarnation.
   */
  readonly sequence: number;
}

/** The state of one service on the sender. */
export interface ServiceReport {
  /** hashName of the service. */
  readonly service: number;
  readonly state: ServiceState;
  /**
   * The latest epoch of the service that the sender knows. The epoch is a number that grows with
   * each start of the service.
   */
  readonly epoch: number;
  /**
   * True if the sender, as far as it knows, was the last node to start the service. `epoch` is then
   * the number of that start.
   */
  readonly owner: boolean;
  /**
   * For a planned move, the node that starts the service next: its position in the service's
   * `nodes`, counted from 1. 0 if no move is planned.
   */
  readonly handTo: number;
  /**
   * True if the service is stopped on the sender, and a local problem would keep it from starting
   * there.
   */
  readonly unable: boolean;
  /**
   * After a freeze, a node asks its peers to probe the service again, and gives that request a
   * number. This list holds the number of the sender's own request, and the numbers of the other
   * nodes' requests that the sender has answered.
   */
  readonly looks: readonly ProbeNumber[];
  /** Whether clients can reach the service on the sending node. */
  readonly reach: Reach;
  /** Set if the service may outlive the sender's lease, because its guard could not end it. */
  readonly unguarded?: true;
  /** Set if the service has `parents`. Only release 0.6 reads it (see `ownReport`). */
  readonly keeps?: true;
  /** Set if the sender has not seen the service run since it has got its state directory. */
  readonly unseen?: true;
  /** Whether the sender could take the service. Absent if it does not check. */
  readonly ready?: ReadinessReport;
  /** Only for a service with a promotable resource. */
  readonly bid?: Bid;
  /** Only for a service with copies. */
  readonly replica?: ReplicaReport;
  /** The newest confirmed positions that the sender knows. Absent if it knows none. */
  readonly confirmed?: readonly PositionReport[];
}

/** The confirmed position of one of a service's databases. */
export interface PositionReport {
  /** hashName of the id of the promotable instance, such as `app#1`. */
  readonly instance: number;
  readonly position: ConfirmedPosition;
}

/** What the sender knows about the copies of a service. */
export interface ReplicaReport {
  /** Its newest `ReplicationRecord`, with hashName of each node. */
  readonly record: {
    readonly epoch: number;
    readonly version: number;
    readonly writer: number;
    readonly copies: readonly number[];
    readonly acks: number;
    readonly isBlank?: true;
  } | null;
  /** True if the record names the sender, but its saved state was lost or restored since. */
  readonly isUnsure: boolean;
  /** True if its instance of a promotable agent has turned to the writer. */
  readonly follows: boolean;
  /** Set if that instance may have lost writes, because it has crashed or ended since. */
  readonly isReloaded?: true;
  /** A promise to the writer: the sender reads its stored record before a promotion. */
  readonly readsStore?: true;
  /** A promise to all peers: the sender stores its record before it continues without one. */
  readonly storesFirst?: true;
  /** Set if the sender's next daemon may rely on that promise of its peers. */
  readonly reliesOnStore?: true;
}

/**
 * A probe request after a freeze, or the response to one. `node` is the node that makes the
 * request, and `number` identifies the request. If `node` is the sender of the heartbeat, the entry
 * is a request. Otherwise it is the sender's response to `node`.
 */
export interface ProbeNumber {
  /** hashName of the node. */
  readonly node: number;
  /** From 1 to 65,535. */
  readonly number: number;
}

/**
 * The steps by which a proposed configuration goes in force, in their directive
 * (docs/reference/rules.md).
 */
export const proposalSteps = ['loaded', 'proposed', 'decided', 'ready'] as const;

/** A configuration that a node has loaded, but that is not in force there yet. */
export interface ProposalReport {
  readonly digest: string;
  readonly step: (typeof proposalSteps)[number];
}

export interface DirectivesReport {
  /** 0 for an empty record. */
  readonly digest: number;
  readonly piece?: DirectivesPiece;
}

/** A piece of a parcel with rows of the record. The encoder sends as much of `bytes` as fits. */
export interface DirectivesPiece {
  /** The checksum of the parcel. */
  readonly id: number;
  /** The length of the parcel, and the place of this piece in it. */
  readonly total: number;
  readonly from: number;
  readonly bytes: Uint8Array;
}

export interface Frame {
  /** hashName of the sender's node name. */
  readonly sender: number;
  /** hashName of the link or disk that carries this copy of the heartbeat. */
  readonly medium: number;
  /**
   * This number grows with each start of the sender's daemon. The sender saves it on disk before it
   * sends the first heartbeat.
   */
  readonly incarnation: number;
  /**
   * A random number that the sender's daemon chooses at its start. It distinguishes two nodes with
   * the same name.
   */
  readonly nonce: number;
  /** The heartbeat's sequence number. There is one counter for all links and disks. */
  readonly sequence: number;
  readonly flags: FrameFlags;
  /**
   * How late the sender's engine was running when it built this heartbeat: the ms since its
   * scheduled wake-up, from 0 to 65,535. A high value means that the sender's event loop was
   * blocked.
   */
  readonly decisionAgeMs: number;
  /** A checksum of the configuration: 16 hexadecimal digits. */
  readonly configDigest: string;
  readonly proposal?: ProposalReport;
  /**
   * A checksum of the states of all the sender's services. The receiver computes the same checksum
   * from the states that it has received, and so finds out whether any are missing or outdated.
   */
  readonly reportsDigest: number;
  /** The number of services that the sender has. */
  readonly reportsTotal: number;
  /**
   * The sender's own timeouts, ms. Another node computes from them how long it must wait before a
   * takeover (rule I5 in docs/reference/rules.md). If the flag `keeping` is set, `leaseMs` holds
   * the announced duration of the maintenance instead.
   */
  readonly leaseMs: number;
  readonly watchdogMs: number;
  /**
   * `whole`: the sender's guard ends every leased service in time. `partial`: not those whose
   * report says `unguarded`. Absent if the sender promises nothing.
   */
  readonly guard?: 'whole' | 'partial';
  /** Set if the sender stores a takeover on the disks before it starts. */
  readonly storesClaims?: true;
  /** Set if the sender has a witness and keeps a slot there, which release 0.6 does not. */
  readonly usesWitnessSlots?: true;
  /**
   * `short`: the sender relies on no long lease, until it asks again. Absent if it always has the
   * long one, and waits for that of others.
   */
  readonly lease?: 'short' | 'long';
  /** The sender's record of directives. Absent only if its release is too old. */
  readonly directives?: DirectivesReport;
  /** The nodes that a fence device has shown to the sender as off. Absent if there are none. */
  readonly off?: readonly OffReport[];
  /** How long the sender would need to take services over. Absent if it would take none over. */
  readonly forecasts?: readonly ForecastReport[];
  /** How long some of the services take to start on the sender. Absent if it has started none. */
  readonly starts?: readonly StartReport[];
  /** Absent if the sender holds no thing for the wrong service, and has no doubt. */
  readonly held?: HeldReport;
  /**
   * What the sender reports about its shared disks, buckets and witness. Absent only if its release
   * is too old.
   */
  readonly receipts?: readonly Receipt[];
  /** The TCP port on which the sender accepts connections from its peers. 0 if it has none. */
  readonly peerPort: number;
  /** The load of the sender. Null if no service needs it. */
  readonly load: NodeLoad | null;
  readonly heard: readonly Heard[];
  readonly reports: readonly ServiceReport[];
}

/** The sender's last confirmed access to one medium, which the receiver compares with its reads. */
export interface Receipt {
  /** The result of `mediumHash` for the store. */
  readonly medium: number;
  /** The sequence number of the heartbeat in the sender's slot. 0 if its last access has failed. */
  readonly position: number;
  /** True if the access was confirmed just now. The receiver then reads the medium at once. */
  readonly isTest: boolean;
  /** True if the sender has not verified the medium with every reachable peer yet. */
  readonly wantsTest: boolean;
  /** True if the sender has found that the nodes do not see the same data in the medium. */
  readonly isDisqualified: boolean;
  /** Set if the sender has found the medium replaced, and has verified it with no peer since. */
  readonly isReplaced?: true;
}

export interface HeldReport {
  /** False if the sender has more than these, or other claims than a node that asks. */
  readonly isWhole: boolean;
  /** The digest of the claims in the sender's files, if it asks whether others have the same. */
  readonly asks?: number;
  /** hashName of the service that waits for a thing, and of the one that has it. */
  readonly words: readonly {readonly successor: number; readonly holder: number}[];
}

/** The median duration of the last starts of a service, which is given by its name hash. */
export interface StartReport {
  readonly service: number;
  readonly medianMs: number;
}

/** A node's forecast of its own takeover of a service, or of a group of similar services. */
export interface ForecastReport {
  /** The hash that identifies the service or the group (engine/readiness/forecast.ts). */
  readonly subject: number;
  /** The source of the proof, such as `fencing`, and the best proof that is available. */
  readonly source: string;
  readonly proof: ProofClass;
  /** The usual and the longest time from the failure until the start. Both include damping. */
  readonly usualMs: number;
  readonly worstMs: number;
  /** The time for which damping still applies, or 0. */
  readonly dampedMs: number;
}

export interface OffReport {
  /** hashName of the node's name. */
  readonly node: number;
  /** Its last incarnation that the sender knows. */
  readonly incarnation: number;
  /** It was seen to be off at some moment within this many ms. */
  readonly ageMs: number;
}

/**
 * The key for a signature is derived from these three values: the sender, the link or disk, and the
 * incarnation.
 */
export interface KeyScope {
  readonly sender: number;
  readonly medium: number;
  readonly incarnation: number;
}

/**
 * The interface for signatures (HMAC-SHA256 in heartbeat/io, a simple checksum in the simulator).
 */
export interface Authenticator {
  /** The id of the cluster: 8 bytes as two numbers, derived from the name of the cluster. */
  readonly cluster: readonly [number, number];
  /** The id of the key that is used to sign now. */
  readonly signingKeyId: number;
  /** Signs bytes[0..length), and writes the 16 bytes of the signature after them. */
  sign(scope: KeyScope, bytes: Uint8Array, length: number): void;
  /** Returns `unknown-key` if there is no key with this id. */
  verify(
    keyId: number,
    scope: KeyScope,
    bytes: Uint8Array,
    length: number,
  ): 'ok' | 'bad' | 'unknown-key';
}

/** Why a heartbeat was ignored. Each reason has its own counter (docs/reference/metrics.md). */
export const dropReasons = [
  'truncated',
  'oversized',
  'bad-magic',
  'bad-version',
  'other-cluster',
  'unknown-sender',
  'own-name',
  'wrong-medium',
  'unknown-key',
  'bad-tag',
  'older-life',
  'replayed',
  'malformed',
  'unknown-mandatory-field',
] as const;
export type DropReason = (typeof dropReasons)[number];
