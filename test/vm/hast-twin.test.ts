/**
 * The set-up of the guide to HAST, CARP and devd, with the parts that Linux has for it, on real
 * kernels: three disks of DRBD, a pool of OpenZFS on them, CARP, and the hook of udev.
 */

import {spawn} from 'node:child_process';
import {expect, test} from 'vitest';
import {freezer} from '../cluster/harness/freezer.ts';
import {chapter, checked, file, happens, intended, unseen} from '../cluster/harness/session.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {makeSecret} from '../cluster/kit/pair.ts';
import {plugClient, startServer} from '../documents/hast-carp-pair.ts';
import type {Client} from '../recipes/kit/client.ts';
import {drbdConf} from './harness/drbd-conf.ts';
import {prepareImage} from './harness/image.ts';
import {buildMs, openZfs} from './harness/openzfs.ts';
import {patienceMs, withMachines, type OperatedMachine, type Room} from './harness/operated.ts';

type Pair = readonly [OperatedMachine, OperatedMachine];

const numbers = [1, 2, 3];
const devices = numbers.map((one) => `/dev/drbd${one}`).join(' ');
const address = '10.10.10.180';

const clusterConf = `[cluster]
nodes = node1 node2
[hb#1]
type = multicast
iface = eth0
[hb#2]
type = multicast
iface = eth1`;

