/** Applies a kill target as the guard does, but with patience, because no test asserts a time. */

import {setTimeout as sleep} from 'node:timers/promises';
import {prepareRemoval} from '../../../src/base/host/remove-address.ts';
import type {KillTarget} from '../../../src/base/common/kill-target.ts';
import {kill} from '../../../src/base/host/kill.ts';
import {freeze} from '../../../src/guard/io/last-steps.ts';

const patienceMs = 15_000;

export async function seize(killTarget: KillTarget): Promise<'done' | 'failed'> {
  await prepareRemoval();
  return patiently(kill(killTarget));
}

/** The guard goes on checking. Its second check shelters the processes of a unit. */
export async function suspend(killTarget: KillTarget): Promise<'done' | 'failed'> {
  if (killTarget.suspend !== 'freeze') return 'failed';
  const left = freeze(killTarget);
  return (await patiently(left)) === 'done' && left() === null ? 'done' : 'failed';
}

async function patiently(left: () => string | null): Promise<'done' | 'failed'> {
  for (const dueMs = performance.now() + patienceMs; performance.now() < dueMs; await sleep(10)) {
    if (left() === null) return 'done';
  }
  return 'failed';
}
