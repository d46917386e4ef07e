/** Tasks of two daemons: they run where the service runs, and end with it. */

import {existsSync, readFileSync, readdirSync, rmSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {nodeName, resourceId, serviceName} from '../../../src/base/common/ids.ts';
import {system} from '../../../src/base/os/system.ts';
import {metricsText} from '../../../src/operator/status/metrics.ts';
import {eventually} from '../../eventually.ts';
import {patient, Site, type TestDaemon} from '../harness.ts';
import type {TaskView} from '../../../src/base/common/schedule/types.ts';
import {naming} from '../../naming.ts';

const app = serviceName('app');
let site: Site;
let node1: TestDaemon;
let node2: TestDaemon;

function lines(name: string): readonly string[] {
  const path = join(site.path, name);
  return existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n') : [];
}

/** The application says when it stops; the tasks say who runs them. */
function serviceConf(): string {
  const say = (text: string): string => `/bin/sh -c 'echo ${text} >> ${site.path}/said'`;
  const end = `trap "echo ended >> ${site.path}/said; exit" TERM`;
  const wait = `while [ -d ${site.path} ]; do sleep 0.1; done`;
  const parent = `echo $PPID > ${site.path}/parent`;
  const long = `${end}; ${parent}; echo begun >> ${site.path}/said; ${wait}`;
  return `[DEFAULT]
nodes = node1 node2
orchestrate = no

[app#1]
start = /bin/sh -c 'touch ${site.path}/up.$HA_NODE'
stop = /bin/sh -c 'rm -f ${site.path}/up.$HA_NODE; echo stopped >> ${site.path}/said'
check = /bin/sh -c 'test -f ${site.path}/up.$HA_NODE'

[task#1]
command = ${say('once by $HA_NODE')}
schedule = *

[task#2]
command = /bin/sh -c '${long}'
`;
}

async function taskOf(daemon: TestDaemon, rid: string): Promise<TaskView> {
  return (await daemon.view()).tasks!.find((one) => one.rid === rid)!;
}

beforeEach(async () => {
  site = await Site.create(patient);
  site.writeConf('app.conf', serviceConf());
  [node1, node2] = await Promise.all([site.daemon('node1').up(), site.daemon('node2').up()]);
  await node1.sees('node2', 'alive');
  await node2.sees('node1', 'alive');
  await node1.reaches('app', 'STOPPED', 'node2');
  await node1.command({verb: 'start', service: app}, nodeName('node1'));
  await node1.reaches('app', 'STARTED');
}, 60_000);
afterEach(async () => {
  await site.remove();
});

describe('a task', {timeout: 90_000}, () => {
  test('runs where its service runs, and not again after the service moved', async () => {
    await eventually(() => expect(lines('said')).toEqual(['once by node1']));
    await eventually(async () => expect((await taskOf(node2, 'task#1')).last?.ok).toBe(true));
    expect((await taskOf(node2, 'task#1')).nextMs).toBeNull();
    await node1.command({verb: 'switch', service: app, to: nodeName('node2')});
    await node2.reaches('app', 'STARTED');
    await eventually(async () => expect((await taskOf(node2, 'task#1')).nextMs).not.toBeNull());
    const {last, nextMs} = await taskOf(node2, 'task#1');
    expect(nextMs! - last!.begunMs).toBeGreaterThanOrEqual(86_400_000);
    expect(lines('said')).toEqual(['once by node1', 'stopped']);
  });

  test('is run by order from any node, and ended before anything else is stopped', async () => {
    await eventually(() => expect(lines('said')).toEqual(['once by node1']));
    const request = {op: 'run-task', service: app, rid: resourceId('task#2')} as const;
    const about = {...request, node: null, actor: 'test'} as const;
    const dry = await node2.ask({...about, dryRun: true});
    expect(dry).toMatchObject({exit: 0, text: expect.stringMatching(/^would run on node1: \//)});
    const ran = node2.ask(about);
    await eventually(() => expect(lines('said')).toContain('begun'));
    const again = await node1.ask({...request, node: null, actor: 'test'});
    expect(again).toMatchObject({exit: 109, text: naming('task#2', 'app')});
    expect((await node1.command({verb: 'stop', service: app})).exit).toBe(0);
    expect(lines('said').slice(-3)).toEqual(['begun', 'ended', 'stopped']);
    expect((await ran).exit).toBe(1);
    const stopped = await node1.ask({...request, node: null, actor: 'test'});
    expect(stopped).toMatchObject({exit: 1, text: naming('app', 'node1')});
  });

  test('that outlived its daemon is ended by the next one, and its service goes on', async () => {
    const request = {op: 'run-task', service: app, rid: resourceId('task#2')} as const;
    const ran = node1.ask({...request, node: null, actor: 'test'}).catch(() => null);
    const folder = join(node1.place.state, 'actions');
    const entries = (): string =>
      readdirSync(folder)
        .map((name) => readFileSync(join(folder, name), 'utf8'))
        .join('');
    await eventually(() => expect(lines('said')).toContain('begun'));
    await eventually(() => expect(entries()).toMatch(/"rid":"task#2"[^]*"started":\d+/));
    const worker = Number(lines('parent')[0]);
    const {atOnce} = system.processes;
    expect(atOnce.factsOf(worker)?.parent).toBe(node1.pid);
    await node1.kill();
    await ran;
    await eventually(() => expect(atOnce.factsOf(worker)?.state ?? 'Z').toBe('Z'));
    await node1.up();
    await node1.reaches('app', 'STARTED');
    await node1.says('terminated run of task#2, which the previous daemon had left running');
    const [, id] = /"id":"([^"]+)"[^\n]*"rid":"task#2"/.exec(entries()) ?? [];
    await eventually(() => {
      // An entry that is over is said to be, or is gone with its file.
      const left = entries();
      expect(left === '' || left.includes(`{"id":"${id}","ended":true}`)).toBe(true);
    });
    expect(lines('said')).not.toContain('stopped');
  });

  test('that nobody waits for has begun when the answer comes', async () => {
    const request = {op: 'run-task', service: app, rid: resourceId('task#2')} as const;
    const about = {...request, node: null, actor: 'test', wait: false} as const;
    const text = 'task#2 of app has started and continues in the background';
    expect(await node2.ask(about)).toMatchObject({exit: 75, text});
    await eventually(() => expect(lines('said')).toContain('begun'));
    expect((await node2.ask(about)).exit).toBe(109);
  });

  test('that does not exist is named, with those that do', async () => {
    const request = {op: 'run-task', service: app, rid: resourceId('task#9')} as const;
    expect(await node1.ask({...request, node: null, actor: 'test'})).toMatchObject({
      exit: 5,
      text: 'no task task#9 in app (its tasks: task#1, task#2)',
    });
  });

  test('is not marked as run by whoever may speak to the socket', async () => {
    const run = {begunMs: 1, endedMs: 2, ok: true, detail: ''};
    const about = {op: 'task-ran', service: app, rid: resourceId('task#1'), run} as const;
    const told = await node1.ask({...about, node: null, actor: 'test'});
    expect(told.exit).toBe(77);
  });
});

test('a task with max_age alarms on all nodes, also after a move', {timeout: 90_000}, async () => {
  const backup = `[task#backup]\ncommand = /usr/bin/test -e ${site.path}/room\nmax_age = 1h\n`;
  const [rid, both] = [resourceId('task#backup'), [node1, node2]];
  const apply = async (text: string): Promise<void> => {
    site.writeConf('app.conf', serviceConf() + text);
    for (const daemon of both) await daemon.ask({op: 'reload', node: null, actor: 'test'});
    for (const daemon of both)
      await eventually(async () => expect(await taskOf(daemon, rid)).toBeDefined());
  };
  const run = () => node1.ask({op: 'run-task', node: null, actor: 'test', service: app, rid});
  const alarms = async (daemon: TestDaemon) =>
    (await daemon.view()).alarms.filter(({code}) => code === 'IMPAIRED').map(({text}) => text);
  const untilAll = (wanted: unknown[]) =>
    eventually(async () => expect(await Promise.all(both.map(alarms))).toEqual([wanted, wanted]));
  await apply(backup);
  expect(await alarms(node1)).toEqual([]);
  await run();
  await untilAll([naming(rid)]);
  writeFileSync(`${site.path}/room`, '');
  await run();
  await untilAll([]);
  const {begunMs} = (await taskOf(node1, rid)).last!;

  // A failure is an alarm at once, and does not hide the age of the last backup.
  rmSync(`${site.path}/room`);
  await run();
  await node1.command({verb: 'switch', service: app, to: null});
  await node2.reaches('app', 'STARTED');
  const view = await node2.view();
  const age = (Date.parse(view.at) - begunMs) / 1_000;
  expect(metricsText(view)).toContain(`success_age_seconds{service="app",rid="${rid}"} ${age}\n`);
  const since = `${new Date(begunMs).toISOString().slice(0, 16)}Z`;
  await untilAll([naming(rid, since, 'exit code 1')]);
  writeFileSync(`${site.path}/room`, '');
  await node2.ask({op: 'run-task', node: null, actor: 'test', service: app, rid});
  await untilAll([]);
  await eventually(async () => {
    expect(Date.now() - (await taskOf(node2, rid)).last!.begunMs).toBeGreaterThan(1_000);
  });
  await apply(backup.replace('1h', '1s'));
  await untilAll([naming(rid, 'max_age 1s')]);
});

test('a scheduled task alarms from a failure until a run has succeeded', async () => {
  const script = `test -e ${site.path}/room && until test -e ${site.path}/end; do sleep 0.1; done`;
  const backup = `[task#backup]\ncommand = /bin/sh -c '${script}'\nschedule = @1s\n`;
  site.writeConf('app.conf', serviceConf() + backup);
  for (const daemon of [node1, node2]) await daemon.ask({op: 'reload', node: null, actor: 'test'});
  const alarms = async () => (await node1.view()).alarms.filter(({code}) => code === 'IMPAIRED');
  const raised = [{service: app, text: naming('task#backup', 'exit code 1')}];
  await eventually(async () => expect(await alarms()).toMatchObject(raised));

  writeFileSync(`${site.path}/room`, '');
  const roomMs = Date.now();
  await eventually(async () => {
    const {last} = await taskOf(node1, 'task#backup');
    expect(last!.begunMs).toBeGreaterThan(roomMs);
  });
  expect(await alarms()).toMatchObject(raised);
  writeFileSync(`${site.path}/end`, '');
  await eventually(async () => expect(await alarms()).toEqual([]));
});
