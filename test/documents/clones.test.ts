/**
 * OpenSVC's guide to Symmetrix clones, with its template and its commands: a test system runs on
 * clones of the disks of production, which are made anew while it is stopped. The guide plays on
 * HP-UX. Here the interface is eth0, the mount point is below /srv, and LVM is emulated.
 */

import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {describe, expect} from 'vitest';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import {must} from '../cluster/harness/command.ts';
import {projectRoot, type ClusterNode} from '../cluster/harness/node.ts';
import {chapter, checked, happens, unseen} from '../cluster/harness/session.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {Lvm} from '../cluster/kit/lvm.ts';
import {lockState, readState, writeState} from '../emulators/state-file.ts';
import type {Box} from '../emulators/symcli.ts';
import {naming} from '../naming.ts';
import {quickNode} from '../quick-node.ts';
import {cloneTemplate} from './arrays/printed.ts';
import {
  done,
  failing,
  read,
  readAll,
  screenOf,
  type,
  untilStates,
  write,
} from '../cluster/kit/screen.ts';

const service = 'aastmphpux';
const svcmgr = `svcmgr -s ${service}`;
const emulator = fileURLToPath(new URL('../emulators/symcli.ts', import.meta.url));
const mountPoint = '/srv/aaststcvi';
const symid = '000190300001';

/** The guide prints only the template. The other sections follow its log. */
const serviceFile = `[DEFAULT]
nodes = node1
monitor = 2s

[ip#1]
ipname = 192.168.32.41
ipdev = eth0
netmask = 255.255.252.0

[sync#2]
type = symclone
symdg = DGCVI
symdevs = ${symid}:4321
consistent = False

[vg#1]
vgname = vgCVI

[fs#1]
type = vxfs
dev = /dev/vgCVI/lv_CVI
mnt = ${mountPoint}

${cloneTemplate}`;

/** The node's own /usr, with the parts of the host's, and a place for Solutions Enabler. */
const ownUsr = `set -e
mkdir /run/usr
mount -t tmpfs -o mode=755 none /run/usr
for part in /usr/*; do
  if [ -L $part ]; then cp -a $part /run/usr; continue; fi
  mkdir /run$part
  mount --rbind $part /run$part
done
mkdir -p /run/usr/symcli/bin
mount --move /run/usr /usr`;

class Symmetrix {
  readonly #shared: string;
  readonly #box: string;
  readonly #production: string;

  constructor({shared}: Cluster) {
    this.#shared = shared;
    this.#box = join(shared, 'symmetrix.json');
    this.#production = join(shared, 'production.img');
  }

