/** Copies of datasets between two hosts with a real ZFS each, over a real sshd. */

import {existsSync, truncateSync} from 'node:fs';
import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import type {Answer} from '../../cluster/kit/drive.ts';
import {makeFolder, until, type Folder} from '../scripts.ts';
import {openWay, type SshWay} from './ssh-way.ts';
import {hasZfs, ZfsHost} from './zfs-host.ts';
import {hasSshd} from '../../sshd.ts';
import {naming} from '../../naming.ts';

const megabyte = 1024 * 1024;

describe.skipIf(!hasZfs || !hasSshd)('a copy of datasets', {timeout: 180_000}, () => {
  let folder: Folder;
  let node1: ZfsHost;
  let node2: ZfsHost;
  let way: SshWay;

  const makePool = async (host: ZfsHost, name: string, bytes: number): Promise<void> => {
    const file = `${folder.path}/${host.name}-${name}`;
    await folder.file(`${host.name}-${name}`, '');
    truncateSync(file, bytes);
    await host.run('zpool', 'create', '-m', `${folder.path}/${host.name}/${name}`, name, file);
  };

  beforeAll(async () => {
    folder = await makeFolder();
    node1 = await ZfsHost.start(folder, 'node1', 1);
    node2 = await ZfsHost.start(folder, 'node2', 2);
    await makePool(node1, 'tank', 256 * megabyte);
    await makePool(node2, 'dr', 256 * megabyte);
    await makePool(node2, 'small', 64 * megabyte);
    way = await openWay(folder, node1, node2);
  }, 60_000);

  afterAll(async () => {
    await Promise.all([node1, node2].map((host) => host?.crash()));
    await folder.remove();
  });

  const conf = (name: string, dst = `dr/site/${name}`, more = ''): string =>
    `[sync#1]\ntype = zfs\nsrc = tank/${name}\ndst = ${dst}\ntarget = nodes\n${more}`;

  const copy = async (name: string, dst?: string, more?: string): Promise<Answer> => {
    const options = {deadlineMs: 60_000};
    const [answer] = await node1.drive(conf(name, dst, more), options, 'copy sync#1 node2');
    return answer!;
  };

  const write = (name: string, text: string): Promise<string> =>
    node1.run('sh', '-c', `echo ${text} > '${folder.path}/node1/tank/${name}'`);

  /** Of a copy, by a clone of its latest snapshot: the copy itself stays as it is. */
  const readCopy = async (dataset: string, file: string): Promise<string> => {
    const last = (await snapshots(node2, dataset)).at(-1)!;
    await node2.run('zfs', 'clone', last, 'dr/look');
    const text = await node2.run('cat', `${folder.path}/node2/dr/look/${file}`);
    // Its unmount is not through when the command says so.
    const free = (): Promise<boolean> =>
      node2.run('zfs', 'destroy', 'dr/look').then(
        () => true,
        () => false,
      );
    await until('the clone is free', free);
    return text.trim();
  };

  const snapshots = async (host: ZfsHost, dataset: string): Promise<readonly string[]> => {
    const listed = await host.run('zfs', 'list', '-H', '-o', 'name', '-t', 'snapshot');
    return listed.split('\n').filter((name) => name.startsWith(`${dataset}@`));
  };

  it('brings all below it, then each change; and can not be written to', async () => {
    for (const name of ['a', 'a/b', 'a/b/c d']) await node1.run('zfs', 'create', `tank/${name}`);
    await write('a/b/c d/file', 'one');
    const first = await copy('a');
    expect(first).toMatchObject({kind: 'done'});
    expect(first.detail).toEqual(naming(/^dr\/site\/a /, 'up to date', / \d{4}-/, /datasets: 2$/));
    expect(await readCopy('dr/site/a/b/c d', 'file')).toBe('one');
    const listed = await node2.run(
      'zfs',
      'get',
      '-H',
      '-o',
      'value',
      'readonly,mounted',
      'dr/site/a',
    );
    expect(listed).toBe('on\nno\n');

    await write('a/b/c d/file', 'two');
    await node1.run('zfs', 'snapshot', 'tank/a/b/c d@by-hand');
    await node1.run('zfs', 'create', 'tank/a/new');
    const second = await copy('a');
    expect(second.kind).toBe('done');
    expect(second.lines.join('\n')).toContain('zfs send -I ');
    expect(await readCopy('dr/site/a/b/c d', 'file')).toBe('two');
    // One of ours on each side, held; those of others come along and stay.
    const [ours, ...more] = await snapshots(node1, 'tank/a');
    expect(more).toEqual([]);
    expect(await snapshots(node2, 'dr/site/a')).toEqual([ours!.replace('tank/a', 'dr/site/a')]);
    expect(await snapshots(node2, 'dr/site/a/b/c d')).toHaveLength(2);
    for (const [host, name] of [
      [node1, ours!],
      [node2, ours!.replace('tank/a', 'dr/site/a')],
    ] as const) {
      await expect(host.run('zfs', 'destroy', name)).rejects.toThrow('dataset is busy');
    }
  });

  it('that was written to stays as it is until a person says so', async () => {
    await node1.run('zfs', 'create', 'tank/w');
    expect((await copy('w')).kind).toBe('done');
    await node2.run('zfs', 'set', 'readonly=off', 'dr/site/w');
    await node2.run('zfs', 'mount', 'dr/site/w');
    await node2.run('sh', '-c', `echo x > ${folder.path}/node2/dr/site/w/theirs`);
    const refused = await copy('w');
    expect(refused.kind).toBe('failed');
    expect(refused.detail).toEqual(naming('modified since', 'node2 was changed'));
    expect(await node2.run('cat', `${folder.path}/node2/dr/site/w/theirs`)).toBe('x\n');

    await node2.run('zfs', 'snapshot', 'dr/site/w@mine');
    const ahead = await copy('w');
    expect(ahead.detail).toEqual(naming('dr/site/w has @mine', 'tank/w'));
    const [, command = ''] = /"(zfs rollback [^"]+)"/.exec(ahead.detail) ?? [];
    await node2.run(...command.split(' '));
    expect(await copy('w')).toMatchObject({kind: 'done'});
  });

  it('takes the place of nothing that is there', async () => {
    await node1.run('zfs', 'create', 'tank/s');
    await node2.run('zfs', 'create', '-p', 'dr/site/s');
    await node2.run('sh', '-c', `echo x > ${folder.path}/node2/dr/site/s/theirs`);
    const refused = await copy('s');
    expect(refused.detail).toEqual(naming('dr/site/s exists', 'not a copy', 'tank/s'));
    expect(refused.detail).toEqual(naming('receiver: ', '"zfs rename dr/site/s dr/site/s.old"'));
    expect(await node2.run('cat', `${folder.path}/node2/dr/site/s/theirs`)).toBe('x\n');
  });

  it('that finds no way, no room or no pool says which, and goes on once it does', async () => {
    await node1.run('zfs', 'create', 'tank/f');
    const big = ['if=/dev/urandom', `of=${folder.path}/node1/tank/f/big`, 'bs=1M', 'count=80'];
    await node1.run('dd', ...big);
    expect((await copy('f', 'nosuch/f')).detail).toEqual(naming('pool or dataset', 'missing'));
    expect((await copy('f', 'small/f')).detail).toEqual(naming('out of space', 'free'));
    await way.close();
    expect((await copy('f')).detail).toEqual(naming('node2', /not be reached/, 'ssh'));
    await way.open();
    expect(await copy('f')).toMatchObject({kind: 'done'});
  });

  it('whose connection breaks in the middle is whole after the next one', async () => {
    await node1.run('zfs', 'create', 'tank/m');
    const big = ['if=/dev/urandom', `of=${folder.path}/node1/tank/m/big`, 'bs=1M', 'count=60'];
    await node1.run('dd', ...big);
    const broken = copy('m');
    await node2.run('sh', '-c', 'until pgrep -f "^zfs receive"; do sleep 0.01; done');
    await way.close();
    const answer = await broken;
    expect(answer.kind).toBe('failed');
    await way.open();
    expect(await copy('m')).toMatchObject({kind: 'done'});
    const sum = async (path: string, host: ZfsHost): Promise<string> =>
      (await host.run('sha256sum', path)).split(' ')[0]!;
    await node2.run('zfs', 'mount', 'dr/site/m');
    expect(await sum(`${folder.path}/node2/dr/site/m/big`, node2)).toBe(
      await sum(`${folder.path}/node1/tank/m/big`, node1),
    );
  });

  it.skipIf(!existsSync('/usr/bin/mbuffer'))('goes no faster than it may', async () => {
    await node1.run('zfs', 'create', 'tank/slow');
    const limited = await copy('slow', undefined, 'bwlimit = 5000\n');
    expect(limited).toMatchObject({kind: 'done'});
    expect(limited.lines).toContain('mbuffer -q -m 16M -R 5000k');
    expect(await snapshots(node2, 'dr/site/slow')).toHaveLength(1);
  });

  it('can be tried out as of any time that it has, while copies go on', async () => {
    const rules = 'keep_dst = 1x1h(keep=all) | 7x1d\n';
    await node1.run('zfs', 'create', 'tank/v');
    await node1.run('zfs', 'create', 'tank/v/in');
    for (const text of ['one', 'two']) {
      await write('v/in/file', text);
      expect(await copy('v', undefined, rules)).toMatchObject({kind: 'done'});
    }
    const trial = async (...steps: readonly string[]): Promise<Answer> => {
      const options = {deadlineMs: 60_000};
      return (await node2.drive(conf('v', undefined, rules), options, steps.join(' ')))[0]!;
    };
    // A dataset of somebody who had the same idea for a name.
    await node2.run('zfs', 'create', '-o', 'canmount=off', 'dr/site/v.trial');
    for (const step of ['begin', 'end']) {
      expect((await trial(step, 'sync#1')).detail).toEqual(naming('v.trial exists', 'test clone'));
    }
    await node2.run('zfs', 'destroy', 'dr/site/v.trial');

    const file = '/run/ha/trial/web/sync.1/in/file';
    const began = await trial('begin', 'sync#1');
    expect(began.detail).toContain('is available at:\n  /run/ha/trial/web/sync.1\n');
    expect(await node2.run('cat', file)).toBe('two\n');
    await node2.run('sh', '-c', `echo mine >${file}`);
    await write('v/in/file', 'three');
    expect(await copy('v', undefined, '')).toMatchObject({kind: 'done'});
    expect(await node2.run('cat', file)).toBe('mine\n');

    expect((await trial('begin', 'sync#1')).detail).toEqual(
      naming(/dr\/site\/v@\S+/, 'already running'),
    );
    const kept = await snapshots(node2, 'dr/site/v');
    expect(kept).toHaveLength(2);
    expect((await trial('move', 'sync#1', '9h')).detail).toEqual(naming('no snapshot', '9h'));
    expect(await node2.run('cat', file)).toBe('mine\n');
    expect(await trial('move', 'sync#1', kept[1]!.split('@')[1]!)).toMatchObject({kind: 'done'});
    expect(await node2.run('cat', file)).toBe('three\n');

    expect(await trial('end', 'sync#1')).toMatchObject({kind: 'done'});
    await expect(node2.run('zfs', 'list', 'dr/site/v.trial')).rejects.toThrow('does not exist');
    expect(await copy('v', undefined, '')).toMatchObject({kind: 'done'});
    expect(await snapshots(node2, 'dr/site/v')).toHaveLength(1);
    const [nothing] = await node1.drive(conf('v'), {}, 'begin sync#1');
    expect(nothing!.detail).toEqual(naming('node1', 'no replica', 'sync#1'));
  });
});
