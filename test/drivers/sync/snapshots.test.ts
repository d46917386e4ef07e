/** Snapshots by schedule, of a real btrfs and of Debian's ZFS. */

import {mkdir} from 'node:fs/promises';
import {truncateSync} from 'node:fs';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {makeFolder} from '../scripts.ts';
import {hasZfs, ZfsHost} from '../zfs/zfs-host.ts';
import {naming} from '../../naming.ts';
import {hasBtrfs, makeBtrfsPair, type BtrfsPair} from './btrfs-pair.ts';

const ends: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0).toReversed()) await end();
});

const btrfs = (more: string): string =>
  `[sync#2]\ntype = btrfssnap\nsubvol = data:web\nkeep = 2\nname = weekly\n${more}`;

describe.skipIf(!hasBtrfs)('snapshots of btrfs', {timeout: 120_000}, () => {
  test('are taken within the subvolume, and the oldest of their name go', async () => {
    const pair = await makeBtrfsPair();
    ends.push(() => pair.remove());
    const own = 'mkdir -p web/.snap && btrfs subvolume snapshot -r web web/.snap/';
    await pair.at('node1', `btrfs subvolume create web && btrfs subvolume create web/sub`);
    // The first one is of OpenSVC, the second one of another name.
    await pair.at('node1', `${own}2016-03-09T10:09:52.123456Z,weekly`);
    await pair.at('node1', `${own}2016-03-09T10:09:52.123456Z,daily`);
    const steps = ['copy sync#2', 'copy sync#2'];
    const answers = await pair.node1.drive(btrfs('recursive = yes\n'), {}, ...steps);
    expect(answers.map(({detail}) => detail)).toEqual(['2 snapshots', '2 snapshots']);
    const names = (await pair.at('node1', 'ls web/.snap')).trim().split('\n');
    expect(names).toHaveLength(3);
    expect(names[0]).toBe('2016-03-09T10:09:52.123456Z,daily');
    expect((await pair.at('node1', 'ls web/sub/.snap')).trim().split('\n')).toHaveLength(2);
    const conf = btrfs('').replace('data:web', 'data:gone');
    const [gone] = await pair.node1.drive(conf, {}, 'copy sync#2');
    expect(gone).toMatchObject({kind: 'failed'});
    const away = await pair.node1.drive(btrfs('').replace('data:', 'other:'), {}, 'copy sync#2');
    expect(away[0]?.detail).toEqual(naming('btrfs', 'label other', 'node1'));
  });

  test('go in the order in which they were taken, whatever the clock said', async () => {
    const pair = await makeBtrfsPair();
    ends.push(() => pair.remove());
    await pair.at('node1', 'btrfs subvolume create web && mkdir web/.snap');
    for (const year of [2999, 2998]) {
      const name = `${year}-03-09T10:09:52.123Z,weekly`;
      await pair.at('node1', `btrfs subvolume snapshot -r web web/.snap/${name}`);
    }
    await pair.node1.drive(btrfs(''), {}, 'copy sync#2');
    expect((await pair.at('node1', 'ls web/.snap')).trim().split('\n')).toEqual([
      expect.stringMatching(/Z,weekly,web\.sync\.2$/),
      '2998-03-09T10:09:52.123Z,weekly',
    ]);
  });

  test('of two sections without a name do not delete each other', async () => {
    const pair = await makeBtrfsPair();
    ends.push(() => pair.remove());
    const old = '2016-03-09T10:09:52.123Z';
    await pair.at('node1', 'btrfs subvolume create web && mkdir web/.snap');
    await pair.at('node1', `btrfs subvolume snapshot -r web web/.snap/${old}`);
    const one = (index: number): string =>
      `[sync#${index}]\ntype = btrfssnap\nsubvol = data:web\nkeep = 1\n`;
    const names = async (): Promise<readonly string[]> =>
      (await pair.at('node1', 'ls web/.snap')).trim().split('\n');
    await pair.node1.drive(one(1) + one(2), {}, 'copy sync#1', 'copy sync#2', 'copy sync#2');
    expect(await names()).toEqual([
      old,
      expect.stringMatching(/Z,web\.sync\.1$/),
      expect.stringMatching(/Z,web\.sync\.2$/),
    ]);
    // A single section also deletes those of earlier versions.
    await pair.node1.drive(one(2), {}, 'copy sync#2');
    expect(await names()).toEqual([
      expect.stringMatching(/Z,web\.sync\.1$/),
      expect.stringMatching(/Z,web\.sync\.2$/),
    ]);
  });
});

