/**
 * The guide to disaster recovery with ZFS, iSCSI and VMware: an account for the copies, a nightly
 * copy, a test on a clone under the disk's own identity, the loss of the first site, and the way
 * back. It plays on two emulated illumos machines, installed from the tarball.
 */

import {readFileSync, renameSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect} from 'vitest';
import {chosenProperties, inheriting} from '../../src/drivers/copy/zfs/rules/commands.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import {file} from '../cluster/harness/session.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {makeSecret} from '../cluster/kit/pair.ts';
import {askStatus} from '../cluster/kit/status.ts';
import {illumosBoot} from '../emulators/illumos/boot.ts';
import {naming} from '../naming.ts';
import {buildKind} from '../packages/build.ts';
import {version} from '../packages/version.ts';
import {Machine} from '../recipes/kit/machine.ts';

const iqn = 'iqn.1986-03.com.sun:02:ss1-zstore0';
const naa = '0100001b21abcdef00002a004912f001';
const clients = {ss1: 'iqn.1998-01.com.vmware:vh1.0', ss2: 'iqn.1998-01.com.vmware:vh0.0'};
const times = '59 23 * * *';
const day = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);

/** What `svccfg export iscsitgt` has printed on the old system. */
const exported = `<service name='system/iscsitgt' type='service' version='0'>
  <property_group name='param_ss1-zstore0_0' type='parameter'>
    <propval name='guid' type='astring' value='0x${naa}'/>
    <propval name='vid' type='astring' value='SUN'/>
    <propval name='pid' type='astring' value='SOLARIS'/>
    <propval name='backing-store' type='astring' value='/dev/zvol/rdsk/sp1/iscsi/lun0'/>
  </property_group>
  <property_group name='target_ss1-zstore0' type='configuration'>
    <propval name='iscsi-name' type='astring' value='${iqn}'/>
    <propval name='acl-list' type='astring' value='${clients.ss1}'/>
  </property_group>
</service>`;

const clusterConf = `[cluster]
name = dr
nodes = ss1 ss2
[hb#1]
type = multicast
iface = eth0`;

const serviceConf = `[DEFAULT]
nodes = ss1
drpnodes = ss2
[sync#1]
type = zfs
src = sp1/iscsi/lun0
target = drpnodes
schedule = ${times} ./zfs-daily.sh zfs-daily.rpl
keep_dst = daily=30 monthly=12`;

interface Sites {
  readonly ss1: Machine;
  readonly ss2: Machine;
  readonly shared: string;
}

const type = (machine: Machine, lines: string): Promise<string> =>
  machine.type(`PATH=/usr/sbin:/usr/bin\n${lines}`);
/** The output of a command that must fail. */
const refusal = async (machine: Machine, line: string): Promise<string> =>
  (await type(machine, `if ${line} 2>&1; then exit 1; fi`)).replaceAll(/\s+/g, ' ');
/** What the ESX host of that site reads, after it has written `text`. */
const esx = async (machine: Machine, text = ''): Promise<string> =>
  (await type(machine, `esx ${iqn} ${clients[machine.name as 'ss1']} ${text}`)).trim();

async function untilRuns(owner: Machine, other: Machine): Promise<void> {
  for (const {node} of [owner, other]) {
    const what = `${node.name} knows that only ${owner.name} serves the disk`;
    await waitFor(what, async () => {
      const status = await askStatus(node);
      const states = [owner, other].map(({name}) => status.stateOf('vmfs', name)).join(' ');
      if (states !== 'STARTED STOPPED') throw new Error(states);
      return true;
    });
  }
}

