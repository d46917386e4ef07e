/** Shares of NFS on FreeBSD, against the emulated mountd. Its files are in a folder of the test. */

import {spawn, type ChildProcess} from 'node:child_process';
import {once} from 'node:events';
import {mkdir, symlink} from 'node:fs/promises';
import {join} from 'node:path';
import {afterAll, beforeAll, describe, expect, test, vi} from 'vitest';
import type {NfsShare} from '../../src/drivers/share/nfs/type.ts';
import {createMountdDriver} from '../../src/drivers/share/nfs/mountd.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {exportLines} from '../../src/base/common/mountd-exports.ts';
import {
  isExportedByKernel,
  parseExportList,
  readDaemons,
} from '../../src/base/os/freebsd/mountd.ts';
import {storagePrograms} from '../emulators/freebsd/storage/install.ts';
import {naming} from '../naming.ts';
import {asking, contextFor, fsResource, makeFolder, type Folder} from './scripts.ts';

const clientsOf = (opts: string): NfsShare['clients'] =>
  opts.split(' ').map((word) => {
    const [client = '', options = ''] = word.split(/[()]/);
    return {client, options: options.split(',').filter(Boolean)};
  });

describe('the options of Linux', () => {
  test.each([
    ['*()', '/srv -ro'],
    ['10.0.0.0/255.255.0.0(rw,sync,fsid=7)', '/srv -network=10.0.0.0/16'],
    ['[fd00::]/64(rw,ro)', '/srv -ro -network=fd00::/64'],
    ['web1(rw,no_root_squash)', '/srv -maproot=0 web1'],
    ['web1(rw,no_root_squash,all_squash,anonuid=80)', '/srv -mapall=80:65534 web1'],
    [
      'web1(rw,anongid=5,sec=krb5p:sys,alldirs)',
      '/srv -maproot=65534:5 -sec=krb5p:sys -alldirs web1',
    ],
  ])('%s give the same rights as %s', (opts, text) => {
    expect(exportLines({path: '/srv', clients: clientsOf(opts)})).toMatchObject({value: [{text}]});
  });

  test.each([
    ['/srv', '*(rw,async)'],
    ['/srv', '*(fsid=0)'],
    ['/srv', '*(sec=krb5,rw,sec=sys,ro)'],
    ['/srv', '*(sec=none)'],
    ['/srv', '*(all_squash,maproot=0)'],
    ['/srv', '@trusted(rw)'],
    ['/srv', '*.example(rw)'],
    ['/srv', '10.0.0.0/33(rw)'],
    ['/srv/a b', '*(rw)'],
  ])('are refused for %s with %s', (path, opts) => {
    expect(exportLines({path, clients: clientsOf(opts)}).ok).toBe(false);
  });
});

test('a list that mountd has shortened, or another text, is not understood', () => {
  expect(parseExportList('Exports list on localhost:\n')).toEqual(new Map());
  expect(parseExportList('Exports list on localhost:\n/srv   (...) \n')).toBeNull();
  expect(parseExportList('')).toBeNull();
});

test('the kernel exports a folder if it exports the nearest file system', () => {
  const text = 'zroot on / (zfs, NFS exported, local)\n/dev/da1 on /srv (ufs, local)\n';
  const paths = ['/srv/a', '/srv2'];
  expect(paths.map((path) => isExportedByKernel(text, path))).toEqual([false, true]);
  expect(isExportedByKernel('', '/srv')).toBeNull();
});

