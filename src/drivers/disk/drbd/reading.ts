/**
 * The state of a DRBD resource, in the same form for the versions 8.4 (status-text.ts) and 9
 * (status-json.ts). The names of the states are those of DRBD 9. An unknown state name is kept as
 * it is, and never mapped to a known state.
 */

import {isSameHost} from '../../../base/common/ids.ts';

export interface DrbdVolume {
  readonly volume: number;
  /**
   * State of the disk: `UpToDate`, `Inconsistent`, `Diskless` or another one. Null if DRBD did not
   * report it.
   */
  readonly disk: string | null;
  /** False if the quorum is lost. Only DRBD 9 has a quorum. */
  readonly hasQuorum: boolean;
}

/** A peer's replica of one volume. */
export interface DrbdCopy {
  readonly volume: number;
  /** State of the replication: `Off`, `Established`, `SyncTarget` or another one. */
  readonly replication: string | null;
  readonly disk: string | null;
  /** The progress of a synchronization, in percent. */
  readonly donePercent: string | null;
  /** What a synchronization has left to do. Only the JSON of DRBD 9 tells it. */
  readonly unsyncedBytes?: number;
}

/**
 * The kind of a DRBD peer:
 * - `node`: a node that can run the service
 * - `client`: a host that has no disk by design (DRBD 9)
 * - `replica`: a host that keeps a replica but never runs the service
 */
export type PeerPart = 'node' | 'client' | 'replica';

export interface DrbdPeer {
  readonly part: PeerPart;
  /** The host name of the other node. DRBD 8.4 has only one other node, and calls it `peer`. */
  readonly name: string;
  /** State of the connection: `Connected`, `Connecting`, `StandAlone` ... */
  readonly connection: string | null;
  readonly role: string | null;
  readonly copies: readonly DrbdCopy[];
}

export interface DrbdReading {
  readonly role: string | null;
  /**
   * Why I/O is suspended: `fencing`, `no-data`, `quorum` or `user`. The value `no` means that I/O
   * is not suspended.
   */
  readonly suspended: string;
  readonly volumes: readonly DrbdVolume[];
  readonly peers: readonly DrbdPeer[];
}

/**
 * Returns the peers, or one disconnected placeholder peer if the list is empty. DRBD omits a peer
 * whose connection was dropped or removed, but that peer's replica still exists.
 */
export function peersOrCut(peers: readonly DrbdPeer[]): readonly DrbdPeer[] {
  return peers.length > 0
    ? peers
    : [{part: 'node', name: 'peer', connection: 'StandAlone', role: null, copies: []}];
}

/**
 * Marks the DRBD peers that only keep a replica and can not run the service, by setting their
 * `part` to `replica`. A peer is marked if it has a disk and its name is not in `others`, the list
 * of the service's other nodes.
 *
 * If a node in `others` is missing among the DRBD peers, no peer is marked. DRBD might know that
 * node by a different name, and the node would then be mistaken for a host that only keeps a
 * replica.
 */
export function withReplicas(reading: DrbdReading, others: readonly string[]): DrbdReading {
  const isOf = (node: string, {name}: DrbdPeer): boolean => isSameHost(node, name);
  const hasAll = others.every((node) => reading.peers.some((peer) => isOf(node, peer)));
  if (others.length === 0 || !hasAll) return reading;
  const peers = reading.peers.map((peer) => {
    const isReplica = peer.part === 'node' && !others.some((node) => isOf(node, peer));
    return isReplica ? {...peer, part: 'replica' as const} : peer;
  });
  return {...reading, peers};
}
