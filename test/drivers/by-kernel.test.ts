/** Programs that die, hang or give no clear answer: real scripts and processes. */

import {once} from 'node:events';
import {existsSync, readFileSync} from 'node:fs';
import {createServer, type AddressInfo} from 'node:net';
import {afterEach, beforeEach, describe, expect, onTestFinished, test} from 'vitest';
import {nodeName} from '../../src/base/common/ids.ts';
import {findTracking} from '../../src/base/host/cgroup-place.ts';
import type {ResourceConfig} from '../../src/config/types.ts';
import {HeldProcesses} from '../../src/drivers/kit/held-processes.ts';
import {urlCode} from '../../src/drivers/url/lazy.ts';
import {createRegistry} from './all-drivers.ts';
import {appResource, contextFor, isRunning, makeFolder, until, type Folder} from './scripts.ts';

await urlCode.load();
let folder: Folder;

beforeEach(async () => {
  folder = await makeFolder();
});
afterEach(async () => {
  if (existsSync(path('pid')) && (await isRunning(pid()))) process.kill(pid(), 'SIGKILL');
  await folder.remove();
});

const path = (name: string): string => `${folder.path}/${name}`;
const pid = (): number => Number(readFileSync(path('pid')));

/**
 * A server that ignores SIGTERM. Its check gives no clear answer once the file `muddled` exists.
 */
async function started(more: Partial<ResourceConfig> = {}) {
  const script = (name: string, text: string) => folder.script(name, `cd ${folder.path}\n${text}`);
  const start = await script('start', `trap '' TERM; sleep 1000 >/dev/null 2>&1 & echo $! >pid`);
  const runs = `grep -qs '^State:.[^Z]' /proc/$(cat pid)/status`;
  const stop = await script('stop', `${runs} && echo running >>stops || echo ended >>stops`);
  const check = await script('check', `[ ! -e muddled ] || exit 4; ${runs} || exit 3`);
  const one = {
    ...appResource({start: [start], stop: [stop], check: [check]}),
    ...more,
  } as ResourceConfig;
  const told: string[] = [];
  const held = new HeldProcesses((_, rid) => told.push(rid));
  const environment = {HA_RUN: path('run'), HA_STATE: folder.path};
  const registry = createRegistry({node: nodeName('node1'), environment, held});
  onTestFinished(() => registry.close());
  const driver = registry.driverFor(one);
  const probe = () => driver.probe(one, contextFor(one));
  await driver.start(one, contextFor(one));
  await until('its process is known', async () => {
    await probe();
    return (await driver.killTarget!(one, contextFor(one))).mains !== undefined;
  });
  await probe();
  return {told, probe, stop: (hangs: boolean) => driver.stop(one, {...contextFor(one), hangs})};
}

describe.skipIf(findTracking().way === 'marks')('a program whose process is held', () => {
  test('is missed without a probe when it dies', async () => {
    const {told} = await started();
    process.kill(pid(), 'SIGKILL');
    await until('its end is told', () => told.length > 0);
    expect(told).toEqual(['app#1']);
  });

  test('has failed if its check is unclear and the process has ended, and not before', async () => {
    const {probe} = await started();
    await folder.file('muddled', '', 0o600);
    expect(await probe()).toMatchObject({state: 'unknown'});
    expect((await probe()).broken).toBeUndefined();
    process.kill(pid(), 'SIGKILL');
    await until('it has ended', async () => !(await isRunning(pid())));
    expect(await probe()).toMatchObject({state: 'unknown', broken: true});
  });

  test('has failed if its check is unclear and its URL refuses, and not before', async () => {
    const server = createServer((socket) => socket.on('error', () => undefined).end());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const checkUrl = `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const {probe} = await started({checkUrl});
    await folder.file('muddled', '', 0o600);
    expect(await probe()).toMatchObject({state: 'unknown'});
    expect((await probe()).broken).toBeUndefined();
    await once(server.close(), 'close');
    expect(await probe()).toMatchObject({state: 'unknown', broken: true});
  });

  test.each([
    [true, 'ended'],
    [false, 'running'],
  ])('meets its stop command, if it hangs is %s: %s', async (hangs, state) => {
    const {stop} = await started();
    await stop(hangs);
    expect(await folder.read('stops')).toBe(`${state}\n`);
  });
});