async function install({ss1, ss2, shared}: Sites): Promise<void> {
  const secret = makeSecret();
  const setUp = async (machine: Machine): Promise<void> => {
    await type(
      machine,
      `cd / && tar -xzf ${shared}/understudy-${version}-illumos.tar.gz
      svccfg import /var/svc/manifest/site/ha.xml
      zpool create sp1 c1t0d0
      (umask 077; printf '${secret}' >/etc/ha/secret.key)
      ${file('/etc/ha/cluster.conf', clusterConf)}
      ${file('/etc/ha/vmfs.conf', serviceConf)}
      ${file('/root/ss1-iscsitgt.xml', exported)}
      ha dr adopt /root/ss1-iscsitgt.xml >>/etc/ha/vmfs.conf
      echo 'clients@ss2 = ${clients.ss2}' >>/etc/ha/vmfs.conf`,
    );
    // The whole line of the crontab is refused, and the screen says what to write.
    expect(await refusal(machine, 'ha check')).toContain(`"${times}"`);
    await type(machine, `sed -i 's, ./zfs-daily.*,,' /etc/ha/vmfs.conf; ha check`);
  };
  await Promise.all([ss1, ss2].map(setUp));
  const linux = `[DEFAULT]\nnodes = ss1\n[disk#1]\ntype = hast\nname = data`;
  await type(ss1, `cp -a /etc/ha/. /run/typed\n${file('/run/typed/lvm.conf', linux)}`);
  expect(await refusal(ss1, 'ha check --conf /run/typed')).toEqual(naming('illumos', 'no HAST'));
  await type(ss1, 'zfs create sp1/iscsi; zfs create -V 640G sp1/iscsi/lun0');
  await Promise.all([ss1, ss2].map((machine) => type(machine, 'svcadm enable -s ha')));
  await untilRuns(ss1, ss2);

  // In place of useradd -P, ssh-keygen and authorized_keys2.
  for (const machine of [ss1, ss2, ss1]) await type(machine, 'ha dr setup-user | sh');
  expect(await type(ss1, 'ha dr check-user')).toEqual(naming('ss2', 'ok'));
}

function setClocks(shared: string, time: string): void {
  const ahead = join(shared, 'ahead');
  writeFileSync(`${ahead}.new`, String(Date.parse(`${day}T${time}Z`) - Date.now()));
  renameSync(`${ahead}.new`, ahead);
}

/** Waits for the copy that the schedule makes, and returns the name of its snapshot. */
async function night({ss1, ss2, shared}: Sites): Promise<string> {
  setClocks(shared, '23:58:50');
  await type(ss1, 'ha daemon reload');
  const dueMs = Date.parse(`${day}T23:59Z`);
  const list = 'zfs list -H -o name,userrefs -t snapshot sp1/iscsi/lun0 2>&1 || :';
  const held = /@(\S+)\t1\n/g;
  return waitFor(
    'the nightly copy has arrived',
    async () => {
      const names = [...(await type(ss2, list)).matchAll(held)].map(([, name]) => name!);
      return names.find((name) => Date.parse(name.replace('ha.vmfs.sync.1.', '')) >= dueMs);
    },
    180_000,
  );
}

async function tryOnClone(sites: Sites): Promise<void> {
  const {ss1, ss2} = sites;
  expect(await type(ss1, 'ha schedule vmfs')).toEqual(naming('sync#1', '23:59'));
  expect(await esx(ss1, 'one')).toBe(`${naa} one`);
  const first = await night(sites);
  await esx(ss1, 'two');
  await copyNow(ss1);

  // A sender can not mark data that is there already as fit to be sent decrypted.
  const receive = `zfs receive -u ${[...chosenProperties, ...inheriting].join(' ')} sp1/iscsi/lun0`;
  const send = (name: string): string => `HA_COPY=zfs ssh ss2 ${receive}${name} </dev/null`;
  expect(await refusal(ss1, send(''))).toContain('new dataset');
  expect(await refusal(ss1, send('/new'))).toContain('read from stream');

  // In place of zfs clone and a new backing store.
  expect(await esx(ss2)).toBe('no disk');
  expect(await type(ss2, 'ha dr test vmfs')).toContain('/dev/zvol/rdsk/sp1/iscsi/lun0.trial');
  expect(await esx(ss2)).toBe(`${naa} two`);
  expect(await type(ss2, `esx ${iqn} ${clients.ss1}`)).toBe('no disk\n');
  await esx(ss2, 'tested');

  // Writes to the clone do not disturb the copies.
  await esx(ss1, 'three');
  await copyNow(ss1);
  await type(ss2, `ha dr test vmfs --move ${first}`);
  expect(await esx(ss2)).toBe(`${naa} one`);
  await type(ss2, 'ha dr test vmfs --end');
  expect(await esx(ss2)).toBe('no disk');
}

