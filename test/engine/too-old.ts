import {frameBytesMax} from '../../src/base/common/limits.ts';
import {decodeFrame} from '../../src/heartbeat/decode-frame.ts';
import {encodeFrame} from '../../src/heartbeat/encode-frame.ts';
import type {Authenticator} from '../../src/heartbeat/types.ts';

/** Returns a heartbeat without the receipts, which release 0.5 did not have. */
export function asTooOld(bytes: Uint8Array, auth: Authenticator): Uint8Array {
  const decoded = decodeFrame(bytes, auth);
  if (!decoded.ok) throw new Error(decoded.error);
  const {receipts: _, ...frame} = decoded.value;
  return encodeFrame(frame, {auth, budgetBytes: frameBytesMax}).bytes;
}
