/**
 * Presents the keys of etcd as the objects of a bucket, so that the witness holds its slots in the
 * same way (heartbeat/store/object-slots.ts). The version of an object is the revision of its key,
 * and a conditional write is a transaction.
 */

import {randomUUID} from 'node:crypto';
import {awaited, type Timers} from '../../base/common/work.ts';
import type {ObjectPort} from '../../heartbeat/store/object-port.ts';
import type {Etcd} from './etcd.ts';

/** Returns the name of the entry that holds an object. */
export const entryName = (object: string): string => `slot/${object}`;

/** Every request ends within the witness's `timeout`, which is less than any `withinMs`. */
export function objectsIn(etcd: Etcd, timers: Timers): ObjectPort {
  return {
    timers,
    matching: 'bare',
    uniqueId: randomUUID,
    *get(object) {
      const entry = (yield* awaited(etcd.read())).get(entryName(object));
      return entry === undefined ? null : {text: entry.text, tag: String(entry.revision)};
    },
    *put(object, text, {precondition, beforeSending}) {
      const name = entryName(object);
      const unchanged = precondition ? {[name]: Number(precondition.replaces?.tag ?? 0)} : {};
      beforeSending?.();
      const revision = yield* awaited(etcd.change({unchanged, write: {[name]: text}}));
      return revision === null ? 'unmet' : {text, tag: String(revision)};
    },
  };
}
