/** Copies of a real btrfs subvolume between two hosts, and starts on them. */

import {unlink} from 'node:fs/promises';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import type {Answer} from '../../cluster/kit/drive.ts';
import {hasBtrfs, makeBtrfsPair, type BtrfsPair} from './btrfs-pair.ts';
import {runOn} from '../scripts.ts';
import {naming} from '../../naming.ts';

const conf = '[sync#1]\ntype = btrfs\nsrc = data:srv/web\ntarget = nodes\n';

describe.skipIf(!hasBtrfs)('a copy of btrfs', {timeout: 240_000}, () => {
  let pair: BtrfsPair;

  beforeEach(async () => {
    pair = await makeBtrfsPair();
    await pair.at('node1', 'mkdir srv && btrfs subvolume create srv/web && echo one >srv/web/file');
  });
  afterEach(() => pair.remove());

  const drive = async (
    node: 'node1' | 'node2',
    epoch: number,
    steps: readonly string[],
    more: object = {},
  ): Promise<Answer> => {
    const answers = await pair[node].drive(conf, {epoch, deadlineMs: 60_000, ...more}, ...steps);
    return answers.at(-1)!;
  };
  const start = ['start sync#1src'];
  const stop = ['stop sync#1src'];
  const ready = (node: 'node1' | 'node2', run = runOn('node1')): Promise<Answer> =>
    drive(node, 0, ['ready sync#1src'], {run});
  const read = (node: 'node1' | 'node2'): Promise<string> => pair.at(node, 'cat srv/web/file');

  test('moves with its service, there and back, with nothing but the difference', async () => {
    expect(await drive('node1', 1, start)).toMatchObject({kind: 'done'});
    const first = await drive('node1', 1, ['copy sync#1 node2']);
    expect(first).toMatchObject({kind: 'done'});
    expect(first.detail).toEqual(naming(/^data:srv\/web /, 'up to date'));
    await pair.at('node1', 'echo two >>srv/web/file');
    const handed = await drive('node1', 1, stop);
    expect(handed.detail).toBe('node2 has all data');
    expect(handed.lines.join('\n')).toMatch(/btrfs send -q -p \S+\.e1 \S+\.e1\.final/);

    expect(await drive('node2', 2, start)).toMatchObject({
      kind: 'done',
      detail: naming(/^data:srv\/web has all /),
    });
    expect(await read('node2')).toBe('one\ntwo\n');
    await pair.at('node2', 'echo three >>srv/web/file');
    const back = await drive('node2', 2, stop);
    expect(back.detail).toBe('node1 has all data');
    expect(back.lines.join('\n')).toMatch(/btrfs send -q -p \S+\.e1\.final\.whole \S+\.e2\.final/);

    expect(await drive('node1', 3, start)).toMatchObject({kind: 'done'});
    expect(await read('node1')).toBe('one\ntwo\nthree\n');
    expect(await pair.at('node1', 'cat .ha/web.sync.1/former/file')).toBe('one\ntwo\n');
    await drive('node1', 3, ['copy sync#1 node2']);
    for (const node of ['node1', 'node2'] as const) {
      expect(await drive(node, 3, ['probe sync#1'])).not.toHaveProperty('kept');
    }
  });

  test.each([
    ['node1', 'btrfs subvolume delete srv/web && btrfs subvolume snapshot backup srv/web'],
    ['node2', 'echo one >srv/web/file && btrfs subvolume delete .ha/web.sync.1/sent/*'],
  ] as const)('keeps the newer data on %s if the source is restored', async (node, restore) => {
    await pair.at('node1', 'btrfs subvolume snapshot srv/web backup && echo two >>srv/web/file');
    await drive('node1', 1, [...start, 'copy sync#1 node2']);
    await pair.at('node1', restore);
    const twice = ['copy sync#1 node2', 'copy sync#1 node2'];
    expect(await drive('node1', 1, twice)).toMatchObject({kind: 'done'});
    expect(await pair.at(node, 'cat .ha/web.sync.1/kept.*/file')).toBe('one\ntwo\n');
    expect(await drive(node, 1, ['probe sync#1'])).toMatchObject({
      kept: [{paths: [naming('kept.')]}],
    });
    await pair.at(node, 'rm -r .ha/web.sync.1/kept.*');
    expect(await drive(node, 1, ['probe sync#1'])).not.toHaveProperty('kept');
  });

  test('is refused as original if it is old, unless that was ordered', async () => {
    await drive('node1', 1, [...start, 'copy sync#1 node2']);
    await pair.at('node1', 'echo two >>srv/web/file');
    expect(await ready('node2')).toMatchObject({word: 'ready', detail: naming('--force')});
    const gone = {gone: ['node1'], proof: 'P4'};
    const refused = await drive('node2', 2, start, gone);
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused.detail).toEqual(naming(/^data:srv\/web /, 'a replica', 'missing', 'To keep'));
    expect(await drive('node2', 2, start, {...gone, forced: true})).toMatchObject({kind: 'done'});
    expect(await read('node2')).toBe('one\n');
    // What node1 wrote last is still there, and is not used without an order.
    const late = await drive('node1', 3, start, {gone: ['node2'], proof: 'P4'});
    expect(late.detail).toEqual(naming('out of date', 'another node'));
    expect(await ready('node1', runOn('node2', {epoch: 2, upMs: null}))).toMatchObject({
      word: 'not-ready',
      isMendedByMove: true,
      copy: {writer: 'node2', isDiverged: true},
    });
    expect(await read('node1')).toBe('one\ntwo\n');
  });

  test('does not replace newer data if a forced start is undone', async () => {
    await drive('node1', 1, [...start, ...stop]);
    // Nothing newer exists here, so the undo sends what was written.
    const sent = await drive('node2', 2, [...start, ...stop], {forced: true});
    expect(sent.detail).toBe('node1 has all data');
    await drive('node1', 3, start);
    await pair.at('node1', 'echo two >>srv/web/file');
    const kept = await drive('node2', 4, [...start, ...stop], {forced: true});
    expect(kept.detail).toEqual(naming('not sent', 'newer data'));
    const late = await drive('node1', 5, start);
    expect(late.detail).toEqual(naming('out of date', 'another node'));
    expect(await drive('node1', 5, start, {forced: true})).toMatchObject({kind: 'done'});
    expect(await read('node1')).toBe('one\ntwo\n');
  });

  test('says at a stop that it could not read the disk', async () => {
    const other = conf.replace('data:', 'absent:');
    const [handed] = await pair.node1.drive(other, {epoch: 1}, ...stop);
    expect(handed).toMatchObject({kind: 'done'});
    expect(handed!.detail).toEqual(naming(/not sent: .*absent/));
  });

  test('goes on after the clock was set back', async () => {
    await drive('node1', 1, [...start, 'copy sync#1 node2']);
    const late = '2099-01-01T00:00:00.000Z.e1';
    await pair.at('node1', `cd .ha/web.sync.1 && mv sent/* sent/${late}`);
    await pair.at('node1', `ln -sfn ${late} .ha/web.sync.1/to.node2`);
    await pair.at('node2', `cd .ha/web.sync.1/received && mv * ${late}.whole`);
    await pair.at('node1', 'echo two >>srv/web/file');
    expect(await drive('node1', 1, ['copy sync#1 node2'])).toMatchObject({kind: 'done'});
    expect(await drive('node2', 3, start, {forced: true})).toMatchObject({kind: 'done'});
    expect(await read('node2')).toBe('one\ntwo\n');
  });

  test('deletes no subvolume of others with the former one', async () => {
    await drive('node1', 1, [...start, ...stop]);
    await pair.at('node1', 'btrfs subvolume create srv/web/.snapshots');
    await pair.at('node1', 'echo mine >srv/web/.snapshots/file');
    for (const epoch of [2, 4]) {
      await drive('node2', epoch, [...start, ...stop]);
      expect(await drive('node1', epoch + 1, [...start, ...stop])).toMatchObject({kind: 'done'});
    }
    const kept = await pair.at('node1', 'cat .ha/web.sync.1/former.e5/.snapshots/file');
    expect(kept).toBe('mine\n');
  });

  test('never deletes what a failed node had not sent, and keeps no other old one', async () => {
    await drive('node1', 1, [...start, 'copy sync#1 node2']);
    await pair.at('node1', 'echo two >>srv/web/file');
    await drive('node2', 2, start, {forced: true});
    await drive('node2', 2, stop);
    for (const epoch of [3, 5, 7]) {
      expect(await drive('node1', epoch, [...start, ...stop])).toMatchObject({kind: 'done'});
      if (epoch < 7) await drive('node2', epoch + 1, [...start, ...stop]);
    }
    expect(await pair.at('node1', 'cat .ha/web.sync.1/former.e*/file')).toBe('one\ntwo\n');
  });

  test('is not final if a part of the service may still write', async () => {
    await drive('node1', 1, start);
    const handed = await drive('node1', 1, stop, {stillRuns: true});
    expect(handed.detail).toEqual(naming(/^node2 may lack /, 'the service did'));
    await pair.at('node1', 'echo late >>srv/web/file');
    expect(await drive('node2', 2, start)).toMatchObject({kind: 'failed', untouched: true});
    // Once all of it has ended, the next stop sends the rest.
    expect((await drive('node1', 1, stop)).detail).toBe('node2 has all data');
    expect(await drive('node2', 2, start)).toMatchObject({kind: 'done'});
    expect(await read('node2')).toBe('one\nlate\n');
  });

  test('is not begun with an unused subvolume while another node may have the data', async () => {
    await pair.at('node2', 'mkdir srv && btrfs subvolume create srv/web');
    await drive('node1', 1, start);
    const refused = await drive('node2', 3, start, {gone: ['node1'], proof: 'P4'});
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused.detail).toEqual(
      naming(/^data:srv\/web /, 'never used', 'nothing was replicated'),
    );
    expect(await drive('node2', 3, start)).toMatchObject({kind: 'failed', untouched: true});
    // The section was added while the service was running, so only its copy shows the last start.
    await pair.at('node1', 'rm .ha/web.sync.1/run');
    await drive('node1', 4, ['copy sync#1 node2']);
    expect(await drive('node1', 5, start, {gone: ['node2'], proof: 'P4'})).toMatchObject({
      kind: 'done',
    });
  });

  test('is complete after the first stop if the section came while the service ran', async () => {
    await pair.at('node2', 'mkdir srv && btrfs subvolume create srv/web && echo old >srv/web/file');
    await drive('node1', 5, ['note sync#1', ...stop]);
    expect(await drive('node2', 6, start)).toMatchObject({kind: 'done'});
    expect(await read('node2')).toBe('one\n');
  });

  test('is not begun on an empty subvolume if the section came while the service ran', async () => {
    await pair.at('node2', 'mkdir srv && btrfs subvolume create srv/web');
    // This stop knows of no start with this subvolume.
    expect((await drive('node1', 5, stop)).detail).toEqual(naming(/^nothing to send/, 'replica'));
    const refused = await drive('node2', 6, start);
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused.detail).toEqual(naming('last ran', 'ha switch web'));
    expect(await drive('node1', 7, start)).toMatchObject({kind: 'done'});
    expect((await drive('node1', 7, stop)).detail).toBe('node2 has all data');
    expect(await drive('node2', 8, start)).toMatchObject({kind: 'done'});
    expect(await read('node2')).toBe('one\n');
  });

  test('that broke half way is never the original, and is sent again', async () => {
    await drive('node1', 1, start);
    await pair.at('node1', 'head -c 20000000 /dev/urandom >srv/web/large');
    await pair.folder.file('cut', '');
    const broken = await drive('node1', 1, ['copy sync#1 node2']);
    expect(broken).toMatchObject({kind: 'failed'});
    expect(await pair.at('node2', 'ls .ha/web.sync.1/received')).toMatch(/^\S+\.e1\n$/);
    expect(await ready('node2')).toMatchObject({word: 'not-ready', copy: {isWhole: false}});
    for (const forced of [false, true]) {
      const refused = await drive('node2', 2, start, {gone: ['node1'], proof: 'P4', forced});
      expect(refused).toMatchObject({kind: 'failed', untouched: true});
      expect(refused.detail).toEqual(naming('no complete replica', 'start web'));
    }
    await unlink(`${pair.folder.path}/cut`);
    expect(await drive('node1', 1, ['copy sync#1 node2'])).toMatchObject({kind: 'done'});
    expect(await pair.at('node2', 'ls .ha/web.sync.1/received')).toMatch(/^\S+\.e1\.whole\n$/);
  });

  test('leaves one snapshot on each side, and names a subvolume that it would miss', async () => {
    await drive('node1', 1, start);
    for (let count = 0; count < 3; count += 1) await drive('node1', 1, ['copy sync#1 node2']);
    expect(await pair.at('node1', 'ls .ha/web.sync.1/sent')).toMatch(/^\S+\.e1\n$/);
    expect(await pair.at('node2', 'ls .ha/web.sync.1/received')).toMatch(/^\S+\.e1\.whole\n$/);
    await pair.at('node1', 'btrfs subvolume create srv/web/inner');
    const refused = await drive('node1', 1, ['copy sync#1 node2']);
    expect(refused.detail).toEqual(naming('subvolume srv/web/inner', 'missing'));
  });
});
