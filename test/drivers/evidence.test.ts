/** What counts as the end of a program: real scripts and processes, through the runner. */

import {spawn} from 'node:child_process';
import {existsSync, readFileSync, rmSync} from 'node:fs';
import {afterEach, beforeEach, describe, expect, test, vi} from 'vitest';
import {nodeName} from '../../src/base/common/ids.ts';
import {asDaemon} from '../../src/base/common/run-as.ts';
import {BootFolder} from '../../src/base/host/boot-folder.ts';
import {findTracking} from '../../src/base/host/cgroup-place.ts';
import {system} from '../../src/base/os/system.ts';
import type {ResourceConfig} from '../../src/config/types.ts';
import {buildPlan} from '../../src/failover/plan.ts';
import {makeRig} from '../failover/io/rig.ts';
import {naming} from '../naming.ts';
import {createRegistry} from './all-drivers.ts';
import {appResource, contextFor, isRunning, makeFolder, serviceOf, until} from './scripts.ts';
import type {Folder} from './scripts.ts';

const node = nodeName('node1');
let folder: Folder;

beforeEach(async () => {
  folder = await makeFolder();
});
afterEach(async () => {
  vi.restoreAllMocks();
  for (const name of ['pid', 'client']) await kill(name);
  await folder.remove();
});

const path = (name: string) => `${folder.path}/${name}`;
const environment = () => ({HA_RUN: path('run'), HA_STATE: folder.path});
const pidIn = (name: string) => (existsSync(path(name)) ? Number(readFileSync(path(name))) : 0);
const lives = async (name = 'pid') => pidIn(name) > 0 && isRunning(pidIn(name));
const script = (name: string, text: string) => folder.script(name, `cd ${folder.path}\n${text}`);

async function kill(name: string): Promise<void> {
  if (await lives(name)) process.kill(pidIn(name), 'SIGKILL');
  await until(`${name} has ended`, async () => !(await lives(name)));
}

/** Starts the server as another manager would. */
async function serveOutside(text = '', env = {}): Promise<void> {
  const argv = ['-c', `${text}\necho $$ >pid; exec sleep 1000`];
  spawn('/bin/sh', argv, {cwd: folder.path, env, stdio: 'ignore', detached: true});
  await until('it runs', lives);
}

/** The drivers and the runner of one daemon. */
function daemonWith(one: ResourceConfig) {
  const {driverFor} = createRegistry({node, environment: environment()});
  const [rig, service] = [makeRig({driverFor}), serviceOf([one])];
  let count = 0;
  const run = (kind: 'start' | 'stop', ranHere = true) => {
    const plan = buildPlan(service, {kind, epoch: 1, ranHere, count: (count += 1)});
    if (!plan.ok) throw new Error(plan.error.message);
    return rig.give(plan.value, service);
  };
  return {
    start: () => run('start', false),
    repair: () => run('start'),
    stop: () => run('stop'),
    probe: () => driverFor(one).probe(one, contextFor(one)),
    killTarget: () => driverFor(one).killTarget!(one, contextFor(one)),
  };
}

async function untilSaved(text: string): Promise<void> {
  const file = `${await new BootFolder(folder.path, 'trees').path()}/web.app#1:seen`;
  await until('it is saved', () => existsSync(file) && readFileSync(file, 'utf8').includes(text));
}

const runs = "grep -qs '^State:.[RSD]' /proc/$(cat pid)/status";
const serve = 'sleep 1000 >&- 2>&- & echo $! >pid';

/** Its stop and its check talk to the server, and fail if that hangs or is gone. */
async function app(start: string, changes = {}): Promise<ResourceConfig> {
  const talk = `test ! -e hangs && ${runs} || exit 1`;
  return appResource({
    start: [await script('start', start)],
    stop: [await script('stop', `${talk}; kill $(cat pid)`)],
    check: [await script('check', talk)],
    ...changes,
  });
}

