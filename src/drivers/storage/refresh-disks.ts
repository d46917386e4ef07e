/**
 * Makes disks usable after a storage array has promoted them or replaced their content. The kernel
 * keeps the size and the write protection that it read first. So each path is rescanned and set
 * writable, and the multipath map is reloaded. Then the protection is read again.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {Places} from '../../base/common/places.ts';
import type {ArrayDisks} from '../../base/os/parts/array-disks.ts';
import {system} from '../../base/os/system.ts';
import {call, lastLine, type Caller} from '../kit.ts';

/** How long to wait for a disk to become ready, and the pause between two checks, ms. */
const readyMsMax = 5_000;
const pauseMs = 500;
/** The number of disks that are checked at the same time. */
const parallelMax = 8;

/** Returns an error message for each disk that does not become ready and writable. */
export async function refreshDisks(
  devices: readonly string[],
  act: Caller,
  which: 'all' | 'protected' = 'all',
): Promise<readonly string[]> {
  const disks = system.arrayDisks;
  if (disks === null) return [];
  const places = new Places(parallelMax);
  const one = async (device: string): Promise<string | null> =>
    which === 'all' || (await protectedOf(disks, device, act)).length > 0
      ? refresh(disks, device, act)
      : null;
  const faults = await Promise.all(devices.map((device) => places.within(() => one(device))));
  return faults.filter((fault) => fault !== null);
}

async function protectedOf(
  disks: ArrayDisks,
  device: string,
  {host: {root}}: Caller,
): Promise<readonly string[]> {
  const {paths, map} = await disks.layersOf(device, root);
  const all = map === null ? paths : [...paths, map];
  const flags = await Promise.all(all.map((one) => disks.isProtected(one, root)));
  return all.filter((_, at) => flags[at] === true);
}

async function refresh(disks: ArrayDisks, device: string, act: Caller): Promise<string | null> {
  const {paths, map} = await disks.layersOf(device, act.host.root);
  for (const path of paths) await disks.rescan(path, act.host.root);
  const fault = await untilReady(disks, device, act);
  if (fault !== null) return fault;
  // Exit codes are ignored: not every host has these programs, and the result is measured.
  for (const one of await protectedOf(disks, device, act)) {
    await call({...act, action: 'start', argv: disks.unprotectCommand(one)});
  }
  await call({...act, action: 'status', argv: disks.reloadCommand(map ?? device)});
  const left = await protectedOf(disks, device, act);
  return left.length === 0 ? null : `still write-protected after a rescan: ${left.join(' ')}`;
}

async function untilReady(disks: ArrayDisks, device: string, act: Caller): Promise<string | null> {
  const wait = act.context.deadline.atMost(readyMsMax);
  const argv = disks.readyCommand(device);
  for (;;) {
    const result = await call({...act, action: 'status', argv});
    if (result.kind === 'spawn-failed' || result.code === 0) return null;
    if (wait.leftMs < pauseMs || act.context.signal.aborted) {
      const said = lastLine(result.stderr, 200) || lastLine(result.stdout, 200) || result.fault;
      return `${device} is not ready${said === '' ? '' : `: ${said}`}`;
    }
    await sleep(pauseMs);
  }
}
