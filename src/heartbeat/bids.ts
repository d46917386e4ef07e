/** Writes and reads the extension `bids`. */

import {bidBit, bidBytes, extensionBids, extensionHeadBytes} from './layout.ts';
import type {ServiceClaim} from './types.ts';

export function bytesOfBids(count: number): number {
  return count === 0 ? 0 : extensionHeadBytes + count * bidBytes;
}

/** Returns the position after the extension. */
export function writeBids(view: DataView, start: number, claims: readonly ServiceClaim[]): number {
  let position = start + extensionHeadBytes;
  for (const [index, {bid}] of claims.entries()) {
    if (bid === undefined) continue;
    view.setUint8(position, index);
    view.setUint8(
      position + 1,
      (bid.isBarred ? bidBit.barred : 0) |
        (bid.isFinal ? bidBit.final : 0) |
        (bid.isStandby ? bidBit.standby : 0),
    );
    view.setBigUint64(position + 2, BigInt(bid.score));
    position += bidBytes;
  }
  view.setUint16(start, extensionBids);
  view.setUint16(start + 2, position - start - extensionHeadBytes);
  return position;
}

/** Adds the bids to their claims. The length before `valueAt` must have been checked. */
export function readBids(view: DataView, valueAt: number, claims: ServiceClaim[]): void {
  const end = valueAt + view.getUint16(valueAt - 2);
  for (let position = valueAt; position + bidBytes <= end; position += bidBytes) {
    const [index, bits] = [view.getUint8(position), view.getUint8(position + 1)];
    const bid = {
      score: Math.min(Number.MAX_SAFE_INTEGER, Number(view.getBigUint64(position + 2))),
      isBarred: (bits & bidBit.barred) !== 0,
      isFinal: (bits & bidBit.final) !== 0,
      ...((bits & bidBit.standby) !== 0 && {isStandby: true as const}),
    };
    if (index < claims.length) claims[index] = {...claims[index]!, bid};
  }
}
