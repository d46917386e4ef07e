/** Tasks and transfers in a real worker process, which is killed or hangs. */

import {existsSync, readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {afterEach, beforeEach, expect, test, vi} from 'vitest';
import {nodeName} from '../../src/base/common/ids.ts';
import {ActionRecords} from '../../src/base/host/action-records.ts';
import {foundIn, readActionLines} from '../../src/base/host/action-lines.ts';
import {killAll, send} from '../../src/base/host/process-set.ts';
import * as helpers from '../../src/base/host/start-helper.ts';
import {system} from '../../src/base/os/system.ts';
import {createRsyncDriver} from '../../src/drivers/copy/rsync/driver.ts';
import type {DriverHost} from '../../src/drivers/kit/call.ts';
import {ResourceGroups} from '../../src/drivers/kit/resource-groups.ts';
import {createTaskDriver} from '../../src/drivers/task/driver.ts';
import {seize} from '../cluster/kit/seize.ts';
import {accept, twoLinks} from '../config/support.ts';
import {eventually, until} from '../eventually.ts';
import {createRegistry} from './all-drivers.ts';
import {makeFolder, type Folder} from './scripts.ts';

let folder: Folder;
let records: ActionRecords;
let host: DriverHost;
let workers: helpers.Helper[];

const at = (name: string): string => join(folder.path, name);
const worker = (): number => workers.at(-1)!.pid!;
const isAlive = (pid: number): boolean =>
  (system.processes.atOnce.factsOf(pid)?.state ?? 'Z') !== 'Z';

beforeEach(async () => {
  folder = await makeFolder();
  ({records} = await ActionRecords.open(at('actions'), 'boot'));
  // One child has no marks, and the other has left the process group.
  const script = `#!/bin/sh
env -i sleep 60 & bare=$!
setsid sleep 60 &
echo $PPID $$ $bare $! > ${at('new')} && mv ${at('new')} ${at('pids')}
wait
`;
  writeFileSync(at('writer'), script, {mode: 0o755});
  const node = {node: nodeName('node1'), environment: {HA_RUN: folder.path}};
  const groups = ResourceGroups.of(node)!;
  host = {...node, groups, actions: records, programs: {rsync: at('writer')}};
  workers = [];
  const {startHelper} = helpers;
  vi.spyOn(helpers, 'startHelper').mockImplementation((options) => {
    workers.push(startHelper(options));
    return workers.at(-1)!;
  });
});
afterEach(async () => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  for (const one of workers) one.kill();
  killAll({marks: [`HA_RUN=${folder.path}`], leader: null});
  await records.close();
  await folder.remove();
});

function contextWith(section: string) {
  const text = `[DEFAULT]\nnodes = node1 node2\n[app#1]\nstart = /bin/true\n${section}\n`;
  const {services} = accept({'cluster.conf': twoLinks, 'web.conf': text});
  const service = services.find(({name}) => name === 'web')!;
  const {signal} = new AbortController();
  return {service, epoch: 3, deadlineMs: 50_000, signal, log: () => undefined};
}

function task(command = at('writer')) {
  const onError = `on_error = /bin/touch ${at('told')}`;
  const context = contextWith(`[task#1]\ncommand = ${command}\n${onError}`);
  const resource = context.service.resources.find((one) => one.type === 'task')!;
  const driver = createTaskDriver(host);
  const run = () => driver.run(resource, context);
  return {resource, context, run, stop: () => driver.stop(resource, context)};
}

function transfer(isLast = false) {
  const context = contextWith(
    '[sync#1]\ntype = rsync\nsrc = /srv/a/\ndst = /srv/a\ntarget = nodes',
  );
  const resource = context.service.resources.find((one) => one.type === 'task.rsync')!;
  const driver = createRsyncDriver(host);
  const run = () =>
    driver.within(resource, context, (own) => driver.copy(resource, null, {...own, isLast}));
  return {run, stop: () => driver.stop(resource, context)};
}

async function recorded(): Promise<readonly (number | null)[]> {
  await records.idle();
  const {lines} = await readActionLines(at('actions'));
  return [...lines.values()].flatMap((line) => foundIn(line, 'boot') ?? []).map(({pid}) => pid);
}

