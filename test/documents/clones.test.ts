/**
 * The session of OpenSVC's guide to Symmetrix clones: a test system runs on clones of the disks of
 * production, which are made anew while it is stopped and show the moment of its start.
 */

import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {describe, expect} from 'vitest';
import type {Box} from '../emulators/symcli.ts';
import {naming} from '../naming.ts';
import {quickNode} from '../quick-node.ts';
import {must, type CommandResult} from '../cluster/harness/command.ts';
import {projectRoot, type ClusterNode} from '../cluster/harness/node.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {logLines} from '../cluster/kit/log-lines.ts';
import {Lvm} from '../cluster/kit/lvm.ts';
import {pairTest, type Pair} from '../cluster/kit/pair.ts';

const service = 'aastmphpux';
const emulator = fileURLToPath(new URL('../emulators/symcli.ts', import.meta.url));
const mountPoint = '/srv/aaststcvi';

const serviceFile = `[DEFAULT]
nodes = node1 node2
orchestrate = no
monitor = 2s
start_timeout = 10m
[ip#1]
ipname = 10.50.0.41
ipdev = eth0
[sync#2]
type = symclone
symid = 000190300001
pairs = 01234:04321
[vg#1]
vgname = vgCVI
[fs#1]
type = ext4
dev = /dev/mapper/vgCVI-lv_CVI
mnt = ${mountPoint}
`;

class Clones {
  readonly pair: Pair;
  readonly #box: string;
  readonly #production: string;

  private constructor(pair: Pair) {
    this.pair = pair;
    this.#box = join(pair.cluster.shared, 'symmetrix.json');
    this.#production = join(pair.cluster.shared, 'production.img');
  }

