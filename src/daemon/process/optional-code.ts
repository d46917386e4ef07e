/** The parts of the daemon that only some clusters need. `loadCode` loads them. */

import {setImmediate as nextTurn} from 'node:timers/promises';
import {lazy, type Lazy} from '../../base/common/lazy.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {upgradeRemedy} from './start-failure.ts';

export const diskCode = lazy(
  'the code for disks',
  () => import('../../heartbeat/io/disk-client.ts'),
);
export const fenceCode = lazy('the code for fencing', () => import('../../drivers/fence/fence.ts'));
export const pingCode = lazy('the code for pings', () => import('../../arbitration/io/pinger.ts'));
export const webCode = lazy('the code for HTTP', async () => ({
  ...(await import('../beside/web-process.ts')),
  ...(await import('../beside/serving-writer.ts')),
}));
export const alertCode = lazy('the code for alerts', () => import('../beside/alerts.ts'));
const lossCode = lazy(
  'the code that compares configurations',
  () => import('../../config/times/protection.ts'),
);

/** Loads code that only a command needs. Resolves to null, or to the words of the refusal. */
export function loadForCommand(code: Pick<Lazy<unknown>, 'load'>): Promise<string | null> {
  return code.load().then(
    () => null,
    (error: unknown) => [(error as Error).message, ...upgradeRemedy].join('\n'),
  );
}

/** The protection that a change costs. If that can not be found out, the one line says so. */
export async function lossesOf(
  before: ClusterConfig,
  after: ClusterConfig,
): Promise<readonly string[]> {
  const unloaded = await loadForCommand(lossCode);
  if (unloaded === null) return lossCode.get().lostProtection(before, after, nextTurn);
  return [
    `ha cannot tell whether this change reduces protection: ${unloaded.replaceAll('\n', ' ')}`,
  ];
}
