import {at} from '../../heartbeat/layout.ts';

/**
 * An upper bound for the number of heartbeats that one daemon creates in a simulation. Multiplied
 * by an incarnation, which is a date in seconds, it must still be an exact number.
 */
const framesMax = 2 ** 21;

/**
 * Returns a number by which the heartbeats of one sender can be sorted in order of creation. They
 * can be sent in a different order, because some heartbeats wait for a disk write. The order of
 * creation matters because a receiver ignores a heartbeat that arrives after a newer one.
 */
export function frameOrder(bytes: Uint8Array): number {
  return read48(bytes, at.incarnation) * framesMax + read48(bytes, at.sequence);
}

/**
 * Splits a result of `frameOrder`: `incarnationOf` returns the daemon's incarnation, and
 * `sequenceOf` the heartbeat's sequence number.
 */
export function incarnationOf(order: number): number {
  return Math.floor(order / framesMax);
}

export function sequenceOf(order: number): number {
  return order % framesMax;
}

function read48(bytes: Uint8Array, position: number): number {
  return read24(bytes, position) * 2 ** 24 + read24(bytes, position + 3);
}

function read24(bytes: Uint8Array, position: number): number {
  return (bytes[position]! << 16) | (bytes[position + 1]! << 8) | bytes[position + 2]!;
}
