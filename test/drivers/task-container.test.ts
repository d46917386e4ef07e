/** Tasks in containers, by Debian's podman with storage of its own. */

import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import type {ContainerTaskResource} from '../../src/drivers/task/type.ts';
import {createTaskDriver} from '../../src/drivers/task/driver.ts';
import type {DriverContext} from '../../src/failover/types.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {accept, twoLinks} from '../config/support.ts';
import {eventually} from '../eventually.ts';
import {naming} from '../naming.ts';
import {canRunImages, makePodmanStore, runOptions, type PodmanStore} from './podman-store.ts';

describe.skipIf(!canRunImages)('a task in a container', {timeout: 120_000}, () => {
  let store: PodmanStore;
  let driver: ReturnType<typeof createTaskDriver>;
  const log: string[] = [];

  beforeAll(async () => {
    store = await makePodmanStore();
    // The shim of the store unmounts a folder, so it needs a namespace of its own.
    const enter = 'exec unshare --mount --propagation private /bin/sh';
    const podman = await store.folder.script('own', `${enter} ${store.folder.path}/podman "$@"`);
    driver = createTaskDriver({node: nodeName('node1'), programs: {podman}});
  }, 120_000);

  afterAll(async () => {
    await store.remove();
  }, 120_000);

  function task(
    lines: string,
    options = '',
  ): {resource: ContainerTaskResource; context: DriverContext} {
    const head = `[app#1]\nstart = /bin/true\n[task#1]\ntype = podman\nimage = box:1\n`;
    const conf = `${head}run_args = ${runOptions}${options}\n${lines}`;
    const {services} = accept({'cluster.conf': twoLinks, 'web.conf': conf});
    const [service] = services;
    const resource = service!.resources.find((one) => one.type === 'task.container')!;
    const {signal} = new AbortController();
    const line = (text: string): void => void log.push(text);
    return {
      resource,
      context: {service: service!, epoch: 1, deadlineMs: resource.runMs, signal, log: line},
    };
  }
  /** The id of a container that runs without the driver. */
  async function detached(option: string): Promise<string> {
    const words = ['--detach', '--network=none', option, ...runOptions.split(' ')];
    return (await store.ask('run', ...words, 'box:1', 'sleep', '1000')).trim();
  }
  const names = (): Promise<string> => store.ask('ps', '--all', '--format', '{{.Names}}');

  it('runs to its end with its volumes, logs what it says, and leaves nothing', async () => {
    await store.folder.file('word', 'hello from the volume');
    const volume = `volume_mounts = ${store.folder.path}:/data:ro`;
    const {resource, context} = task(`${volume}\ncommand = sh -c 'read x </data/word; echo $x'\n`);
    await store.folder.file('word', 'hello from the volume\n');
    expect(await driver.run(resource, context)).toMatchObject({kind: 'done'});
    expect(log).toContain('output: hello from the volume');
    expect(await names()).toBe('');
    const failed = task("command = sh -c 'exit 3'\n");
    const outcome = await driver.run(failed.resource, failed.context);
    expect(outcome).toMatchObject({
      kind: 'failed',
      code: 'exited',
      detail: naming('podman run', 'exit code 3'),
    });
  });

  it('is killed at its time-out, although it heeds no signal', async () => {
    const {resource, context} = task('command = sleep 1000\nrun_timeout = 5s\n');
    const outcome = await driver.run(resource, context);
    expect(outcome.detail).toContain('not finished within 5s');
    expect(outcome.lingering).toBeUndefined();
    expect(await names()).toBe('');
  });

  it('ends with its service, also one that an earlier daemon has left', async () => {
    const {resource, context} = task('command = sleep 1000\n');
    const run = driver.run(resource, context);
    await eventually(async () => expect(await names()).toBe('web.task.1\n'));
    const within = {...context, deadlineMs: 60_000};
    expect(await driver.stop(resource, within)).toMatchObject({kind: 'done'});
    expect((await run).kind).not.toBe('done');
    expect(await names()).toBe('');
    await detached('--label=ha.task=web/task#1');
    expect(await driver.stop(resource, within)).toMatchObject({kind: 'done'});
    expect(await names()).toBe('');
  });

  it('ends under any name, and no other container with it', async () => {
    const id = await detached('--name=dump');
    const own = `name = ${id.slice(0, 6)}\ncommand = sleep 1000\n`;
    const {resource, context} = task(own, ' --name=other');
    const run = driver.run(resource, context);
    await eventually(async () => expect(await names()).toContain('other\n'));
    const within = {...context, deadlineMs: 60_000};
    expect(await driver.stop(resource, within)).toMatchObject({kind: 'done'});
    await run;
    expect(await names()).toBe('dump\n');
    const status = await store.ask('container', 'inspect', '--format', '{{.State.Status}}', id);
    expect(status).toBe('running\n');
  });
});
