/**
 * The messages between the daemon and the I/O process of a shared disk. Each one is a line of JSON.
 */

import type {Timers} from '../../base/common/work.ts';
import {hostRuntime} from '../../base/host/runtime.ts';
import type {BucketAccess} from '../../config/types.ts';
import {recordBytes} from '../layout.ts';
import type {Seat} from '../store/object-slots.ts';
import type {RoundRequest, RoundReport} from '../store/round.ts';

/** The part of the device that belongs to one node. */
export interface SlotRange {
  readonly node: string;
  readonly offsetBytes: number;
  readonly lengthBytes: number;
}

/** The argument with which the process is started. */
export interface DiskTask {
  readonly device: string;
  readonly own: SlotRange;
  readonly peers: readonly SlotRange[];
  /** Set if `device` is the URL of a bucket. */
  readonly bucket?: BucketAccess & Pick<Seat, 'ioMs' | 'renewMs' | 'isWatcher'>;
}

/**
 * One request. The process writes this node's slot if there is new data, and then reads all other
 * slots.
 */
export interface DiskCommand {
  readonly id: number;
  /** The slot of this node as `packSlot` returns it. Null if nothing must be written. */
  readonly write: string | null;
  /** How much of the slot is written. The rest is left to the guard's request. */
  readonly writeBytes: number;
  /**
   * The deadline for starting the write, in ms of process.hrtime. If the write has not begun by
   * then, it is cancelled, because its data would be outdated.
   */
  readonly untilMs: number;
}

export type DiskReport =
  /** The process runs and accepts requests. */
  | {readonly type: 'ready'}
  /** The device was opened. `note` is information for the operator, or null. */
  | {
      readonly type: 'open';
      readonly blockBytes: number;
      readonly note: string | null;
      readonly identity: string | undefined;
    }
  /** `packed` is the result of packSlot. */
  | {readonly type: 'slot'; readonly id: number; readonly node: string; readonly packed: string}
  | (Exclude<RoundReport, {type: 'slot'}> & {readonly id: number});

export function orderOf(command: DiskCommand, peers: readonly SlotRange[]): RoundRequest {
  const {write, writeBytes, untilMs} = command;
  const bytes = write === null ? null : unpackSlot(write, writeBytes);
  return {write: bytes, untilMs, peers: peers.map(({node}) => node)};
}

export function reportOf({id}: DiskCommand, report: RoundReport): DiskReport {
  if (report.type !== 'slot') return {...report, id};
  return {type: 'slot', id, node: report.node, packed: packSlot(report.bytes)};
}

const zeros = Buffer.alloc(recordBytes);

/**
 * Converts a slot to base64 without the empty records at its end, because most of a slot is empty.
 */
export function packSlot(slot: Uint8Array): string {
  const bytes = Buffer.from(slot.buffer, slot.byteOffset, slot.length);
  let end = bytes.length;
  while (end >= recordBytes && zeros.equals(bytes.subarray(end - recordBytes, end))) {
    end -= recordBytes;
  }
  return bytes.toString('base64', 0, end);
}

/** Restores a slot of `lengthBytes` bytes. */
export function unpackSlot(packed: string, lengthBytes: number): Buffer {
  const slot = Buffer.alloc(lengthBytes);
  slot.write(packed, 'base64');
  return slot;
}

/** Milliseconds of the monotonic clock, which is the same for all processes. */
export function monotonicMs(): number {
  return Number(process.hrtime.bigint() / 1_000n) / 1_000;
}

export const machineTimers: Timers = {...hostRuntime, nowMs: monotonicMs};
