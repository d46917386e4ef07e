/**
 * Recognizes from a newer replication record that this node's saved state, and perhaps its data,
 * was restored from a backup. The node then sets `isUnsure`, and is not promoted without `--force`.
 *
 * A primary lists a standby in a new record only after that standby has repeated the previous one
 * (engine/replication/gaps.ts), and a node saves each record that it repeats. So a node that finds
 * itself in a record must have saved that record or the one before it. For example, node2 boots
 * with version 4, and reads version 7, which lists node2. It has repeated version 6, so it has lost
 * state since. A node that was merely off is in none of the records that it has missed.
 */

import type {NodeName} from '../base/common/ids.ts';
import {namesNode, type ReplicationRecord} from './record.ts';
import type {Replica} from './replica.ts';

export interface OwnState {
  readonly node: NodeName;
  readonly replica: Replica;
  /** True if commits rely on a majority of the nodes to store the service's records. */
  readonly storesForQuorum: boolean;
}

/** Returns true if the gap between our record and the newer `record` suggests a restore. */
export function suggestsRestoredState(
  {node, replica, storesForQuorum}: OwnState,
  record: ReplicationRecord,
): boolean {
  const {record: own, doubts} = replica;
  // Nothing was written under the record of a failed first start (`isBlank`).
  if (isDirectSuccessor(node, own, record) || record.isBlank === true) return false;
  // State can be restored only while no daemon runs, so the gap counts only until this daemon has
  // heard from its peers.
  if (![...doubts.values()].some(({cause}) => cause === 'unheard')) return false;
  // A node without any record may have lost one for which it was part of the majority.
  return namesNode(record, node) || (own === null && storesForQuorum);
}

/**
 * Returns true if `record` directly follows `own`, so that this node has missed nothing. The result
 * is false if the record is of a start on this very node, because the node has then forgotten a run
 * in which it may have written data.
 */
function isDirectSuccessor(
  node: NodeName,
  own: ReplicationRecord | null,
  record: ReplicationRecord,
): boolean {
  if (own === null) return false;
  // Version 0 marks a record that was reissued after a failed start, in which nothing was written.
  if (record.version === 0 && record.writer === own.writer) return true;
  if (record.epoch === own.epoch) return record.version <= own.version + 1;

  const isNextStart = record.epoch === own.epoch + 1 && record.version === own.version + 1;
  return isNextStart && record.writer !== node;
}
