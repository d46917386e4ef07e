/** Writes and reads the extension `bids`. */

import {bidBit, bidBytes, extensionBids, extensionHeadBytes} from './layout.ts';
import type {ServiceReport} from './types.ts';

export function bytesOfBids(count: number): number {
  return count === 0 ? 0 : extensionHeadBytes + count * bidBytes;
}

/** Returns the position after the extension. */
export function writeBids(
  view: DataView,
  start: number,
  reports: readonly ServiceReport[],
): number {
  let position = start + extensionHeadBytes;
  for (const [index, {bid}] of reports.entries()) {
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

/** Adds the bids to their reports. The length before `valueAt` must have been checked. */
export function readBids(view: DataView, valueAt: number, reports: ServiceReport[]): void {
  const end = valueAt + view.getUint16(valueAt - 2);
  for (let position = valueAt; position + bidBytes <= end; position += bidBytes) {
    const [index, bits] = [view.getUint8(position), view.getUint8(position + 1)];
    const bid = {
      score: Math.min(Number.MAX_SAFE_INTEGER, Number(view.getBigUint64(position + 2))),
      isBarred: (bits & bidBit.barred) !== 0,
      isFinal: (bits & bidBit.final) !== 0,
      ...((bits & bidBit.standby) !== 0 && {isStandby: true as const}),
    };
    if (index < reports.length) reports[index] = {...reports[index]!, bid};
  }
}
