/**
 * LVM, md and LUKS of a real kernel through our drivers, with the texts on which the emulators of
 * the quick tests rest (test/drivers/disk-emulated.test.ts).
 */

import {mkdtemp, rm} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import type {Answer} from '../cluster/kit/drive.ts';
import {naming} from '../naming.ts';
import {DrivenMachine} from './harness/driven.ts';
import {prepareImage} from './harness/image.ts';

let folder: string;
let machine: DrivenMachine;

beforeAll(async () => {
  const image = await prepareImage();
  folder = await mkdtemp(join(tmpdir(), 'ha-vm-'));
  const setup = ['modprobe -a dm_mod dm_crypt md_mod raid1', 'export DM_DISABLE_UDEV=1'];
  machine = await DrivenMachine.boot(image, {name: 'node1', folder, disks: 4, setup});
});
afterAll(async () => {
  await machine.kill();
  await rm(folder, {recursive: true, force: true});
});

const words = (answers: readonly Answer[]): readonly string[] =>
  answers.map(({kind, state, detail}) => {
    const word = kind ?? state ?? '';
    return ['done', 'up', 'down'].includes(word) ? word : `${word}: ${detail}`;
  });

describe('LVM', () => {
  beforeAll(async () => {
    await machine.sh('pvcreate -q /dev/vda && vgcreate -q vg-1 /dev/vda');
    await machine.sh('lvcreate -q -Wn -Zn -L 8M -n app-log vg-1 && vgchange -a n vg-1');
    const lines = ['tags { hosttags = 1 }', 'activation { volume_list = [ "@node1" ] }'];
    await machine.sh(`printf '%s\\n' '${lines.join("' '")}' >/etc/lvm/lvmlocal.conf`);
  });
  const tags = (): Promise<string> =>
    machine.sh('lvs --noheadings -o vg_tags,lv_tags --separator / vg-1/app-log');

  test('activates a group under the tag of this node, and takes the other one off', async () => {
    const conf = '[vg#1]\nname = vg-1\n';
    await machine.sh('vgchange --addtag @node2 vg-1');
    const story = await machine.drive(conf, {}, 'probe vg#1', 'start vg#1', 'probe vg#1');
    expect(words(story)).toEqual(['down', 'done', 'up']);
    expect(story[2]?.detail).toBe('vg-1: app-log active');
    expect(await tags()).toBe('node1/');
    await machine.sh('mkfs.ext4 -q /dev/vg-1/app-log && mount /dev/vg-1/app-log /mnt');
    const [busy] = await machine.drive(conf, {}, 'stop vg#1');
    expect(busy?.kind).toBe('failed');
    expect(busy?.detail).toMatch(/^vg-1: .*\bdeactivated: /);
    expect(busy?.lines.join('\n')).toContain('contains a filesystem in use');
    await machine.sh('umount /mnt');
    expect(words(await machine.drive(conf, {}, 'stop vg#1', 'probe vg#1'))).toEqual([
      'done',
      'down',
    ]);
    expect(await tags()).toBe('/');
  });

  test('activates one volume under a tag of its own', async () => {
    const conf = '[lv#1]\nvg = vg-1\nname = app-log\n';
    await machine.sh('lvchange --addtag @node2 vg-1/app-log');
    const story = await machine.drive(conf, {}, 'probe lv#1', 'start lv#1', 'probe lv#1');
    expect(words(story)).toEqual(['down', 'done', 'up']);
    expect(await tags()).toBe('/node1');
    expect(words(await machine.drive(conf, {}, 'stop lv#1', 'probe lv#1'))).toEqual([
      'done',
      'down',
    ]);
    const [missing] = await machine.drive(conf.replace('log', 'none'), {}, 'start lv#1');
    expect(missing?.detail).toMatch(
      /^lv vg-1\/app-none not found: .*Failed to find logical volume/,
    );
  });
});

describe('LUKS', () => {
  test('is opened with a key file, stays open while it is used, and says why not', async () => {
    await machine.sh('printf secret >/run/key && printf wrong >/run/wrong && chmod 600 /run/key');
    await machine.sh('chmod 600 /run/wrong');
    const fast = '--type luks2 --pbkdf pbkdf2 --pbkdf-force-iterations 1000';
    await machine.sh(`cryptsetup -q luksFormat ${fast} /dev/vdd /run/key`);
    const conf = '[disk#1]\ntype = crypt\ndev = /dev/vdd\nkey_file = /run/key\n';
    const story = ['probe disk#1', 'start disk#1', 'probe disk#1', 'start disk#1'];
    const [before, start, up, again] = await machine.drive(conf, {}, ...story);
    expect(words([before!, start!, up!])).toEqual(['down', 'done', 'up']);
    expect(again?.detail).toMatch(/exit code 5.*already exists.*in use$/);
    await machine.sh('mkfs.ext4 -q /dev/mapper/web.disk.1 && mount /dev/mapper/web.disk.1 /mnt');
    const [held] = await machine.drive(conf, {}, 'stop disk#1');
    expect(held?.detail).toEqual(naming('Device web.disk.1', 'in use'));
    await machine.sh('umount /mnt');
    expect(words(await machine.drive(conf, {}, 'stop disk#1', 'probe disk#1'))).toEqual([
      'done',
      'down',
    ]);
    const [wrong] = await machine.drive(conf.replace('/key\n', '/wrong\n'), {}, 'start disk#1');
    expect(wrong?.detail).toEqual(naming('exit code 2', 'No key available'));
    const [none] = await machine.drive(conf.replace('vdd', 'vda'), {}, 'start disk#1');
    expect(none?.detail).toEqual(naming('exit code 1', 'valid LUKS device'));
  });
});

describe('md', () => {
  test('is assembled by its UUID, and with a member less only where that was written', async () => {
    const create = 'mdadm --create /dev/md0 --run --level=1 --raid-devices=2 /dev/vdb /dev/vdc';
    await machine.sh(`${create} --assume-clean`);
    const uuid = await machine.sh('mdadm --detail --export /dev/md0 | sed -n s/^MD_UUID=//p');
    await machine.sh('mdadm --stop /dev/md0');
    const conf = `[md#1]\nuuid = ${uuid}\n`;
    const story = ['probe md#1', 'start md#1', 'probe md#1', 'start md#1', 'stop md#1'];
    const all = await machine.drive(conf, {}, ...story, 'probe md#1', 'stop md#1');
    expect(words(all)).toEqual(['down', 'done', 'up', 'done', 'done', 'down', 'done']);

    await machine.drive(conf, {}, 'start md#1');
    await machine.sh('mkfs.ext4 -q /dev/md/web.md.1 && mount /dev/md/web.md.1 /mnt');
    const [busy] = await machine.drive(conf, {}, 'stop md#1');
    expect(busy?.detail).toMatch(/Cannot get exclusive access to \/dev\/md\d+/);
    await machine.sh('umount /mnt');
    await machine.drive(conf, {}, 'stop md#1');

    await machine.sh('mdadm --zero-superblock /dev/vdc');
    const [start, down] = await machine.drive(conf, {}, 'start md#1', 'probe md#1');
    expect(start).toMatchObject({kind: 'failed', untouched: true});
    expect(start?.detail).toEqual(naming('missing 1', 'degraded = yes'));
    expect(down?.state).toBe('down');
    const [, seen] = await machine.drive(`${conf}degraded = yes\n`, {}, 'start md#1', 'probe md#1');
    expect(seen?.state).toBe('up');
    expect(seen?.detail).toMatch(/^md\d+ active, 1 member missing$/);
  });
});
