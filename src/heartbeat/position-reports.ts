/** Writes and reads the extension `confirmed`, which holds the confirmed positions of databases. */

import {extensionConfirmed, extensionHeadBytes, positionBytes, positionsMax} from './layout.ts';
import type {ServiceClaim} from './types.ts';

export function bytesOfPositions(claims: readonly ServiceClaim[]): number {
  const count = claims.reduce((sum, {confirmed}) => sum + (confirmed?.length ?? 0), 0);
  return count === 0 ? 0 : extensionHeadBytes + count * positionBytes;
}

/** Returns the offset after the extension, which is left out if it would be empty. */
export function writePositions(
  view: DataView,
  start: number,
  claims: readonly ServiceClaim[],
): number {
  if (bytesOfPositions(claims) === 0) return start;
  let at = start + extensionHeadBytes;
  for (const [index, {confirmed = []}] of claims.entries()) {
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

/** Adds the positions to their claims. The length before `valueAt` must have been checked. */
export function readPositions(view: DataView, valueAt: number, claims: ServiceClaim[]): void {
  const end = valueAt + view.getUint16(valueAt - 2);
  for (let at = valueAt; at + positionBytes <= end; at += positionBytes) {
    const index = view.getUint8(at);
    const claim = claims[index];
    const position = {
      epoch: view.getUint32(at + 5),
      database: view.getUint32(at + 9),
      era: view.getUint32(at + 13),
      offset: Number(view.getBigUint64(at + 17)),
    };
    if (claim === undefined || !Number.isSafeInteger(position.offset)) continue;
    const confirmed = [...(claim.confirmed ?? []), {instance: view.getUint32(at + 1), position}];
    if (confirmed.length <= positionsMax) claims[index] = {...claim, confirmed};
  }
}
