/**
 * Signs and verifies heartbeats with HMAC-SHA256, of which 128 bits are used. There is a separate
 * key for each sender, each link or disk, and each incarnation. So a signature is not valid for
 * another sender, on another link, or after a restart of the daemon.
 * Each of these keys is derived from the cluster key with the expand step of HKDF (RFC 5869, 2.3).
 * The extract step is not needed, because the cluster key is random. `hkdfSync` can not leave that
 * step out, but to expand to 32 bytes is a single HMAC.
 */

import {createHmac, createSecretKey, timingSafeEqual, type KeyObject} from 'node:crypto';
import {assert} from '../../base/common/assert.ts';
import {clusterId} from '../cluster-id.ts';
import {tagBytes} from '../layout.ts';
import type {Authenticator, KeyScope} from '../types.ts';
import type {ClusterKey} from '../../base/host/key-file.ts';

/**
 * The maximum number of cached derived keys. Eight nodes with eight links and two cluster keys need
 * 128. The rest leaves room for the keys of earlier incarnations.
 */
const derivedKeysMax = 256;
const purpose = new TextEncoder().encode('understudy frame 1');
const scopeBytes = 22;

interface HeldKey {
  readonly id: number;
  readonly secret: KeyObject;
}

export class HmacAuthenticator implements Authenticator {
  readonly cluster: readonly [number, number];
  #keys: readonly HeldKey[] = [];
  /** A cache of derived keys. See `#remember` for which keys are stored. */
  readonly #derived = new Map<string, KeyObject>();

  /** New heartbeats are signed with the first key. All keys are accepted. */
  constructor(clusterName: string, keys: readonly ClusterKey[]) {
    this.cluster = clusterId(clusterName);
    this.replaceKeys(keys);
  }

  /**
   * Replaces the keys without a restart. From now on the new keys are accepted, and the first one
   * is used to sign.
   */
  replaceKeys(keys: readonly ClusterKey[]): void {
    assert(keys.length > 0, 'an authenticator without a key');
    for (const key of keys) assert(key.secret.length === 32, 'a cluster key is not 32 bytes long');
    this.#keys = keys.map(({id, secret}) => ({id, secret: createSecretKey(secret)}));
    this.#derived.clear();
  }

  get signingKeyId(): number {
    return this.#keys[0]!.id;
  }

  sign(scope: KeyScope, bytes: Uint8Array, length: number): void {
    const key = this.#keys[0]!;
    const name = nameOf(key, scope);
    const frameKey = this.#derived.get(name) ?? this.#derive(key, scope);
    bytes.set(tagOf(frameKey, bytes, length), length);
    this.#remember(name, frameKey);
  }

  verify(
    keyId: number,
    scope: KeyScope,
    bytes: Uint8Array,
    length: number,
  ): 'ok' | 'bad' | 'unknown-key' {
    const key = this.#keys.find((candidate) => candidate.id === keyId);
    if (key === undefined) return 'unknown-key';
    const name = nameOf(key, scope);
    const frameKey = this.#derived.get(name) ?? this.#derive(key, scope);
    const found = bytes.subarray(length, length + tagBytes);
    if (!tagsEqual(tagOf(frameKey, bytes, length), found)) return 'bad';
    this.#remember(name, frameKey);
    return 'ok';
  }

  #derive(key: HeldKey, scope: KeyScope): KeyObject {
    const info = new Uint8Array(purpose.length + scopeBytes + 1);
    info.set(purpose);
    const view = new DataView(info.buffer, purpose.length);
    view.setUint32(0, this.cluster[0]);
    view.setUint32(4, this.cluster[1]);
    view.setUint32(8, scope.sender);
    view.setUint32(12, scope.medium);
    view.setUint16(16, Math.floor(scope.incarnation / 0x1_0000_0000));
    view.setUint32(18, scope.incarnation);
    view.setUint8(scopeBytes, 1);
    return createSecretKey(hmac(key.secret, info));
  }

  /**
   * Caches a derived key. Only call this for a key with which we sign, or with which a received
   * signature has proved valid. Otherwise an attacker could flood the cache with forged heartbeats.
   */
  #remember(name: string, frameKey: KeyObject): void {
    if (this.#derived.has(name)) return;
    const oldest = this.#derived.keys().next();
    if (this.#derived.size >= derivedKeysMax && !oldest.done) this.#derived.delete(oldest.value);
    this.#derived.set(name, frameKey);
  }
}

/**
 * Compares two signatures in constant time, so that an attacker can not guess one byte by byte from
 * the timing. Always use this function to compare signatures. The lengths are asserted because
 * `timingSafeEqual` would report two empty buffers as equal.
 */
export function tagsEqual(left: Uint8Array, right: Uint8Array): boolean {
  assert(left.length === tagBytes && right.length === tagBytes, 'a tag is not 16 bytes long');
  return timingSafeEqual(left, right);
}

function nameOf(key: HeldKey, scope: KeyScope): string {
  return `${key.id} ${scope.sender} ${scope.medium} ${scope.incarnation}`;
}

/** Returns the signature of the first `length` bytes. */
function tagOf(frameKey: KeyObject, bytes: Uint8Array, length: number): Uint8Array {
  return hmac(frameKey, bytes.subarray(0, length)).subarray(0, tagBytes);
}

function hmac(key: KeyObject, bytes: Uint8Array): Buffer {
  return createHmac('sha256', key).update(bytes).digest();
}
