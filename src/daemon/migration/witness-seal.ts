/**
 * Signs and verifies the entries that release 0.6 keeps on the witness. A signed entry contains the
 * id of the cluster key, the signature and the text. The signature covers the name of the entry and
 * the text.
 */

import {createHmac, timingSafeEqual} from 'node:crypto';

/** `key` is the name of the entry in etcd. */
export interface Seal {
  /** Returns the text with its signature. */
  readonly close: (key: string, text: string) => string;
  /** Returns the text of a signed value, or null if the signature is wrong. */
  readonly open: (key: string, value: string) => string | null;
}

export interface SealKey {
  readonly id: number;
  readonly secret: Uint8Array;
}

const purpose = 'understudy arbiter 1';
const tagBytes = 16;
const pattern = /^(\d{1,5}) ([\da-f]{32}) (.*)$/s;

/**
 * Creates the signer for witness entries. It signs with the first cluster key, and accepts a
 * signature from any of the keys.
 */
export function createSeal(keys: () => readonly SealKey[]): Seal {
  return {
    close: (key, text) => {
      const [first] = keys();
      if (first === undefined)
        throw new Error('cannot sign the entries for the witness: there is no cluster key');
      return `${first.id} ${tagOf(first, key, text).toString('hex')} ${text}`;
    },
    open: (key, value) => {
      const [, id, tag, text] = pattern.exec(value) ?? [];
      const held = keys().find((one) => one.id === Number(id));
      if (held === undefined || tag === undefined || text === undefined) return null;
      return timingSafeEqual(Buffer.from(tag, 'hex'), tagOf(held, key, text)) ? text : null;
    },
  };
}

function tagOf({secret}: SealKey, key: string, text: string): Buffer {
  const hmac = createHmac('sha256', secret);
  return hmac.update(`${purpose}\n${key}\n`).update(text).digest().subarray(0, tagBytes);
}
