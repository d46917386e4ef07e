/** Writes and reads the extension `copies`. */

import {copyBit, copyReportBytes, extensionCopies, extensionHeadBytes} from './layout.ts';
import type {ServiceReport} from './types.ts';

export function bytesOfCopies(reports: readonly ServiceReport[]): number {
  let bytes = 0;
  for (const {copy} of reports) {
    if (copy !== undefined) bytes += copyReportBytes + 4 * (copy.record?.copies.length ?? 0);
  }
  return bytes === 0 ? 0 : extensionHeadBytes + bytes;
}

const noRecord = {epoch: 0, version: 0, writer: 0, copies: [], acks: 0};

/** Returns the position after the extension, which is left out if it would be empty. */
export function writeCopies(
  view: DataView,
  start: number,
  reports: readonly ServiceReport[],
): number {
  if (bytesOfCopies(reports) === 0) return start;
  let position = start + extensionHeadBytes;
  for (const [index, {copy}] of reports.entries()) {
    if (copy === undefined) continue;
    const {epoch, version, writer, copies, acks} = copy.record ?? noRecord;
    const bits =
      (copy.record === null ? 0 : copyBit.record) |
      (copy.record?.isBlank === true ? copyBit.blank : 0) |
      (copy.isUnsure ? copyBit.unsure : 0) |
      (copy.isReloaded === true ? copyBit.reloaded : 0) |
      (copy.readsStore === true ? copyBit.reads : 0) |
      (copy.storesFirst === true ? copyBit.stores : 0) |
      (copy.reliesOnStore === true ? copyBit.relies : 0) |
      (copy.follows ? copyBit.follows : 0);
    for (const byte of [index, bits, acks, copies.length]) view.setUint8(position++, byte);
    for (const number of [epoch, version, writer, ...copies]) {
      view.setUint32(position, number);
      position += 4;
    }
  }
  view.setUint16(start, extensionCopies);
  view.setUint16(start + 2, position - start - extensionHeadBytes);
  return position;
}

/** Adds the words to their reports. The length before `valueAt` must have been checked. */
export function readCopies(view: DataView, valueAt: number, reports: ServiceReport[]): void {
  const end = valueAt + view.getUint16(valueAt - 2);
  for (let position = valueAt; position + copyReportBytes <= end;) {
    const at = position;
    const [index, bits, length] = [view.getUint8(at), view.getUint8(at + 1), view.getUint8(at + 3)];
    position += copyReportBytes + 4 * length;
    if (position > end || index >= reports.length) return;
    const record = {
      epoch: view.getUint32(at + 4),
      version: view.getUint32(at + 8),
      writer: view.getUint32(at + 12),
      copies: Array.from({length}, (_, place) => view.getUint32(at + copyReportBytes + 4 * place)),
      acks: view.getUint8(at + 2),
      ...((bits & copyBit.blank) !== 0 && {isBlank: true as const}),
    };
    const copy = {
      record: (bits & copyBit.record) === 0 ? null : record,
      isUnsure: (bits & copyBit.unsure) !== 0,
      follows: (bits & copyBit.follows) !== 0,
      ...((bits & copyBit.reloaded) !== 0 && {isReloaded: true as const}),
      ...((bits & copyBit.reads) !== 0 && {readsStore: true as const}),
      ...((bits & copyBit.stores) !== 0 && {storesFirst: true as const}),
      ...((bits & copyBit.relies) !== 0 && {reliesOnStore: true as const}),
    };
    reports[index] = {...reports[index]!, copy};
  }
}
