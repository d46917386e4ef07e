/** A hard mount of Linux, in a virtual machine. NFS-Ganesha runs on both nodes. */

import {copyFileSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {setTimeout as delay} from 'node:timers/promises';
import {must} from '../../cluster/harness/command.ts';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {prepareImage} from '../../vm/harness/image.ts';
import {Machine} from '../../vm/harness/machine.ts';
import {nowMs, type Waiting} from './client.ts';
import type {Site} from './site.ts';

const hostNumber = 78;
/** The root of the server is enough for a mount. A grace period would hide what is measured. */
const serverConf = `NFS_CORE_PARAM {
  Protocols = 4; Enable_NLM = false; Enable_RQUOTA = false; Enable_UDP = false;
}
NFSV4 {Graceless = true; RecoveryRoot = /tmp;}
`;
const wiring = `address flush dev eth0
tuntap add tap0 mode tap
link add br0 up type bridge
link set eth0 master br0
link set tap0 up master br0
`;

/** `begin` lets the mount of a site send a request that the active node does not answer. */
export async function withMounts<Value>(
  sites: readonly Site[],
  work: (begin: (site: Site) => Promise<Waiting>) => Promise<Value>,
): Promise<Value> {
  const folder = mkdtempSync(join(tmpdir(), 'ha-bench-'));
  const machines = new Map<Site, Machine>();
  try {
    for (const site of sites) machines.set(site, await boot(site, folder));
    for (const machine of machines.values()) await machine.untilLine(/^vm: mounted/);
    return await work((site) => beginRequest(site, machines.get(site)!));
  } finally {
    for (const machine of machines.values()) await machine.kill();
    rmSync(folder, {recursive: true, force: true});
  }
}

async function boot(site: Site, folder: string): Promise<Machine> {
  await Promise.all(site.nodes.map(serve));
  const namespace = await site.plug('mount', hostNumber);
  await must(['ip', '-n', namespace, '-batch', '-'], {input: wiring});
  const tap = 'tap,id=net,ifname=tap0,script=no,downscript=no';
  return Machine.boot(await prepareImage(), {
    name: site.product.name,
    folder,
    enter: ['ip', 'netns', 'exec', namespace],
    devices: ['-netdev', tap, '-device', 'virtio-net-pci,netdev=net'],
    script: [
      'modprobe -a virtio_net nfs nfsv4',
      `ip addr add 10.50.0.${hostNumber}/24 dev eth0 && ip link set eth0 up`,
      `mount -t nfs4 -o vers=4.2,hard ${site.address}:/ /mnt && echo vm: mounted`,
      'while read -r _; do stat -f /mnt >/dev/null; echo "vm: $?"; done',
    ],
  });
}

async function serve(node: ClusterNode): Promise<void> {
  if (node.pidsOf('ganesha.nfsd').length > 0) return;
  copyFileSync('/etc/netconfig', node.path('/etc/netconfig'));
  writeFileSync(node.path('/tmp/nfs.conf'), serverConf);
  const line = 'ganesha.nfsd -F -f /tmp/nfs.conf -p /run/nfs.pid -L STDOUT';
  const server = await node.start(line.split(' '), 'nfs');
  await waitFor(`NFS on ${node.name}`, () => {
    if (server.output().includes('NFS SERVER INITIALIZED')) return true;
    throw new Error(server.output());
  });
}

async function beginRequest(site: Site, machine: Machine): Promise<Waiting> {
  await Promise.all(site.nodes.map(serve));
  if ((await machine.ask('')) !== '0') throw new Error(machine.lines.join('\n'));
  for (const pid of site.active.pidsOf('ganesha.nfsd')) process.kill(pid, 'SIGSTOP');
  const since = machine.lines.length;
  let endedMs = Infinity;
  const watch = setInterval(() => {
    if (machine.lines.includes('vm: 0', since)) endedMs = Math.min(endedMs, nowMs());
  }, 2);
  machine.tell('');
  const noticed = async (untilMs: number): Promise<number> => {
    while (nowMs() < Math.min(untilMs, endedMs)) await delay(10);
    return endedMs;
  };
  return {noticed, close: () => clearInterval(watch)};
}
