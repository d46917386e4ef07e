/** `snap = yes` with real btrfs and real rsync. LVM is tested in test/vm/rsync-snap.test.ts. */

import {execFile} from 'node:child_process';
import {existsSync} from 'node:fs';
import {mkdir} from 'node:fs/promises';
import {promisify} from 'node:util';
import {afterEach, beforeEach, describe, expect, it} from 'vitest';
import {EmulatedHost, type DriveOptions} from '../emulated-host.ts';
import {makeFolder, type Folder} from '../scripts.ts';
import {hasBtrfs} from './btrfs-pair.ts';
import {naming} from '../../naming.ts';

const call = promisify(execFile);
let folder: Folder;
let top = '';
let disk = '';

/** Runs a script in the top folder of the disk. */
async function sh(script: string): Promise<string> {
  const mounted = `mount ${disk} ${top} && cd ${top} && ${script}`;
  return (await call('unshare', ['--mount', 'sh', '-c', mounted])).stdout.trim();
}

interface Case extends DriveOptions {
  readonly src?: string;
  readonly keys?: string;
  /** What the service does on the host right before each run of rsync. */
  readonly meanwhile?: string;
  readonly setup?: readonly string[];
}

async function drive(how: Case, ...steps: readonly string[]) {
  const {src = `${top}/web/data/`, keys = 'snap = yes', meanwhile = ':', setup = [], ...rest} = how;
  const {path} = folder;
  await folder.file('meanwhile', `cd ${top}\n${meanwhile}\n`);
  const rsync = await folder.script(
    'rsync',
    `[ "$1" = --server ] || nsenter -t $(cat ${path}/pid) -m sh ${path}/meanwhile\n` +
      'exec /usr/bin/rsync "$@"',
  );
  const ssh = await folder.script(
    'ssh',
    `while [ "$1" = -o ]; do shift 2; done; node=$1; shift\n` +
      `mount --bind ${path}/$node.files ${path}/dst && exec "$@"`,
  );
  const host = new EmulatedHost(folder, 'node1', {
    programs: {rsync: ['/bin/sh', rsync], ssh: ['/bin/sh', ssh]},
    network: ['mount --make-rshared /', `mount ${disk} ${top}`, `echo $$ >${path}/pid`, ...setup],
  });
  const conf = `[sync#1]\nsrc = ${src}\ndst = ${path}/dst\ntarget = nodes local\n${keys}\n`;
  return host.drive(conf, rest, ...steps);
}

const snapshots = (): Promise<string> => sh('find web -name ".ha_snap_*" -prune');
const received = (): Promise<string> =>
  sh(`cd ../dst && find . -mindepth 1 -printf '%p %y %m %s\\n' | sort`);