describe('a program that we do not hold, and that fails its stop and its check', () => {
  test('has not ended for a repair, a stop or the next daemon, until a stop succeeds', async () => {
    const one = await app('touch started');
    const daemon = daemonWith(one);
    await serveOutside();
    expect((await daemon.probe()).state).toBe('up');
    await folder.file('hangs', '');
    expect(await daemon.repair()).toMatchObject({kind: 'unknown', clean: false});
    expect(existsSync(path('started'))).toBe(false);
    await untilSaved('roots');
    const next = daemonWith(one);
    expect(await next.probe()).toMatchObject({state: 'down', unproven: true});
    expect(await next.stop()).toMatchObject({kind: 'unknown', clean: false});
    rmSync(path('hangs'));
    expect((await next.stop()).kind).toBe('done');
    // The stop of another resource may fail, so that this one is repeated.
    expect((await next.stop()).kind).toBe('done');
  });

  test('has not ended if it only begins to hang in its stop', async () => {
    const one = await app('true', {stop: [await script('half', 'touch hangs; exit 1')]});
    await serveOutside();
    expect(await daemonWith(one).stop()).toMatchObject({kind: 'unknown', clean: false});
  });

  test('has ended if it was found by its marks, and is gone', async () => {
    const marks = {HA_SERVICE: 'web', HA_RESOURCE: 'app#1', HA_NODE: node, HA_ACTION: 'start'};
    const daemon = daemonWith(await app('true'));
    await serveOutside('', {...marks, ...environment()});
    await daemon.probe();
    await untilSaved(`${pidIn('pid')}`);
    await kill('pid');
    expect((await daemon.stop()).kind).toBe('done');
  });

  test.each(['check', 'stop'])('is not down when its %s is gone', async (name) => {
    const daemon = daemonWith(await app('true'));
    await serveOutside();
    await daemon.probe();
    await folder.file('hangs', '');
    rmSync(path(name));
    const detail = naming(path(name), 'ha apply');
    expect(await daemon.stop()).toMatchObject({clean: false, detail});
    const seen = name === 'check' ? {state: 'unknown', missing: true} : {unproven: true};
    expect(await daemon.probe()).toMatchObject(seen);
  });

  test('is not down when the targets of its launchers are gone', async () => {
    const names = ['C10web', 'K10web'];
    for (const name of names) await script(name, 'true');
    const own = {start: null, stop: null, check: null, launchers: folder.path};
    const daemon = daemonWith(appResource({...own, settleMs: 100}));
    expect((await daemon.probe()).state).toBe('up');
    for (const name of names) rmSync(path(name));
    expect(await daemon.probe()).toMatchObject({state: 'unknown', missing: true});
    expect((await daemon.stop()).clean).toBe(false);
  });
});

