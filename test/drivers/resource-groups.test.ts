/** Real scripts in real cgroups, through the runner, and the same without cgroups. */

import {execFileSync, spawn} from 'node:child_process';
import {existsSync, readFileSync, rmSync} from 'node:fs';
import {writeFile} from 'node:fs/promises';
import {dirname} from 'node:path';
import {afterEach, beforeEach, describe, expect, onTestFinished, test, vi} from 'vitest';
import {leasedResources} from '../../src/config/times/guard.ts';
import type {TaskResource} from '../../src/drivers/task/type.ts';
import type {ResourceConfig} from '../../src/config/types.ts';
import {BootFolder} from '../../src/base/host/boot-folder.ts';
import {findBase, findTracking} from '../../src/base/host/cgroup-place.ts';
import {killAll, membersOf} from '../../src/base/host/process-set.ts';
import {system} from '../../src/base/os/system.ts';
import {createRegistry} from './all-drivers.ts';
import {keyOf} from '../../src/drivers/kit/resource-groups.ts';
import {createRunner} from '../../src/failover/io/runner.ts';
import type {ActionPlan, PlanOutcome} from '../../src/failover/types.ts';
import type {KillTarget} from '../../src/base/common/kill-target.ts';
import {nodeName, resourceId} from '../../src/base/common/ids.ts';
import {freeze, holds} from '../../src/guard/io/last-steps.ts';
import {naming} from '../naming.ts';
import {appResource, contextFor, isRunning, makeFolder, serviceOf, until} from './scripts.ts';
import type {Folder} from './scripts.ts';
import {asDaemon} from '../../src/base/common/run-as.ts';

const node = nodeName('node1');
const hasCgroups = findTracking().way !== 'marks';
const freezer = '/sys/fs/cgroup/freezer';

let folder: Folder;
let lines: string[];

beforeEach(async () => {
  folder = await makeFolder();
  lines = [];
});
afterEach(async () => {
  for (const pid of await pids()) if (await isRunning(pid)) process.kill(pid, 'SIGKILL');
  await folder.remove();
});

const environment = (run = 'run') => ({HA_RUN: `${folder.path}/${run}`, HA_STATE: folder.path});
/** As each new daemon has one. */
const registry = (run?: string) => createRegistry({node, environment: environment(run)});
const pids = async () => (await folder.read('pids')).split('\n').filter(Boolean).map(Number);
const living = async () =>
  (await Promise.all((await pids()).map(isRunning))).filter(Boolean).length;

/** Leaves a process that has no marks, no parent and a session of its own. */
const hide = 'env -i setsid sleep 1000 >&- 2>&- & echo $! >>pids';
const plain = 'sleep 1000 >&- 2>&- & echo $! >>pids';

async function app(start: string, stop = 'rm -f up', changes = {}): Promise<ResourceConfig> {
  const command = async (name: string, text: string) => [
    await folder.script(name, `cd ${folder.path}\n${text}`),
  ];
  return appResource({
    start: await command('start', `touch up\n${start}`),
    stop: await command('stop', stop),
    check: await command('check', 'cat /proc/self/cgroup >probed; test -e up'),
    ...changes,
  });
}

/** Its main process has a name that no other process has, and a child. */
async function withChild(): Promise<ResourceConfig> {
  const main = await folder.script(`main-${process.pid}`, `${plain}; wait`);
  return app(`${main} >&- 2>&- & echo $! >main`);
}

/** Carries out a start or stop as a daemon that has just been started. */
function act(one: ResourceConfig, kind: 'start' | 'stop', {run = 'run', owesStop = false} = {}) {
  const service = serviceOf([one]);
  const deadlineMs = kind === 'start' ? one.startMs : one.stopMs;
  const limits = {deadlineMs, probeMs: one.probeMs, stage: 0, requires: []};
  const step = {rid: one.rid, action: kind, optional: false, standby: false, owesStop, ...limits};
  const whole = {whole: true, within: false, others: [], budgetMs: 60_000};
  const plan: ActionPlan = {
    id: kind,
    service: service.name,
    kind,
    epoch: 1,
    steps: [step],
    ...whole,
  };
  return new Promise<PlanOutcome>((resolve) => {
    createRunner({
      driverFor: registry(run).driverFor,
      onProgress: () => undefined,
      onLog: ({line}) => lines.push(line),
      onResult: (_, outcome) => resolve(outcome),
    }).run(plan, service);
  });
}

async function killTargetOf(one: ResourceConfig): Promise<KillTarget | undefined> {
  return registry().driverFor(one).killTarget?.(one, contextFor(one));
}

