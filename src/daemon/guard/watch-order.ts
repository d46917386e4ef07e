/** What the guard keeps for its lease watcher. The guard passes it on without reading it. */

import {deserialize, serialize} from 'node:v8';
import type {NodeEntry} from '../../arbitration/arbiter.ts';
import type {SealKey} from '../../arbitration/io/seal.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {Engine} from '../../engine/index.ts';
import {recordBytes} from '../../heartbeat/layout.ts';
import type {DiskId, NodeName} from '../../base/common/ids.ts';

export interface WatchOrder {
  readonly node: NodeName;
  readonly config: Pick<ClusterConfig, 'name' | 'nodes' | 'timing' | 'disks' | 'arbiter'>;
  /** The heartbeat that the daemon has last read from each slot, by `slotKey`. */
  readonly slots: ReadonlyMap<string, string>;
  /** The incarnations that have said goodbye. Their last write may come after that read. */
  readonly left: ReadonlyMap<NodeName, number>;
  /** Identifies the daemon's lease in etcd. */
  readonly entry: NodeEntry;
  readonly keys: readonly SealKey[];
}

export function watchOf(
  {node, config, peers, incarnation: life, nonce}: Engine,
  keys: readonly SealKey[],
  slots: WatchOrder['slots'],
): WatchOrder {
  const {name, nodes, timing, disks, arbiter} = config;
  const gone = [...peers.values()].filter(({left}) => left);
  return {
    node,
    config: {name, nodes, timing, disks, arbiter},
    slots,
    left: new Map(gone.map((peer) => [peer.name, peer.incarnation])),
    entry: {life, nonce},
    keys,
  };
}

export function slotKey(disk: DiskId, node: NodeName): string {
  return `${disk} ${node}`;
}

/** The first record of a slot, which changes with every write. */
export function heartbeatIn(slot: Uint8Array): string {
  return Buffer.from(slot.subarray(0, recordBytes)).toString('base64');
}

export function packWatch(order: WatchOrder): string {
  return serialize(order).toString('base64');
}

export function unpackWatch(text: string): WatchOrder {
  return deserialize(Buffer.from(text, 'base64')) as WatchOrder;
}