describe.skipIf(findTracking().way === 'marks')('with cgroups', () => {
  test.each([{}, {leftovers: 'keep'}])('a crash is repaired despite the stop: %o', async (own) => {
    const one = await app(serve, own);
    await daemonWith(one).start();
    await kill('pid');
    expect((await daemonWith(one).repair()).kind).toBe('done');
    expect(await lives()).toBe(true);
  });

  test('a program that hangs is not proved down until it is killed', async () => {
    const daemon = daemonWith(await app(serve));
    await daemon.start();
    await folder.file('hangs', '');
    expect(await daemon.probe()).toMatchObject({state: 'down', unproven: true});
    expect([(await daemon.stop()).kind, await lives()]).toEqual(['done', false]);
  });

  test('a program that fails its check is ailing only while its process lives', async () => {
    const daemon = daemonWith(await app(serve));
    await daemon.start();
    await folder.file('hangs', '');
    expect((await daemon.probe()).ailing).toBe(true);
    await kill('pid');
    expect((await daemon.probe()).ailing).toBeUndefined();
  });

  test('a start that fails is undone, although the stop fails too', async () => {
    expect(await daemonWith(await app('exit 1')).start()).toMatchObject({clean: true});
  });

  /** A wrapper whose name tells nothing runs the client, which waits for the server. */
  async function client(
    name: string,
    onTerm: string,
    changes = {},
    cleanUp = '',
  ): Promise<ResourceConfig> {
    const loop = 'read -r pid <pid; while kill -0 $pid; do sleep 0.05; done';
    const waits = `trap '${onTerm}' TERM; echo $$ >client; ${loop}`;
    const start = [await script('wrapper', `${await script(name, waits)} run web\n${cleanUp}`)];
    const own = {type: 'app.simple', start, kill: 'parent', runAs: asDaemon} as const;
    return {
      ...appResource({stop: null, check: null, stopMs: 2_000, settleMs: 500}),
      ...own,
      ...changes,
    };
  }

  async function started(one: ResourceConfig) {
    const daemon = daemonWith(one);
    expect((await daemon.start()).kind).toBe('done');
    await until('the client runs', () => lives('client'));
    await daemon.probe();
    return daemon;
  }

  const relay = 'kill $(cat pid)';
  const deaf = "trap '' TERM";

  test.each([
    {name: 'docker', how: 'passes SIGTERM on', onTerm: relay, isEvidence: true},
    {name: 'docker', how: 'must be killed', onTerm: relay, server: deaf, isEvidence: false},
    {name: 'ssh', how: 'exits at SIGTERM', onTerm: 'exit', isEvidence: false},
    {name: 'server', how: 'must be killed', onTerm: ':', isEvidence: true},
  ])('the end of $name that $how', async ({name, onTerm, server, isEvidence}) => {
    await serveOutside(server);
    const one = await client(name, onTerm);
    const daemon = await started(one);
    const {isWhole, suspend} = await daemon.killTarget();
    expect([isWhole, suspend]).toEqual(name === 'server' ? [true, 'freeze'] : [false, undefined]);
    expect((await daemon.stop()).clean).toBe(isEvidence);
    if (!isEvidence) await untilSaved(name);
    expect((await (isEvidence ? daemon : daemonWith(one)).stop()).clean).toBe(isEvidence);
  });

  test('a client that has died is not started beside its work', async () => {
    await serveOutside();
    const cleanUp = 'touch cleans; while test -e cleans; do sleep 0.05; done';
    const daemon = await started(await client('docker', relay, {}, cleanUp));
    await untilSaved('docker');
    await kill('client');
    await until('the wrapper cleans up', () => existsSync(path('cleans')));
    // A probe that sees only the wrapper must not forget the client.
    expect((await daemon.probe()).state).toBe('up');
    rmSync(path('cleans'));
    await until('the wrapper has ended', async () => (await daemon.probe()).state === 'down');
    expect((await daemon.repair()).clean).toBe(false);
    expect(await lives('client')).toBe(false);
  });

  test('the stop command of a client ends its work', async () => {
    await serveOutside(deaf);
    const stop = [await script('stop', 'kill -9 $(cat pid); true')];
    const daemon = await started(await client('docker', relay, {stop}));
    expect([(await daemon.stop()).kind, await lives()]).toEqual(['done', false]);
  });

  test('the check of a client tells when its work has ended', async () => {
    await serveOutside(deaf);
    const check = [await script('check', `${runs} || exit 3`)];
    const daemon = await started(await client('docker', relay, {check}));
    expect((await daemon.stop()).clean).toBe(false);
    await kill('pid');
    expect((await daemon.stop()).clean).toBe(true);
  });

  /** Reports the client as being in uninterruptible sleep, as a shell is while it forks. */
  function showAsleep(isAsleep: (reading: number) => boolean): void {
    const factsOf = system.processes.factsOf.bind(system.processes);
    let readings = 0;
    vi.spyOn(system.processes, 'factsOf').mockImplementation(async (pid) => {
      const facts = await factsOf(pid);
      return facts?.name === 'docker' && isAsleep(readings++) ? {...facts, state: 'D'} : facts;
    });
  }

  test.each([
    {asleep: 'never', isAsleep: () => false},
    {asleep: 'at times', isAsleep: (reading: number) => reading % 3 < 2},
    {asleep: 'always', isAsleep: () => true},
  ])('a stop that leaves a waiting client, $asleep asleep, is not clean', async ({isAsleep}) => {
    showAsleep(isAsleep);
    await serveOutside(deaf);
    const {start} = (await client('docker', relay)) as {start: readonly string[]};
    const own = {stop: ['/bin/true'], check: null, stopMs: 2_000, settleMs: 300};
    const daemon = await started(await app(`${start[0]} >&- 2>&- &`, own));
    expect((await daemon.killTarget()).isWhole).toBe(false);
    expect((await daemon.stop()).clean).toBe(false);
  });
});
