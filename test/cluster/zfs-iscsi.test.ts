/**
 * The guide to disaster recovery with ZFS and iSCSI, on real programs: zfs-fuse, sshd, tgtd, and
 * libiscsi as the initiator. zfs-fuse has no volumes, so the disk is a file. It has no `zfs allow`
 * either, so only the key of the account limits what a sender can do.
 */

import {join} from 'node:path';
import {expect, vi} from 'vitest';
import {naming} from '../naming.ts';
import {Machine} from '../recipes/kit/machine.ts';
import {clusterTest} from './harness/cluster-test.ts';
import type {Cluster} from './harness/cluster.ts';
import {must, runCommand} from './harness/command.ts';
import {projectRoot} from './harness/node.ts';
import {chapter, checked, happens, showTyped, unseen} from './harness/session.ts';
import {waitFor} from './harness/wait-for.ts';
import {makeSecret} from './kit/pair.ts';
import {untilStates} from './kit/screen.ts';
import {askStatus} from './kit/status.ts';

/** Each command of zfs-fuse may take seconds on a busy machine. */
vi.setConfig({testTimeout: 1_200_000});
const patienceMs = 180_000;

const iqn = 'iqn.1986-03.com.sun:02:ss1-zstore0';
const naa = '600144f0c49b910000004cbd12340abc';
const initiatorOf = ({name}: Machine): string => `iqn.1998-01.com.vmware:esx-${name}`;

const clusterConf = `[cluster]
nodes = ss1 ss2
[hb#1]
type = multicast
iface = eth0`;

const serviceConf = `[DEFAULT]
nodes = ss1
drpnodes = ss2
[fs#1]
type = zfs
dev = sp1/iscsi
mnt = /srv/iscsi
[share#1]
type = iscsi
dev = /srv/iscsi/lun0
iqn = ${iqn}
naa = ${naa}
clients = iqn.1998-01.com.vmware:esx-ss1
clients@ss2 = iqn.1998-01.com.vmware:esx-ss2
[sync#1]
type = zfs
src = sp1/iscsi
target = drpnodes
schedule = 59 23 * * *
keep_dst = daily=30 monthly=12`;

const file = (path: string, text: string): string => `cat >${path} <<'END'\n${text}\nEND`;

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

/** The hosts that use the disk, one at each site. */
class Hosts {
  readonly #program: readonly string[];

  private constructor(program: readonly string[]) {
    this.#program = program;
  }

  static async plug({network, shared}: Cluster): Promise<Hosts> {
    const program = join(shared, 'iscsi-numbers');
    const source = join(projectRoot, 'test/recipes/kit/iscsi-numbers.c');
    await must(['gcc', '-o', program, source, '-liscsi'], {deadlineMs: patienceMs});
    await network.plug('client', 77);
    return new Hosts(['ip', 'netns', 'exec', network.namespaceOf('client'), program]);
  }

  /** The words of the answer, or null without a disk. */
  async ask(server: Machine, word: string, site = server): Promise<readonly string[] | null> {
    const url = `iscsi://10.50.0.${server.node.number}/${iqn}/1`;
    const words = [url, initiatorOf(site), ...(word === '' ? [] : [word])];
    const {code, stdout, stderr} = await runCommand([...this.#program, ...words], {
      deadlineMs: patienceMs,
    });
    showTyped(`esx-${site.name}`, `iscsi-numbers ${server.name} ${word}`, stdout + stderr, code);
    return code === 0 ? stdout.split('\n').slice(0, -1) : null;
  }

  async write(server: Machine, number: number): Promise<void> {
    expect(await this.ask(server, String(number))).toEqual([]);
  }

  async expectDisk(server: Machine, numbers: readonly number[]): Promise<void> {
    expect(await this.ask(server, 'naa')).toContain(naa);
    expect(await this.ask(server, '')).toEqual(numbers.map(String));
  }
}

interface Sites {
  readonly ss1: Machine;
  readonly ss2: Machine;
  readonly hosts: Hosts;
}