/** The parent of the writer, the writer and its children, once it runs and is recorded. */
async function family(): Promise<readonly number[]> {
  await until(() => existsSync(at('pids')));
  const pids = readFileSync(at('pids'), 'utf8').split(' ').map(Number);
  await eventually(async () => expect(await recorded()).toEqual([pids[1]]));
  return pids;
}

test('a killed worker fails its task, leaves nothing running, and is replaced', async () => {
  const one = task();
  const ran = one.run();
  const pids = await family();
  expect(pids[0]).toBe(worker());
  const hasGroups = host.groups!.setsOf(one).length > 0;
  expect(host.groups!.pidsOf(one).includes(pids[1]!)).toBe(hasGroups);
  send(worker(), 'SIGKILL');
  expect(await ran).toMatchObject({kind: 'unknown', code: 'signalled'});
  expect(pids.filter(isAlive)).toEqual([]);
  expect(await recorded()).toEqual([]);
  expect(existsSync(at('told'))).toBe(true);
  for (const _ of [1, 2]) expect(await task('/bin/true').run()).toMatchObject({kind: 'done'});
  expect(workers).toHaveLength(2);
});

test('the guard ends a task without its worker', async () => {
  const {resource, context, run} = task();
  const ran = run();
  const [, ...programs] = await family();
  const killTarget = await createRegistry(host).driverFor(resource).killTarget!(resource, context);
  send(worker(), 'SIGSTOP');
  expect(await seize(killTarget)).toBe('done');
  await expect.poll(() => programs.filter(isAlive)).toEqual([]);
  send(worker(), 'SIGKILL');
  await ran;
});

test('a stop ends a transfer whose worker hangs', async () => {
  vi.useFakeTimers({toFake: ['setInterval', 'clearInterval']});
  const {run, stop} = transfer();
  const ran = run();
  const pids = await family();
  expect(pids[0]).toBe(worker());
  send(worker(), 'SIGSTOP');
  const stopped = stop();
  vi.advanceTimersByTime(4_000);
  expect(await stopped).toMatchObject({kind: 'done', code: 'cancelled'});
  expect(pids.filter(isAlive)).toEqual([]);
  expect(await ran).toMatchObject({kind: 'unknown'});
});

test.each([task, transfer])(
  'nothing stops or runs while a lost run may write (%#)',
  async (make) => {
    const {run, stop} = make();
    const ran = run();
    const pids = await family();
    const blind = vi.spyOn(system.processes, 'list').mockRejectedValue(new Error('EMFILE'));
    send(worker(), 'SIGKILL');
    for (const step of [() => ran, stop, run]) {
      expect(await step()).toMatchObject({kind: 'unknown', lingering: true});
    }
    expect(await recorded()).toEqual([pids[1]]);
    blind.mockRestore();
    expect(await stop()).toMatchObject({kind: 'done'});
    expect(pids.filter(isAlive)).toEqual([]);
  },
);

test('no program begins without a record of the daemon', async () => {
  await records.close();
  expect(await task().run()).toMatchObject({kind: 'failed', code: 'not-run'});
  expect(existsSync(at('pids'))).toBe(false);
});

test('a stop does not wait for a worker that is starting', async () => {
  const {run, stop} = task();
  const ran = run();
  while (workers.length === 0) await new Promise(setImmediate);
  send(worker(), 'SIGSTOP');
  expect(await stop()).toMatchObject({kind: 'done'});
  expect(await ran).toMatchObject({code: 'cancelled', untouched: true});
});

test('workers that keep dying are given up, and the last transfer needs none', async () => {
  for (let count = 0; count < 5; count += 1) {
    const ran = transfer().run();
    while (workers.length === count) await new Promise(setImmediate);
    send(worker(), 'SIGKILL');
    expect((await ran).kind).not.toBe('done');
  }
  expect(await transfer().run()).toMatchObject({kind: 'failed', code: 'not-run'});
  host = {...host, programs: {rsync: '/bin/true'}};
  expect(await transfer(true).run()).toMatchObject({kind: 'done'});
  expect(workers).toHaveLength(5);
});
