/** The text of the object `NODE.slot` (docs/internals/wire-format.md). */

import {fromBase64, isZero, toBase64} from '../../base/common/bytes.ts';
import {recordBytes} from '../layout.ts';
import type {Matching} from './object-port.ts';

export interface SlotObject {
  /** Identifies the process that wrote the object. */
  readonly writer: string;
  /** The number of the write within that process. */
  readonly count: number;
  /** The preconditions that the writer uses. Release 0.5 does not say, which reads as `none`. */
  readonly matching: Matching;
  /** The name of the guard's last request that the daemon has dealt with, or an empty string. */
  readonly dealtWith: string;
  /** The slot. Empty records at its end may be missing. */
  readonly bytes: Uint8Array;
}

const dialects = ['quoted', 'bare', 'generation'] as const;
const slotForm = /^ha-slot-1 ([^\s/]+)\/(\d+)(?:\/(\S*))? (\S*) ([\w+/=]*)\n$/;

export function encodeObject({writer, count, matching, dealtWith, bytes}: SlotObject): string {
  const packed = toBase64(withoutEmptyEnd(bytes));
  return `ha-slot-1 ${writer}/${count}/${matching} ${dealtWith} ${packed}\n`;
}

function withoutEmptyEnd(slot: Uint8Array): Uint8Array {
  let used = Math.ceil(slot.length / recordBytes) * recordBytes;
  while (used > 0 && isZero(slot.subarray(used - recordBytes, used))) used -= recordBytes;
  return slot.subarray(0, used);
}

/** Returns null if the text is not that of a slot. */
export function decodeObject(text: string): SlotObject | null {
  const [, writer, count, named, dealtWith = '', packed = ''] = slotForm.exec(text) ?? [];
  const bytes = fromBase64(packed);
  if (writer === undefined || toBase64(bytes) !== packed) return null;
  const matching = dialects.find((one) => one === named) ?? 'none';
  return {writer, count: Number(count), matching, dealtWith, bytes};
}
