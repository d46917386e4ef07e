/** Writes and reads the extension `confirmed`, which holds the confirmed positions of databases. */

import {extensionConfirmed, extensionHeadBytes, positionBytes, positionsMax} from './layout.ts';
import type {ServiceReport} from './types.ts';

export function bytesOfPositions(reports: readonly ServiceReport[]): number {
  const count = reports.reduce((sum, {confirmed}) => sum + (confirmed?.length ?? 0), 0);
  return count === 0 ? 0 : extensionHeadBytes + count * positionBytes;
}

/** Returns the offset after the extension, which is left out if it would be empty. */
export function writePositions(
  view: DataView,
  start: number,
  reports: readonly ServiceReport[],
): number {
  if (bytesOfPositions(reports) === 0) return start;
  let at = start + extensionHeadBytes;
  for (const [index, {confirmed = []}] of reports.entries()) {
    for (const {instance, position} of confirmed) {
      view.setUint8(at, index);
      view.setUint32(at + 1, instance);
      view.setUint32(at + 5, position.epoch);
      view.setUint32(at + 9, position.database);
      view.setUint32(at + 13, position.era);
      view.setBigUint64(at + 17, BigInt(position.offset));
      at += positionBytes;
    }
  }
  view.setUint16(start, extensionConfirmed);
  view.setUint16(start + 2, at - start - extensionHeadBytes);
  return at;
}

/** Adds the positions to their reports. The length before `valueAt` must have been checked. */
export function readPositions(view: DataView, valueAt: number, reports: ServiceReport[]): void {
  const end = valueAt + view.getUint16(valueAt - 2);
  for (let at = valueAt; at + positionBytes <= end; at += positionBytes) {
    const index = view.getUint8(at);
    const report = reports[index];
    const position = {
      epoch: view.getUint32(at + 5),
      database: view.getUint32(at + 9),
      era: view.getUint32(at + 13),
      offset: Number(view.getBigUint64(at + 17)),
    };
    if (report === undefined || !Number.isSafeInteger(position.offset)) continue;
    const confirmed = [...(report.confirmed ?? []), {instance: view.getUint32(at + 1), position}];
    if (confirmed.length <= positionsMax) reports[index] = {...report, confirmed};
  }
}
