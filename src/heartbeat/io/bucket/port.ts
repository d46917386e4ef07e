/** Connects the bucket logic to a real store. */

import {randomUUID} from 'node:crypto';
import {awaited, type Timers} from '../../../base/common/work.ts';
import {hostRuntime} from '../../../base/host/runtime.ts';
import type {BucketPort} from '../../medium/bucket-port.ts';
import {monotonicMs} from '../disk-messages.ts';
import type {Store} from './store.ts';

const timers: Timers = {...hostRuntime, nowMs: monotonicMs};

export function portOf(store: Store): BucketPort {
  return {
    timers,
    get: (name, withinMs) => awaited(store.get(name, withinMs)),
    put: (name, text, how) => awaited(store.put(name, text, how)),
    uniqueId: randomUUID,
  };
}