/** A probe does not wait until the main processes that it has found are saved. */
const untilMainsAreSaved = (one: ResourceConfig) =>
  until('the next daemon knows them', async () => (await killTargetOf(one))?.mains !== undefined);

const members = (killTarget?: KillTarget) =>
  (killTarget?.processes ?? []).flatMap((set) => membersOf(set));
const groupOf = (killTarget?: KillTarget) =>
  (killTarget!.processes![0] as {readonly group: string}).group;

/** Starts a process as a daemon without cgroups does. */
async function startOutside(): Promise<void> {
  const marks = {HA_SERVICE: 'web', HA_RESOURCE: 'app#1', HA_NODE: node, HA_ACTION: 'start'};
  const env = {...marks, ...environment()};
  const {pid} = spawn('/bin/sleep', ['1000'], {env, stdio: 'ignore', detached: true});
  await folder.file('pids', `${pid}\n`);
  await folder.file('up', '');
}

describe.skipIf(!hasCgroups)('a script in its cgroup', () => {
  test('leaves no process and no group after its stop, and logs what was left', async () => {
    const one = await app(hide);
    expect((await act(one, 'start')).kind).toBe('done');
    const group = groupOf(await killTargetOf(one));
    expect(await folder.read('probed')).toBe(readFileSync('/proc/self/cgroup', 'utf8'));
    expect(await living()).toBe(1);
    const [pid] = await pids();
    await until('it is sleep', () => readFileSync(`/proc/${pid}/comm`, 'utf8') === 'sleep\n');
    expect((await act(one, 'stop')).kind).toBe('done');
    expect(await living()).toBe(0);
    expect(lines.join('\n')).toEqual(naming(`${pid} (sleep)`));
    await until('the groups are gone', () => !existsSync(dirname(dirname(group))));
  });

  test.each([
    ['ignores SIGTERM', `trap '' TERM; ${hide}`, 'rm up'],
    ['is down before the stop', hide, 'exit 1'],
    ['has a stop that fails, but takes it down', hide, 'rm up; exit 1'],
  ])('is ended if it %s', async (what, start, stop) => {
    const one = await app(start, stop, {stopMs: 8_000});
    await act(one, 'start');
    if (what.includes('before')) rmSync(`${folder.path}/up`);
    expect((await act(one, 'stop')).kind).toBe('done');
    expect([(await pids()).length, await living()]).toEqual([1, 0]);
  });

  test('is ended if its stop reports success and does nothing', async () => {
    const check = [
      '/bin/sh',
      '-c',
      `grep -qs '^State:.S' /proc/$(cat ${folder.path}/pids)/status || exit 3`,
    ];
    const one = await app(hide, 'true', {stopMs: 8_000, check});
    await act(one, 'start');
    expect((await act(one, 'stop')).kind).toBe('done');
    expect([(await pids()).length, await living()]).toEqual([1, 0]);
  });

  test('is ended if its stop fails, which counts only if the check then agrees', async () => {
    const one = await app(hide, 'exit 1');
    await act(one, 'start');
    expect((await act(one, 'stop')).kind).toBe('failed');
    expect(await living()).toBe(0);
  });

  test('leaves nothing after a failed start', async () => {
    expect(await act(await app(`${hide}; exit 1`), 'start')).toMatchObject({clean: true});
    expect([(await pids()).length, await living()]).toEqual([1, 0]);
  });

  test('is emptied before a repair', async () => {
    const one = await app(hide);
    await act(one, 'start');
    execFileSync('rm', [`${folder.path}/up`]);
    expect((await act(one, 'start', {owesStop: true})).kind).toBe('done');
    expect(await Promise.all((await pids()).map(isRunning))).toEqual([false, true]);
  });

  test('keeps what its stop command starts', async () => {
    const one = await app('true', `${plain}; rm up`);
    await act(one, 'start');
    expect((await act(one, 'stop')).kind).toBe('done');
    expect(await living()).toBe(1);
  });

  test('keeps everything with leftovers = keep, and gives the guard no kill target', async () => {
    const one = await app(hide, 'rm up', {leftovers: 'keep'});
    await act(one, 'start');
    expect(await killTargetOf(one)).toBeUndefined();
    expect((await act(one, 'stop')).kind).toBe('done');
    expect(await living()).toBe(1);
  });

  test('is not touched by a node with another run directory', async () => {
    const one = await app(plain);
    await act(one, 'start');
    expect((await act(one, 'stop', {run: 'other'})).kind).toBe('done');
    expect(await living()).toBe(1);
  });

  test('whose interpreter is missing has changed nothing', async () => {
    const one = appResource({start: [await folder.file('bad', '#!/no/such\n', 0o755)]});
    const outcome = await registry().driverFor(one).start(one, contextFor(one));
    expect(outcome).toMatchObject({kind: 'failed', code: 'not-run', untouched: true});
  });

  test('is found from another cgroup by the record in the run directory', async () => {
    const one = await app(hide);
    await act(one, 'start');
    const base = dirname(dirname(groupOf(await killTargetOf(one))));
    // Without the record, another state directory would give another place.
    expect(findBase({node, run: environment().HA_RUN, state: '/'})).toBe(base);
    expect(findBase({node: 'node2', run: environment().HA_RUN, state: folder.path})).not.toBe(base);
  });

  test('does not end a daemon that it has started', async () => {
    const module = new URL('../../src/base/host/cgroups.ts', import.meta.url).href;
    const places = {node, run: environment().HA_RUN, state: folder.path};
    await folder.file(
      'daemon.mjs',
      `import {Cgroups} from '${module}';
      console.log(new Cgroups(${JSON.stringify(places)}) && process.pid);
      setTimeout(() => {}, 60_000);`,
    );
    const one = await app(`${process.execPath} daemon.mjs >pids 2>&1 &`);
    const driver = registry().driverFor(one);
    await driver.start(one, contextFor(one));
    await until('the daemon runs', async () => (await living()) === 1);
    expect((await driver.clear!(one, contextFor(one), 0)).kind).toBe('done');
    expect(await living()).toBe(1);
  });

  test('is not whole once one of its main processes is gone', async () => {
    const one = await app(`${plain}; ${plain}`);
    await act(one, 'start');
    await untilMainsAreSaved(one);
    expect((await killTargetOf(one))?.isWhole).toBe(true);
    process.kill((await pids())[0]!, 'SIGKILL');
    await until(
      'the kill target is not whole',
      async () => (await killTargetOf(one))?.isWhole === false,
    );
    expect(await living()).toBe(1);
    await act(one, 'stop');
  });

  test('is not held by an orphan of its main process, also without a daemon', async () => {
    const one = await withChild();
    const driver = registry().driverFor(one);
    await driver.start(one, contextFor(one));
    await until('the child runs', async () => (await living()) === 1);
    await driver.probe(one, contextFor(one));
    await untilMainsAreSaved(one);
    const killTarget = (await killTargetOf(one))!;
    const pid = Number(await folder.read('main'));
    expect([killTarget.mains, holds(killTarget)]).toMatchObject([[{pid}], true]);
    expect(holds({...killTarget, mains: [{pid, started: 1}]})).toBe(false);
    process.kill(pid, 'SIGKILL');
    await until('the guard finds that', () => !holds(killTarget));
    expect([(await killTargetOf(one))?.isWhole, await living()]).toEqual([false, 1]);
    await act(one, 'stop');
  });

  test('follows a main process that has left its work to a child', async () => {
    const one = await withChild();
    const driver = registry().driverFor(one);
    await driver.start(one, contextFor(one));
    await until('the child runs', async () => (await living()) === 1);
    // The second probe ends while the look at the processes after the first is still under way.
    const slow = Promise.withResolvers<null>();
    const words = vi.spyOn(system.processes, 'wordsOf').mockReturnValueOnce(slow.promise);
    onTestFinished(() => words.mockRestore());
    await driver.probe(one, contextFor(one));
    await until('it reads the arguments', () => words.mock.calls.length > 0);
    process.kill(Number(await folder.read('main')), 'SIGKILL');
    const killTarget = () => driver.killTarget!(one, contextFor(one));
    await until('it is not whole', async () => !(await killTarget()).isWhole);
    await driver.probe(one, contextFor(one));
    slow.resolve(null);
    await until('it is whole again', async () => (await killTarget()).isWhole);
    expect((await killTarget()).mains).toMatchObject([{pid: (await pids())[0]}]);
    await act(one, 'stop');
  });

  test.each(['start', 'stop'] as const)('that was left frozen is killed by a %s', async (verb) => {
    const one = await app(`sh -c 'trap "touch ran" TERM; sleep 1000' >&- 2>&- & echo $! >>pids`);
    await act(one, 'start');
    const killTarget = (await killTargetOf(one))!;
    const [pid] = await pids();
    const unfrozen = freeze(killTarget);
    await until('it is frozen', () => unfrozen() === null);
    rmSync(`${folder.path}/probed`);
    const driver = registry().driverFor(one);
    const seen = await driver.probe(one, contextFor(one));
    expect([killTarget.suspend, seen.state, unfrozen()]).toEqual(['freeze', 'unknown', null]);
    expect((await driver[verb](one, contextFor(one))).kind).toBe('done');
    expect(await isRunning(pid!)).toBe(false);
    expect(['probed', 'ran'].filter((name) => existsSync(`${folder.path}/${name}`))).toEqual([]);
    await act(one, 'stop');
  });

  test.each([
    ['is found again', 1, true],
    ['is not told from its twin', 2, false],
  ])('that somebody else has restarted %s', async (_, count, isFound) => {
    const server = `${await folder.script('server', 'sleep 60 & wait')} >&- 2>&- & echo $! >>pids`;
    const one = await app(server);
    const driver = registry().driverFor(one);
    const killTargetAfterProbe = async (): Promise<KillTarget> => {
      await driver.probe(one, contextFor(one));
      return driver.killTarget!(one, contextFor(one));
    };
    await driver.start(one, contextFor(one));
    await until('it has a child', async () => members(await killTargetAfterProbe()).length === 2);
    for (let round = 0; round < 3; round += 1) await killTargetAfterProbe();
    const set = {group: groupOf(await killTargetAfterProbe())};
    killAll(set);
    await until('it has ended', () => membersOf(set).length === 0);
    const byHand = `${server}; `.repeat(count);
    execFileSync('sh', ['-c', byHand], {cwd: folder.path, stdio: 'ignore'});
    onTestFinished(() => killAll(set));
    if (isFound) await until('it is whole', async () => (await killTargetAfterProbe()).isWhole);
    else for (let round = 0; round < 20; round += 1) await killTargetAfterProbe();
    await until('the group is as expected', () => membersOf(set).length === (isFound ? 2 : 0));
    expect((await killTargetAfterProbe()).suspend).toBe(isFound ? 'freeze' : undefined);
  });

  test('goes to the service that adopts it, whose stop then empties it', async () => {
    const one = await app(hide);
    await act(one, 'start');
    const context = contextFor(one);
    const heir = {...one, rid: resourceId('app#2')};
    await registry().pass({resource: one, context}, {resource: heir, context});
    expect([members(await killTargetOf(one)), members(await killTargetOf(heir))]).toEqual([
      [],
      await pids(),
    ]);
    await act(heir, 'stop');
    expect(await living()).toBe(0);
  });

  test('of a task is emptied when the service stops', async () => {
    const command = ['/bin/sh', '-c', `cd ${folder.path}; ${hide}`];
    const own = {type: 'task', command, onError: null, neutral: true};
    const one = {...appResource(), ...own} as unknown as TaskResource;
    expect((await registry().tasks.run(one, contextFor(one))).kind).toBe('done');
    expect(await living()).toBe(1);
    expect((await act(one, 'stop')).kind).toBe('done');
    expect(await living()).toBe(0);
  });

  test('of a task is in the kill target of the guard before a run begins', async () => {
    const command = ['/bin/sh', '-c', `cd ${folder.path}; ${hide}`];
    const own = {type: 'task', command, onError: null, neutral: true, starts: false};
    const one = {...appResource(), ...own} as unknown as TaskResource;
    const drivers = registry();
    const killTarget = await drivers.driverFor(one).killTarget!(one, contextFor(one));
    expect([leasedResources(serviceOf([one])), killTarget.isWhole]).toEqual([[one], true]);
    await drivers.tasks.run(one, contextFor(one));
    for (const set of killTarget.processes!) killAll(set);
    await until('the task has ended', async () => (await living()) === 0);
    expect((await act(one, 'stop')).kind).toBe('done');
  });

  test.skipIf(!existsSync(freezer))('fails to stop while a process survives SIGKILL', async () => {
    const one = await app(hide, 'rm -f up', {stopMs: 5_000});
    await act(one, 'start');
    const [pid] = await pids();
    const ice = execFileSync('mktemp', ['-dp', freezer], {encoding: 'utf8'}).trim();
    const write = (text: string) => execFileSync('sh', ['-ec', text], {cwd: ice});
    try {
      write(`echo ${pid} >cgroup.procs; echo FROZEN >freezer.state`);
      await until('frozen', () => readFileSync(`${ice}/freezer.state`, 'utf8') === 'FROZEN\n');
      const killTarget = await killTargetOf(one);
      const outcome = await act(one, 'stop');
      expect(outcome).toMatchObject({clean: false, detail: naming(String(pid))});
      for (const set of killTarget!.processes!) killAll(set);
      expect(members(killTarget)).toEqual([pid]);
    } finally {
      write(`echo THAWED >freezer.state; kill -9 ${pid} || true`);
      write(`until rmdir ${ice} 2>&-; do sleep 0.01; done`);
    }
  });
});

