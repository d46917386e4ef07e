/**
 * Holds the replication state of a service, and what the nodes report about their replicas.
 *
 * The replication record (`ReplicationRecord`) names the last primary and the replicas that have
 * its confirmed writes, and only a replica that it lists as up to date is promoted automatically.
 * The record's `SyncSet` says that every confirmed write is on at least so many nodes of a given
 * set.
 *
 * Only the primary makes new records, and every node sends the newest one that it knows in its
 * heartbeats. Before the primary confirms writes without a standby, it must be sure that the
 * standby will not be promoted on the basis of an old record. For example, if node1 drops node2:
 * 1. node1 makes a record without node2, and stores it on the shared disks or the witness.
 * 2. node1 waits until node2's heartbeats show the new record, or node2 is known to be down.
 * 3. node1 can skip that wait if node2 has announced beforehand that it will read the stored record
 *    before any takeover. This announcement is called node2's promise
 *    (ownership/read-promise.ts).
 */

import type {ReplicationRecord, SyncSet} from '../replica/record.ts';
import type {NodeName, ResourceId} from '../base/common/ids.ts';
import type {ReplicaReport} from '../heartbeat/types.ts';
import type {Positions} from './positions.ts';
import type {ServiceConfig} from '../config/types.ts';
import type {HeardReplica} from '../replica/facts.ts';
import type {ReplicationScheme} from '../replica/scheme.ts';

/**
 * A second promise goes the other way: a primary writes each record to the store before it confirms
 * writes without a peer. A peer that relies on it may start alone after a blackout
 * (ownership/store-promise.ts). `releasedBy` and `excluded` concern this node's own promise, and
 * the other fields its reliance on those of its peers.
 */
export interface StorePromise {
  /** The peers whose last report has contained the promise. */
  readonly promisedBy: Set<NodeName>;
  /** True if all peers are bound to store their records first. This flag is saved. */
  isRelied: boolean;
  /** True while the state directory may still say `isRelied`, so that the peers remain bound. */
  mayBeSaved: boolean;
  /** The number of the write to the state directory that clears the flag, until it is complete. */
  awaitedWrite: number | null;
  writeCount: number;
  /** The peers that have stopped relying on this node since it has withdrawn its promise. */
  readonly releasedBy: Set<NodeName>;
  /**
   * The peers that the store already shows to be out of date, as of the record with `version`. They
   * cannot start on the store's evidence, so this node is not bound to them.
   */
  excluded: {readonly nodes: readonly NodeName[]; readonly version: number};
}

/** The replication state of one service on this node, apart from the record (src/replica). */
export interface ReplicationRuntime {
  /** Returns how a service replicates its data, or null if it has no replicas. */
  readonly schemeOf: (config: ServiceConfig) => ReplicationScheme | null;
  /** The last report of each peer. */
  readonly heard: Map<NodeName, HeardReplica>;
  /** What this node reports to its peers. Null if the service has no replicas. */
  sent: {
    /** The report itself, which has the same fields as `HeardReplica`. */
    readonly word: ReplicaReport;
    /** True from when this node announces a start until that start has ended. */
    readonly starts: boolean;
    /** The sequence number of the first heartbeat with this report. 0 if none was sent yet. */
    sequence: number;
    /**
     * Whether the report is stored on the shared disks and the witness. `never` means that there
     * are none, or that they have no room for it.
     */
    stored: 'yes' | 'no' | 'never';
  } | null;

  /**
   * True if the local instance of a promotable resource, such as a database server, is a standby
   * that replicates from the current primary.
   */
  follows: boolean;
  /**
   * True if the local instance may have lost writes, because it has crashed or exited and must
   * reload its data from an older file, as an in-memory database does. It becomes false when the
   * instance replicates from the primary again, or is the primary.
   */
  isReloaded: boolean;
  /**
   * True if this daemon has seen the local standby run without interruption since it ran alongside
   * the record's primary. Nobody can then have restored older data, so the record can be trusted
   * without comparing positions with that primary. It becomes false when the standby stops, or when
   * the service has no primary during an operator's freeze (maintenance mode).
   */
  hasRunUninterrupted: boolean;
  /**
   * True if another node's record has replaced this node's own while the service was running here
   * under a lease. The other node has then taken the service over, whatever this node's clock says.
   */
  isSuperseded: boolean;
  /**
   * True if this node may have promised, at any time, to read the stored record before a takeover.
   * It stays true, because the primary may rely on a promise until it learns of the withdrawal.
   */
  hasPromised: boolean;
  readonly storePromise: StorePromise;
  /**
   * The id of the boot in which this node has last been the running primary of an asynchronous
   * service. It is saved. A later daemon with the same boot id knows that the machine has not been
   * booted from a snapshot, and so trusts its saved record.
   */
  primaryBoot: string | null;
  /** The confirmed positions of the service's databases, by which restored data is recognized. */
  positions: Positions;
  /**
   * For each resource that replicates data, the replicas that its driver has most recently reported
   * as up to date, since the service started.
   */
  readonly reports: Map<ResourceId, SyncSet>;
  /**
   * The synchronous sets of earlier records that are not obsolete yet, because a node that has not
   * learned of the new record could still be promoted on their basis. While any remain, the primary
   * must not stop waiting for a standby.
   */
  earlierSyncSets: readonly SyncSet[];
  /** The start of the service that is in progress on this node, or the most recent one. */
  start: {
    /** The record from before the start. It is needed if the start fails without a write. */
    readonly before: ReplicationRecord | null;
    /**
     * The replicas that were up to date when the start began, and have received no transfer from
     * this node since.
     */
    successors: readonly NodeName[];
    /** True once the start has got far enough that the data may have changed. */
    mayHaveWritten: boolean;
    /**
     * Set if the first record lists the former primary (`from`) as a synchronous standby. `phase`
     * follows the driver's request for a record without it (engine/replication/switchover.ts).
     */
    readonly switchover: {
      readonly from: NodeName;
      phase: 'promoting' | 'requested' | 'answered';
    } | null;
  } | null;
  /**
   * True from an interruption of the replication until a probe has shown in which state that has
   * left the replicas.
   */
  isInterrupted: boolean;
}
