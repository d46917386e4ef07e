/**
 * Operations on byte arrays that Node.js performs natively. The daemon runs without the optimizing
 * compiler, so a loop over the bytes of a slot would cost more than the rest of its round.
 */

/** The part of Node's `Buffer` that is used here. The type library of a pure project lacks it. */
declare const Buffer: {
  compare(left: Uint8Array, right: Uint8Array): number;
  from(text: string, encoding: 'base64'): Uint8Array;
  from(bytes: Uint8Array): {toString(encoding: 'base64'): string};
};

export const sameBytes = (left: Uint8Array, right: Uint8Array): boolean =>
  Buffer.compare(left, right) === 0;

export const toBase64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

/** Decodes Base64, and ignores all characters that are not in its alphabet. */
export const fromBase64 = (text: string): Uint8Array => Buffer.from(text, 'base64');

let zeros = new Uint8Array(0);

export function isZero(bytes: Uint8Array): boolean {
  if (zeros.length < bytes.length) zeros = new Uint8Array(bytes.length);
  return sameBytes(bytes, zeros.subarray(0, bytes.length));
}
