import {peekHeader} from '../../src/heartbeat/decode-frame.ts';
import {at, flagBit, tagBytes} from '../../src/heartbeat/layout.ts';
import type {Authenticator} from '../../src/heartbeat/types.ts';

/** A heartbeat without the flags that release 0.4 did not have. */
export function asTooOld(bytes: Uint8Array, auth: Authenticator): Uint8Array {
  const copy = bytes.slice();
  const header = peekHeader(copy);
  if (typeof header === 'string') throw new Error(header);
  const later = flagBit.claims | flagBit.offersShort | flagBit.short | flagBit.receipts;
  header.view.setUint16(at.flags, header.view.getUint16(at.flags) & ~later);
  auth.sign(header, copy, header.frameBytes - tagBytes);
  return copy;
}
