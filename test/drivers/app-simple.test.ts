import {execFile} from 'node:child_process';
import {constants, link, mkdir, open, readdir, rename, rm, stat} from 'node:fs/promises';
import {promisify} from 'node:util';
import {afterEach, beforeEach, describe, expect, onTestFinished, test, vi} from 'vitest';
import {baseDefaults} from '../../src/config/declare/base.ts';
import type {SimpleAppResource} from '../../src/drivers/app/simple/type.ts';
import {createSimpleAppDriver} from '../../src/drivers/app/simple/driver.ts';
import {findProcesses} from '../../src/base/host/find-processes.ts';
import {outputBytesMax} from '../../src/base/host/output-files.ts';
import {nodeName, resourceId} from '../../src/base/common/ids.ts';
import {naming} from '../naming.ts';
import {contextFor, isRunning, makeFolder, serviceOf, until, type Folder} from './scripts.ts';
import {asDaemon} from '../../src/base/common/run-as.ts';
import {Deadline} from '../../src/base/os/deadline.ts';

/** Lets each deadline of this length last an hour, until the test ends. */
function stretch(limitMs: number) {
  const real = Deadline.in.bind(Deadline);
  const spy = vi
    .spyOn(Deadline, 'in')
    .mockImplementation((ms) => real(ms === limitMs ? 3_600_000 : ms));
  onTestFinished(() => spy.mockRestore());
  return spy;
}

let folder: Folder;
let count = 0;
/** The name of the node is a mark of its processes: each test has its own. */
let node = nodeName('node1');

beforeEach(async () => {
  folder = await makeFolder();
  count += 1;
  node = nodeName(`n${process.pid}-${count}`);
});
afterEach(async () => {
  await driver().stop(resource(['true']), contextFor(resource(['true']), {deadlineMs: 400}));
  await folder.remove();
});

/** As each new daemon has one. */
const driver = () => createSimpleAppDriver({node, environment: places()});
const places = () => ({HA_RUN: `${folder.path}/run`, HA_STATE: `${folder.path}/state`});

function resource(
  start: readonly string[],
  change: Partial<SimpleAppResource> = {},
): SimpleAppResource {
  return {
    ...baseDefaults,
    rid: resourceId('app#1'),
    type: 'app.simple',
    start,
    stop: null,
    check: null,
    retcodes: null,
    kill: 'parent',
    runAs: asDaemon,
    startMs: 10_000,
    stopMs: 10_000,
    probeMs: 10_000,
    place: {file: 'web.conf', line: 1},
    ...change,
  };
}

const look = (one: SimpleAppResource) => driver().probe(one, contextFor(one));
const pidOf = (detail: string): number => Number(/process (\d+)/.exec(detail)?.[1]);

/** Starts a script that has come as far as its line `ready`. */
async function startReady(one: SimpleAppResource): Promise<void> {
  await driver().start(one, contextFor(one));
  await until('the script is ready', async () => (await folder.read('ready')) !== '');
}
const ready = 'echo yes >"${0%/*}/ready"';

/** Its environment says nothing of whom it belongs to, as that of nginx. */
const hiding = ['env', '-i', '/usr/bin/sleep', '1000'];

