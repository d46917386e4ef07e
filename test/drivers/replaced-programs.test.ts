/** A program that a package has replaced while it runs. */

import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {copyFile, rename, rm} from 'node:fs/promises';
import {expect, onTestFinished, test, vi} from 'vitest';
import {HeldProcesses} from '../../src/drivers/kit/held-processes.ts';
import {ReplacedPrograms} from '../../src/drivers/layers/replaced-programs.ts';
import {system} from '../../src/base/os/system.ts';
import type {Driver} from '../../src/failover/types.ts';
import {naming} from '../naming.ts';
import {appResource, contextFor, makeFolder, until} from './scripts.ts';

async function running() {
  const folder = await makeFolder();
  const path = `${folder.path}/my server`;
  await copyFile('/bin/sh', path);
  const child = spawn(path, ['-c', 'echo; read line'], {argv0: 'sh'});
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await folder.remove();
  });
  await once(child.stdout, 'data');
  const upgrade = async () => {
    await copyFile('/bin/sh', `${path}.new`);
    await rename(`${path}.new`, path);
  };
  return {path, pid: child.pid!, upgrade};
}

test('a program counts as replaced only if another one has its path', async () => {
  const {path, pid, upgrade} = await running();
  expect(await system.processes.replacedIn(pid)).toEqual([]);
  await upgrade();
  expect(await system.processes.replacedIn(pid)).toEqual([path]);
  await rm(path);
  expect(await system.processes.replacedIn(pid)).toEqual([]);
});

test('its probe asks for a restart, until it was started again', async () => {
  const {path, pid, upgrade} = await running();
  const one = appResource({});
  const plain = {
    probe: () => Promise.resolve({state: 'up', verifiable: true, detail: ''}),
    start: () => Promise.resolve({kind: 'done', detail: '', durationMs: 0}),
    killTarget: () => Promise.resolve({processes: [{marks: [], leader: {pid}}]}),
  } as unknown as Driver;
  let checks = 0;
  const driver = new ReplacedPrograms(new HeldProcesses(() => (checks += 1))).watch(plain);
  const pending = async () => (await driver.probe(one, contextFor(one))).pendingRestart;
  await upgrade();
  expect(await pending()).toBeUndefined();
  const clock = vi.spyOn(performance, 'now').mockReturnValueOnce(performance.now() + 30_000);
  onTestFinished(() => clock.mockRestore());
  await pending();
  await until('a check is asked for', () => checks === 1);
  expect(await pending()).toEqual(naming(path));
  await driver.start(one, contextFor(one));
  expect(await pending()).toBeUndefined();
});
