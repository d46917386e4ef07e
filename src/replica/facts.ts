/**
 * Defines what the rules of this directory know about one replicated service, and what they answer.
 * ownership/promotion.ts collects these facts from the engine.
 */

import type {NodeName} from '../base/common/ids.ts';
import type {NodeState, ServiceState} from '../base/common/words.ts';
import type {ReplicationRecord, SyncSet} from './record.ts';
import type {Replica} from './replica.ts';
import type {Bid} from './roles.ts';
import type {ReplicationScheme} from './scheme.ts';

/** What a peer reports about a service's replicas in its heartbeats. */
export interface HeardReplica {
  /** The newest record that the peer knows. */
  readonly record: ReplicationRecord | null;
  /** True if the record names the peer, but the peer's saved state was lost or restored since. */
  readonly isUnsure: boolean;
  /** True if the peer's standby replicates from the current primary. */
  readonly follows: boolean;
  /** Set if the peer's instance may have lost writes in a crash. */
  readonly isReloaded?: true;
  /**
   * Set if the peer promises to read the primary's stored record before it takes over. The promise
   * counts only if the peer is known to have sent it after this daemon started.
   */
  readonly readsStore?: true | undefined;
  /** Set if the peer promises to store its record before it continues without another node. */
  readonly storesFirst?: true;
  /** Set if the peer's next daemon may rely on that promise of the other nodes. */
  readonly reliesOnStore?: true;
}

/** What this node and its peers have recorded about the replicas. */
export interface RecordFacts {
  /** This node. */
  readonly node: NodeName;
  /** The service's nodes. `drpnodes` are those of them that are at the disaster recovery site. */
  readonly nodes: readonly NodeName[];
  readonly drpnodes: readonly NodeName[];
  readonly scheme: ReplicationScheme;
  readonly replica: Replica;
  /** The last report of each peer. */
  readonly heard: ReadonlyMap<NodeName, HeardReplica>;
  /** The synchronous sets of earlier records, on which another node may still act. */
  readonly earlierSyncSets: readonly SyncSet[];
}

export interface PeerFacts {
  readonly name: NodeName;
  readonly state: NodeState;
  readonly stateSinceMs: number;
  readonly isReachable: boolean;
  readonly lastSignOfLifeMs: number;
  /** True if the peer's last daemon has announced a clean shutdown. */
  readonly hasShutDown: boolean;
  /** True if the peer's configuration may differ from ours. */
  readonly isSkewed: boolean;
  readonly isAtOtherSite: boolean;
  /** False if the peer is frozen, drained, shutting down or unfit to run services. */
  readonly acceptsServices: boolean;
  /** The state of the service in the peer's last report. */
  readonly serviceState: ServiceState | undefined;
  /** Returns true if this node had heard from the peer's current daemon before `sinceMs`. */
  hasRunSince(sinceMs: number): boolean;
}

/** Where a primary leaves its record, so that a standby can find it after the primary has died. */
export interface RecordStorage {
  /** `quorum` means a majority of the nodes, in a cluster in which quorum acts as the lease. */
  readonly kind: 'stores' | 'quorum' | 'none';
  /** When the daemon started, or when a reload last changed the links or the stores. */
  readonly inUseSinceMs: number;
  /** True if all peers have promised to store their records first (ownership/store-promise.ts). */
  readonly isPromised: boolean;
  /** Returns the id of a store that may have been replaced or restored since `sinceMs`. */
  brokenSince(sinceMs: number): string | undefined;
  /**
   * Returns true if a majority of some group of stores has shown the peer's slot since `sinceMs`.
   */
  hasReadSlot(peer: NodeName, sinceMs: number): boolean;
}

/** Everything on which the promotion of the local replica depends. */
export interface ReplicaFacts extends RecordFacts {
  readonly nowMs: number;
  /** When this daemon started. */
  readonly startedMs: number;
  readonly timing: {readonly beatMs: number; readonly deadMs: number};
  /** All other nodes of the cluster. */
  readonly peers: ReadonlyMap<NodeName, PeerFacts>;
  readonly storage: RecordStorage;
  /** The replication positions that the nodes have reported, if the service compares any. */
  readonly bids: ReadonlyMap<NodeName, Bid> | undefined;
  /** Why some data cannot reach this node, as that of a local volume cannot. Null if all can. */
  readonly whyDataStaysBehind: string | null;
  /**
   * True if the local instance has crashed or exited since it last was a standby or the primary.
   */
  readonly isReloaded: boolean;
  /** True if this daemon has watched the local standby ever since it ran beside the primary. */
  readonly hasRunUninterrupted: boolean;
  /** True if this node has been the primary since it booted. */
  readonly wasPrimarySinceBoot: boolean;
}

/** A reason why the local replica must not be promoted now. */
export type Objection =
  /**
   * The promotion could lose writes. The reason is `copy-behind` if the local replica is not known
   * to be up to date, and `copy-unheard` if another node may have newer data.
   */
  | {
      readonly kind: 'loss';
      readonly reason: 'copy-behind' | 'copy-unheard';
      readonly detail: string;
    }
  /** The evidence is being collected. `waitMs` is null if only an event can complete it. */
  | {
      readonly kind: 'wait';
      readonly reason: 'waiting-for-probe' | 'copy-unheard';
      readonly detail: string;
      readonly waitMs: number | null;
    };

export function mayLoseWrites(reason: 'copy-behind' | 'copy-unheard', detail: string): Objection {
  return {kind: 'loss', reason, detail};
}

/** Builds the objection that asks the operator to bring node `name` back. */
export function bringBack(name: NodeName, why: string): Objection {
  const detail = `${why}, and its replica might have newer data: bring ${name} back`;
  return mayLoseWrites('copy-unheard', detail);
}