describe('a program that hides its environment', () => {
  test('is found by the next daemon, though the run directory was emptied', async () => {
    const one = resource(hiding);
    const {detail} = await driver().start(one, contextFor(one));
    await rm(places().HA_RUN, {recursive: true, force: true});
    expect(await look(one)).toMatchObject({state: 'up', detail});
    expect((await driver().stop(one, contextFor(one))).kind).toBe('done');
    expect(await isRunning(pidOf(detail))).toBe(false);
    expect((await look(one)).state).toBe('down');
  });

  test('is found by the record that release 0.1 stored in the run directory', async () => {
    const one = resource(hiding);
    const {detail} = await driver().start(one, contextFor(one));
    const [boot] = await readdir(`${places().HA_STATE}/apps`);
    await mkdir(places().HA_RUN, {recursive: true});
    await rename(`${places().HA_STATE}/apps/${boot}`, `${places().HA_RUN}/apps`);
    expect(await look(one)).toMatchObject({state: 'up', detail});
    expect((await driver().stop(one, contextFor(one))).kind).toBe('done');
    expect((await look(one)).state).toBe('down');
    expect(await readdir(`${places().HA_RUN}/apps`)).toEqual([]);
  });

  test('does not run where no record of it can be kept', async () => {
    await mkdir(places().HA_STATE);
    await folder.file('state/apps', '');
    const script = await folder.script('web', 'echo yes >"${0%/*}/ran"; exec sleep 1000');
    const one = resource([script]);
    const outcome = await driver().start(one, contextFor(one));
    expect(outcome).toMatchObject({kind: 'failed', untouched: true});
    expect(outcome.detail).toEqual(naming('state/apps', /EEXIST|ENOTDIR/));
    expect(await folder.read('ran')).toBe('');
  });

  test('is found if an earlier start still waits for the disk', async () => {
    const one = resource(hiding);
    const same = driver();
    await same.start(one, contextFor(one));
    await same.stop(one, contextFor(one));
    const [boot] = await readdir(`${places().HA_STATE}/apps`);
    const file = `${places().HA_STATE}/apps/${boot}/${serviceOf([one]).name}.app.1.tmp`;
    // A write to a pipe waits until somebody reads it.
    await promisify(execFile)('mkfifo', [file]);
    await rename(file, `${folder.path}/pipe`);
    await link(`${folder.path}/pipe`, file);
    expect(await same.start(one, contextFor(one))).toMatchObject({kind: 'failed', untouched: true});
    await rm(file);
    stretch(5_000); // A busy machine is no slow disk.
    const second = same.start(one, contextFor(one));
    const marks = [`HA_NODE=${node}`, 'HA_RESOURCE=app#1'];
    await until('the second process waits', async () => {
      const found = await findProcesses([{marks, leader: null}]);
      return found.ok && found.value.length > 0;
    });
    const pipe = await open(`${folder.path}/pipe`, constants.O_RDONLY | constants.O_NONBLOCK);
    const {kind, detail} = await second;
    await pipe.close();
    expect(`${kind}: ${detail}`).toMatch(/^done: /);
    expect(await look(one)).toMatchObject({state: 'up', detail});
  });

  test('is unknown, and is not started, where its record can not be read', async () => {
    const one = resource(['true']);
    await mkdir(`${places().HA_RUN}/apps`, {recursive: true});
    await folder.file(`run/apps/${serviceOf([one]).name}.app.1`, '{"pid": 1');
    const seen = await look(one);
    expect(seen.state).toBe('unknown');
    expect(seen).toMatchObject({code: 'unreadable', detail: naming('app.1')});
    const refused = {kind: 'failed', untouched: true, detail: naming('app.1')};
    expect(await driver().start(one, contextFor(one))).toMatchObject(refused);
    await rm(places().HA_RUN, {recursive: true});
  });
});

