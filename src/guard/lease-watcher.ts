/**
 * The lease watcher, a helper process that keeps services running without a daemon while all other
 * nodes are off. It belongs to the guard, the process that suspends or stops the services when the
 * node's lease expires.
 *
 * The watcher repeatedly tells the guard until when no other node can take over on an expired
 * lease, and the guard postpones its deadlines to that time. If another node shows a sign of life,
 * or if the watcher cannot read, it reports nothing, so the deadlines stay. A takeover needs every
 * group of stores, so a result from any group is enough here.
 */

import type {DiskId, NodeName} from '../base/common/ids.ts';
import type {Timers} from '../base/common/work.ts';
import type {ClusterConfig, DiskConfig} from '../config/types.ts';
import {peekHeader} from '../heartbeat/decode-frame.ts';
import {recordBytes} from '../heartbeat/layout.ts';
import type {FromLeaseWatcher} from './messages.ts';
import {reachedInAnyGroup, storesOf} from '../lease/groups.ts';

/** What the daemon tells the lease watcher. A slot is one node's heartbeat area on a store. */
export interface WatchInstructions {
  readonly node: NodeName;
  readonly config: Pick<ClusterConfig, 'name' | 'nodes' | 'timing' | 'disks' | 'witness'>;
  /** The heartbeat that the daemon last read from each slot, by `slotKey`. */
  readonly slots: ReadonlyMap<string, Uint8Array>;
  /**
   * For each peer that has shut down cleanly, the incarnation (start number) of its daemon. That
   * daemon's last write may arrive after our last read, and is no sign of life.
   */
  readonly left: ReadonlyMap<NodeName, number>;
}

/** The parts of the engine's state that `watchOf` reads. */
interface Known extends Pick<WatchInstructions, 'node' | 'config'> {
  readonly peers: ReadonlyMap<NodeName, {readonly left: boolean; readonly incarnation: number}>;
}

/** Builds the lease watcher's instructions from the engine's state and the last slots read. */
export function watchOf(
  {node, config, peers}: Known,
  slots: WatchInstructions['slots'],
): WatchInstructions {
  const gone = [...peers].filter(([, {left}]) => left);
  const left = new Map(gone.map(([name, peer]) => [name, peer.incarnation]));
  return {node, config, slots: new Map(slots), left};
}

/** Returns the key of a node's slot in `WatchInstructions.slots`. */
export function slotKey(disk: DiskId, node: NodeName): string {
  return `${disk} ${node}`;
}

/** Returns the first record of a slot, which changes with every write. */
export function heartbeatIn(slot: Uint8Array): Uint8Array {
  return slot.subarray(0, recordBytes);
}

/** Returns true if `other` begins with the same bytes as `one`. */
export function isSameHeartbeat(one: Uint8Array, other: Uint8Array | undefined): boolean {
  return one.every((byte, at) => byte === other?.[at]);
}

/** Receives the slot of each other node, and then the result of that read. */
export interface DiskListener {
  readonly onSlot: (peer: NodeName, slot: Uint8Array) => void;
  readonly onState: (state: {readonly issuedMs: number; readonly fault: string | null}) => void;
}

/** The watcher's access to the stores and to the guard. */
export interface WatcherPorts {
  readonly timers: Timers;
  /** Reads the store once in each renewal interval. */
  readDisk(disk: DiskConfig, listener: DiskListener): void;
  say(message: FromLeaseWatcher): void;
}

/**
 * Reports an extension after each read that finds the other nodes' slots unchanged. A node takes
 * over only after it has been able to write to a majority of every group for longer than a lease
 * period. So a read that finds no new write is as good as a renewal of our own lease.
 */
export function watchLeases({config, slots, left}: WatchInstructions, ports: WatcherPorts): void {
  const endsMs = new Map<DiskId, number>();
  const isLastWrite = (peer: NodeName, heartbeat: Uint8Array): boolean => {
    const header = peekHeader(heartbeat, true);
    return typeof header !== 'string' && header.incarnation === left.get(peer);
  };
  for (const disk of storesOf(config)) {
    let isUnchanged = true;
    ports.readDisk(disk, {
      onSlot: (peer, slot) => {
        const heartbeat = heartbeatIn(slot);
        const known = slots.get(slotKey(disk.id, peer));
        isUnchanged &&= isSameHeartbeat(heartbeat, known) || isLastWrite(peer, heartbeat);
      },
      onState: ({issuedMs, fault}) => {
        if (fault !== null || !isUnchanged) return;
        endsMs.set(disk.id, issuedMs + disk.leaseMs);
        const keptMs = reachedInAnyGroup(config, ({id}) => endsMs.get(id) ?? -Infinity);
        if (keptMs > ports.timers.nowMs()) ports.say({keptMs});
      },
    });
  }
}
