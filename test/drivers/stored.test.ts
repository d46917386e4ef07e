/** Variables from files, from the text of a service to real processes and Debian's podman. */

import {chmod, mkdir, readFile, rm, writeFile} from 'node:fs/promises';
import {dirname} from 'node:path';
import {afterAll, afterEach, beforeAll, beforeEach, describe, expect, test} from 'vitest';
import {parseConfig} from '../../src/config/parse.ts';
import {createRegistry, type DriverRegistry} from './all-drivers.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {filesOf, render, twoLinks} from '../config/support.ts';
import {eventually} from '../eventually.ts';
import {naming} from '../naming.ts';
import {canRunImages, makePodmanStore, runOptions, type PodmanStore} from './podman-store.ts';
import {contextFor, makeFolder, type Folder} from './scripts.ts';

const marked = 'm4rk3d';
const secret = `${marked} "one" $x\n${marked}-twö\n`;
const keys = 'secrets_environment = WORD=web/word\nconfigs_environment = web/M*\n';
let folder: Folder;
let registry: DriverRegistry;
let programs: Readonly<Record<string, string>> = {};

beforeEach(async () => {
  folder = await makeFolder();
  for (const store of ['secrets', 'configs']) {
    await mkdir(`${folder.path}/${store}/web`, {recursive: true, mode: 0o755});
  }
  await folder.file('secrets/web/word', secret, 0o600);
  for (const name of ['MODE', 'MODE~', 'OTHER']) await folder.file(`configs/web/${name}`, 'fast');
  const environment = {HA_RUN: `${folder.path}/run`, HA_STATE: `${folder.path}/state`};
  registry = createRegistry({node: nodeName(`n${process.pid}`), environment, programs});
});
afterEach(() => folder.remove());

const lose = (): Promise<void> => rm(`${folder.path}/secrets/web/word`);

/** The first resource of a service with these sections. */
function first(section: string, more = keys) {
  const text = `[DEFAULT]\nnodes = node1 node2\n${section}\n${more}[app#9]\nstart = /bin/true\n`;
  const files = filesOf({'cluster.conf': twoLinks, 'web.conf': text});
  const {config, findings} = parseConfig({...files, directory: folder.path});
  if (config === null) throw new Error(render(findings));
  const service = config.services[0]!;
  const resource = service.resources.find(({rid}) => rid.endsWith('#1'))!;
  const context = contextFor(resource, {service, deadlineMs: 60_000});
  const driver = registry.driverFor(resource);
  return {
    lines: context.lines,
    plan: () => driver.describe(resource, 'start'),
    start: () => driver.start(resource, context),
    stop: () => driver.stop(resource, context),
    probe: () => driver.probe(resource, context),
    run: () =>
      resource.type === 'task' || resource.type === 'task.container'
        ? registry.tasks.run(resource, context)
        : Promise.reject(new Error('no task')),
  };
}

