/**
 * The guide to disaster recovery with ZFS and iSCSI, on real programs: zfs-fuse, sshd, tgtd, and
 * libiscsi as the initiator. zfs-fuse has no volumes, so the disk is a file. It has no `zfs allow`
 * either, so only the key of the account limits what a sender can do.
 */

import {join} from 'node:path';
import {vi} from 'vitest';
import {Machine} from '../recipes/kit/machine.ts';
import {clusterTest} from './harness/cluster-test.ts';
import type {Cluster} from './harness/cluster.ts';
import {must, runCommand} from './harness/command.ts';
import {projectRoot} from './harness/node.ts';
import {file, showTyped} from './harness/session.ts';
import {askStatus} from './kit/status.ts';
import {initiatorOf, iqn, playSites, type Hosts, type Server} from './kit/zfs-sites.ts';

/** Each command of zfs-fuse may take seconds on a busy machine. */
vi.setConfig({testTimeout: 1_200_000});
const deadlineMs = 180_000;

const boot = [
  'if [ ! -e /run/vda/home ]; then',
  '  mkdir /run/vda/home; rm -rf /root/.ssh /etc/ssh; mkdir /etc/ssh',
  "  ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key",
  "  printf 'PermitRootLogin no\\nPidFile none\\n' >/etc/ssh/sshd_config",
  'fi',
  file('/run/programs/zfs', '#!/bin/sh\ncase $1 in *allow) ;; *) exec /sbin/zfs "$@" ;; esac'),
  'chmod 755 /run/programs/zfs',
  'mount --bind /run/vda/home /home',
  // The account for copies can not enter the folders above the project.
  `mkdir /run/understudy; mount --bind '${projectRoot}' /run/understudy`,
  'ln -s /run/understudy/bin/ha /run/programs/ha',
  'mkdir -p /run/sshd /run/lock/zfs /run/zfs /var/lib/zfs; mknod /dev/fuse c 10 229',
  'inBackground() { setsid "$@" >>/run/logs/${1##*/}.log 2>&1 </dev/null & }',
  'inBackground zfs-fuse -n --no-kstat-mount --disable-block-cache',
  'inBackground /usr/sbin/sshd -D -e',
  'inBackground tgtd -f',
  'until zpool list >/dev/null 2>&1; do sleep 0.1; done',
  'chmod 666 /run/zfs/zfs_socket',
];

const disk = {
  makePool: 'truncate -s 128M /run/vda/pool; zpool create -m none sp1 /run/vda/pool',
  make: `zfs create -o mountpoint=/srv/iscsi sp1/iscsi
truncate -s 8M /srv/iscsi/lun0
zfs set canmount=noauto sp1/iscsi
zfs umount sp1/iscsi`,
  sections: `[fs#1]
type = zfs
dev = sp1/iscsi
mnt = /srv/iscsi
[share#1]
type = iscsi
dev = /srv/iscsi/lun0`,
};

async function plugHosts({network, shared}: Cluster): Promise<Hosts> {
  const program = join(shared, 'iscsi-numbers');
  const source = join(projectRoot, 'test/recipes/kit/iscsi-numbers.c');
  await must(['gcc', '-o', program, source, '-liscsi'], {deadlineMs});
  await network.plug('client', 77);
  const inside = ['ip', 'netns', 'exec', network.namespaceOf('client'), program];
  return {
    async ask(server, word, site = server) {
      const url = `iscsi://10.50.0.${server.number}/${iqn}/1`;
      const words = [url, initiatorOf(site), ...(word === '' ? [] : [word])];
      const {code, stdout, stderr} = await runCommand([...inside, ...words], {deadlineMs});
      showTyped(`esx-${site.name}`, `iscsi-numbers ${server.name} ${word}`, stdout + stderr, code);
      return code === 0 ? stdout.split('\n').slice(0, -1) : null;
    },
  };
}

const serverOf = (machine: Machine): Server => ({
  name: machine.name,
  number: machine.node.number,
  type: (commands) => machine.type(commands),
  attempt: (line) => machine.node.exec(['sh', '-c', line], {isTyped: true, deadlineMs}),
  status: () => askStatus(machine.node),
  startDaemon: () => machine.type('systemctl enable --now ha'),
  powerOff: () => machine.powerOff(),
  powerOn: () => machine.powerOn(),
});

clusterTest(
  'a disk on ZFS is copied, tested on a clone, served at the second site, and comes back',
  {nodes: ['ss1', 'ss2'], links: 1, disk: 'none'},
  async (cluster) => {
    const [ss1, ss2] = (await Machine.install(cluster, {}, {setup: boot})).map(serverOf);
    await playSites({ss1: ss1!, ss2: ss2!, hosts: await plugHosts(cluster), disk, leadMs: 20_000});
  },
);
