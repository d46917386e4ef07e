/** Writes and reads the extension `receipts`: the sender's last confirmed access to each medium. */

import {mediaMax} from '../base/common/limits.ts';
import * as layout from './layout.ts';
import type {Frame, Receipt} from './types.ts';

export function bytesOfReceipts({receipts = []}: Frame): number {
  if (receipts.length === 0) return 0;
  return layout.extensionHeadBytes + receipts.length * layout.receiptBytes;
}

/** Returns the position after the extension. */
export function writeReceipts(view: DataView, start: number, {receipts = []}: Frame): number {
  if (receipts.length === 0) return start;
  view.setUint16(start, layout.extensionReceipts);
  view.setUint16(start + 2, receipts.length * layout.receiptBytes);
  const {test, wantsTest, disqualified, replaced} = layout.receiptBit;
  let at = start + layout.extensionHeadBytes;
  for (const receipt of receipts) {
    const testBits = (receipt.isTest ? test : 0) | (receipt.wantsTest ? wantsTest : 0);
    const trustBits =
      (receipt.isDisqualified ? disqualified : 0) | (receipt.isReplaced === true ? replaced : 0);
    view.setUint32(at, receipt.medium);
    view.setUint8(at + 4, testBits | trustBits);
    view.setUint16(at + 5, Math.floor(receipt.position / 2 ** 32));
    view.setUint32(at + 7, receipt.position % 2 ** 32);
    at += layout.receiptBytes;
  }
  return at;
}

/** Reads the value of the extension. An incomplete entry is ignored. */
export function readReceipts(view: DataView, start: number, bytes: number): readonly Receipt[] {
  // The witness does not count towards `mediaMax`.
  const length = Math.min(mediaMax + 1, Math.floor(bytes / layout.receiptBytes));
  return Array.from({length}, (_, index) => {
    const at = start + index * layout.receiptBytes;
    const bits = view.getUint8(at + 4);
    return {
      medium: view.getUint32(at),
      position: view.getUint16(at + 5) * 2 ** 32 + view.getUint32(at + 7),
      isTest: (bits & layout.receiptBit.test) !== 0,
      wantsTest: (bits & layout.receiptBit.wantsTest) !== 0,
      isDisqualified: (bits & layout.receiptBit.disqualified) !== 0,
      ...((bits & layout.receiptBit.replaced) !== 0 && {isReplaced: true as const}),
    };
  });
}