describe('an application', () => {
  async function app(more = keys) {
    const script = await folder.script(
      'ctl',
      `cd ${folder.path}
case $1 in
start) printf %s "$WORD$MODE$OTHER" >got; echo "word $WORD"; echo "$WORD" >&2;;
stop) rm -f got;;
status) test -f got && test -n "$WORD";;
esac`,
    );
    return first(`[app#1]\nscript = ${script}\nstart = yes\nstop = yes\ncheck = yes`, more);
  }

  test('gets the files that "environment" refers to, also under a name with a prefix', async () => {
    await folder.file('configs/web/RD', 'one ');
    const one = await app(
      'environment = WO* from ./cfg/web key R* MODE from ./cfg/web key OTHER\n',
    );
    await one.start();
    expect(await folder.read('got')).toBe('one fast');
  });

  test('gets the files as they are at each start, and no secret is shown', async () => {
    const one = await app();
    const outcome = await one.start();
    expect(await folder.read('got')).toBe(`${secret}fast`);
    expect((await one.probe()).state).toBe('up');
    expect(one.lines).toContain('output: word ***');
    expect(JSON.stringify([outcome, one.lines, one.plan()])).not.toContain(marked);
    await folder.file('secrets/web/word', 'new-', 0o600);
    await one.start();
    expect(await folder.read('got')).toBe('new-fast');
  });

  test.each([
    ['is missing', (path: string) => rm(path), 'no such file'],
    ['others can read', (path: string) => chmod(path, 0o640), 'others can read it'],
    ['others can replace', (path: string) => chmod(dirname(path), 0o777), 'everybody'],
    ['is no text', (path: string) => writeFile(path, Buffer.of(0xff)), 'not valid UTF-8 text'],
  ])('does not start with a secret that %s', async (_, spoil, words) => {
    await spoil(`${folder.path}/secrets/web/word`);
    const outcome = await (await app()).start();
    expect(outcome).toMatchObject({kind: 'failed', untouched: true});
    expect(outcome.detail).toContain(words);
    expect(await folder.read('got')).toBe('');
  });

  test('does not start if a pattern selects a reserved name', async () => {
    await folder.file('configs/web/LD_PRELOAD', 'x');
    const {detail} = await (await app('configs_environment = web/*\n')).start();
    expect(detail).toContain('the variable LD_PRELOAD is reserved');
  });

  test('is never down without its value, and stops', async () => {
    const one = await app();
    await one.start();
    await lose();
    expect(await one.probe()).toMatchObject({state: 'unknown', verifiable: true});
    expect((await one.stop()).kind).toBe('done');
    expect(await folder.read('got')).toBe('');
    // So the exit code of the stop counts.
    expect(await one.probe()).toMatchObject({state: 'unknown', verifiable: false});
  });
});

test('a simple application has the value in its environment, and ends without it', async () => {
  const one = first(
    '[app#1]\ntype = simple\nstart = sleep 100\nstop = /bin/false\ncheck = /bin/false',
  );
  const pid = /process (\d+)/.exec((await one.start()).detail)?.[1];
  const environment = await readFile(`/proc/${pid}/environ`, 'utf8');
  const line = await readFile(`/proc/${pid}/cmdline`, 'utf8');
  await lose();
  const seen = await one.probe();
  expect((await one.stop()).kind).toBe('done');
  expect(environment.split('\0')).toContain(`WORD=${secret}`);
  expect(`${line}${one.lines.join('\n')}`).not.toContain(marked);
  expect(seen).toMatchObject({state: 'up', impaired: true});
  expect((await one.probe()).state).toBe('down');
  expect(await one.start()).toMatchObject({kind: 'failed', untouched: true});
});

test('a task gets the value, and without it only on_error runs', async () => {
  const job = await folder.script('job', `printf %s "$WORD" >${folder.path}/$1`);
  const one = first(`[task#1]\ncommand = ${job} ran\non_error = ${job} told`);
  expect((await one.run()).kind).toBe('done');
  expect(await folder.read('ran')).toBe(secret);
  await lose();
  expect((await one.run()).detail).toMatch(/no such file; on_error: .*exit code 0/);
  expect(await folder.read('ran')).toBe(secret);
});

// A script stands in for podman, which may be too slow for the time limit of reading a log.
test('the values of "environment" are masked in the command and log of a container', async () => {
  const podman = await folder.script(
    'engine',
    `case $1 in
run) exit 1;;
logs) echo "${marked}-dsn 1 true /var/data";;
*) echo 'no such container' >&2; exit 125;;
esac`,
  );
  registry = createRegistry({node: nodeName(`n${process.pid}`), programs: {podman}});
  const one = first(
    `[container#1]\ntype = podman\nimage = box:1\ncommand = serve ${marked}-dsn`,
    `environment = DSN=${marked}-dsn WORKERS=1 DEBUG=true DATA=/var/data\n`,
  );
  await eventually(async () => {
    expect((await one.start()).detail).toContain('*** 1 true /var/data');
  });
  for (const text of [one.plan().join(' '), one.lines.join(' ')]) {
    expect(text).toEqual(naming('DSN=***', 'WORKERS=1'));
    expect(text).not.toContain(marked);
  }
});