const serviceConf = `[DEFAULT]
nodes = node1 node2
[ip#1]
type = carp
ipname = ${address}
netmask = 24
ipdev = eth0
vhid = 1
password_file = /etc/ha/carp.password
${numbers.map((one) => `[disk#${one}]\ntype = drbd\nres = r${one}`).join('\n')}
[disk#4]
type = zpool
name = zhast
devs = ${devices}`;

/** As in the guide there is no fencing. Nothing else is amiss. */
const calm = /^cluster ha: UNPROTECTED - 2\/2 nodes, 2\/2 links[^!]*! no service would [^!]*$/;

const all = (word: string): RegExp => new RegExp(`^(?:${word} ){3}$`);

async function untilRuns(machine: OperatedMachine): Promise<void> {
  const isThere = async (): Promise<boolean> =>
    (await machine.status()).stateOf('storage', machine.name) === 'STARTED';
  await waitFor(`${machine.name} runs the service`, isThere, patienceMs);
  happens(`${machine.name} runs the service.`);
}

async function untilMovable(pair: Pair): Promise<void> {
  await unseen(() => pair[0].untilShows('drbdadm dstate all', all('UpToDate/UpToDate')));
  for (const one of pair) await one.untilShows('ha status', calm);
}

async function makePool([node1, node2]: Pair): Promise<void> {
  chapter('Create three DRBD devices, and a ZFS pool on them');
  const files = numbers.map((one) =>
    file(`/etc/drbd.d/r${one}.res`, drbdConf(one, `/dev/vd${'abc'[one - 1]}`, '10.50.1')),
  );
  await node1.type(files[0]!);
  happens('The resources r2 and r3 are defined in the same way, and node2 gets the same files.');
  for (const one of [node1, node2]) {
    await unseen(() => one.type([...files, 'rm -f /etc/hostid'].join('\n')));
    // Its own choice comes from the time and its pid, which twins can have in common.
    await one.type(`zgenhostid 0000000${one.number}`);
    await one.type('drbdadm create-md --force all >/dev/null 2>&1\ndrbdadm up all');
  }
  await node1.untilShows('drbdadm cstate all', all('Connected'));
  await node1.type(`drbdadm new-current-uuid --clear-bitmap all
drbdadm primary all
zpool create zhast raidz1 ${devices}
touch /zhast/numbers
zpool export zhast
drbdadm secondary all`);
}

async function install(pair: Pair): Promise<void> {
  chapter('Configure the service');
  const secret = makeSecret();
  for (const one of pair) {
    await unseen(() => one.type(`umask 077; printf '${secret}' >/etc/ha/secret.key`));
    await one.type('(umask 077; echo mypassword >/etc/ha/carp.password)');
    await one.type(file('/etc/ha/cluster.conf', clusterConf));
    await one.type(file('/etc/ha/storage.conf', serviceConf));
    await one.type('ha hook install\nudevadm control --reload');
  }
  for (const one of pair) await one.startDaemon();
  await untilRuns(pair[0]);
  await untilMovable(pair);
}

/** A member of the group that is none of ours. Returns a wait for a state of it. */
function startRouter({run, network}: Room): (state: string) => Promise<boolean> {
  const enter = `echo $$ >${freezer(`${run.tag}-router`).procsFile} && exec "$@" 2>&1`;
  const inside = ['nsenter', `--net=/run/netns/${network.namespaceOf('client')}`];
  const words = `ucarp -i eth0 -s 10.50.0.77 -v 1 -p mypassword -k 200 -a ${address}`.split(' ');
  const child = spawn('sh', ['-c', enter, 'sh', ...inside, ...words]);
  let said = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (said += text));
  happens('A router joins the CARP group with its own ucarp, and with advskew 200.');
  return (states) => {
    const isSo = (): boolean => {
      expect(said.match(/(?<=Switching to state: )\w+/g)?.join(' ')).toMatch(new RegExp(states));
      return true;
    };
    return waitFor(`the router was ${states}`, isSo, patienceMs);
  };
}

async function takeLinkDown([from, to]: Pair, client: Client): Promise<void> {
  chapter('A network interface fails');
  await from.type('ip link set eth0 down');
  await untilRuns(to);
  await client.served();
  expect(await from.type('drbdadm role all')).toBe('Secondary/Primary\n'.repeat(3));
  expect(await from.type('zpool list')).toContain('no pools');
  expect(await to.type('zpool status -x zhast')).toContain('healthy');
  expect(await client.missing()).toEqual([]);
  checked(
    'When an interface goes down, the address, the DRBD roles and the pool move without data loss.',
  );
  await from.type('ip link set eth0 up');
}

async function cutPower([active, other]: Pair, client: Client): Promise<void> {
  chapter(
    'A power cut without fencing needs an operator',
    'These virtual machines have no fence devices, so the surviving node waits until the ' +
      'operator confirms the power failure.',
  );
  await active.powerOff();
  await intended('The service is down, and `ha status` says what to do.', () =>
    other.untilShows('ha status', new RegExp(`ha confirm-dead ${active.name}`)),
  );
  expect(await other.type('drbdadm role all')).toMatch(/^(?:Secondary\/\w+\n){3}$/);
  checked('No disk becomes primary until the operator confirms the power failure.');
  await other.type(`ha confirm-dead ${active.name} --i-have-checked`);
  await untilRuns(other);
  await client.served();
  expect(await client.missing()).toEqual([]);
  checked('After the takeover, all acknowledged writes are in the pool.');
  await active.powerOn();
}

async function loseDisk(active: OperatedMachine, client: Client): Promise<void> {
  chapter('A disk fails');
  expect(await unseen(() => active.type('ha events'))).not.toContain('hook udev');
  await unseen(() => active.type('echo 1 >"$(readlink -f /sys/block/vdc/device/..)/remove"'));
  happens(`The test removes /dev/vdc from ${active.name}.`);
  await active.untilShows('ha events | tail -n 4', /probe ordered by hook udev/);
  await intended('`ha status` reports the failed disk.', () =>
    active.untilShows('ha status', /IMPAIRED.* r3 Primary, Diskless/),
  );
  await client.served();
  checked('udev reports a failed disk, the status names it, and the service keeps running.');
}

test('a pool on DRBD follows an address of CARP', {timeout: buildMs + 30 * 60_000}, async () => {
  const image = await prepareImage();
  const boot = [...(await openZfs(image, '2.3')), ...startServer];
  const plan = {image, machines: {node1: boot, node2: boot}, links: 2};
  await withMachines({...plan, sharedDisks: 0, ownDisks: 3}, async (machines, room) => {
    const pair = machines as Pair;
    const [node1, node2] = pair;
    await makePool(pair);
    await install(pair);
    const client = await plugClient(room);
    happens('A client begins to write to the pool, five times a second.');
    const untilRouterWas = startRouter(room);
    await untilRouterWas('BACKUP$');
    await takeLinkDown(pair, client);
    await untilRouterWas('MASTER BACKUP$');
    checked('Another ucarp replaces a failed CARP master, and yields to the new one.');
    await untilMovable(pair);
    await cutPower([node2, node1], client);
    await untilMovable(pair);
    await loseDisk(node1, client);
    expect(await client.lost()).toEqual([]);
  });
});
