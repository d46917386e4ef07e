/** Limits of cluster.conf and of OpenHA's files. */

import type {limits} from '../../../src/base/common/limit-table.ts';
import {openhaFiles, twoLinks} from '../../config/support.ts';
import {check, repeat, type Edge} from '../edge.ts';

const conf = (more: string): string => check({'cluster.conf': `${twoLinks}${more}`});
const nodes = (names: string): string =>
  check({'cluster.conf': `[cluster]\nname = blue\nnodes = ${names}\n[hb#1]\ntype = multicast\n`});
const disk = '[hb#3]\ntype = disk\ndevice = /dev/shared\n';

export const clusterEdges: Readonly<Record<keyof typeof limits.cluster, Edge>> = {
  nodes: (count) => nodes(repeat(count, (n) => `node${n}`, ' ')),
  heartbeats: (count) =>
    conf(repeat(count - 2, (n) => `[hb#${n + 2}]\ntype = multicast\nport = ${20_000 + n}\n`)),
  services: (count) =>
    check({
      ...openhaFiles,
      services: repeat(count, (n) => `s${n} /opt/s${n} node1 node2 /bin/true\n`),
    }),
  nameChars: (count) => nodes(`node1 ${'n'.repeat(count)}`),
  slotBlocks: (count) => conf(`${disk}slot@node1 = 0\nslot@node2 = 1000\nslot_blocks = ${count}\n`),
  slot: (count) => conf(`${disk}slot@node1 = 0\nslot@node2 = ${count}\n`),
  fenceLevels: (count) =>
    conf(
      repeat(2, (node) =>
        repeat(count, (n) => `[fence#node${node}.${n}]\ncommand = /opt/off\nstatus = /opt/off\n`),
      ),
    ),
  pingTargets: (count) => conf(`[ping]\ntargets = ${repeat(count, (n) => `192.0.2.${n}`, ' ')}\n`),
  endpoints: (count) => {
    const urls = repeat(count, (n) => `https://192.0.2.${n}:2379`, ' ');
    return conf(`[arbitrator#1]\ntype = etcd\nendpoints = ${urls}\n`);
  },
  arrays: (count) =>
    conf(repeat(count, (n) => `[array#a${n}]\ntype = hp3par\nmethod = cli\npwf = /etc/ha/pwf\n`)),
  webAddresses: (count) => conf(`[web]\nlisten = ${repeat(count, (n) => `${7_000 + n}`, ' ')}\n`),
  alerts: (count) => conf(repeat(count, (n) => `[alert#${n}]\nmail = root\n`)),
};