describe.skipIf(!hasBtrfs)('two sections with one name', {timeout: 120_000}, () => {
  const one = (index: number, subvolume: string): string =>
    `[sync#${index}]\ntype = btrfssnap\nsubvol = data:${subvolume}\nkeep = 1\nname = daily\n`;
  const old = '2016-03-09T10:09:52.123Z,daily';
  let pair: BtrfsPair;
  const make = async (subvolume: string): Promise<void> => {
    await pair.at('node1', `btrfs subvolume create ${subvolume} && mkdir ${subvolume}/.snap`);
    await pair.at('node1', `btrfs subvolume snapshot -r ${subvolume} ${subvolume}/.snap/${old}`);
  };
  const names = async (subvolume: string): Promise<readonly string[]> =>
    (await pair.at('node1', `ls ${subvolume}/.snap`)).trim().split('\n');
  beforeEach(async () => {
    pair = await makeBtrfsPair();
    ends.push(() => pair.remove());
    await make('web');
  });

  test('of one subvolume keep their own snapshots, and one of unknown owner', async () => {
    const conf = one(1, 'web') + one(2, 'web');
    await pair.node1.drive(conf, {}, 'copy sync#1', 'copy sync#2', 'copy sync#2');
    expect(await names('web')).toEqual([
      old,
      expect.stringMatching(/Z,daily,web\.sync\.1$/),
      expect.stringMatching(/Z,daily,web\.sync\.2$/),
    ]);
  });

  test('of two subvolumes delete the older ones of these', async () => {
    await make('mail');
    const conf = one(1, 'web') + one(2, 'mail');
    await pair.node1.drive(conf, {}, 'copy sync#1', 'copy sync#2');
    expect(await names('web')).toEqual([expect.stringMatching(/Z,daily,web\.sync\.1$/)]);
    expect(await names('mail')).toEqual([expect.stringMatching(/Z,daily,web\.sync\.2$/)]);
  });
});

describe.skipIf(!hasZfs)('snapshots of ZFS', {timeout: 120_000}, () => {
  test('include the datasets below, and as many stay as the file says', async () => {
    const folder = await makeFolder();
    ends.push(() => folder.remove());
    await mkdir(`${folder.path}/disks`);
    await folder.file('disks/d1', '');
    truncateSync(`${folder.path}/disks/d1`, 128 * 1_024 * 1_024);
    const host = await ZfsHost.start(folder, 'node1', 1);
    ends.push(() => host.crash());
    await host.run('zpool', 'create', '-m', 'none', 'tank', `${folder.path}/disks/d1`);
    await host.run('zfs', 'create', 'tank/web');
    await host.run('zfs', 'create', 'tank/web/sub');
    await host.run('zfs', 'snapshot', '-r', 'tank/web@weekly.snap.2016-03-09.10:09:52');
    await host.run('zfs', 'snapshot', 'tank/web@mine');
    const conf = '[sync#2]\ntype = zfssnap\ndataset = tank/web\nkeep = 2\nname = weekly\n';
    const answers = await host.drive(conf, {}, 'copy sync#2', 'copy sync#2');
    expect(answers.map(({detail}) => detail)).toEqual(['1 snapshot', '1 snapshot']);
    const list = await host.run('zfs', 'list', '-H', '-t', 'snapshot', '-o', 'name');
    const names = list.trim().split('\n').toSorted();
    const ours = /^tank\/web(?:\/sub)?@ha\.web\.sync\.2\.\d{4}-\S+Z$/;
    expect(names.filter((name) => ours.test(name))).toHaveLength(4);
    expect(names.filter((name) => !ours.test(name))).toEqual(['tank/web@mine']);
    // Either of two sections may have made this one, so both leave it alone.
    const former = 'tank/web@weekly.snap.2016-03-09.10:09:52';
    await host.run('zfs', 'snapshot', former);
    const both = conf + conf.replace('#2', '#3');
    await host.drive(both, {}, 'copy sync#2', 'copy sync#3', 'copy sync#3', 'copy sync#3');
    const left = await host.run('zfs', 'list', '-H', '-t', 'snapshot', '-o', 'name');
    expect(left).toContain(former);
    expect(left.match(/^tank\/web@ha\.web\.sync\.2\./gm)).toHaveLength(2);
  });
});
