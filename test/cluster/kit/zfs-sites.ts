/**
 * The guide to disaster recovery with ZFS and iSCSI, from the first copy to the way back. It plays
 * on namespaces (../zfs-iscsi.test.ts) and on virtual machines (../../vm/harness/zfs-sites.ts).
 */

import {expect} from 'vitest';
import {naming} from '../../naming.ts';
import type {CommandResult} from '../harness/command.ts';
import {chapter, checked, file, intended, unseen} from '../harness/session.ts';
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

const expectNoDisk = (why: string, ask: () => Promise<unknown>): Promise<void> =>
  expect(intended(why, ask)).resolves.toBeNull();

/** Returns the output of a command that must fail. `why` explains the failure in a play. */
async function refusal(why: string, server: Server, line: string): Promise<string> {
  const {code, stdout, stderr} = await intended(why, () => server.attempt(line));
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
  waitFor('the replication has completed', () => machine.type('ha sync update vmfs'), patienceMs);

async function snapshotsOf(machine: Server): Promise<readonly string[]> {
  const listed = await machine.type('zfs list -H -o name -t snapshot -r sp1/iscsi');
  return listed.match(/(?<=iscsi@).+/g) ?? [];
}

async function install({ss1, ss2, disk}: Sites): Promise<void> {
  chapter(
    'Create a pool at each site, and an iSCSI disk at the first',
    'The storage server ss1 exports a disk to the host esx-ss1, and replicates it ' +
      'asynchronously to ss2 at the disaster recovery site. The program iscsi-numbers writes ' +
      'numbers to the disk and reads them back.',
  );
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

  chapter('Create an unprivileged account for the replication');
  for (const machine of [ss1, ss2, ss1]) await machine.type('ha dr setup-user | sh');
  expect(
    await refusal(
      'ss1 cannot log in to ss2 as root.',
      ss1,
      'ssh -o BatchMode=yes -o StrictHostKeyChecking=no ss2 id',
    ),
  ).toEqual(naming('root@ss2', 'Permission denied'));
  expect(
    await refusal('The replication key permits no other commands.', ss1, 'HA_COPY=zfs ssh ss2 id'),
  ).toEqual(naming('refused'));
  expect(await ss2.type('id -u ha-copy')).toMatch(/^[1-9]/);
}

/** Returns the name of the oldest snapshot of the copy. */
async function copy({ss1, ss2, hosts}: Sites): Promise<string> {
  chapter('Replicate the disk');
  await write(hosts, ss1, 1);
  await copyNow(ss1);
  const [first] = await snapshotsOf(ss2);
  checked('The replication uses an unprivileged account, whose key does not open a shell.');
  await write(hosts, ss1, 2);
  await copyNow(ss1);
  return first!;
}

async function tryOnClone({ss1, ss2, hosts, leadMs}: Sites, first: string): Promise<void> {
  chapter(
    'Test the recovery on a clone of the replica',
    'The nightly replication is rescheduled to run during this test.',
  );
  const due = new Date(Math.ceil((Date.now() + leadMs) / 60_000) * 60_000);
  const times = `${due.getUTCMinutes()} ${due.getUTCHours()} * * *`;
  await ss1.type(`ha config set vmfs 'sync#1.schedule=${times}'; ha apply`);
  await expectNoDisk('ss2 exports no disk before the test.', () => hosts.ask(ss2, ''));
  await ss2.type('ha dr test vmfs');
  await expectDisk(hosts, ss2, [1, 2]);
  await expectNoDisk('The production host must not see the clone.', () => hosts.ask(ss2, '', ss1));
  checked("The clone has the disk's data and identity, and only the second site can access it.");
  await write(hosts, ss2, 99);

  const isNightly = (name: string): boolean => Date.parse(name.replace(/^.*?\.1\./, '')) >= +due;
  const hasArrived = async (): Promise<boolean> => (await snapshotsOf(ss2)).some(isNightly);
  await waitFor('the scheduled replication has run', hasArrived, patienceMs);
  await write(hosts, ss1, 3);
  await copyNow(ss1);
  checked('The scheduled replication runs, and writes to the clone do not disturb it.');
  await ss2.type('ha dr test vmfs --move 0s');
  await expectDisk(hosts, ss2, [1, 2, 3]);
  await ss2.type('ha dr test vmfs --end');
  await expectNoDisk('The clone has been removed.', () => hosts.ask(ss2, ''));

  chapter('Prune old snapshots');
  const before = await unseen(() => snapshotsOf(ss2));
  await copyNow(ss1);
  const kept = await snapshotsOf(ss2);
  // The first of each day, and the last one. Midnight may have passed.
  const firstOfDay = kept.filter((name, at) => name.split('T')[0] !== kept[at - 1]?.split('T')[0]);
  expect(before).not.toContain(kept.at(-1));
  expect(kept).toEqual([...new Set([first, ...firstOfDay, kept.at(-1)])]);
  expect(await snapshotsOf(ss1)).toEqual(kept.slice(-1));
  checked(
    "The replica keeps each day's first snapshot and the latest, and the source only the latest.",
  );
}

async function loseSite({ss1, ss2, hosts}: Sites): Promise<void> {
  chapter(
    'Disaster recovery needs an operator',
    'The first site is lost. A failover to an asynchronous replica loses the latest writes, ' +
      'so understudy never performs it unattended.',
  );
  await write(hosts, ss1, 4);
  await ss1.powerOff();
  const isMissed = async (): Promise<boolean> =>
    (await ss2.status()).nodes['ss1']?.state === 'silent';
  await waitFor('ss2 reports ss1 as unreachable', isMissed, patienceMs);
  expect(
    await refusal(
      'Nobody has confirmed that ss1 is powered off.',
      ss2,
      'ha start vmfs --node ss2 --yes',
    ),
  ).toEqual(naming('ha explain vmfs'));
  await expectNoDisk('ss2 does not export the disk yet.', () => hosts.ask(ss2, ''));
  checked('The replica is not exported until the operator confirms that the first site is down.');
  await ss2.type('ha confirm-dead ss1 --i-have-checked');
  await ss2.type('ha start vmfs --node ss2 --yes');
  await expectDisk(hosts, ss2, [1, 2, 3]);
  checked('Only the write after the last replication is lost.');
  await write(hosts, ss2, 5);
}

async function goBack({ss1, ss2, hosts}: Sites): Promise<void> {
  chapter('Fail back to the first site');
  await ss1.powerOn();
  await untilRuns(ss2, ss1);
  await expectNoDisk('ss1 must not export its outdated disk.', () => hosts.ask(ss1, ''));
  const sinceMs = Date.now();
  await waitFor(
    'ss1 has become the replica',
    () => ss2.type('ha dr failback vmfs --yes'),
    patienceMs,
  );
  await write(hosts, ss2, 6);
  await ss2.type('ha dr failover vmfs --to ss1');
  await untilRuns(ss1, ss2);
  await expectDisk(hosts, ss1, [1, 2, 3, 5, 6]);
  await expectNoDisk('ss2 no longer exports the disk.', () => hosts.ask(ss2, ''));
  checked('The failback loses no write of the second site, and only one site exports the disk.');

  for (const machine of [ss1, ss2]) {
    await machine.type('ha dr status');
    const json = await unseen(() => machine.type('ha dr status --json'));
    const [{ageMs}] = JSON.parse(json) as [{ageMs: number}];
    // ZFS counts whole seconds.
    expect(Date.now() - ageMs).toBeGreaterThan(sinceMs - 1_000);
  }
  checked('After the failback, both sites report the replica as up to date.');
}

export async function playSites(sites: Sites): Promise<void> {
  await install(sites);
  await tryOnClone(sites, await copy(sites));
  await loseSite(sites);
  await goBack(sites);
}
