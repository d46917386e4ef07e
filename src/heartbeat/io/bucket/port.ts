/** Connects the bucket logic to a real store. */

import {randomUUID} from 'node:crypto';
import {awaited} from '../../../base/common/work.ts';
import type {ObjectPort} from '../../store/object-port.ts';
import {machineTimers} from '../disk-messages.ts';
import type {Store} from './store.ts';

export function portOf(store: Store): ObjectPort {
  return {
    timers: machineTimers,
    get: (name, withinMs) => awaited(store.get(name, withinMs)),
    put: (name, text, how) => awaited(store.put(name, text, how)),
    uniqueId: randomUUID,
  };
}
