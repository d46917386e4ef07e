import {spawn} from 'node:child_process';
import {afterAll, beforeAll, describe, expect, onTestFinished, test} from 'vitest';
import {baseDefaults} from '../../src/config/declare/base.ts';
import type {RcResource} from '../../src/drivers/app/rc/type.ts';
import {createRcDriver} from '../../src/drivers/app/rc/driver.ts';
import {nodeName, resourceId} from '../../src/base/common/ids.ts';
import {createRegistry} from './all-drivers.ts';
import {askReady, contextFor, isRunning, makeFolder, until, type Folder} from './scripts.ts';

let folder: Folder;
beforeAll(async () => {
  folder = await makeFolder();
});
afterAll(() => folder.remove());

const nginx: RcResource = {
  rid: resourceId('rc#1'),
  type: 'app.rc',
  service: 'nginx',
  startMs: 10_000,
  stopMs: 10_000,
  probeMs: 10_000,
  ...baseDefaults,
  place: {file: 'web.conf', line: 1},
};

const driver = async (script: string) =>
  createRcDriver({node: nodeName('node1'), service: await folder.script('service', script)});

describe('a service of rc.d', () => {
  // Outputs as rc.subr and service(8) of FreeBSD 14 have them.
  test.each([
    ['echo "nginx is running as pid 812."', 'up', true],
    ['echo "nginx is not running."; exit 1', 'down', true],
    [
      'echo "nginx does not exist in /etc/rc.d or the local startup directories" >&2; exit 1',
      'unknown',
      true,
    ],
    [
      'echo "/usr/local/etc/rc.d/nginx: unknown directive \'status\'." >&2; exit 1',
      'unknown',
      false,
    ],
    ['kill -9 $$', 'unknown', true],
    ['exit 77', 'unknown', true],
  ])('whose status says: %s', async (script, state, verifiable) => {
    const own = await driver(script);
    expect(await own.probe(nginx, contextFor(nginx))).toMatchObject({state, verifiable});
  });

  test.each([
    ['echo "nginx is not running."; exit 1', 'ready'],
    ['echo "nginx does not exist in /etc/rc.d or the local" >&2; exit 1', 'not-ready'],
  ])('is ready only if its script is there: %s', async (script, word) => {
    expect((await askReady(await driver(script), nginx)).word).toBe(word);
  });

  test.each([
    ['nginx not running? (check /var/run/nginx.pid).', 'done'],
    ['nginx does not answer', 'failed'],
  ])('whose stop fails with "%s" is %s', async (said, kind) => {
    const own = await driver(`echo '${said}'; exit 1`);
    expect((await own.stop(nginx, contextFor(nginx))).kind).toBe(kind);
  });

  test('is called with the verbs that do not ask rc.conf', async () => {
    const own = await driver(`echo "$*" >>${folder.path}/said; [ "$2" != onestop ]`);
    expect((await own.start(nginx, contextFor(nginx))).kind).toBe('done');
    expect((await own.stop(nginx, contextFor(nginx))).kind).toBe('failed');
    await own.probe(nginx, contextFor(nginx));
    expect(await folder.read('said')).toBe('nginx onestart\nnginx onestop\nnginx onestatus\n');
    expect(own.label(nginx)).toBe('nginx');
    expect(own.describe(nginx, 'start')).toEqual(['service nginx onestart']);
  });

  test('that hangs is ended with its children, and no other process', async () => {
    const start = (command: string): number => {
      const pid = spawn('/bin/sh', ['-c', command], {
        env: {},
        stdio: 'ignore',
        detached: true,
      }).pid!;
      onTestFinished(async () => {
        if (await isRunning(pid)) process.kill(-pid, 'SIGKILL');
      });
      return pid;
    };
    const server = start(`sleep 100 & echo $! >${folder.path}/child; wait`);
    const other = start('exec sleep 100');
    await until('it has a child', async () => (await folder.read('child')).endsWith('\n'));
    process.kill(server, 'SIGSTOP');
    const service = await folder.script('service', `echo "nginx is running as pid ${server}."`);
    const environment = {HA_RUN: `${folder.path}/run`, HA_STATE: folder.path};
    const own = createRegistry({node: nodeName('node1'), service, environment}).driverFor(nginx);

    expect((await own.clear!(nginx, contextFor(nginx), 100)).kind).toBe('done');
    const pids = [server, Number(await folder.read('child')), other];
    expect(await Promise.all(pids.map(isRunning))).toEqual([false, false, true]);
  });
});
