/** Computes the number under which heartbeats refer to a link or a store. */

import {hashName} from '../base/common/hash.ts';

/**
 * Release 0.6 uses the hash of the witness's own name for receipts that hold etcd revisions. The
 * slots of the witness have another hash, so that neither release misreads the other's receipts.
 */
export function mediumHash(id: string): number {
  return hashName(id.startsWith('arbitrator#') ? `${id}/slots` : id);
}
