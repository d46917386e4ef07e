/** The table of mounts names another device of it than the service does. */

import {afterEach, beforeEach, expect, it} from 'vitest';
import {canEmulate, EmulatedHost} from '../emulated-host.ts';
import {makeFolder, type Folder} from '../scripts.ts';

let folder: Folder;
beforeEach(async () => (folder = await makeFolder()));
afterEach(() => folder.remove());

it.skipIf(!canEmulate)(
  'a btrfs on two disks is known by each of them',
  async () => {
    const {path} = folder;
    const disk = (name: string): string =>
      `truncate -s 200M ${path}/${name}.img && ` +
      `ln -s $(losetup -f --show ${path}/${name}.img) ${path}/${name}`;
    const make = `${disk('one')} && ${disk('two')} && mkfs.btrfs -qf ${path}/one ${path}/two`;
    const conf = [
      `[fs#1]\ntype = btrfs\ndev = ${path}/two\nmnt = ${path}/mnt\n`,
      `[app#1]\nstart = ${await folder.script('make', make)}\n`,
      `[app#2]\nstart = ${await folder.script('end', `losetup -d ${path}/one ${path}/two`)}\n`,
    ].join('');
    const steps = ['start app#1', 'start fs#1', 'probe fs#1', 'stop fs#1', 'probe fs#1'];
    const host = new EmulatedHost(folder, 'node1', {programs: {}});
    const answers = await host.driven(conf, ...steps, 'start app#2');
    expect(answers).toEqual(['done', 'done', 'up', 'done', 'down', 'done']);
  },
  60_000,
);

it.skipIf(!canEmulate)(
  'two subvolumes of one disk are mounted, each by its own section',
  async () => {
    const {path} = folder;
    const make = [
      `truncate -s 200M ${path}/one.img`,
      `ln -s $(losetup -f --show ${path}/one.img) ${path}/one`,
      `mkfs.btrfs -qf ${path}/one`,
      `mkdir ${path}/top && mount ${path}/one ${path}/top`,
      `btrfs subvolume create ${path}/top/a && btrfs subvolume create ${path}/top/b`,
      `umount ${path}/top`,
    ].join(' && ');
    const fs = (name: string): string =>
      `[fs#${name}]\ntype = btrfs\ndev = ${path}/one\nmnt = ${path}/${name}\n` +
      `mnt_opt = subvol=${name}\n`;
    const conf = [
      fs('a'),
      fs('b'),
      `[app#1]\nstart = ${await folder.script('make', make)}\n`,
      `[app#2]\nstart = ${await folder.script('end', `losetup -d ${path}/one`)}\n`,
    ].join('');
    const steps = ['start fs#a', 'probe fs#b', 'start fs#b', 'stop fs#a', 'probe fs#a'];
    const host = new EmulatedHost(folder, 'node1', {programs: {}});
    const answers = await host.driven(conf, 'start app#1', ...steps, 'stop fs#b', 'start app#2');
    expect(answers).toEqual(['done', 'done', 'down', 'done', 'done', 'down', 'done', 'done']);
  },
  60_000,
);

it.skipIf(!canEmulate)(
  'a subvolume is not down while somebody else has its disk mounted, whatever its name is now',
  async () => {
    const {path} = folder;
    const make = [
      `truncate -s 200M ${path}/one.img`,
      `ln -s $(losetup -f --show ${path}/one.img) ${path}/one`,
      `mkfs.btrfs -qf ${path}/one`,
      `mkdir ${path}/top && mount ${path}/one ${path}/top`,
      `btrfs subvolume create ${path}/top/a`,
    ].join(' && ');
    const fs = (name: string): string =>
      `[fs#${name}]\ntype = btrfs\ndev = ${path}/one\nmnt = ${path}/${name}\n` +
      `mnt_opt = subvol=${name}\n`;
    const script = async (name: string, text: string): Promise<string> =>
      `[app#${name}]\nstart = ${await folder.script(name, text)}\n`;
    const conf = [
      fs('a'),
      fs('b'),
      await script('make', make),
      await script('foreign', `mount ${path}/one ${path}/top`),
      await script('rename', `mv ${path}/top/a ${path}/top/c`),
      await script('leave', `umount ${path}/top`),
      await script('end', `losetup -d ${path}/one`),
    ].join('');
    const before = ['start app#make', 'start app#leave', 'start fs#a', 'start app#foreign'];
    const steps = [...before, 'start app#rename', 'probe fs#a', 'stop fs#a', 'probe fs#a'];
    const host = new EmulatedHost(folder, 'node1', {programs: {}});
    const answers = await host.driven(
      conf,
      ...steps,
      'start app#leave',
      'probe fs#a',
      'start app#end',
    );
    const elsewhere = `${path}/one is mounted on ${path}/top, not on ${path}/a`;
    expect(answers).toEqual([
      ...before.map(() => 'done'),
      'done',
      'up',
      'done',
      `unknown mismatch: ${elsewhere}`,
      'done',
      'down',
      'done',
    ]);
  },
  60_000,
);