/** It is refused while the copy of the schedule still tidies up. */
async function copyNow(machine: Machine): Promise<void> {
  await waitFor('a copy was made', () => type(machine, 'ha sync update vmfs'));
}

async function loseSite({ss1, ss2}: Sites): Promise<void> {
  await esx(ss1, 'lost');
  expectNothingOfLinux(ss1);
  await ss1.powerOff();
  await waitFor('ss2 misses ss1', async () => {
    return (await askStatus(ss2.node)).nodes['ss1']?.state === 'silent';
  });
  // The guide just serves the copy. We need proof, and the screen says how to give it.
  expect(await refusal(ss2, 'ha start vmfs --node ss2 --yes')).toContain('ha explain vmfs');
  expect(await type(ss2, 'ha explain vmfs || :')).toContain('ha confirm-dead ss1');
  await type(ss2, 'ha confirm-dead ss1 --i-have-checked; ha start vmfs --node ss2 --yes');
  expect(await esx(ss2)).toBe(`${naa} three`);
  await esx(ss2, 'four');
}

async function goBack({ss1, ss2}: Sites): Promise<void> {
  await ss1.powerOn();
  // COMSTAR serves the old disk again by itself. The operator chooses, and the screen says how.
  expect(await esx(ss1)).toBe(`${naa} lost`);
  for (const {node} of [ss1, ss2]) {
    await waitFor(`${node.name} sees two owners`, async () => {
      return (await askStatus(node)).stateOf('vmfs', node.name) === 'FROZEN_START';
    });
  }
  expect(await type(ss1, 'ha status || :')).toEqual(naming('DUAL_ACTIVE', 'ha freeze-stop vmfs'));
  await type(ss1, 'ha freeze-stop vmfs --node ss1; ha unfreeze vmfs');
  await untilRuns(ss2, ss1);
  expect(await esx(ss1)).toBe('no disk');
  expect(await refusal(ss2, 'ha sync update vmfs')).toContain('zfs rollback');
  await type(ss2, 'ha dr failback vmfs --yes');
  await esx(ss2, 'five');
  await type(ss2, 'ha dr failover vmfs --to ss1');
  await untilRuns(ss1, ss2);
  expect([await esx(ss1), await esx(ss2)]).toEqual([`${naa} five`, 'no disk']);

  // A daemon that dies is replaced and finds its disk. SMF's stop ends the service.
  const pid = 'head -n 1 /var/run/ha/daemon.pid';
  const killed = await type(ss1, `${pid}; kill -KILL $(${pid})`);
  await waitFor('a new daemon runs', async () => (await type(ss1, pid)) !== killed);
  await untilRuns(ss1, ss2);
  await type(ss1, 'svcadm disable -s ha');
  expect(await esx(ss1)).toBe('no disk');
}

function expectNothingOfLinux({node}: Machine): void {
  expect(readFileSync(node.path('/run/reached'), 'utf8'), 'reached for on illumos').toBe('');
}

clusterTest(
  'the guide to ZFS, iSCSI and a disaster site plays to its end on illumos',
  {nodes: ['ss1', 'ss2'], links: 1, disk: 'none'},
  async (cluster) => {
    const {shared} = cluster;
    setClocks(shared, '12:00');
    await buildKind(shared, {kind: 'illumos', version});
    const machines = await Machine.install(cluster, {}, {setup: illumosBoot(`${shared}/ahead`)});
    const sites = {ss1: machines[0]!, ss2: machines[1]!, shared};
    for (const step of [install, tryOnClone, loseSite, goBack]) await step(sites);
    machines.forEach(expectNothingOfLinux);
  },
);
