/**
 * The guide to disaster recovery with ZFS and iSCSI, from the first copy to the way back. It plays
 * on namespaces (../zfs-iscsi.test.ts) and on virtual machines (../../vm/harness/zfs-sites.ts).
 */

import {expect} from 'vitest';
import {naming} from '../../naming.ts';
import type {CommandResult} from '../harness/command.ts';
import {chapter, checked, file, happens, unseen} from '../harness/session.ts';
import {waitFor} from '../harness/wait-for.ts';
import {makeSecret} from './pair.ts';
import type {Status} from './status.ts';

export interface Server {
  readonly name: string;
  readonly number: number;
  /** A command that fails is a failure of the test. */
  type(commands: string): Promise<string>;
  attempt(commands: string): Promise<CommandResult>;
  status(): Promise<Status>;
  startDaemon(): Promise<unknown>;
  powerOff(): Promise<void>;
  powerOn(): Promise<void>;
}

/** The hosts that use the disk, one at each site. */
export interface Hosts {
  /**
   * Stores a number on the disk, or reads the identities (`naa`), or all numbers (``). Returns the
   * lines of the answer, or null if the host of that site gets no disk from the server.
   */
  ask(server: Server, word: string, site?: Server): Promise<readonly string[] | null>;
}

interface Disk {
  /** Commands that make the pool `sp1`. */
  readonly makePool: string;
  /** Commands that make the dataset `sp1/iscsi`, with the disk. */
  readonly make: string;
  /** The service file up to the first keys of `[share#1]`. */
  readonly sections: string;
}

export interface Sites {
  readonly ss1: Server;
  readonly ss2: Server;
  readonly hosts: Hosts;
  readonly disk: Disk;
  /** More than it takes to apply a schedule and to begin a test on a clone. */
  readonly leadMs: number;
}

const patienceMs = 600_000;
export const iqn = 'iqn.1986-03.com.sun:02:ss1-zstore0';
const naa = '600144f0c49b910000004cbd12340abc';
export const initiatorOf = ({name}: Pick<Server, 'name'>): string =>
  `iqn.1998-01.com.vmware:esx-${name}`;

const clusterConf = `[cluster]
nodes = ss1 ss2
[hb#1]
type = multicast
iface = eth0`;