/** The output of a command that must fail. */
async function refusal({node}: Machine, line: string): Promise<string> {
  const how = {isTyped: true, deadlineMs: patienceMs};
  const {code, stdout, stderr} = await node.exec(['sh', '-c', line], how);
  expect(code, stdout).not.toBe(0);
  return `${stdout}${stderr}`.replaceAll(/\s+/g, ' ');
}

async function untilRuns(owner: Machine, other: Machine): Promise<void> {
  const states = {[owner.name]: 'STARTED', [other.name]: 'STOPPED'};
  for (const {node} of [owner, other]) await untilStates(node, 'vmfs', states);
}

/** It is refused while a copy of the schedule runs. */
const copyNow = (machine: Machine): Promise<string> =>
  waitFor('a copy was made', () => machine.type('ha sync update vmfs'), patienceMs);

async function snapshotsOf(machine: Machine): Promise<readonly string[]> {
  const listed = await machine.type('zfs list -H -o name -t snapshot -r sp1/iscsi');
  return listed.match(/(?<=@).+/g) ?? [];
}

async function install({ss1, ss2}: Sites): Promise<void> {
  chapter('A pool at each site, and a disk on the first');
  const secret = makeSecret();
  for (const machine of [ss1, ss2]) {
    await unseen(() => machine.type(`umask 077; printf '${secret}' >/etc/ha/secret.key`));
    await machine.type('truncate -s 128M /run/vda/pool; zpool create -m none sp1 /run/vda/pool');
    await machine.type(file('/etc/ha/cluster.conf', clusterConf));
    await machine.type(file('/etc/ha/vmfs.conf', serviceConf));
  }
  await ss1.type(`zfs create -o mountpoint=/srv/iscsi sp1/iscsi
truncate -s 8M /srv/iscsi/lun0
zfs set canmount=noauto sp1/iscsi
zfs umount sp1/iscsi`);
  for (const machine of [ss1, ss2]) await machine.type('systemctl enable --now ha');
  await untilRuns(ss1, ss2);

  chapter('An account for the copies');
  for (const machine of [ss1, ss2, ss1]) await machine.type('ha dr setup-user | sh');
  expect(await refusal(ss1, 'ssh -o BatchMode=yes -o StrictHostKeyChecking=no ss2 id')).toEqual(
    naming('root@ss2', 'Permission denied'),
  );
  expect(await refusal(ss1, 'HA_COPY=zfs ssh ss2 id')).toEqual(naming('refused'));
  expect(await ss2.type('id -u ha-copy')).toMatch(/^[1-9]/);
}

/** Returns the name of the oldest snapshot of the copy. */
async function copy({ss1, ss2, hosts}: Sites): Promise<string> {
  chapter('Copies');
  await hosts.write(ss1, 1);
  await copyNow(ss1);
  const [first] = await snapshotsOf(ss2);
  checked('copies arrive through an account that is not root, and whose key opens no shell');
  await hosts.write(ss1, 2);
  await copyNow(ss1);
  return first!;
}

