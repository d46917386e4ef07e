import {waitFor} from '../../cluster/harness/wait-for.ts';
import {askStatus} from '../../cluster/kit/status.ts';
import type {Machine} from './machine.ts';

export const readyMs = 180_000;

/** Waits until the service runs and can be taken over. Returns the active machine. */
export function untilReady<One extends Pick<Machine, 'name' | 'node'>>(
  machines: readonly One[],
  service: string,
): Promise<One> {
  const look = (): Promise<One | undefined> => activeIfReady(machines, service);
  return waitFor(`${service} runs and can be taken over`, look, readyMs);
}

/** One look of `untilReady`. Fails with what is open. */
export async function activeIfReady<One extends Pick<Machine, 'name' | 'node'>>(
  machines: readonly One[],
  service: string,
): Promise<One | undefined> {
  const views = await Promise.all(machines.map(({node}) => askStatus(node)));
  const open = views.find(({level}) => level !== 'OK');
  if (open !== undefined) throw new Error(JSON.stringify([open.summary, open.alarms]));
  // An "off" only counts from a device that has said "on" before.
  const fences = views.flatMap(({nodes}) => Object.values(nodes)).map(({fence}) => fence);
  if (fences.some((fence) => fence?.seenOn === false)) throw new Error('a fence is unknown');
  return machines.find(({name}) => views[0]!.stateOf(service, name) === 'STARTED');
}

/** Waits until `active` has noticed that `other` is off. A fencing would hit it during its boot. */
export async function untilMissed(active: Machine, other: Machine): Promise<void> {
  const isSettled = async (): Promise<boolean> => {
    const {state, fence} = (await askStatus(active.node)).nodes[other.name]!;
    return state !== 'alive' && state !== 'degraded' && fence?.state !== 'pending';
  };
  await waitFor(`${active.name} has dealt with the loss of ${other.name}`, isSettled, readyMs);
}
