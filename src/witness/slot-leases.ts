/**
 * Remembers which nodes of one cluster hold a lease, so that `ha witness` can list them. etcd does
 * not store when a key was written, so the port notes each write of a slot. It has no cluster key
 * and cannot verify a heartbeat, so nothing but that list may depend on this.
 */

import {peekHeader} from '../heartbeat/decode-frame.ts';
import {at, flagBit, recordBytes} from '../heartbeat/layout.ts';
import {decodeObject} from '../heartbeat/store/slot-object.ts';
import type {Put} from './requests.ts';
import {share} from './share.ts';

const fromBase64 = (text: string): string => Buffer.from(text, 'base64').toString();

export class SlotLeases {
  /** When each node's lease ends. The node that has written last is the last entry. */
  readonly #untilMs = new Map<string, number>();

  /** Call this for each key that etcd has stored. */
  note({key, value}: Put, nowMs: number): void {
    const node = /\/slot\/([^/]+)\.slot$/.exec(fromBase64(key))?.[1];
    const object = node === undefined ? null : decodeObject(fromBase64(value));
    if (node === undefined || object === null) return;
    // The object omits the zeros at its end, which may belong to the heartbeat.
    const record = new Uint8Array(recordBytes);
    record.set(object.bytes.subarray(0, recordBytes));
    const header = peekHeader(record, true);
    if (typeof header === 'string') return;
    const flags = header.view.getUint16(at.flags);
    // After `ha daemon stop --keep`, the field for the lease holds the length of the maintenance.
    if ((flags & flagBit.keeping) !== 0) return;
    this.#untilMs.delete(node);
    if ((flags & flagBit.leaving) !== 0) return;
    this.#untilMs.set(node, nowMs + header.view.getUint32(at.lease));
    const [oldest] = this.#untilMs.keys();
    if (this.#untilMs.size > share.keys) this.#untilMs.delete(oldest!);
  }

  holders(nowMs: number): readonly string[] {
    return [...this.#untilMs].filter(([, untilMs]) => nowMs < untilMs).map(([node]) => node);
  }
}
