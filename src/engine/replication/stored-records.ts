/**
 * Tracks the storing of this node's replication records on the stores, where a standby can read
 * them even after the primary has died.
 *
 * Each replicated service has a replication record. It names the last primary (`writer`) and the
 * replicas (`copies`) among which its confirmed writes can be found (replica/record.ts).
 * For example, the primary node1 loses contact with its standby node2:
 * 1. node1 makes a record without node2. Its report (`replication.sent`) now has `stored: 'no'`.
 * 2. The record is written to each store as part of node1's heartbeat, in node1's area (`slot`).
 * 3. After each access the service is reviewed, and `noteStored` sets `stored: 'yes'` once a
 *    majority of every group of stores has the record.
 * 4. node1 can now confirm writes alone, provided that node2 has promised to read the stored record
 *    before it promotes itself (ownership/read-promise.ts).
 */

import type {ServiceRuntime} from '../../state/service.ts';
import {mediumOf, type Engine} from '../../state/state.ts';
import {hasStores, inEveryGroup} from '../../lease/groups.ts';
import type {DiskConfig} from '../../config/types.ts';
import {settleDoubts} from '../../ownership/promotion.ts';

/**
 * Ends the doubts about nodes that are off or shut down, while their stored reports can still be
 * read. A *doubt* is the suspicion that a peer has a newer record than ours. Call this after each
 * access to a store.
 */
export function settleAllDoubts(engine: Engine): void {
  for (const service of engine.services) {
    if (service.replication.sent !== null) settleDoubts(engine, service);
  }
}

/** Returns true if each of our slots has room for the reports of all services. */
export function hasRoomOnStores({media}: Engine): boolean {
  return !media.some(({isCramped}) => isCramped === true);
}

/**
 * Updates `sent.stored`, which becomes `yes` once the record that this node sends has reached a
 * majority of every group of stores. It becomes `never` if the cluster does not store records
 * there, or if there is no room for them.
 */
export function noteStored(engine: Engine, {replication: {sent}}: ServiceRuntime): void {
  const {config} = engine;
  if (sent?.stored !== 'no') return;
  // `sent.sequence` is the first heartbeat that carried the record, or 0 if none has yet.
  const isWritten = ({id}: DiskConfig): boolean =>
    (mediumOf(engine, id).writeSequence ?? 0) >= (sent.sequence || Infinity);
  if (!hasStores(config) || !hasRoomOnStores(engine)) sent.stored = 'never';
  else if (inEveryGroup(config, isWritten)) sent.stored = 'yes';
}
