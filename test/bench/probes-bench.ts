/**
 * What it costs to look at a thousand services every ten seconds, each an address and a file
 * system: the kernel tells of both without a process.
 */

import {readdirSync, readFileSync} from 'node:fs';
import {serviceName} from '../../src/base/common/ids.ts';
import {createRegistry} from '../drivers/all-drivers.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {accept, twoLinks} from '../config/support.ts';
import {makeRig} from '../failover/io/rig.ts';
import {row, type Row} from './measure.ts';

const count = 1_000;
const rounds = 5;
/** The default of `monitor`, ms. */
const monitorMs = 10_000;
const coreShareMax = 5;

const confOf = (folder: string): string => `[DEFAULT]
nodes = node1 node2
[ip#1]
ipname = 127.0.0.1
ipdev = lo
[fs#1]
type = tmpfs
dev = tmpfs
mnt = ${folder}
`;

export async function probesBench(): Promise<readonly Row[]> {
  const rig = makeRig({driverFor: createRegistry({node: nodeName('node1')}).driverFor});
  try {
    const one = accept({'cluster.conf': twoLinks, 'web.conf': confOf(tmpfs())}).services[0]!;
    const services = Array.from({length: count}, (_, index) => ({
      ...one,
      name: serviceName(`web${index}`),
    }));
    const lookAtAll = (): Promise<unknown> =>
      Promise.all(services.map((service) => rig.runner.probe(service)));
    const {state, resources} = await rig.runner.probe(services[0]!);
    if (state !== 'up') throw new Error(resources.map(({detail}) => detail).join('; '));
    await lookAtAll();
    const forksBefore = forks();
    const begun = process.cpuUsage();
    for (let round = 0; round < rounds; round += 1) await lookAtAll();
    const {user, system} = process.cpuUsage(begun);
    const cpuMs = (user + system) / 1_000 / rounds;
    const at = `${count} services`;
    const share = (100 * cpuMs) / monitorMs;
    const unit = '% of a core';
    return [
      row({
        what: 'probes: one look at all, every 10 s',
        at,
        value: share,
        runs: rounds,
        unit,
        atMost: coreShareMax,
      }),
      row({
        what: 'probes: children of ours during the looks',
        at,
        value: forks() - forksBefore,
        unit: '',
      }),
    ];
  } finally {
    await rig.runner.close();
  }
}

/** A file system in memory that this host has, mounted once. */
function tmpfs(): string {
  const lines = readFileSync('/proc/self/mounts', 'utf8').split('\n');
  const mounts = lines.map((line) => line.split(' '));
  const found = mounts.find(
    ([, path, type, options]) =>
      type === 'tmpfs' &&
      options!.startsWith('rw') &&
      mounts.filter(([, other]) => other === path).length === 1,
  );
  if (found === undefined) throw new Error('expected a mounted tmpfs, found none');
  return found[1]!;
}

/** Children that this process has, whichever thread made them. */
function forks(): number {
  return readdirSync('/proc/self/task')
    .map((task) => readFileSync(`/proc/self/task/${task}/children`, 'utf8'))
    .flatMap((line) => line.split(' ').filter((pid) => pid !== '')).length;
}
