/**
 * Finds out whether a pool is imported on this host, and what state it is in.
 * Where the kernel lists its pools, each probe reads that, because `zpool status` hangs if a pool
 * is suspended. For a healthy pool, `zpool status` runs only once a minute and adds the details. On
 * other systems, each probe runs `zpool status`.
 */

import {readdir, readFile} from 'node:fs/promises';
import type {ZpoolResource} from './type.ts';
import {call, printable, sentence, type Act} from '../../kit.ts';
import {inTime} from '../../../base/host/in-time.ts';
import {parseStatus, saysAbsent, type PoolStatus} from './pool-text.ts';

export type PoolSeen =
  | {readonly kind: 'absent'; readonly why: string}
  /**
   * `status` is what `zpool status` reports. Null if that command was not needed, or did not
   * answer.
   */
  | {readonly kind: 'imported'; readonly state: string; readonly status: PoolStatus | null}
  | {readonly kind: 'unknown'; readonly why: string};

/** Time limit for reading the kernel's list, ms. */
const readMs = 2_000;

/**
 * The state according to the kernel. Null if the pool is not imported. Undefined if the kernel does
 * not report it.
 */
async function kernelState(folder: string, name: string): Promise<string | null | undefined> {
  try {
    const pools = await readdir(folder);
    if (!pools.includes(name)) return null;
    return printable((await readFile(`${folder}/${name}/state`, 'utf8')).trim(), 40);
  } catch {
    return undefined; // The kernel has no ZFS, or an old version.
  }
}

export async function lookPool(act: Act<ZpoolResource>, folder: string | null): Promise<PoolSeen> {
  if (folder === null) return askPool(act);
  const {name} = act.resource;
  const read = {name: `pool ${folder} ${name}`, deadlineMs: readMs, late: undefined};
  const state = await inTime(read, () => kernelState(folder, name));
  if (state === null) return {kind: 'absent', why: `${name} is not imported`};
  if (state === undefined) return askPool(act);
  return {kind: 'imported', state, status: null};
}

export function statusCommand(name: string): readonly string[] {
  return ['zpool', 'status', name];
}

/** Runs `zpool status`. This command hangs if the pool is suspended. */
export async function askPool(act: Act<ZpoolResource>): Promise<PoolSeen> {
  const {name} = act.resource;
  const argv = statusCommand(name);
  const result = await call({...act, action: 'status', argv});
  const status = result.kind === 'exited' ? parseStatus(result.stdout, name) : null;
  if (status !== null) return {kind: 'imported', state: status.state, status};
  const text = `${result.stdout}\n${result.stderr}`;
  if (result.kind === 'exited' && result.code !== 0 && saysAbsent(text)) {
    return {kind: 'absent', why: `${name} is not imported`};
  }
  const said = sentence(argv.join(' '), result);
  const hint = result.kind === 'timed-out' ? ": the pool's disks might not be responding" : '';
  return {kind: 'unknown', why: `${said}${hint}`};
}
