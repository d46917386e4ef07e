/** Simulates a node of a later release by rewriting its heartbeats. */

import {decodeFrame} from '../../heartbeat/decode-frame.ts';
import {
  at,
  extensionHeadBytes,
  extensionOptionalBit,
  frameVersion,
  tagBytes,
} from '../../heartbeat/layout.ts';
import type {Authenticator, Frame} from '../../heartbeat/types.ts';
import {frameBytesMax} from '../../base/common/limits.ts';

/** `unreadable`: a format that this version can not read, as after a skipped release. */
export const versions = ['same', 'newer', 'unreadable'] as const;
export type Version = (typeof versions)[number];

/** The type number of a heartbeat extension that no real version uses. */
const unknownExtension = extensionOptionalBit | 0x7fff;
const valueBytes = 3;

/** False if the heartbeat has a format that this version can not read. */
export function isReadable(bytes: Uint8Array): boolean {
  return bytes[at.version] === frameVersion;
}

export function asVersion(bytes: Uint8Array, version: Version, auth: Authenticator): Uint8Array {
  if (version === 'same') return bytes;
  if (version === 'unreadable') return bytes.with(at.version, frameVersion + 1);
  const decoded = decodeFrame(bytes, auth);
  if (!decoded.ok) return bytes;
  return newer(bytes, decoded.value, auth);
}

/**
 * Imitates the next version by appending an unknown extension to the heartbeat. Returns the
 * heartbeat unchanged if the extension does not fit.
 */
function newer(bytes: Uint8Array, frame: Frame, auth: Authenticator): Uint8Array {
  const grown = new Uint8Array(bytes.length + extensionHeadBytes + valueBytes);
  if (grown.length > frameBytesMax) return bytes;
  const end = bytes.length - tagBytes;
  grown.set(bytes.subarray(0, end));
  const view = new DataView(grown.buffer);
  view.setUint16(end, unknownExtension);
  view.setUint16(end + 2, valueBytes);
  grown.fill(0xff, end + extensionHeadBytes, end + extensionHeadBytes + valueBytes);
  view.setUint16(at.frameBytes, grown.length);
  auth.sign(frame, grown, grown.length - tagBytes);
  return grown;
}
