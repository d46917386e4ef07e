/**
 * The pair of OpenSVC's getting started guide on real kernels: its service file, OpenHA's files and
 * commands, heartbeats by multicast and on a shared disk, and a volume group of LVM under host
 * tags.
 */

import {expect, test} from 'vitest';
import {must} from '../cluster/harness/command.ts';
import {chapter, checked, file, happens, intended, unseen} from '../cluster/harness/session.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {makeSecret} from '../cluster/kit/pair.ts';
import {gettingStarted} from '../config/support.ts';
import {naming} from '../naming.ts';
import {prepareImage} from './harness/image.ts';
import {patienceMs, withMachines, type OperatedMachine, type Room} from './harness/operated.ts';

type Pair = readonly [OperatedMachine, OperatedMachine];

const service = 'p26.opensvc.com';
const address = '10.50.0.126';
const script = `/etc/opensvc/${service}.cluster`;
const bin = '/usr/local/cluster/bin';
const boot = [
  'modprobe dm_mod',
  // udev does not run here, so LVM makes its nodes itself.
  "echo 'activation { udev_sync = 0 udev_rules = 0 }' >/etc/lvm/lvm.conf",
  `echo ${address} ${service} >>/etc/hosts`,
];

const openha = {
  nodes: 'node1\nnode2',
  monitor: `node1 net eth0 239.131.50.10 1234 10
node1 dio /dev/vda 0 10
node2 net eth0 239.131.50.10 4321 10
node2 dio /dev/vda 2 10`,
  services: `${service} ${script} node1 node2 /bin/true`,
};

const launcher = `#!/bin/sh
case $1 in
start) busybox httpd -p 8080 -h /svc1/data ;;
stop) pkill -f 'busybox httpd' ;;
status) pgrep -f 'busybox httpd' ;;
esac`;

async function makeGroup(pair: Pair): Promise<void> {
  chapter('Create a volume group on a shared disk, and install a web server in it');
  await pair[0].type(`vgcreate -q vgsvc1 /dev/vdb
for name in app data; do
  lvcreate -q -Wn -Zn -L 16M -n lv\${name}svc1 vgsvc1
  mkfs.ext3 -q /dev/mapper/vgsvc1-lv\${name}svc1
  mount --mkdir /dev/mapper/vgsvc1-lv\${name}svc1 /svc1/$name
done
echo 'It Works !' >/svc1/data/index.html
mkdir /svc1/app/init.d
cd /svc1/app/init.d
${file('weblauncher', launcher)}
chmod 755 weblauncher
for link in S10 K90 C10; do ln -s weblauncher \${link}weblauncher; done
cd /
umount /svc1/app /svc1/data
vgchange -a n vgsvc1`);
  for (const one of pair) {
    const conf = `tags { hosttags = 1 }\nactivation { volume_list = [ "@${one.name}" ] }`;
    await one.type(file('/etc/lvm/lvmlocal.conf', conf));
  }
}

async function install(pair: Pair): Promise<void> {
  chapter('Import the configuration of OpenHA and OpenSVC');
  const old = [
    `umask 077; printf '${makeSecret()}' >/etc/ha/secret.key; umask 022`,
    `mkdir -p ${bin} /usr/local/cluster/conf /etc/opensvc`,
    `for link in ${bin}/service ${bin}/hb ${script}; do ln -s /usr/local/bin/ha $link; done`,
    ...Object.entries(openha).map(([name, text]) => file(`/usr/local/cluster/conf/${name}`, text)),
    file(`/etc/opensvc/${service}.env`, gettingStarted),
  ].join('\n');
  for (const one of pair) {
    await unseen(() => one.type(old));
    await one.type(`cp /etc/opensvc/${service}.env /etc/ha
ln -s /svc1/app/init.d /etc/ha/${service}.d`);
    const {stdout, stderr} = await intended(
      'The import warns that the cluster has no fencing.',
      () => one.attempt('ha import openha'),
    );
    expect(stdout + stderr).toEqual(naming('HA_CONF_PROOF_MISSING', '0 errors'));
  }
  for (const one of pair) await one.startDaemon();
  await pair[0].untilShows(`${bin}/hb -s`, /^(?:interface .*? status UP, .*?){4}$/);
  checked('All four heartbeats are UP.');
}

