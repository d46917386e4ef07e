/** Connects the bucket logic to a real store. */

import {randomUUID} from 'node:crypto';
import {awaited} from '../../../base/common/work.ts';
import type {BucketPort} from '../../store/bucket-port.ts';
import {machineTimers} from '../disk-messages.ts';
import type {Store} from './store.ts';

export function portOf(store: Store): BucketPort {
  return {
    timers: machineTimers,
    get: (name, withinMs) => awaited(store.get(name, withinMs)),
    put: (name, text, how) => awaited(store.put(name, text, how)),
    uniqueId: randomUUID,
  };
}