describe.skipIf(!hasCgroups)('the kill target', () => {
  test('on a script is whole while its group has a process, and ends one that forks', async () => {
    const one = await app('env -i sh -c "while :; do sleep 5 & sleep 0.01; done" >&- 2>&- &');
    expect((await killTargetOf(one))?.isWhole).toBe(false);
    await act(one, 'start');
    const killTarget = await killTargetOf(one);
    expect(killTarget?.isWhole).toBe(true);
    await until('it has forked', () => members(killTarget).length > 3);
    for (const set of killTarget!.processes!) killAll(set);
    await until('all have ended', () => members(killTarget).length === 0);
    expect((await killTargetOf(one))?.isWhole).toBe(false);
  });

  test('on a script is not whole by its start command or its trigger alone', async () => {
    const command = ['/bin/sh', '-c', `cd ${folder.path}; ${hide}`];
    const triggers = [{action: 'start', moment: 'pre', command}];
    const one = await app('until [ -e go ]; do sleep 0.01; done', 'rm up', {triggers});
    const driver = registry().driverFor(one);
    const starting = driver.start(one, contextFor(one));
    await until('the start runs', () => existsSync(`${folder.path}/up`));
    expect((await driver.killTarget!(one, contextFor(one))).isWhole).toBe(false);
    await folder.file('go', '');
    await starting;
    const killTarget = await driver.killTarget!(one, contextFor(one));
    expect([killTarget.isWhole, members(killTarget)]).toEqual([false, await pids()]);
    await act(one, 'stop');
    expect(await living()).toBe(0);
  });

  test('on a script stays whole while its stop hangs, and ends that stop', async () => {
    const one = await app(hide, 'kill $(cat pids); exec sleep 1000');
    const trees = await new BootFolder(folder.path, 'trees').path();
    const count = `${trees}/${keyOf({resource: one, context: contextFor(one)}).replace('/', '.')}`;
    await act(one, 'start');
    // The file is written in the background, which must not hit the pipe.
    await until('it is written', () => existsSync(count) && readFileSync(count).length > 0);
    rmSync(count);
    // The state directory hangs as well, until the program has ended.
    execFileSync('mkfifo', [count]);
    const driver = registry().driverFor(one);
    const stopping = driver.stop(one, contextFor(one));
    await until('the program has ended', async () => (await living()) === 0);
    await writeFile(count, '1\n');
    rmSync(count);
    const killTarget = await driver.killTarget!(one, contextFor(one));
    expect(killTarget.isWhole).toBe(true);
    for (const set of killTarget.processes!) killAll(set);
    expect((await stopping).code).toBe('signalled');
    expect((await driver.probe(one, contextFor(one))).state).toBe('up');
    expect((await driver.killTarget!(one, contextFor(one))).isWhole).toBe(false);
  });

  test('on a program in the foreground is whole, and has what it hides', async () => {
    const start = [await folder.script('serve', `cd ${folder.path}; (${hide}); exec sleep 1000`)];
    const own = {type: 'app.simple', start, kill: 'parent', runAs: asDaemon} as const;
    const one = {...appResource(), ...own};
    expect((await killTargetOf(one))?.isWhole).toBe(true);
    await act(one, 'start');
    await until('it has forked', async () => (await pids()).length === 1);
    const killTarget = await killTargetOf(one);
    expect(killTarget?.isWhole).toBe(true);
    expect(members(killTarget)).toContain((await pids())[0]);
    expect((await act(one, 'stop')).kind).toBe('done');
    expect([members(killTarget), await living()]).toEqual([[], 0]);
  });
});

describe('a script that was started without a cgroup', () => {
  test('is ended by its marks after its stop, but not by another node', async () => {
    const one = await app('true');
    await startOutside();
    await act(one, 'stop', {run: 'other'});
    expect(await living()).toBe(1);
    expect((await act(one, 'stop')).kind).toBe('done');
    expect(await living()).toBe(0);
  });

  test('has a kill target that kills its processes, but is not whole', async () => {
    await startOutside();
    const killTarget = await killTargetOf(await app('true'));
    expect([killTarget?.isWhole, members(killTarget)]).toEqual([false, await pids()]);
    for (const set of killTarget!.processes!) killAll(set);
    await until('it has ended', async () => members(killTarget).length + (await living()) === 0);
  });
});
