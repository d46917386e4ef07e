/**
 * Decodes the records of a slot on a shared disk, with all checks that do not depend on earlier
 * reads. `Receiver` compares the slot with earlier reads.
 */

import {isZero} from '../base/common/bytes.ts';
import {isRequest} from '../base/common/lease-request.ts';
import {servicesMax} from '../base/common/limits.ts';
import {isOurCluster, peekHeader, verifyTag, type FrameHeader} from './decode-frame.ts';
import {recordBytes} from './layout.ts';
import {readFrame} from './read-frame.ts';
import type {Authenticator, DropReason, Frame} from './types.ts';

/**
 * The maximum number of records read from one slot. It is enough even if each record holds only one
 * service.
 */
const recordsMax = servicesMax;

/**
 * The name hashes (`hashName`) that are needed to check a slot. `self` is this node, `owner` is the
 * node that should have written the slot, and `disk` is the disk that the slot was read from.
 */
export interface SlotOwner {
  readonly self: number;
  readonly owner: number;
  readonly disk: number;
}

/**
 * Reads the header of the first record, and checks that it names our cluster, the node that owns
 * the slot, and this disk. The signature is NOT verified yet.
 */
export function peekLiveness(
  record: Uint8Array,
  expected: SlotOwner,
  auth: Authenticator,
): FrameHeader | DropReason {
  const header = peekHeader(record, true);
  if (typeof header === 'string') return header;
  if (!isOurCluster(header, auth)) return 'other-cluster';
  if (header.sender === expected.self) return 'own-name';
  if (header.sender !== expected.owner) return 'unknown-sender';
  return header.medium === expected.disk ? header : 'wrong-medium';
}

/**
 * Decodes the pages of a slot, which are all its records after the first one. `liveness` is the
 * header of the first record. Returns the valid pages in `frames`, and the reason for each rejected
 * page in `dropped`.
 */
export function readPages(
  liveness: FrameHeader,
  slot: Uint8Array,
  auth: Authenticator,
): {readonly frames: readonly Frame[]; readonly dropped: readonly DropReason[]} {
  const frames: Frame[] = [];
  const dropped: DropReason[] = [];
  const count = Math.min(recordsMax, Math.floor(slot.length / recordBytes));
  for (let index = 1; index < count; index += 1) {
    const record = slot.subarray(index * recordBytes, (index + 1) * recordBytes);
    if (isZero(record) || isRequest(record)) continue;
    const page = readPage(liveness, record, auth);
    if (typeof page === 'string') dropped.push(page);
    else frames.push(page);
  }
  return {frames, dropped};
}

/**
 * Decodes one page of a slot, or returns why the page is ignored. The page must come from the same
 * disk write as the slot's first record (`liveness`). An interrupted write can leave pages of
 * different writes in one slot.
 */
function readPage(
  liveness: FrameHeader,
  record: Uint8Array,
  auth: Authenticator,
): Frame | DropReason {
  const header = peekHeader(record, true);
  if (typeof header === 'string') return header;
  if (!isOurCluster(header, auth)) return 'other-cluster';
  if (header.sender !== liveness.sender) return 'unknown-sender';
  if (header.medium !== liveness.medium) return 'wrong-medium';
  const sameIncarnation =
    header.incarnation === liveness.incarnation && header.nonce === liveness.nonce;
  if (!sameIncarnation || header.sequence !== liveness.sequence) return 'replayed';
  const verified = verifyTag(record, header, auth);
  return verified === 'ok' ? readFrame(header) : verified;
}