describe('a program in the foreground', () => {
  test('is kept, found again by another driver, and ended', async () => {
    const one = resource(['sleep', '1000']);
    expect((await look(one)).state).toBe('down');
    const started = await driver().start(one, contextFor(one));
    expect(started.kind).toBe('done');
    const seen = await driver().probe(one, contextFor(one));
    expect(seen).toMatchObject({state: 'up', detail: started.detail});
    expect((await driver().stop(one, contextFor(one))).kind).toBe('done');
    expect((await look(one)).state).toBe('down');
    expect(await isRunning(pidOf(started.detail))).toBe(false);
  });

  test('of another resource, service or node is not taken for it', async () => {
    const one = resource(['sleep', '1000']);
    await driver().start(one, contextFor(one));
    const other = {...one, rid: resourceId('app#2')};
    expect((await look(other)).state).toBe('down');
    const elsewhere = createSimpleAppDriver({
      node: nodeName('elsewhere'),
      environment: {HA_RUN: `${folder.path}/elsewhere`, HA_STATE: `${folder.path}/elsewhere`},
    });
    expect((await elsewhere.probe(one, contextFor(one))).state).toBe('down');
    expect((await look(one)).state).toBe('up');
    expect((await driver().stop(one, contextFor(one))).kind).toBe('done');
  });

  test('that ends at once has not started', async () => {
    const one = resource([await folder.script('bad', 'exit 7')]);
    // On a busy machine "at once" takes longer than the driver watches, so that time never ends.
    const watch = stretch(200);
    const outcome = await driver().start(one, contextFor(one));
    expect(watch).toHaveBeenCalledWith(200);
    expect(outcome).toMatchObject({kind: 'failed', code: 'exited', detail: naming('exit code 7')});
  });

  test('that is not there is not begun', async () => {
    const one = resource(['/opt/none']);
    const outcome = await driver().start(one, contextFor(one));
    expect(outcome).toMatchObject({kind: 'failed', untouched: true});
  });

  test('that others could change is not begun', async () => {
    const one = resource([await folder.script('open', 'sleep 1000', 0o777)]);
    const outcome = await driver().start(one, contextFor(one));
    expect(outcome).toMatchObject({kind: 'failed', untouched: true});
    expect(outcome.detail).toContain('writable by everybody');
  });

  test('that ignores TERM is killed before its deadline is over', async () => {
    const lines = `trap '' TERM; ${ready}; while :; do sleep 1; done`;
    const one = resource([await folder.script('stubborn', lines)]);
    await startReady(one);
    const outcome = await driver().stop(one, contextFor(one, {deadlineMs: 8_000}));
    expect(outcome.kind).toBe('done');
    expect(outcome.detail).toMatch(/killed$/);
    expect((await look(one)).state).toBe('down');
  });

  test('whose children live on has failed, and its stop ends them', async () => {
    const lines = `sleep 1000 & echo $! >"\${0%/*}/child"; ${ready}; wait`;
    const stop = [await folder.script('stop', 'exit 1')];
    const one = resource([await folder.script('family', lines)], {stop});
    await startReady(one);
    const parent = pidOf((await look(one)).detail);
    process.kill(parent, 'SIGKILL');
    await until('the main process has ended', async () => !(await isRunning(parent)));
    const child = Number(await folder.read('child'));
    const failed = {state: 'unknown', broken: true, detail: naming(String(child))};
    expect(await look(one)).toMatchObject(failed);
    expect((await driver().stop(one, contextFor(one))).kind).toBe('done');
    expect(await isRunning(child)).toBe(false);
    expect((await look(one)).state).toBe('down');
  });

  test('stays up when it executes another program, also without a record', async () => {
    const one = resource([await folder.script('again', `sleep 1000 & ${ready}; exec sleep 999`)]);
    const {detail} = await driver().start(one, contextFor(one));
    expect(await look(one)).toMatchObject({state: 'up', detail});
    for (const place of Object.values(places())) await rm(place, {recursive: true});
    expect(await look(one)).toMatchObject({state: 'up', detail});
  });

  test('with a check is broken where the check says no', async () => {
    const check = [await folder.script('check', 'exit $(cat "${0%/*}/code")')];
    const one = resource(['sleep', '1000'], {check});
    await driver().start(one, contextFor(one));
    await folder.file('code', '0');
    expect((await look(one)).state).toBe('up');
    await folder.file('code', '1');
    expect(await look(one)).toMatchObject({state: 'unknown', broken: true, ailing: true});
    expect((await driver().stop(one, contextFor(one))).kind).toBe('done');
    expect((await look(one)).state).toBe('down');
  });

  test('is not started a second time while its check has no answer', async () => {
    const one = resource(['sleep', '1000'], {check: [await folder.script('check', 'exit 7')]});
    const first = await driver().start(one, contextFor(one));
    expect((await look(one)).state).toBe('unknown');
    expect((await driver().start(one, contextFor(one))).kind).toBe('done');
    const found = await findProcesses([{marks: [`HA_NODE=${node}`], leader: null}]);
    expect(found.ok && found.value.map(({pid}) => pid)).toEqual([pidOf(first.detail)]);
  });

  test('has its user and environment also in its other commands', async () => {
    const runAs = {...asDaemon, user: 'nobody', cwd: '/tmp', environment: new Map([['A', 'b']])};
    const line = 'test "$(id -un) $PWD $A" = "nobody /tmp b"';
    const check = ['sh', '-c', line];
    const one = resource(['sleep', '1000'], {check, stop: check, runAs});
    const context = contextFor(one, {deadlineMs: 60_000});
    expect(await driver().start(one, context)).toMatchObject({kind: 'done'});
    expect(await driver().probe(one, context)).toMatchObject({state: 'up'});
    expect(await driver().stop(one, context)).toMatchObject({kind: 'done'});
  });

  test.each([
    ['user', {user: 'nobody-here'}, 'id -g nobody-here'],
    ['folder', {cwd: '/nowhere'}, 'the command was not started: /usr/bin/env: '],
  ])('is ended by signal if its command has no %s any more', async (_, missing, why) => {
    const stop = [await folder.script('stop', 'touch "${0%/*}/told"')];
    const one = resource(['sleep', '1000'], {stop});
    await driver().start(one, contextFor(one));
    const context = contextFor(one);
    const later = {...one, runAs: {...asDaemon, ...missing}};
    expect(await driver().stop(later, context)).toMatchObject({kind: 'done'});
    expect(context.lines.join('\n')).toEqual(naming('SIGTERM', why));
    expect((await look(one)).state).toBe('down');
    expect(await readdir(folder.path)).not.toContain('told');
  });

  test('is ended by its own command, where there is one', async () => {
    const stop = [await folder.script('stop', 'touch "${0%/*}/told"')];
    const one = resource(['sleep', '1000'], {stop});
    await driver().start(one, contextFor(one, {service: serviceOf([one])}));
    expect((await driver().stop(one, contextFor(one))).kind).toBe('done');
    expect(await folder.read('told')).toBe('');
    expect((await look(one)).state).toBe('down');
    const failing = {...one, stop: [await folder.script('fails', 'exit 1')]};
    await driver().start(failing, contextFor(failing));
    expect((await driver().stop(failing, contextFor(failing))).kind).toBe('failed');
    expect((await look(one)).state).toBe('up');
    expect(await driver().stop(one, contextFor(one))).toMatchObject({kind: 'done'});
  });

  test('is shown as one would type it', () => {
    const one = resource(['/opt/web', '--title', 'a b']);
    expect(driver().label(one)).toBe('/opt/web');
    expect(driver().describe(one, 'start')).toEqual(["/opt/web --title 'a b'"]);
    expect(driver().describe(one, 'stop')).toEqual(['signal TERM (parent)']);
    const own = resource(['/opt/web'], {stop: ['/opt/ctl', 'stop']});
    expect(driver().describe(own, 'stop')).toEqual(['/opt/ctl stop']);
  });
});