  /** The pairs of the template are clones already. The devices 1234 and 4321 are not. */
  async plug(cluster: Cluster, node: ClusterNode): Promise<void> {
    const clone = join(this.#shared, 'clone.img');
    await must(['truncate', '-s', '8M', this.#production, clone]);
    const changed = 'Thu Feb 25 10:20:56 2010';
    const sessions = [
      {source: '1234', target: '4321', state: '', changed, images: [this.#production, clone]},
      {source: '00B60', target: '00B61', state: 'Copied', changed},
      {source: '00B62', target: '00B63', state: 'Copied', changed},
    ];
    writeFileSync(this.#box, JSON.stringify({symid, sessions, log: []}));
    await done(node, ownUsr);
    for (const program of ['symclone', 'symdev', 'symdg', 'symld']) {
      const words = quickNode(emulator, this.#box, program, '"$@"');
      await write(node, `/usr/symcli/bin/${program}`, `#!/bin/sh\nexec ${words.join(' ')}\n`);
    }
    (await Lvm.install(cluster, 'vgCVI')).set({tags: [], volumes: ['lv_CVI']});
    // A loop device knows no SCSI.
    await write(node, '/usr/local/sbin/sg_turs', '#!/bin/sh\n[ -b "$1" ]\n');
    await write(node, '/usr/local/sbin/multipath', '#!/bin/sh\n');
    const device = await must(['losetup', '--find', '--show', '--direct-io=on', clone]);
    const minor = device.trim().replace('/dev/loop', '');
    const lines = [
      'set -e',
      `mkdir /dev/vgCVI && mknod /dev/vgCVI/lv_CVI b 7 ${minor} && mknod /dev/sdq b 7 ${minor}`,
      'mount -t tmpfs none /srv',
      'ip route add default dev eth0',
      `mkdir /run/bin && ln -s ${join(projectRoot, 'bin/ha')} /run/bin/svcmgr`,
      'ln -s /usr/symcli/bin/* /run/bin',
    ];
    await done(node, lines.join('\n'));
  }

  /** Production has these data from now on. */
  async produce(text: string): Promise<void> {
    const folder = join(this.#shared, 'data');
    await must(['mkdir', '-p', folder]);
    writeFileSync(join(folder, 'orders'), text);
    await must(['mkfs.ext4', '-qF', '-d', folder, this.#production]);
    happens(`The production system writes "${text}" to its disk.`);
  }

  produced(): Promise<string> {
    return must(['debugfs', '-R', 'cat orders', this.#production]);
  }

  states(): readonly string[] {
    return (JSON.parse(readFileSync(this.#box, 'utf8')) as Box).sessions.map(({state}) => state);
  }

  /** Somebody has ended the session of the device group. */
  endSession(): void {
    const release = lockState(this.#box);
    const box = readState(this.#box) as Box;
    box.sessions[0]!.state = '';
    writeState(this.#box, box);
    release();
    happens('A storage administrator terminates the clone session on the array.');
  }
}

/** Imports the file, and does what `ha check` says until it has no error. */
async function moveIn(node: ClusterNode): Promise<void> {
  const file = `/etc/ha/${service}.env`;
  await write(node, `/etc/opensvc/${service}.env`, serviceFile);
  const first = screenOf(
    await failing('The configuration has not been imported yet.', node, `${svcmgr} print status`),
  );
  const unfinished = 'The service file was written for HP-UX, and contains an unfinished template.';
  await failing(unfinished, node, `${read(first, /ha import opensvc/)}; ha init`);

  const printed = screenOf(await failing(unfinished, node, 'ha check'));
  const errors = readAll(printed, /error: .*/);
  expect(errors).toEqual([naming('vxfs', 'HP-UX'), naming('[sync#0]', '";"', '"type"')]);
  const ext4 = read(errors[0]!, /type = \w+/);
  await done(node, `sed -i 's/^type = vxfs/${ext4}/; s/^;type/type/' ${file}`);
  const typed = screenOf(
    await failing('The template still lacks two required keys.', node, 'ha check'),
  );
  const keys = readAll(typed, /(?<=Write )(?:symid|pairs) = [^.]+/);
  expect(keys).toEqual([`symid = ${symid}`, 'pairs = 00B60:00B61 00B62:00B63']);
  await done(node, `cat >>${file}`, `${keys.join('\n')}\n`);
  await done(node, 'ha check');

  // With all lines of the template, no key is unknown.
  const all = "cp -a /etc/ha /tmp/whole; sed -i '/^;symid/d; /^;pairs/d; s/^;//' /tmp/whole/*.env";
  const whole = await unseen(() => type(node, `${all}; ha check --conf /tmp/whole`));
  expect(whole.stdout).not.toContain('HA_CONF_UNKNOWN_KEY');
  expect(readAll(whole.stdout, /\w+(?= is not used)/)).toEqual(
    Array.from({length: 8}, () => expect.stringMatching(/provision$/)),
  );
  checked("Every key in OpenSVC's template has an effect, except those for provisioning.");
  await node.start(['ha', 'daemon'], 'daemon');
  // As in OpenSVC, a file without `orchestrate` starts only on command.
  await untilStates(node, service, {node1: 'STOPPED'});
  await done(node, `${svcmgr} start`);
}

async function untilShows(node: ClusterNode, rid: string, word: string): Promise<void> {
  await waitFor(`${rid} is ${word}`, async () => {
    const {stdout} = await type(node, `${svcmgr} print status`);
    if (!new RegExp(` ${rid} +\\S{4} ${word} `).test(stdout)) throw new Error(stdout);
    return true;
  });
}

async function copyFiles(node: ClusterNode): Promise<void> {
  chapter('Add a trigger and a condition to `sync nodes`');
  const trigger = "'sync#0.pre_sync_nodes=/bin/mkdir /run/triggered'";
  await done(node, `${svcmgr} set --kw ${trigger} --kw 'sync#0.sync_nodes_depends=fs#1(down)'`);
  const refused = await failing(
    'The condition requires fs#1 to be down, but it is up.',
    node,
    `${svcmgr} sync nodes`,
  );
  expect([refused.code, refused.stderr]).toEqual([1, naming('sync#0', 'fs#1')]);
  await done(node, `${svcmgr} set --kw 'sync#0.sync_nodes_depends=fs#1(up)'`);
  await done(node, `test ! -e /run/triggered && ${svcmgr} sync nodes && ls -d /run/triggered`);
  checked('`sync nodes` obeys its condition, and runs its trigger.');
}

async function session(cluster: Cluster): Promise<void> {
  const node = cluster.node('node1');
  const array = new Symmetrix(cluster);
  const orders = (): Promise<string> => done(node, `cat ${mountPoint}/orders`);
  const stop = async (): Promise<void> => {
    await done(node, `${svcmgr} stop`);
    await waitFor('the array has finished copying', () =>
      array.states().every((state) => state === 'Copied'),
    );
  };
  await unseen(() => array.plug(cluster, node));
  chapter(
    'Create the clones, and import the service file',
    'A test system runs on clones of the production disks. There is only one node, so this ' +
      'set-up has no failover.',
  );
  await array.produce('monday');
  await done(node, 'symdg create -type REGULAR DGCVI');
  await done(node, 'symld -g DGCVI add dev 1234 DEV001');
  await done(node, 'symld -g DGCVI add dev 4321 CLONE001');
  await done(node, 'symclone -g DGCVI create -diff -precopy DEV001 sym ld CLONE001');
  await moveIn(node);
  expect(await orders()).toBe('monday');
  await untilShows(node, 'sync#2', 'up');
  await untilShows(node, 'sync#0', 'warn');

  chapter('Try to refresh the clones while the service runs');
  await array.produce('tuesday');
  for (const verb of ['resync', 'update']) {
    const refused = await failing(
      'This would overwrite a mounted file system.',
      node,
      `${svcmgr} sync ${verb}`,
    );
    expect([refused.code, refused.stderr]).toEqual([107, naming(`ha stop ${service}`)]);
  }
  expect(await orders()).toBe('monday');
  checked('The clones of a running service are not overwritten.');

  chapter('Stop the service, refresh the clones, and start it again');
  await stop();
  const symclone = '/usr/symcli/bin/symclone -g DGCVI -noprompt';
  const pair = '-i 20 -c 30 DEV001 sym ld CLONE001';
  const resynced = await done(node, `${svcmgr} sync resync`);
  expect(resynced).toContain(`${symclone} recreate -precopy ${pair}\n`);
  await array.produce('wednesday');
  const started = await done(node, `${svcmgr} start`);
  expect(readAll(started, /(?:ip addr|\S+symclone -g|vgchange -a|e2fsck|mount -t) .*/)).toEqual([
    'ip addr add 192.168.32.41/22 brd + dev eth0',
    `${symclone} activate ${pair}`,
    'vgchange -a y vgCVI',
    'e2fsck -p /dev/vgCVI/lv_CVI',
    `mount -t ext4 /dev/vgCVI/lv_CVI ${mountPoint}`,
  ]);
  expect(await orders()).toBe('wednesday');
  await untilShows(node, 'sync#0', 'up');
  checked('A start activates the clones before it mounts them, so they have the current data.');

  await copyFiles(node);

  chapter('Fix the clones at a point in time with `sync break`');
  await stop();
  await array.produce('thursday');
  for (const verb of ['update', 'break']) await done(node, `${svcmgr} sync ${verb}`);
  await array.produce('ruined');
  await done(node, `${svcmgr} start`);
  expect(await orders()).toBe('thursday');
  checked('Production writes after `sync break` do not reach the clones.');

  chapter('Restore the production disks from the clones');
  await stop();
  const restore = `${svcmgr} sync restore --rid 'sync#2'`;
  const careless = await failing(
    'A restore overwrites production data, so it requires --force.',
    node,
    restore,
  );
  expect([careless.code, await array.produced()]).toEqual([107, 'ruined']);
  await done(node, `${restore} ${read(careless.stderr, /--force/)}`);
  expect(await array.produced()).toBe('thursday');
  checked('A restore overwrites the production disks only with --force.');

  array.endSession();
  await untilShows(node, 'sync#2', 'down');
  const lost = await failing('The clones no longer exist.', node, `${svcmgr} start`);
  expect([lost.code, lost.stderr]).toEqual([1, naming('sync#2', 'CLONE001')]);
  const mounted = await failing('Nothing is mounted.', node, `mountpoint -q ${mountPoint}`);
  expect(mounted.code).not.toBe(0);
  checked('Without its clones, the service does not start and mounts nothing.');
}

describe('a service on clones', () => {
  const options = {nodes: ['node1'], disk: 'none', links: 1} as const;
  clusterTest('shows production as it was at its start', options, session);
});
