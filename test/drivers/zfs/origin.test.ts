/**
 * A service that moves between two hosts which share no disk: each has a ZFS of its own, and the
 * data follow by copies. What one has written is never left behind without a word.
 */

import {execFile} from 'node:child_process';
import {truncateSync} from 'node:fs';
import {promisify} from 'node:util';
import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import type {Answer} from '../../cluster/kit/drive.ts';
import {makeFolder, until, type Folder} from '../scripts.ts';
import {openWay, type SshWay} from './ssh-way.ts';
import {hasZfs, ZfsHost} from './zfs-host.ts';
import {hasSshd} from '../../sshd.ts';
import {naming} from '../../naming.ts';

describe.skipIf(!hasZfs || !hasSshd)('a service on copies', {timeout: 300_000}, () => {
  let folder: Folder;
  let node1: ZfsHost;
  let node2: ZfsHost;
  let toNode2: SshWay;
  let conf: string;

  beforeAll(async () => {
    folder = await makeFolder();
    node1 = await ZfsHost.start(folder, 'node1', 1);
    node2 = await ZfsHost.start(folder, 'node2', 2);
    for (const host of [node1, node2]) {
      await folder.file(host.name, '');
      truncateSync(`${folder.path}/${host.name}`, 128 * 1024 * 1024);
      await host.run('zpool', 'create', '-m', 'none', 'tank', `${folder.path}/${host.name}`);
      await host.run('mkdir', '/run/web');
    }
    await node1.run('zfs', 'create', '-o', 'mountpoint=/run/web', 'tank/web');
    toNode2 = await openWay(folder, node1, node2);
    await openWay(folder, node2, node1);
    const sync = '[sync#1]\ntype = zfs\nsrc = tank/web\ntarget = nodes\n';
    conf = `${sync}[fs#1]\ntype = zfs\ndev = tank/web\nmnt = /run/web\n`;
  }, 60_000);

  afterAll(async () => {
    await Promise.all([node1, node2].map((host) => host?.crash()));
    await folder.remove();
  });

  type More = Readonly<Record<string, unknown>>;
  const drive = (host: ZfsHost, epoch: number, more: More, ...steps: readonly string[]) =>
    host.drive(conf, {epoch, deadlineMs: 60_000, ...more}, ...steps);
  const start = (host: ZfsHost, epoch: number, more: More = {}): Promise<readonly Answer[]> =>
    drive(host, epoch, more, 'start sync#1src', 'start fs#1');
  const stop = (host: ZfsHost, epoch: number): Promise<readonly Answer[]> =>
    drive(host, epoch, {}, 'stop fs#1', 'stop sync#1src');
  /** `done`, or what went wrong: a failed test is to say it. */
  const kinds = (answers: readonly Answer[]): readonly unknown[] =>
    answers.map(({kind, detail}) => (kind === 'done' ? kind : `${kind}: ${detail}`));
  const write = (host: ZfsHost, text: string): Promise<string> =>
    host.run('sh', '-c', `echo ${text} >>/run/web/file`);
  const read = (host: ZfsHost): Promise<string> => host.run('cat', '/run/web/file');

  it('is not started on a copy that nobody could mark in time', async () => {
    // An older ZFS sets nothing while it receives: what was there first has no mark, and no number.
    await node1.run('zfs', 'snapshot', 'tank/web@daily');
    await until('the clock has moved on', async () => {
      const {stdout} = await promisify(execFile)('date', ['+%s']);
      const made = await node1.run(
        'zfs',
        'get',
        '-Hp',
        '-o',
        'value',
        'creation',
        'tank/web@daily',
      );
      return Number(stdout) > Number(made);
    });
    await node1.run('sh', '-c', `zfs send tank/web@daily >${folder.path}/stream`);
    await node2.run('sh', '-c', `zfs receive -u tank/web <${folder.path}/stream`);
    const [refused] = await start(node2, 1);
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused!.detail).toEqual(naming(/^tank\/web /, 'a replica as'));
    await node2.run('zfs', 'destroy', '-r', 'tank/web');
    await node1.run('zfs', 'destroy', 'tank/web@daily');
  });

  it('keeps newer data of another node if a forced start is undone', async () => {
    await node1.run('zfs', 'create', '-o', 'mountpoint=/run/kept', 'tank/kept');
    const kept = '[sync#1]\ntype = zfs\nsrc = tank/kept\ntarget = nodes\n';
    const limit = {deadlineMs: 120_000};
    const copied = ['start sync#1src', 'copy sync#1 node2'];
    const here = await node1.drive(kept, {...limit, epoch: 1}, ...copied);
    expect(kinds(here)).toEqual(['done', 'done']);
    await node1.run('sh', '-c', 'echo newer >/run/kept/file');
    // The undo gets the same facts as the start.
    const undone = ['start sync#1src', 'stop sync#1src'];
    const there = await node2.drive(kept, {...limit, epoch: 3, forced: true}, ...undone);
    expect(kinds(there)).toEqual(['done', 'done']);
    expect(there[1]!.detail).toEqual(naming('node1 lacks'));
    expect(await node1.run('cat', '/run/kept/file')).toBe('newer\n');
  });

  it('goes back although the snapshot of a cancelled sync came after the last one', async () => {
    await node1.run('zfs', 'create', '-o', 'mountpoint=/run/late', 'tank/late');
    // The first ssh after the last snapshot is held makes the late one.
    const late = await folder.script(
      'late',
      `last=$(zfs list -H -t snapshot -o name -r tank/late | tail -n 1)
      [ "$(zfs get -H -o value userrefs "$last")" = 1 ] || exit 0
      zfs snapshot "\${last%.sync.1.*}.sync.1.2020-01-01T00:00:00.000Z" && touch /run/late-made`,
    );
    await node1.run('sh', '-c', `echo 'Match exec "${late} 2>&-"' >>/etc/ssh/ssh_config`);
    const sync = '[sync#1]\ntype = zfs\nsrc = tank/late\ntarget = nodes\n';
    const visit = async (host: ZfsHost, epoch: number) =>
      (
        await host.drive(sync, {epoch, deadlineMs: 120_000}, 'start sync#1src', 'stop sync#1src')
      )[1];
    expect((await visit(node1, 1))!.detail).toBe('node2 has all data');
    await node1.run('sh', '-c', "rm /run/late-made && sed -i '$d' /etc/ssh/ssh_config");
    expect((await visit(node2, 2))!.detail).toBe('node1 has all data');
  });

  it('goes there and back with all that was written, whatever failed in between', async () => {
    expect(kinds(await start(node1, 1))).toEqual(['done', 'done']);
    await write(node1, 'one');
    const [, handed] = await stop(node1, 1);
    expect(handed!.detail).toBe('node2 has all data');
    expect(kinds(await start(node2, 2))).toEqual(['done', 'done']);
    expect(await read(node2)).toBe('one\n');
    await write(node2, 'two');
    expect((await stop(node2, 2))[1]!.detail).toBe('node1 has all data');
    // Starts 3 and 4 came to nothing before they touched the data.
    expect(kinds(await start(node1, 5))).toEqual(['done', 'done']);
    expect(await read(node1)).toBe('one\ntwo\n');
  });

  it('takes an old copy on an order alone, and throws nothing away without one', async () => {
    await write(node1, 'three');
    expect(kinds(await drive(node1, 5, {}, 'copy sync#1 node2'))).toEqual(['done']);
    await write(node1, 'lost?');
    // It dies now: nothing is handed over.
    const [refused] = await start(node2, 6);
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused!.detail).toEqual(
      naming(/^tank\/web /, 'a replica as', / --node node2 --force$/),
    );
    expect(kinds(await start(node2, 7, {forced: true}))).toEqual(['done', 'done']);
    expect(await read(node2)).toBe('one\ntwo\nthree\n');
    await write(node2, 'four');

    // The other one is back, with what was not copied: it stays, and is not started on.
    await node1.run('zfs', 'unmount', 'tank/web');
    const [copied] = await drive(node2, 7, {}, 'copy sync#1 node1');
    expect(copied).toMatchObject({kind: 'failed'});
    expect((await stop(node2, 7))[1]!.detail).toEqual(naming('node1 lacks'));
    const [behind] = await start(node1, 8);
    expect(behind!.detail).toEqual(naming('tank/web', 'out of date', 'another node'));

    // Back again, once somebody gave that up.
    expect(kinds(await start(node2, 9))).toEqual(['done', 'done']);
    expect(kinds(await drive(node2, 9, {forced: true}, 'copy sync#1 node1'))).toEqual(['done']);
    expect((await stop(node2, 9))[1]!.detail).toBe('node1 has all data');
    expect(kinds(await start(node1, 10))).toEqual(['done', 'done']);
    expect(await read(node1)).toBe('one\ntwo\nthree\nfour\n');
  });

  it.each([
    ['ha:final', 'nofinal'],
    ['ha:copy', 'nomark'],
  ])('can start here again if a stop could not set %s, and says so', async (property, name) => {
    await node1.run('zfs', 'create', '-o', `mountpoint=/run/${name}`, `tank/${name}`);
    const own = `[sync#1]\ntype = zfs\nsrc = tank/${name}\ntarget = nodes\n`;
    const step = (epoch: number, action: string) =>
      node1.drive(own, {epoch, deadlineMs: 120_000}, `${action} sync#1src`);
    expect(kinds(await step(1, 'start'))).toEqual(['done']);
    await node1.run('zfs', 'unmount', `tank/${name}`);
    const full = `case "$1 $2" in "set ${property}="*) echo 'out of space' >&2; exit 1;; esac`;
    const script = await folder.script(name, `${full}\nexec /run/${name}-zfs "$@"`);
    const zfs = (await node1.run('sh', '-c', 'realpath "$(command -v zfs)"')).trim();
    await node1.run('cp', zfs, `/run/${name}-zfs`);
    await node1.run('mount', '--bind', script, zfs);
    const [handed] = await step(1, 'stop');
    await node1.run('umount', '--lazy', zfs);
    expect(kinds(await step(2, 'start'))).toEqual(['done']);
    expect(await node1.run('zfs', 'get', '-Ho', 'value', 'readonly', `tank/${name}`)).toBe('off\n');
    expect(handed!.kind).toBe('done');
    expect(handed!.detail).toEqual(
      naming('node2 has all', `tank/${name}`, 'read-only replica', 'zfs set:'),
    );
  });

  it('stops also where nobody can be reached, and goes on from there', async () => {
    await toNode2.close();
    const [stopped, handed] = await stop(node1, 10);
    expect(kinds([stopped!, handed!])).toEqual(['done', 'done']);
    expect(handed!.detail).toEqual(naming('node2 lacks'));
    expect(kinds(await start(node1, 11))).toEqual(['done', 'done']);
  });

  it('starts where ZFS calls a dataset busy for a moment', async () => {
    const busy = 'echo "cannot set property for \'tank/web\': dataset is busy" >&2; exit 1';
    const once = 'case $1 in set | mount) mkdir /run/busy-$1 2>/dev/null ;; *) false ;; esac';
    const first = `${once} && { ${busy}; }`;
    const broken = '[ -e /run/broken ] && exit 1';
    const script = await folder.script('busy-zfs', `${first}\n${broken}\nexec /run/real-zfs "$@"`);
    const zfs = (await node1.run('sh', '-c', 'realpath "$(command -v zfs)"')).trim();
    await node1.run('cp', zfs, '/run/real-zfs');
    await node1.run('mount', '--bind', script, zfs);
    expect(kinds(await stop(node1, 11))).toEqual(['done', 'done']);
    expect(kinds(await start(node1, 12))).toEqual(['done', 'done']);
    await node1.run('ls', '/run/busy-set', '/run/busy-mount');

    // Nobody is told that the other nodes have everything if ZFS gives no answer here.
    await node1.run('touch', '/run/broken');
    const [handed] = await drive(node1, 12, {}, 'stop sync#1src');
    expect(handed!.kind).toBe('done');
    expect(handed!.detail).toEqual(naming(/^[^:]* not sent: /));
  });
});