describe.skipIf(!hasBtrfs || !existsSync('/usr/bin/rsync'))('snap', {timeout: 120_000}, () => {
  beforeEach(async () => {
    folder = await makeFolder();
    top = `${folder.path}/top`;
    for (const name of ['top', 'dst', 'node2.files', 'node3.files']) {
      await mkdir(`${folder.path}/${name}`);
    }
    const image = `${folder.path}/disk.img`;
    await call('truncate', ['-s', '200M', image]);
    await call('mkfs.btrfs', ['-q', image]);
    disk = (await call('losetup', ['--find', '--show', image])).stdout.trim();
    await sh('btrfs subvolume create web && mkdir web/data && echo old >web/data/one');
  });
  afterEach(async () => {
    await call('losetup', ['--detach', disk]);
    await folder.remove();
  });

  it('gives all nodes the same snapshot, mounts nothing on the host, and removes it', async () => {
    const meanwhile = 'echo new >>web/data/one; grep -c ha_snap /proc/self/mountinfo >>../mounts';
    const [answer] = await drive({meanwhile}, 'copy sync#1 node2,node3');
    expect(answer).toMatchObject({kind: 'done'});
    expect(await sh('cat ../node2.files/one ../node3.files/one')).toBe('old\nold');
    expect(await sh('cat web/data/one ../mounts')).toBe('old\nnew\nnew\n0\n0');
    expect(await snapshots()).toBe('');
  });

  it.each([
    ['TOP/web/', ''],
    ['TOP/web/data', ''],
    ['TOP/web/data/one TOP/link/ TOP/link', ''],
    ['TOP/web/data TOP/./web/data/one', 'options = --relative'],
    ['TOP/web', 'exclude = /web/data/t*'],
  ])('copies %s to the same paths as without it (%s)', async (paths, keys) => {
    await sh('ln -s "$PWD/web/data" link && touch web/data/two');
    const src = paths.replaceAll('TOP', top);
    expect(await drive({src, keys}, 'copy sync#1')).toMatchObject([{kind: 'done'}]);
    const plain = await received();
    expect(plain).toMatch(/one f \d+ 4$/m);
    await sh('find ../dst -mindepth 1 -delete');
    const how = {src, keys: `${keys}\nsnap = yes`, meanwhile: 'echo new >>web/data/one'};
    expect(await drive(how, 'copy sync#1')).toMatchObject([{kind: 'done'}]);
    expect(await received()).toBe(plain);
  });

  it.each([
    ['mount -t tmpfs none TOP/web/data', /it is on none \(tmpfs\), .* Move it to btrfs/],
    ['mkdir TOP/web/data/m; mount -t tmpfs none TOP/web/data/m', /data\/m is mounted below/],
    ['btrfs -q subvolume create TOP/web/data/s', /web\/data\/s is a nested subvolume/],
    ['mount --bind TOP/web/data TOP/web/data', /only a subdirectory of a btrfs subvolume/],
    ['mount --make-rprivate /', /mount --make-rshared/],
    ['rm -r TOP/web/data', /data\/ cannot be read: ENOENT/],
  ])('copies and deletes nothing after: %s', async (command, reason) => {
    await folder.file('dst/kept', '');
    const [answer] = await drive({setup: [command.replaceAll('TOP', top)]}, 'copy sync#1');
    expect(answer).toMatchObject({kind: 'failed', detail: expect.stringMatching(reason) as string});
    expect(await sh('ls ../dst')).toBe('kept');
    expect(await snapshots()).toBe('');
  });

  it('fails if the path of a source leads to live data again', async () => {
    const meanwhile = 'mv web/data web/former; mkdir web/data';
    const [answer] = await drive({meanwhile}, 'copy sync#1');
    expect(answer?.kind).toBe('failed');
    expect(answer?.detail).toEqual(naming('data/', 'replaced', 'snapshot'));
    expect(await snapshots()).toBe('');
  });

  it('removes the snapshot after a timeout, and after a stop has cancelled the copy', async () => {
    const record = 'ls -d web/.ha_snap_* >>../seen';
    const hang = 'exec tail -f /dev/null';
    const [late] = await drive({meanwhile: `${record}; ${hang}`, deadlineMs: 8_000}, 'copy sync#1');
    expect(late?.detail).toEqual(naming(/^rsync: /, 'within 8s'));
    expect(await snapshots()).toBe('');
    // The signal cancels the copy and kills this shell, so the shell records the snapshot first.
    const meanwhile = `${record}; kill -USR2 $(cat ../pid); ${hang}`;
    const [stop] = await drive({meanwhile}, 'cancel sync#1');
    expect(stop).toMatchObject({
      kind: 'done',
      code: 'cancelled',
      detail: naming('rsync: cancelled'),
    });
    expect(await snapshots()).toBe('');
    expect(await sh('grep -c ha_snap ../seen')).toBe('2');
  });

  it.each(['copy', 'stop'])(
    'removes what a killed daemon has left at the next %s',
    async (step) => {
      await drive({}, 'lose sync#1');
      expect(await snapshots()).toMatch(/^web\/\.ha_snap_\w+$/);
      await sh('echo newer >web/data/one');
      expect(await drive({}, `${step} sync#1`)).toMatchObject([{kind: 'done'}]);
      expect(await snapshots()).toBe('');
      expect(await folder.read('dst/one')).toBe(step === 'copy' ? 'newer\n' : 'old\n');
    },
  );

  it.each(['snapshot web', 'snapshot -r .'])(
    'shows its commands, and keeps a foreign subvolume with its name (%s)',
    async (made) => {
      const [plan] = await drive({}, 'plan sync#1');
      expect(plan?.detail).toMatch(
        /^btrfs subvolume snapshot -r .*\nunshare [^]*\n {2}rsync .*\nbtrfs subvolume delete /,
      );
      expect(await snapshots()).toBe('');
      const name = /web\/\.ha_snap_\w+/.exec(plan?.detail ?? '')?.[0];
      await sh(`btrfs subvolume ${made} ${name}`);
      const [copy, stop] = await drive({}, 'copy sync#1', 'stop sync#1');
      expect(copy?.detail).toEqual(naming(/not a read-only/, 'snapshot'));
      expect([copy?.kind, stop?.kind]).toEqual(['failed', 'done']);
      expect(await snapshots()).toBe(name);
    },
  );
});
