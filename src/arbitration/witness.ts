/**
 * Types for the requests to the witness (etcd), and for its responses. The witness holds up to four
 * entries per node:
 * - `node` exists while the node holds its lease.
 * - `member` records that the node uses the witness, and with which settings.
 * - `term` says whether the node has the short lease, which a `mark` may end at once.
 * - `mark` is written by another node that wants to take over. A marked node must stop its services
 *   before it gets a new lease.
 *
 * Every write is conditional on the revision that it replaces, so a delayed or repeated request
 * changes nothing. The client adds the revisions that a request does not name, and reports a write
 * as done only if it has read it back.
 */

import type {ConfirmedPosition} from '../base/common/confirmed-position.ts';
import type {ReplicationRecord} from '../base/common/replication-record.ts';
import type {NodeName, ServiceName} from '../base/common/ids.ts';

/**
 * The witness entry named `node`, which shows that a node holds its lease. etcd deletes the entry
 * when the node stops renewing the lease.
 */
export interface NodeEntry {
  /** Identifies the run of the daemon that holds the lease. It changes when the daemon restarts. */
  readonly life: number;
  readonly nonce: number;
}

/**
 * The entry `member`. It records that the node uses this witness, and with which settings. It does
 * not expire.
 */
export interface MemberEntry {
  readonly life: number;
  readonly ttlMs: number;
  /**
   * The node's watchdog timeout. It is 0 unless the watchdog is armed and is certain to reset the
   * node, even if the kernel hangs.
   */
  readonly watchdogMs: number;
  /**
   * True if the node deliberately left its services running. For such a node, an expired lease does
   * not prove that the services have stopped.
   */
  readonly keeping: boolean;
  /**
   * Services that keep running when the lease ends, because they are frozen or could not be
   * stopped.
   */
  readonly held: readonly ServiceName[];
  /**
   * The digest of the configuration under which the node holds its lease. Empty while it changes
   * to another one.
   */
  readonly config?: string;
  /** Set by the last node: its services may run for this long after its lease has expired. */
  readonly extraMs?: number;
  /** Set if the daemon has shut down cleanly. */
  readonly left?: true;
  /** By the name of each service with copies. */
  readonly copies?: Readonly<Record<string, StoredReplication>>;
  /** The newest confirmed positions, by the name of the service and the id of its instance. */
  readonly confirmed?: Readonly<Record<string, Readonly<Record<string, ConfirmedPosition>>>>;
  /** Set by the reader if a release before 0.6 has written the entry. It is never stored. */
  readonly isTooOld?: true;
}

export interface StoredReplication {
  readonly record?: ReplicationRecord;
  /** Set while the node is about to start the service, or starts it. */
  readonly starts?: true;
}

/**
 * The entry `mark`, which the manual calls a takeover claim. A node writes it before it takes over
 * from a silent node. From then on, the silent node must stop its services before it gets a new
 * lease. The entry does not expire.
 */
export interface MarkEntry {
  readonly by: NodeName;
  readonly life: number;
}

/** The entry `term`. It is only about the daemon `life`. */
export interface TermEntry {
  readonly life: number;
  readonly isShort: boolean;
}

/** An entry as it was read. `revision` is the etcd revision of its last change. */
export type Read<Entry> = Entry & {readonly revision: number};

/** All entries of one node in the witness. */
export interface WitnessRow {
  readonly node: NodeName;
  /** The lease of the node. Null if it holds none. */
  readonly present: (Read<NodeEntry> & {readonly leaseId: string}) | null;
  readonly member: Read<MemberEntry> | null;
  readonly mark: Read<MarkEntry> | null;
  readonly term?: Read<TermEntry>;
}

export type WitnessQuestion =
  | {readonly kind: 'read'}
  /**
   * Acquires a new lease for this node. This is a compare-and-swap: it succeeds only if the node's
   * `node` entry is still at `nodeRevision`, and its `mark` entry is still at `markRevision`.
   * Revision 0 means that the entry must not exist.
   */
  | {
      readonly kind: 'acquire';
      readonly leaseId: string;
      readonly ttlMs: number;
      readonly nodeRevision: number;
      readonly markRevision: number;
      readonly entry: NodeEntry;
      readonly member: MemberEntry;
    }
  /**
   * Renews the lease. `member` is the new text of the `member` entry, or null if it has not
   * changed. With `testsWrite`, a renewal that succeeds is followed by a test of a write.
   */
  | {
      readonly kind: 'renew';
      readonly leaseId: string;
      readonly member: MemberEntry | null;
      readonly testsWrite?: true;
    }
  /**
   * Writes `term` if this node still has its lease. A short lease names the `revision` that it
   * replaces, so that it can not undo a later request for the long one.
   */
  | {
      readonly kind: 'term';
      readonly leaseId: string;
      readonly entry: TermEntry;
      readonly revision?: number;
    }
  /** Gives up the own lease, because no service runs here any more, and writes `member`. */
  | {readonly kind: 'release'; readonly leaseId: string; readonly member?: MemberEntry}
  /**
   * Announces a takeover by writing the peer's `mark` entry. The peer must then stop its services
   * before it gets a new lease. The write succeeds only if this node holds a lease, and the peer
   * has a `member` entry but no lease. With `short` it ends the lease instead, if the peer's
   * entries still have these revisions.
   */
  | {
      readonly kind: 'mark';
      readonly peer: NodeName;
      readonly leaseId: string;
      readonly entry: MarkEntry;
      readonly short?: {readonly termRevision: number; readonly memberRevision: number};
    };

/**
 * Why there is no usable answer.
 * - `unreachable`: no etcd server gives a valid answer.
 * - `credentials`: etcd refuses the user of this node.
 * - `tls`: there is no secure connection, for example because of a wrong certificate.
 * - `foreign`: this etcd is not the one that the node used before, or an entry comes from another
 * cluster.
 */
export type WitnessFault = 'unreachable' | 'credentials' | 'tls' | 'foreign';

/** Why etcd did not take a write. `isRefused` is false if it only gave no answer in time. */
export interface WriteFault {
  readonly isRefused: boolean;
  readonly detail: string;
}

export const witnessTopics = ['space', 'certificate', 'version'] as const;
export type WitnessTopic = (typeof witnessTopics)[number];
/** What a witness reports about itself: troubles that will keep it from working. */
export type WitnessWarnings = Readonly<Partial<Record<WitnessTopic, string>>>;

export type WitnessOutcome =
  | {
      readonly ok: true;
      /** True if the requested change was made, or if no change was requested. */
      readonly done: boolean;
      readonly clusterId: string;
      readonly revision: number;
      /**
       * The TTL that the witness reported when granting or renewing the lease. Null for other
       * requests.
       */
      readonly grantedMs: number | null;
      readonly rows: readonly WitnessRow[];
      /** Set if a write was tested, and failed. The renewal counts all the same. */
      readonly writeFault?: WriteFault;
      readonly warnings?: WitnessWarnings;
    }
  | {readonly ok: false; readonly fault: WitnessFault; readonly detail: string};

/**
 * The response to one request. `issuedMs` is the time just before the request was sent, by this
 * node's clock.
 */
export interface WitnessAnswer {
  readonly id: number;
  readonly issuedMs: number;
  readonly outcome: WitnessOutcome;
}