async function tryOnClone({ss1, ss2, hosts}: Sites, first: string): Promise<void> {
  chapter('The night comes early, during a test on a clone');
  const due = new Date(Math.ceil((Date.now() + 20_000) / 60_000) * 60_000);
  const times = `${due.getUTCMinutes()} ${due.getUTCHours()} * * *`;
  await ss1.type(`ha config set vmfs 'sync#1.schedule=${times}'; ha apply`);
  expect(await hosts.ask(ss2, '')).toBeNull();
  await ss2.type('ha dr test vmfs');
  await hosts.expectDisk(ss2, [1, 2]);
  expect(await hosts.ask(ss2, '', ss1)).toBeNull();
  checked('the clone has the data and the identity of the disk, and only its own site gets it');
  await hosts.write(ss2, 99);

  const isNightly = (name: string): boolean => Date.parse(name.replace(/^.*?\.1\./, '')) >= +due;
  const hasArrived = async (): Promise<boolean> => (await snapshotsOf(ss2)).some(isNightly);
  await waitFor('the copy of the schedule has arrived', hasArrived, patienceMs);
  await hosts.write(ss1, 3);
  await copyNow(ss1);
  checked('the schedule makes a copy, and writes to the clone do not disturb it');
  await ss2.type('ha dr test vmfs --move 0s');
  await hosts.expectDisk(ss2, [1, 2, 3]);
  await ss2.type('ha dr test vmfs --end');
  expect(await hosts.ask(ss2, '')).toBeNull();

  chapter('Pruning');
  const before = await unseen(() => snapshotsOf(ss2));
  await copyNow(ss1);
  const kept = await snapshotsOf(ss2);
  // The first of each day, and the last one. Midnight may have passed.
  const firstOfDay = kept.filter((name, at) => name.split('T')[0] !== kept[at - 1]?.split('T')[0]);
  expect(before).not.toContain(kept.at(-1));
  expect(kept).toEqual([...new Set([first, ...firstOfDay, kept.at(-1)])]);
  expect(await snapshotsOf(ss1)).toEqual(kept.slice(-1));
  checked('the copy keeps the first snapshot of the day and the last one, the original only one');
}

async function loseSite({ss1, ss2, hosts}: Sites): Promise<void> {
  chapter('The disaster');
  await hosts.write(ss1, 4);
  await ss1.powerOff();
  await waitFor('ss2 misses ss1', async () => {
    return (await askStatus(ss2.node)).nodes['ss1']?.state === 'silent';
  });
  expect(await refusal(ss2, 'ha start vmfs --node ss2 --yes')).toEqual(naming('ha explain vmfs'));
  expect(await hosts.ask(ss2, '')).toBeNull();
  checked('the copy is not served without a proof that the first site is off');
  await ss2.type('ha confirm-dead ss1 --i-have-checked');
  await ss2.type('ha start vmfs --node ss2 --yes');
  await hosts.expectDisk(ss2, [1, 2, 3]);
  checked('the disaster costs only the write after the last copy');
  await hosts.write(ss2, 5);
}

async function goBack({ss1, ss2, hosts}: Sites): Promise<void> {
  chapter('The way back');
  await ss1.powerOn();
  await untilRuns(ss2, ss1);
  expect(await hosts.ask(ss1, '')).toBeNull();
  happens('ss1 is back, and does not serve its old disk');
  const sinceMs = Date.now();
  await waitFor('ss1 is a copy', () => ss2.type('ha dr failback vmfs --yes'), patienceMs);
  await hosts.write(ss2, 6);
  await ss2.type('ha dr failover vmfs --to ss1');
  await untilRuns(ss1, ss2);
  await hosts.expectDisk(ss1, [1, 2, 3, 5, 6]);
  expect(await hosts.ask(ss2, '')).toBeNull();
  checked('the way back loses no write of the second site, and only one site serves the disk');

  for (const machine of [ss1, ss2]) {
    await machine.type('ha dr status');
    const json = await machine.node.must(['ha', 'dr', 'status', '--json']);
    const [{ageMs}] = JSON.parse(json) as [{ageMs: number}];
    // ZFS counts whole seconds.
    expect(Date.now() - ageMs).toBeGreaterThan(sinceMs - 1_000);
  }
  checked('both sites then give the copy an age that begins at the failback, or later');
}

clusterTest(
  'a disk on ZFS is copied, tested on a clone, served at the second site, and comes back',
  {nodes: ['ss1', 'ss2'], links: 1, disk: 'none'},
  async (cluster) => {
    const [ss1, ss2] = await Machine.install(cluster, {}, {setup: boot});
    const sites = {ss1: ss1!, ss2: ss2!, hosts: await Hosts.plug(cluster)};
    await install(sites);
    await tryOnClone(sites, await copy(sites));
    await loseSite(sites);
    await goBack(sites);
  },
);