describe.runIf(process.platform === 'linux')('a share', {timeout: 120_000}, () => {
  let folder: Folder;
  let daemon: ChildProcess;
  const programs: Record<string, string> = {};
  const ours = 'var/run/ha.exports';

  async function startMountd(): Promise<void> {
    const words = ['-c', storagePrograms.mountd, 'mountd', '-r', '/etc/exports', `/${ours}`];
    daemon = spawn('bash', words, {env: {BSD_ROOT: folder.path}, stdio: 'ignore'});
    const isUp = async () => (await folder.read('var/run/mountd.pid')) === String(daemon.pid);
    await vi.waitUntil(isUp, {timeout: 60_000});
  }

  async function endMountd(): Promise<void> {
    if (daemon.kill()) await once(daemon, 'exit');
  }

  beforeAll(async () => {
    folder = await makeFolder();
    for (const path of ['a', 'b', 'etc', 'var/run']) {
      await mkdir(join(folder.path, path), {recursive: true});
    }
    await folder.file('etc/exports', '');
    await folder.file('etc/hosts', '10.0.1.1 web1.example web1\n');
    for (const name of ['mount', 'showmount']) {
      const file = join(import.meta.dirname, '../emulators/freebsd/programs', name);
      programs[name] = await folder.script(name, `BSD_ROOT=${folder.path} exec ${file} "$@"`);
    }
    // Other tests must not decide whether an nfsd runs.
    programs['ps'] = await folder.script(
      'ps',
      `cd ${folder.path}; cat nfsd; ps -ww -o pid= -o command= -p "$(cat var/run/mountd.pid)"; :`,
    );
    // It asks the test for a new mountd.
    programs['service'] = await folder.script(
      'service',
      `cd ${folder.path}; echo "$@" >called; until [ -s var/run/mountd.pid ]; do sleep 0.05; done`,
    );
    await startMountd();
  }, 120_000);

  afterAll(async () => {
    await endMountd();
    await folder.remove();
  });

  function share(name: string, opts: string) {
    const path = join(folder.path, name);
    const resource: NfsShare = {...fsResource(), type: 'share.nfs', path, clients: clientsOf(opts)};
    const driver = createMountdDriver({node: nodeName('node1'), programs, root: folder.path});
    const context = (deadlineMs = 60_000) => contextFor(resource, {deadlineMs});
    return {
      path,
      probe: () => driver.probe(resource, context()),
      ready: () => driver.ready(resource, asking(context())),
      start: (deadlineMs?: number) => driver.start(resource, context(deadlineMs)),
      stop: () => driver.stop(resource, context()),
    };
  }

  const inKernel = async (): Promise<readonly string[]> =>
    (await folder.read('var/run/nfs/kernel')).match(/(?<=\t).*\t.*/g) ?? [];
  const done = {kind: 'done'};

  test('is exported beside another one, and taken back alone', async () => {
    const [a, b] = [share('a', '10.0.0.0/24(rw) web1(ro) *(ro)'), share('b', '10.0.2.2(rw)')];
    expect(await a.probe()).toMatchObject({state: 'down'});
    expect(await Promise.all([a.start(), b.start()])).toMatchObject([done, done]);
    expect(await inKernel()).toHaveLength(4);
    expect(await a.probe()).toMatchObject({state: 'up', impaired: true});
    await folder.file('nfsd', '  77 nfsd: server (nfsd)\n');
    expect(await a.probe()).not.toHaveProperty('impaired');
    expect(await a.ready()).toMatchObject({word: 'ready'});
    expect(await a.stop()).toMatchObject(done);
    expect([(await a.probe()).state, (await b.probe()).state]).toEqual(['down', 'up']);
    expect(await inKernel()).toEqual(['10.0.2.2\t']);
    expect(await b.stop()).toMatchObject(done);
    expect([await folder.read(ours), await inKernel()]).toEqual(['', []]);
  });

  test('gets another client in the kernel too, also after the kernel has lost it', async () => {
    await share('a', '10.0.0.1(rw)').start();
    const changed = share('a', '10.0.0.2(rw)');
    expect(await changed.probe()).toMatchObject({state: 'unknown', code: 'mismatch'});
    expect(await changed.start()).toMatchObject(done);
    expect(await inKernel()).toEqual(['10.0.0.2\t']);
    await folder.file('var/run/nfs/kernel', '');
    expect(await changed.probe()).toMatchObject({state: 'unknown', detail: naming('kernel')});
    expect(await changed.start()).toMatchObject(done);
    expect(await inKernel()).toEqual(['10.0.0.2\t']);
    await changed.stop();
  });

  test('does not start if mountd rejects a client, also beside everyone', async () => {
    const wrong = share('a', 'no-such-host(rw) *(ro)');
    // Under load the time may end first. That is no success either.
    expect((await wrong.start(2_000)).kind).not.toBe('done');
    expect(await inKernel()).toEqual([]);
    expect(await wrong.stop()).toMatchObject(done);
    expect(await folder.read(ours)).toBe('');
  });

  test('is refused behind a link, and if /etc/exports has it', async () => {
    await symlink('a', join(folder.path, 'link'));
    expect(await share('link', '*(ro)').start()).toMatchObject({untouched: true});
    const a = share('a', '10.0.0.1(ro)');
    await folder.file('etc/exports', `${a.path} 10.0.0.1\n`);
    daemon.kill('SIGHUP');
    await expect.poll(() => folder.read('var/run/nfs/list'), {timeout: 60_000}).toContain(a.path);
    expect(await a.start()).toMatchObject({untouched: true, detail: naming('/etc/exports')});
    expect(await a.probe()).toMatchObject({state: 'unknown', code: 'mismatch'});
    await folder.file('etc/exports', '');
    expect(await a.stop()).toMatchObject(done);
  });

  test('outlives mountd, so its stop starts a new one', async () => {
    const a = share('a', '10.0.0.1(rw)');
    await a.start();
    await endMountd();
    expect(await a.probe()).toMatchObject({state: 'up', impaired: true});
    expect(await a.ready()).toMatchObject({word: 'not-ready', remedy: naming('mountd_flags')});
    expect(await share('b', '*(ro)').start()).toMatchObject({untouched: true});
    const stopping = a.stop();
    await expect.poll(() => folder.read('called'), {timeout: 60_000}).toBe('mountd onestart\n');
    await startMountd();
    expect(await stopping).toMatchObject(done);
    expect(await inKernel()).toEqual([]);
  });

  test.each([
    ['/usr/sbin/mountd -r -S', naming(`/${ours}`)],
    [`/usr/sbin/mountd -R /${ours}`, naming('nfsv4_server_only')],
    [`vi /${ours}`, naming('mountd')],
  ])('can not use the process %s', async (command, fault) => {
    const query = async () => ({stdout: `${daemon.pid} ${command}\n`, fault: ''});
    expect(await readDaemons(query, folder.path)).toMatchObject({fault});
  });
});
