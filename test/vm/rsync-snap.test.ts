/** A copy with `snap = yes` from real logical volumes. */

import {mkdtemp, rm} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterAll, beforeAll, expect, test} from 'vitest';
import {DrivenMachine} from './harness/driven.ts';
import {prepareImage} from './harness/image.ts';

let folder: string;
let machine: DrivenMachine;

beforeAll(async () => {
  const image = await prepareImage();
  folder = await mkdtemp(join(tmpdir(), 'ha-vm-'));
  const setup = [
    'modprobe -a dm_mod dm_snapshot dm_thin_pool ext4 xfs',
    'export DM_DISABLE_UDEV=1',
    'mount --make-rshared /',
  ];
  machine = await DrivenMachine.boot(image, {name: 'node1', folder, disks: 2, setup});
});
afterAll(async () => {
  await machine.kill();
  await rm(folder, {recursive: true, force: true});
});

const settings = [
  'global { thin_check_executable = "" }',
  // Without udev, LVM has to create the device files itself.
  'activation { udev_sync = 0 udev_rules = 0 monitoring = 0 volume_list = [ "@node1" ] }',
];
/** Stands for a service that writes after the snapshot: it runs /run/meanwhile before rsync. */
const rsync = ['#!/bin/sh', 'nsenter -t 1 -m sh /run/meanwhile', 'exec /usr/bin/rsync "$@"'];
const lines = (all: readonly string[]): string => `printf '%s\\n' '${all.join("' '")}'`;

test('rsync copies from snapshots of thick and thin volumes, and leaves none', async () => {
  for (const command of [
    `${lines(settings)} >/etc/lvm/lvmlocal.conf`,
    `${lines(rsync)} >/usr/local/sbin/rsync && chmod 755 /usr/local/sbin/rsync`,
    'vgcreate -q -s 1M vg-1 /dev/vda /dev/vdb',
    'lvcreate -q -Wn -Zn -L 16M -n thick --addtag node1 vg-1',
    'vgchange --addtag node1 vg-1',
    'lvcreate -q -L 96M -V 320M --thinpool pool -n thin vg-1',
    'mkfs.ext4 -q /dev/vg-1/thick && mkfs.xfs -q /dev/vg-1/thin',
    'mkdir -p /srv/a /srv/b && mount /dev/vg-1/thick /srv/a && mount /dev/vg-1/thin /srv/b',
    'mkdir /srv/b/sub && echo old | tee /srv/a/one /srv/b/sub/two',
    `echo 'echo new | tee /srv/a/one /srv/b/sub/two' >/run/meanwhile`,
  ]) {
    await machine.sh(command);
  }
  const conf =
    '[vg#1]\nname = vg-1\n[sync#1]\nsrc = /srv/a/ /srv/b/sub\ndst = /srv/copy\ntarget = local\n' +
    'snap = yes\nstop_timeout = 4m\n';
  const step = async (words: string): Promise<string> => {
    const [answer] = await machine.drive(conf, {}, words);
    return `${answer?.kind}: ${answer?.detail}\n${answer?.lines.join('\n')}`;
  };
  const snapshots = (): Promise<string> =>
    machine.sh(`lvs --noheadings -o origin -O origin -S 'lv_name=~^ha_snap_' | xargs`);

  expect(await step('copy sync#1')).toMatch(/^done/);
  expect(await machine.sh('cd /srv; cat copy/one copy/sub/two a/one | xargs')).toBe('old old new');
  expect(await snapshots()).toBe('');

  // What a killed daemon leaves does not keep the group from being deactivated.
  expect(await step('lose sync#1')).toMatch(/^done/);
  await machine.sh('umount /srv/a /srv/b');
  expect(await step('stop vg#1')).toMatch(/^done/);
  expect(await machine.sh('dmsetup ls')).toBe('No devices found');
  expect(await step('start vg#1')).toMatch(/^done/);
  expect(await snapshots()).toBe('thick thin');
  await machine.sh('mount /dev/vg-1/thick /srv/a && mount /dev/vg-1/thin /srv/b');

  // The next copy replaces them. Its thick snapshot overflows.
  await machine.sh(`echo 'dd if=/dev/zero of=/srv/a/big bs=1M count=8 conv=fsync' >/run/meanwhile`);
  const overflow = await step('copy sync#1');
  expect(overflow).toMatch(/^failed: the snapshot vg-1\/ha_snap_\w+ overflowed/);
  expect(await snapshots()).toBe('');

  // A snapshot with our name but without our tag is kept.
  const name = /ha_snap_\w+/.exec(overflow)?.[0];
  await machine.sh(`lvcreate -q -s -L 2M -n ${name} vg-1/thick`);
  expect(await step('copy sync#1')).toMatch(/^failed: .* tag ha_snap:web:sync#1/);
  expect(await step('stop sync#1')).toMatch(/^done/);
  expect(await snapshots()).toBe('thick');
});
