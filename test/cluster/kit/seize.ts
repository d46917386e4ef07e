/** Applies a grip as the guard does, but with patience, because no test asserts a time. */

import {setTimeout as sleep} from 'node:timers/promises';
import {prepareRemoval} from '../../../src/base/host/remove-address.ts';
import type {Grip} from '../../../src/base/common/grip.ts';
import {freeze, strike} from '../../../src/guard/io/last-steps.ts';

const patienceMs = 15_000;

export async function seize(grip: Grip): Promise<'done' | 'failed'> {
  await prepareRemoval();
  return patiently(strike(grip));
}

export async function suspend(grip: Grip): Promise<'done' | 'failed'> {
  return grip.suspend === 'freeze' ? patiently(freeze(grip)) : 'failed';
}

async function patiently(left: () => string | null): Promise<'done' | 'failed'> {
  for (const dueMs = performance.now() + patienceMs; performance.now() < dueMs; await sleep(10)) {
    if (left() === null) return 'done';
  }
  return 'failed';
}
