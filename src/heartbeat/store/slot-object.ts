/** The text of the object `NODE.slot` (docs/internals/wire-format.md). */

import {recordBytes} from '../layout.ts';
import type {Matching} from './object-port.ts';

/** Node.js has these two functions, but the type library of a pure project lacks them. */
declare function btoa(binary: string): string;
declare function atob(base64: string): string;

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
  let used = bytes.length;
  while (used > 0 && bytes[used - 1] === 0) used -= 1;
  let binary = '';
  for (let at = 0; at < used; at += recordBytes)
    binary += String.fromCharCode(...bytes.subarray(at, at + recordBytes));
  return `ha-slot-1 ${writer}/${count}/${matching} ${dealtWith} ${btoa(binary)}\n`;
}

/** Returns null if the text is not that of a slot. */
export function decodeObject(text: string): SlotObject | null {
  const [, writer, count, named, dealtWith = '', packed = ''] = slotForm.exec(text) ?? [];
  if (writer === undefined) return null;
  let binary: string;
  try {
    binary = atob(packed);
  } catch {
    return null;
  }
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < bytes.length; at += 1) bytes[at] = binary.charCodeAt(at);
  const matching = dialects.find((one) => one === named) ?? 'none';
  return {writer, count: Number(count), matching, dealtWith, bytes};
}
