/** Writes and reads the extension `copies`. */

import {replicaBit, replicaReportBytes, extensionCopies, extensionHeadBytes} from './layout.ts';
import type {ServiceReport} from './types.ts';

export function bytesOfReplicaReports(reports: readonly ServiceReport[]): number {
  let bytes = 0;
  for (const {replica} of reports) {
    if (replica !== undefined)
      bytes += replicaReportBytes + 4 * (replica.record?.copies.length ?? 0);
  }
  return bytes === 0 ? 0 : extensionHeadBytes + bytes;
}

const noRecord = {epoch: 0, version: 0, writer: 0, copies: [], acks: 0};

/** Returns the position after the extension, which is left out if it would be empty. */
export function writeReplicaReports(
  view: DataView,
  start: number,
  reports: readonly ServiceReport[],
): number {
  if (bytesOfReplicaReports(reports) === 0) return start;
  let position = start + extensionHeadBytes;
  for (const [index, {replica}] of reports.entries()) {
    if (replica === undefined) continue;
    const {epoch, version, writer, copies, acks} = replica.record ?? noRecord;
    const bits =
      (replica.record === null ? 0 : replicaBit.record) |
      (replica.record?.isBlank === true ? replicaBit.blank : 0) |
      (replica.isUnsure ? replicaBit.unsure : 0) |
      (replica.isReloaded === true ? replicaBit.reloaded : 0) |
      (replica.readsStore === true ? replicaBit.reads : 0) |
      (replica.storesFirst === true ? replicaBit.stores : 0) |
      (replica.reliesOnStore === true ? replicaBit.relies : 0) |
      (replica.follows ? replicaBit.follows : 0);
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
export function readReplicaReports(
  view: DataView,
  valueAt: number,
  reports: ServiceReport[],
): void {
  const end = valueAt + view.getUint16(valueAt - 2);
  for (let position = valueAt; position + replicaReportBytes <= end;) {
    const at = position;
    const [index, bits, length] = [view.getUint8(at), view.getUint8(at + 1), view.getUint8(at + 3)];
    position += replicaReportBytes + 4 * length;
    if (position > end || index >= reports.length) return;
    const record = {
      epoch: view.getUint32(at + 4),
      version: view.getUint32(at + 8),
      writer: view.getUint32(at + 12),
      copies: Array.from({length}, (_, place) =>
        view.getUint32(at + replicaReportBytes + 4 * place),
      ),
      acks: view.getUint8(at + 2),
      ...((bits & replicaBit.blank) !== 0 && {isBlank: true as const}),
    };
    const replica = {
      record: (bits & replicaBit.record) === 0 ? null : record,
      isUnsure: (bits & replicaBit.unsure) !== 0,
      follows: (bits & replicaBit.follows) !== 0,
      ...((bits & replicaBit.reloaded) !== 0 && {isReloaded: true as const}),
      ...((bits & replicaBit.reads) !== 0 && {readsStore: true as const}),
      ...((bits & replicaBit.stores) !== 0 && {storesFirst: true as const}),
      ...((bits & replicaBit.relies) !== 0 && {reliesOnStore: true as const}),
    };
    reports[index] = {...reports[index]!, replica};
  }
}