describe('the output of the program', () => {
  const file = (one: SimpleAppResource): string =>
    `${places().HA_RUN}/output/${contextFor(one).service.name}.app.1.log`;
  const shell = (text: string, change: Partial<SimpleAppResource> = {}): SimpleAppResource =>
    resource(['sh', '-c', text, `${folder.path}/sh`], change);

  test('is quoted by a start that fails, and only that of this start', async () => {
    stretch(200);
    const [first, second] = [shell('echo bad line >&2; exit 1'), shell('exit 2')];
    const own = driver();
    expect((await own.start(first, contextFor(first))).detail).toContain('"bad line"');
    expect((await stat(file(first))).mode & 0o044).toBe(0);
    expect((await stat(`${places().HA_RUN}/output`)).mode & 0o077).toBe(0);
    expect((await own.start(second, contextFor(second))).detail).not.toContain('bad line');
  });

  test('is quoted by the next daemon when the program dies, but not after a stop', async () => {
    const one = shell(`echo last words; ${ready}; exec sleep 60`);
    await startReady(one);
    const next = driver();
    const probe = () => next.probe(one, contextFor(one));
    process.kill(pidOf((await probe()).detail), 'SIGKILL');
    await expect.poll(probe).toMatchObject({state: 'down', detail: naming('"last words"')});
    await next.stop(one, contextFor(one));
    expect((await probe()).detail).not.toContain('last words');
  });

  test('is quoted without the secrets of its environment', async () => {
    stretch(200);
    const environment = new Map(Object.entries({DB_PASSWORD: 'hunter2', DB_USER: 'shop'}));
    const text = 'echo "$DB_USER $DB_PASSWORD"; exit 1';
    const one = shell(text, {runAs: {...asDaemon, environment}});
    expect((await driver().start(one, contextFor(one))).detail).toContain('"shop ***"');
  });

  test('is cut when it is too large, and its end is kept', async () => {
    const flood = `yes chatter | head -n ${outputBytesMax}`;
    const one = shell(`${flood}; ${ready}; exec sleep 60`);
    await startReady(one);
    const sizeOf = async (path: string) => (await stat(path)).size;
    await expect.poll(() => sizeOf(file(one))).toBeLessThanOrEqual(outputBytesMax);
    await expect.poll(() => sizeOf(`${file(one)}.old`)).toBeGreaterThan(0);
    expect((await look(one)).state).toBe('up');
  });

  test('is discarded if a limit on the size of files would kill the program', async () => {
    const runAs = {...asDaemon, limits: new Map([['fsize', 1_024]])};
    await startReady(shell(`head -c 4096 /dev/zero && ${ready}; exec sleep 60`, {runAs}));
    expect((await stat(file(shell('')))).size).toBe(0);
  });
});