describe.skipIf(!canRunImages)('podman', {timeout: 120_000}, () => {
  let store: PodmanStore;
  const image = (): string =>
    `type = podman\nimage = box:1\nrun_args = ${runOptions}\nvolume_mounts = ${folder.path}:/d`;

  beforeAll(async () => {
    store = await makePodmanStore();
    const {path} = store.folder;
    const enter = `exec unshare --mount --propagation private /bin/sh ${path}/podman "$@"`;
    programs = {podman: await store.folder.script('own', `echo "$@" >>${path}/calls\n${enter}`)};
  }, 120_000);
  afterAll(() => store.remove(), 120_000);

  test('gives the values to a container, which is probed and stopped without them', async () => {
    const command = `command = sh -c 'printf %s "$WORD$MODE" >/d/got; exec sleep 100'`;
    const one = first(`[container#1]\n${image()}\nrm = yes\n${command}`);
    expect(await one.start()).toMatchObject({kind: 'done'});
    await eventually(async () => expect(await folder.read('got')).toBe(`${secret}fast`));
    const shown = [await store.folder.read('calls'), one.plan().join(' '), one.lines.join(' ')];
    for (const text of shown) {
      expect(text).toContain('--env=WORD ');
      expect(text).not.toContain(marked);
    }
    await lose();
    expect(await one.probe()).toEqual({
      state: 'up',
      verifiable: true,
      detail: 'web.container.1 is running',
    });
    expect((await one.stop()).kind).toBe('done');
    expect(await one.start()).toMatchObject({kind: 'failed', untouched: true});
  });

  test('gives a container what "environment" refers to, as it is at each start', async () => {
    await folder.file('configs/web/user', 'anna');
    const command = `command = sh -c 'printf %s "$A$word$DB_user$MODE" >/d/got; exec sleep 100'`;
    const one = first(
      `[container#1]\n${image()}\nrm = yes\n${command}`,
      'environment = A="a b" word from ./sec/{name} key word\n' +
        '  DB_* from ./cfg/web key u* * from ./cfg/web key M*\n',
    );
    expect(await one.start()).toMatchObject({kind: 'done'});
    await eventually(async () => expect(await folder.read('got')).toBe(`a b${secret}annafast`));
    const shown = [await store.folder.read('calls'), one.plan(), one.lines];
    expect(JSON.stringify(shown)).not.toContain(marked);
    expect((await one.stop()).kind).toBe('done');
    await folder.file('secrets/web/word', '-new-', 0o600);
    expect(await one.start()).toMatchObject({kind: 'done'});
    await eventually(async () => expect(await folder.read('got')).toBe('a b-new-annafast'));
    expect((await one.stop()).kind).toBe('done');
    await lose();
    expect(await one.start()).toMatchObject({kind: 'failed', untouched: true});
  });

  test('gives the values to a task, and hides them in its output', async () => {
    const command = `command = sh -c 'printf %s "$WORD" >/d/got; echo "$WORD" >&2; exit 3'`;
    const one = first(`[task#1]\n${image()}\n${command}`);
    const {detail} = await one.run();
    expect(await folder.read('got')).toBe(secret);
    expect(detail).toContain('***');
    expect(JSON.stringify([detail, one.lines])).not.toContain(marked);
  });

  const plain = `environment = DSN=${marked}-dsn WORKERS=1 DEBUG=true DATA=/var/data\n`;
  const echo = `command = sh -c 'echo "$DSN $MORE 1 true $DATA" | tee /d/got >&2; exit 3'`;
  const withMore = (): string => image().replace('run_args =', `run_args = -e MORE=${marked}-2`);

  test('masks the values of "environment" in the output of a task', async () => {
    const one = first(`[task#1]\n${withMore()}\n${echo}`, plain);
    const {detail} = await one.run();
    expect(detail).toContain('*** *** 1 true /var/data');
    expect(await folder.read('got')).toContain(`${marked}-dsn ${marked}-2`);
    expect(JSON.stringify([detail, one.lines])).not.toContain(marked);
  });

  test('is not called with a variable that would change podman itself', async () => {
    await folder.file('configs/web/TMPDIR', folder.path);
    const one = first(`[container#1]\n${image()}`, 'configs_environment = web/*\n');
    expect((await one.start()).detail).toEqual(naming('TMPDIR', 'docker or podman'));
  });
});
