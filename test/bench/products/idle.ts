/** What a node costs that has nothing to do: all its processes, and those that they start. */

import {readFileSync} from 'node:fs';
import {basename, dirname, join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {pidsInGroup} from '../../../src/base/host/process-set.ts';
import {unifiedRoot} from '../../cluster/harness/node-cgroups.ts';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {row, type Row} from '../measure.ts';
import {compared} from './names.ts';

/** A daemon that has just started is not idle yet. */
const settleMs = 15_000;
/** The harness, and the server that stands for the application. They sleep. */
const foreign = /^(?:nsenter|unshare|tini|sleep\0infinity)\0|server-process/;

/**
 * The PSS that these processes have on a machine of their own, from their `smaps`. The kernel's
 * figure would divide each program and library among all nodes of the run. Here each counts once.
 */
export function pssMb(smaps: readonly string[]): number {
  const files = new Map<string, number>();
  let ownKb = 0;
  for (const mapping of smaps.flatMap((text) => text.split(/^(?=[\da-f]+-)/m))) {
    const [, mode = '', offset, device, inode] = mapping.split(/\s+/, 5);
    const kb = (name: string): number =>
      Number(new RegExp(String.raw`^${name}: +(\d+)`, 'm').exec(mapping)?.[1] ?? 0);
    if (inode === '0' || mode.endsWith('s')) ownKb += kb('Pss');
    else {
      const part = `${device} ${inode} ${offset}`;
      files.set(part, Math.max(files.get(part) ?? 0, kb('Rss') - kb('Anonymous')));
      ownKb += Math.min(kb('Anonymous'), kb('Pss'));
    }
  }
  return [...files.values()].reduce((sum, kb) => sum + kb, ownKb) / 1_024;
}

function smapsOf(pid: number): string {
  try {
    const isForeign = foreign.test(readFileSync(`/proc/${pid}/cmdline`, 'utf8'));
    return isForeign ? '' : readFileSync(`/proc/${pid}/smaps`, 'utf8');
  } catch {
    return ''; // It has ended meanwhile.
  }
}

export async function idleRows(at: string, node: ClusterNode, windowMs: number): Promise<Row[]> {
  const group = dirname(node.processesFile);
  const stat = join(unifiedRoot!, basename(group), 'cpu.stat');
  const usedMs = (): number =>
    Number(/usage_usec (\d+)/.exec(readFileSync(stat, 'utf8'))?.[1]) / 1_000;
  await sleep(settleMs);
  const beforeMs = usedMs();
  await sleep(windowMs);
  const percent = ((usedMs() - beforeMs) / windowMs) * 100;
  const memory = pssMb(pidsInGroup(group).map(smapsOf));
  return [
    row({what: compared.cpu, at, value: percent, unit: '% of a core', runs: 1}),
    row({what: compared.memory, at, value: memory, unit: 'MB', runs: 1}),
  ];
}