const untilTable = (asked: OperatedMachine, first: string, second: string): Promise<string> =>
  asked.untilShows(`${bin}/service -s`, new RegExp(`node1, ${first} .* node2, ${second} `));

async function page({network}: Room): Promise<string> {
  const curl = ['curl', '-sSf', '--max-time', '20', `http://${address}:8080/`];
  const ask = () => must(['ip', 'netns', 'exec', network.namespaceOf('client'), ...curl]);
  const text = await waitFor('the web server answers', ask, patienceMs);
  happens(`A client requests the web page, and receives "${text.trim()}".`);
  return text;
}

/** The group has the tag of its owner alone, so LVM refuses it to the other node. */
async function expectOwner(owner: OperatedMachine, other: OperatedMachine): Promise<void> {
  expect((await other.type('vgs --noheadings -o vg_tags vgsvc1')).trim()).toBe(owner.name);
  const refused = await intended('Only the owner may activate the volumes.', () =>
    other.attempt('vgchange -a y vgsvc1'),
  );
  expect(refused.stdout).toMatch(/\b0 logical volume/);
  expect((await owner.type('dmsetup ls')).match(/vgsvc1-/g)).toHaveLength(2);
}

async function operate([node1, node2]: Pair, room: Room): Promise<void> {
  chapter('Unfreeze the service');
  await untilTable(node1, 'FROZEN_STOP', 'FROZEN_STOP');
  for (const one of [node1, node2]) await one.type(`${bin}/service -A ${service} unfreeze`);
  await untilTable(node1, 'STARTED', 'STOPPED');
  expect(await page(room)).toBe('It Works !\n');
  await expectOwner(node1, node2);
  checked('The service starts on its primary, and the other node cannot activate the volumes.');

  chapter('Move the service with freeze-stop');
  await node1.type(`${bin}/service -A ${service} freeze-stop`);
  await untilTable(node1, 'FROZEN_STOP', 'STARTED');
  await node1.type(`${bin}/service -A ${service} unfreeze`);
  await untilTable(node1, 'STOPPED', 'STARTED');
  expect(await page(room)).toBe('It Works !\n');
  await expectOwner(node2, node1);
  checked('freeze-stop moves the address, the LVM tag and the volumes to the secondary.');

  chapter(
    'A power cut without fencing needs an operator',
    'These virtual machines have no fence devices, so the surviving node waits until the ' +
      'operator confirms the power failure.',
  );
  await node2.type('echo Written on node2 >/svc1/data/index.html\nsync -f /svc1/data');
  await node2.powerOff();
  await intended('The service is down, and `ha status` says what to do.', () =>
    node1.untilShows('ha status', /ha confirm-dead node2/),
  );
  expect(await node1.type('dmsetup ls')).not.toContain('vgsvc1');
  checked('No volume is activated until the operator confirms the power failure.');
  await node1.type('ha confirm-dead node2 --i-have-checked');
  expect(await page(room)).toBe('Written on node2\n');
  await node2.powerOn();
  await untilTable(node2, 'STARTED', 'STOPPED');
  await expectOwner(node1, node2);
  checked(
    "The primary removes the failed node's tag, serves its last write, and keeps the service.",
  );
}

test('the service of the guide moves with its volume group', {timeout: 30 * 60_000}, async () => {
  const plan = {image: await prepareImage(), machines: {node1: boot, node2: boot}, links: 1};
  await withMachines({...plan, sharedDisks: 2, ownDisks: 0}, async (machines, room) => {
    await room.network.plug('client', 77);
    await makeGroup(machines as Pair);
    await install(machines as Pair);
    await operate(machines as Pair, room);
  });
});
