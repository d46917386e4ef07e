/**
 * Simulates a cluster of mixed versions by rewriting heartbeats. To imitate the previous version,
 * the fields that the current version introduced are removed. To imitate the next version, unknown
 * fields are added.
 */

import type {step as engineStep} from '../engine/index.ts';
import type {Engine} from '../state/state.ts';
import type {Effect} from '../state/types.ts';
import {decodeFrame, peekHeader, verifyTag} from '../heartbeat/decode-frame.ts';
import {encodeFrame} from '../heartbeat/encode-frame.ts';
import {
  at,
  extensionHeadBytes,
  extensionOptionalBit,
  flagBit,
  frameVersion,
  recordBytes,
  tagBytes,
} from '../heartbeat/layout.ts';
import type {Authenticator, Frame} from '../heartbeat/types.ts';
import {frameBytesMax} from '../base/common/limits.ts';

/** `unreadable`: a format that this version can not read, as after a skipped release. */
export const versions = ['older', 'same', 'newer', 'unreadable'] as const;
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
  return version === 'older' ? older(decoded.value, auth) : newer(bytes, decoded.value, auth);
}

/**
 * Rewrites an incoming heartbeat so that the receiving engine behaves like the previous version of
 * ha. After an unfreeze, the current version asks its peers to probe the service, and waits for
 * their replies. The previous version did not wait. So this function inserts a fake reply into the
 * heartbeat, which ends the wait.
 */
export function asRead(
  bytes: Uint8Array,
  reader: {readonly version: Version; readonly engine: Engine},
): Uint8Array {
  const {version, engine} = reader;
  if (version !== 'older') return bytes;
  const decoded = decodeFrame(bytes, engine.auth);
  if (!decoded.ok) return bytes;
  const claims = decoded.value.claims.map(({ready: _ready, ...claim}) => {
    const number = engine.byHash.get(claim.service)?.look.question ?? 0;
    return {...claim, looks: number === 0 ? [] : [{node: engine.hash, number}]};
  });
  return encode({...decoded.value, claims}, engine.auth);
}

/**
 * The engine of release 0.2 does not understand what the heartbeats say about a guard, and neither
 * announces nor hears orders.
 */
export function asRelease02(step: typeof engineStep): typeof engineStep {
  return (engine, input, nowMs) => {
    for (const peer of engine.peers.values()) Object.defineProperty(peer, 'guard', deaf);
    const {auth} = engine;
    const isHeard = input.type === 'packet' || input.type === 'slot';
    const heard = isHeard
      ? {...input, bytes: withoutOrders(input.bytes, auth, input.type === 'slot')}
      : input;
    return step(engine, heard, nowMs).map((effect) => said02(effect, auth));
  };
}

/** An effect as a daemon of release 0.2 would have it. */
export function said02(effect: Effect, auth: Authenticator): Effect {
  if (!('bytes' in effect)) return effect;
  return {...effect, bytes: withoutOrders(effect.bytes, auth, effect.type === 'write-slot')};
}

/** Clears the flags `orders` and `checks` in a valid heartbeat, or in each record of a slot. */
export function withoutOrders(bytes: Uint8Array, auth: Authenticator, isSlot: boolean): Uint8Array {
  const copy = bytes.slice();
  const size = isSlot ? recordBytes : copy.length;
  for (let start = 0; start < copy.length; start += size) {
    const record = copy.subarray(start, start + size);
    const header = peekHeader(record, isSlot);
    if (typeof header === 'string' || verifyTag(record, header, auth) !== 'ok') continue;
    header.view.setUint16(
      at.flags,
      header.view.getUint16(at.flags) & ~(flagBit.orders | flagBit.checks),
    );
    auth.sign(header, record, header.frameBytes - tagBytes);
  }
  return copy;
}

const deaf = {get: () => null, set: () => undefined};

function older(frame: Frame, auth: Authenticator): Uint8Array {
  const claims = frame.claims.map(({ready: _ready, ...claim}) => ({
    ...claim,
    looks: [],
    reach: 'unknown' as const,
  }));
  return encode({...frame, claims, load: null}, auth);
}

function encode(frame: Frame, auth: Authenticator): Uint8Array {
  return encodeFrame(frame, {budgetBytes: frameBytesMax, auth}).bytes;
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