const serviceConf = ({sections}: Disk): string => `[DEFAULT]
nodes = ss1
drpnodes = ss2
${sections}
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

async function write(hosts: Hosts, server: Server, number: number): Promise<void> {
  expect(await hosts.ask(server, String(number))).toEqual([]);
}

async function expectDisk(hosts: Hosts, server: Server, numbers: readonly number[]): Promise<void> {
  expect(await hosts.ask(server, 'naa')).toContain(naa);
  expect(await hosts.ask(server, '')).toEqual(numbers.map(String));
}

/** The output of a command that must fail. */
async function refusal(server: Server, line: string): Promise<string> {
  const {code, stdout, stderr} = await server.attempt(line);
  expect(code, stdout).not.toBe(0);
  return `${stdout}${stderr}`.replaceAll(/\s+/g, ' ');
}

async function untilRuns(owner: Server, other: Server): Promise<void> {
  for (const asked of [owner, other]) {
    const isSo = async (): Promise<boolean> => {
      const {stateOf} = await asked.status();
      const states = [owner, other].map(({name}) => stateOf('vmfs', name));
      expect(states).toEqual(['STARTED', 'STOPPED']);
      return true;
    };
    await waitFor(`${asked.name} shows the service on ${owner.name}`, isSo, patienceMs);
  }
}

/** It is refused while a copy of the schedule runs. */
const copyNow = (machine: Server): Promise<string> =>
  waitFor('a copy was made', () => machine.type('ha sync update vmfs'), patienceMs);

async function snapshotsOf(machine: Server): Promise<readonly string[]> {
  const listed = await machine.type('zfs list -H -o name -t snapshot -r sp1/iscsi');
  return listed.match(/(?<=iscsi@).+/g) ?? [];
}

async function install({ss1, ss2, disk}: Sites): Promise<void> {
  chapter('A pool at each site, and a disk on the first');
  const secret = makeSecret();
  for (const machine of [ss1, ss2]) {
    await unseen(() => machine.type(`umask 077; printf '${secret}' >/etc/ha/secret.key`));
    await machine.type(disk.makePool);
    await machine.type(file('/etc/ha/cluster.conf', clusterConf));
    await machine.type(file('/etc/ha/vmfs.conf', serviceConf(disk)));
  }
  await ss1.type(disk.make);
  for (const machine of [ss1, ss2]) await machine.startDaemon();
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
  await write(hosts, ss1, 1);
  await copyNow(ss1);
  const [first] = await snapshotsOf(ss2);
  checked('copies arrive through an account that is not root, and whose key opens no shell');
  await write(hosts, ss1, 2);
  await copyNow(ss1);
  return first!;
}

async function tryOnClone({ss1, ss2, hosts, leadMs}: Sites, first: string): Promise<void> {
  chapter('The night comes early, during a test on a clone');
  const due = new Date(Math.ceil((Date.now() + leadMs) / 60_000) * 60_000);
  const times = `${due.getUTCMinutes()} ${due.getUTCHours()} * * *`;
  await ss1.type(`ha config set vmfs 'sync#1.schedule=${times}'; ha apply`);
  expect(await hosts.ask(ss2, '')).toBeNull();
  await ss2.type('ha dr test vmfs');
  await expectDisk(hosts, ss2, [1, 2]);
  expect(await hosts.ask(ss2, '', ss1)).toBeNull();
  checked('the clone has the data and the identity of the disk, and only its own site gets it');
  await write(hosts, ss2, 99);

  const isNightly = (name: string): boolean => Date.parse(name.replace(/^.*?\.1\./, '')) >= +due;
  const hasArrived = async (): Promise<boolean> => (await snapshotsOf(ss2)).some(isNightly);
  await waitFor('the copy of the schedule has arrived', hasArrived, patienceMs);
  await write(hosts, ss1, 3);
  await copyNow(ss1);
  checked('the schedule makes a copy, and writes to the clone do not disturb it');
  await ss2.type('ha dr test vmfs --move 0s');
  await expectDisk(hosts, ss2, [1, 2, 3]);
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
  await write(hosts, ss1, 4);
  await ss1.powerOff();
  const isMissed = async (): Promise<boolean> =>
    (await ss2.status()).nodes['ss1']?.state === 'silent';
  await waitFor('ss2 misses ss1', isMissed, patienceMs);
  expect(await refusal(ss2, 'ha start vmfs --node ss2 --yes')).toEqual(naming('ha explain vmfs'));
  expect(await hosts.ask(ss2, '')).toBeNull();
  checked('the copy is not served without a proof that the first site is off');
  await ss2.type('ha confirm-dead ss1 --i-have-checked');
  await ss2.type('ha start vmfs --node ss2 --yes');
  await expectDisk(hosts, ss2, [1, 2, 3]);
  checked('the disaster costs only the write after the last copy');
  await write(hosts, ss2, 5);
}

async function goBack({ss1, ss2, hosts}: Sites): Promise<void> {
  chapter('The way back');
  await ss1.powerOn();
  await untilRuns(ss2, ss1);
  expect(await hosts.ask(ss1, '')).toBeNull();
  happens('ss1 is back, and does not serve its old disk');
  const sinceMs = Date.now();
  await waitFor('ss1 is a copy', () => ss2.type('ha dr failback vmfs --yes'), patienceMs);
  await write(hosts, ss2, 6);
  await ss2.type('ha dr failover vmfs --to ss1');
  await untilRuns(ss1, ss2);
  await expectDisk(hosts, ss1, [1, 2, 3, 5, 6]);
  expect(await hosts.ask(ss2, '')).toBeNull();
  checked('the way back loses no write of the second site, and only one site serves the disk');

  for (const machine of [ss1, ss2]) {
    await machine.type('ha dr status');
    const json = await unseen(() => machine.type('ha dr status --json'));
    const [{ageMs}] = JSON.parse(json) as [{ageMs: number}];
    // ZFS counts whole seconds.
    expect(Date.now() - ageMs).toBeGreaterThan(sinceMs - 1_000);
  }
  checked('both sites then give the copy an age that begins at the failback, or later');
}

export async function playSites(sites: Sites): Promise<void> {
  await install(sites);
  await tryOnClone(sites, await copy(sites));
  await loseSite(sites);
  await goBack(sites);
}
