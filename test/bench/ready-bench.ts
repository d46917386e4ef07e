/**
 * What it costs a node to check a thousand services that run elsewhere, each with an address, a
 * file system and a script of its own. After the start of a daemon the checks are due at once.
 * Evenly spread checks cost most, because few share a read, and each wakes the process.
 */

import {execFileSync} from 'node:child_process';
import {readFileSync, symlinkSync} from 'node:fs';
import {mkdir} from 'node:fs/promises';
import {setTimeout as sleep} from 'node:timers/promises';
import type {ServiceConfig} from '../../src/config/types.ts';
import {accept, twoLinks} from '../config/support.ts';
import {makeFolder, type Folder} from '../drivers/scripts.ts';
import {makeRig} from '../failover/io/rig.ts';
import {row, type Row} from './measure.ts';

const count = 1_000;
/** The default of `ready_interval`, ms. */
const intervalMs = 60_000;
/** A script is examined in full at every 15th check. */
const fullEvery = 15;
const sampled = 250;

export async function readyBench(): Promise<readonly Row[]> {
  const folder = await makeFolder();
  const image = await folder.file('image', '\0'.repeat(4_096));
  const loop = process.getuid?.() === 0 ? losetup('--find', '--show', image) : null;
  const {runner} = makeRig();
  const check = async (service: ServiceConfig): Promise<void> => {
    const checks = await runner.ready({service, isElsewhere: true});
    const fault = checks.find(({word}) => word !== 'ready');
    if (fault !== undefined) throw new Error(`expected ready, found: ${fault.detail}`);
  };
  const spread = (services: readonly ServiceConfig[]): Promise<number> =>
    cpuMsOf(async () => {
      for (const one of services) await Promise.all([check(one), sleep(intervalMs / count)]);
    });
  try {
    const services = await servicesIn(folder, loop ?? image);
    const together = (some: readonly ServiceConfig[]): Promise<number> =>
      cpuMsOf(async () => void (await Promise.all(some.map(check))));
    const [few, rest] = [services.slice(0, sampled), services.slice(sampled)];
    return [
      await shareRow('all at once', rest, together),
      await shareRow('evenly spread', few, spread),
    ];
  } finally {
    await runner.close();
    if (loop !== null) losetup('--detach', loop);
    await folder.remove();
  }
}

async function shareRow(
  how: string,
  services: readonly ServiceConfig[],
  checkAll: (services: readonly ServiceConfig[]) => Promise<number>,
): Promise<Row> {
  const fullMs = await checkAll(services);
  // What was read for one round must be too old for the next.
  await sleep(1_000);
  const plainMs = await checkAll(services);
  const cpuMs = ((fullMs + plainMs * (fullEvery - 1)) / fullEvery) * (count / services.length);
  const what = `readiness: one check of all every 60 s, ${how}`;
  const value = (100 * cpuMs) / intervalMs;
  return row({what, at: `${count} services`, value, runs: 1, unit: '% of a core', atMost: 2});
}

function losetup(...words: readonly string[]): string {
  return execFileSync('losetup', words, {encoding: 'utf8', timeout: 10_000}).trim();
}

async function servicesIn(folder: Folder, disk: string): Promise<readonly ServiceConfig[]> {
  const texts: Record<string, string> = {'cluster.conf': twoLinks};
  for (let index = 0; index < count; index += 1) {
    const path = `${folder.path}/web${index}`;
    await mkdir(path, {mode: 0o755});
    symlinkSync(disk, `${path}.disk`);
    texts[`web${index}.conf`] = `[DEFAULT]
nodes = node1 node2
class = none
[ip#1]
ipname = 198.18.${index >> 7}.${1 + (index & 127)}
netmask = 16
ipdev = lo
[fs#1]
type = ext4
dev = ${path}.disk
mnt = ${path}
[app#1]
start = ${await folder.script(`web${index}.sh`, 'exit 0')}
`;
  }
  return accept(texts).services;
}

/** The time of this process and of the programs that it has run. */
async function cpuMsOf(work: () => Promise<void>): Promise<number> {
  const childrenMs = (): number => {
    const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]!.split(' ');
    return (Number(fields[13]) + Number(fields[14])) * 10;
  };
  const [begun, beforeMs] = [process.cpuUsage(), childrenMs()];
  await work();
  const {user, system} = process.cpuUsage(begun);
  return (user + system) / 1_000 + childrenMs() - beforeMs;
}