  /** The first copy is complete, and nobody has used it. */
  static async build(pair: Pair): Promise<Clones> {
    const own = new Clones(pair);
    const clone = join(pair.cluster.shared, 'clone.img');
    await must(['truncate', '-s', '8M', own.#production, clone]);
    const session = {source: '01234', target: '04321', device: '/dev/sdq'} as const;
    const images = [own.#production, clone] as const;
    const sessions = [{...session, state: 'Copied', changed: 'Thu Feb 25 10:20:56 2010', images}];
    writeFileSync(own.#box, JSON.stringify({symid: '000190300001', sessions, log: []}));
    for (const node of pair.cluster.nodes) {
      await node.must(['sh', '-c', ownUsr]);
      await own.#installSymcli(node);
    }
    const lvm = await Lvm.install(pair.cluster, 'vgCVI');
    lvm.set({tags: [], volumes: ['lv_CVI']});
    for (const node of pair.cluster.nodes) {
      const device = await must(['losetup', '--find', '--show', '--direct-io=on', clone]);
      await own.#plug(node, device.trim().replace('/dev/loop', ''));
      node.configure({[`${service}.conf`]: serviceFile});
    }
    return own;
  }

  async #installSymcli(node: ClusterNode): Promise<void> {
    for (const program of ['symclone', 'symdev']) {
      const words = quickNode(emulator, this.#box, program, '"$@"');
      const path = `/usr/symcli/bin/${program}`;
      const input = `#!/bin/sh\nexec ${words.join(' ')}\n`;
      await node.must(['sh', '-c', `cat >${path} && chmod 755 ${path}`], {input});
    }
  }

  async #plug(node: ClusterNode, minor: string): Promise<void> {
    const lines = [
      'set -e',
      `mknod /dev/sdq b 7 ${minor}`,
      `mknod /dev/mapper/vgCVI-lv_CVI b 7 ${minor}`,
      // A loop device knows no SCSI.
      String.raw`printf '#!/bin/sh\n[ -b "$1" ]\n' >/usr/local/sbin/sg_turs`,
      'chmod 755 /usr/local/sbin/sg_turs',
      'mount -t tmpfs none /srv',
      'mkdir /run/bin',
      `ln -s ${join(projectRoot, 'bin/ha')} /run/bin/svcmgr`,
    ];
    await node.must(['sh', '-c', lines.join('\n')]);
  }

  /** Production has these data from now on. */
  async produce(text: string): Promise<void> {
    const folder = join(this.pair.cluster.shared, 'data');
    await must(['mkdir', '-p', folder]);
    writeFileSync(join(folder, 'orders'), text);
    await must(['mkfs.ext4', '-qF', '-d', folder, this.#production]);
  }

  produced(): Promise<string> {
    return must(['debugfs', '-R', 'cat orders', this.#production]);
  }

  svcmgr(...words: readonly string[]): Promise<CommandResult> {
    const argv = ['/run/bin/svcmgr', '-s', service, ...words];
    return this.pair.node('node1').exec(argv, {deadlineMs: 60_000});
  }

  orders(): Promise<string> {
    return this.pair.node('node1').must(['cat', `${mountPoint}/orders`]);
  }

  log(): Box['log'] {
    return (JSON.parse(readFileSync(this.#box, 'utf8')) as Box).log;
  }
}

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

describe('a service on clones', () => {
  pairTest('shows production as it was at its start', {disk: 'none', links: 1}, async (pair) => {
    const clones = await Clones.build(pair);
    await clones.produce('monday');
    await pair.start();
    await waitFor('node1 knows it to be stopped on both', async () => {
      const status = await pair.status('node1');
      return ['node1', 'node2'].every((node) => status.stateOf(service, node) === 'STOPPED');
    });
    const resync = await clones.svcmgr('sync', 'resync');
    expect([resync.code, logLines(resync)]).toMatchInlineSnapshot(`
      [
        0,
        "sync#2: spawn: /usr/symcli/bin/symclone -sid 000190300001 -f /run/ha/clones/aastmphpux.sync.2 -noprompt recreate -i 20 -c 30 -precopy
      sync#2: output: 'recreate' operation successfully executed.
      sync#2: run done in TIME - ret 0
      ",
      ]
    `);
    await clones.produce('tuesday');
    const started = await clones.svcmgr('start');
    expect([started.code, logLines(started)]).toMatchInlineSnapshot(`
      [
        0,
        "INFO    AASTMPHPUX.IP#1    checking 10.50.0.41 availability
      INFO    AASTMPHPUX.IP#1    ip addr add 10.50.0.41/24 brd + dev eth0
      INFO    AASTMPHPUX.IP#1    gratuitous ARP for 10.50.0.41 on eth0, 5 times
      INFO    AASTMPHPUX.SYNC#2  spawn: /usr/symcli/bin/symclone -sid 000190300001 -f /run/ha/clones/aastmphpux.sync.2 -noprompt activate -i 20 -c 30 -consistent
      INFO    AASTMPHPUX.SYNC#2  output: 'activate' operation successfully executed.
      INFO    AASTMPHPUX.SYNC#2  start done in TIME - ret 0
      INFO    AASTMPHPUX.SYNC#2  waiting for copied state (max 300 secs)
      INFO    AASTMPHPUX.VG#1    vgchange --addtag @node1 vgCVI
      INFO    AASTMPHPUX.VG#1    output: Volume group "vgCVI" successfully changed
      INFO    AASTMPHPUX.VG#1    vgchange -a y vgCVI
      INFO    AASTMPHPUX.VG#1    output: 1 logical volume(s) in volume group "vgCVI" now active
      INFO    AASTMPHPUX.FS#1    create missing mountpoint /srv/aaststcvi
      INFO    AASTMPHPUX.FS#1    e2fsck -p /dev/mapper/vgCVI-lv_CVI
      INFO    AASTMPHPUX.FS#1    output: /dev/mapper/vgCVI-lv_CVI: clean, ...
      INFO    AASTMPHPUX.FS#1    mount -t ext4 /dev/mapper/vgCVI-lv_CVI /srv/aaststcvi
      ",
      ]
    `);
    expect(await clones.orders()).toBe('tuesday');

    // A file system would lose its disk.
    await clones.produce('wednesday');
    const refused = await clones.svcmgr('sync', 'resync');
    expect([refused.code, refused.stderr]).toEqual([
      107,
      naming('node1', 'resync', 'ha stop aastmphpux'),
    ]);
    expect(await clones.orders()).toBe('tuesday');

    for (const words of [['stop'], ['sync', 'resync'], ['start']]) {
      expect(await clones.svcmgr(...words), words.join(' ')).toMatchObject({code: 0});
    }
    expect(await clones.orders()).toBe('wednesday');

    // Production is lost, and its owner wants what the clones have.
    await clones.produce('ruined');
    expect(await clones.svcmgr('stop')).toMatchObject({code: 0});
    const careless = await clones.svcmgr('sync', 'restore');
    expect([careless.code, careless.stderr]).toEqual([
      107,
      expect.stringContaining('(01234 on array 000190300001)') as string,
    ]);
    expect(await clones.produced()).toBe('ruined');
    expect(await clones.svcmgr('sync', 'restore', '--force')).toMatchObject({code: 0});
    expect(await clones.produced()).toBe('wednesday');
    expect(clones.log()).toMatchInlineSnapshot(`
      [
        "recreate 01234 04321",
        "activate 01234 04321 -consistent",
        "recreate 01234 04321",
        "activate 01234 04321 -consistent",
        "restore 01234 04321",
        "terminate 01234 04321",
      ]
    `);
  });
});
