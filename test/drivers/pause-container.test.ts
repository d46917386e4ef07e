/** A container without an image, from the text of a service to Debian's podman. */

import {readlink} from 'node:fs/promises';
import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import {createRegistry, type DriverRegistry} from './all-drivers.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {accepted} from '../config/opensvc/read.ts';
import {canRunImages, makePodmanStore, type PodmanStore} from './podman-store.ts';
import {contextFor} from './scripts.ts';

const text = `[DEFAULT]
nodes = node1 node2
[container#0]
type = podman
hostname = {name}
[container#1]
type = podman
image = box:1
netns = container#0
run_args = --stop-signal KILL
command = sleep 100
rm = true
`;

/** A section without an image takes no `run_args`, so the limits come from podman's own file. */
const settings = `[containers]
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
[engine]
pull_policy = "never"
`;

describe.skipIf(!canRunImages)('a container without an image', {timeout: 120_000}, () => {
  let store: PodmanStore;
  let registry: DriverRegistry;

  beforeAll(async () => {
    store = await makePodmanStore();
    const {path} = store.folder;
    // This image has the name of OpenSVC's, and also only waits. So no registry is asked.
    const changes = ['--change=ENTRYPOINT ["/bin/sleep","100"]', '--change=STOPSIGNAL 9'];
    await store.ask('import', ...changes, `${path}/image.tar`, 'ghcr.io/opensvc/pause');
    await store.folder.file('containers.conf', settings, 0o644);
    const podman = await store.folder.script(
      'own',
      `export CONTAINERS_CONF=${path}/containers.conf\n` +
        `exec unshare --mount --propagation private /bin/sh ${path}/podman "$@"`,
    );
    const environment = {HA_RUN: `${path}/ha-run`, HA_STATE: `${path}/ha-state`};
    registry = createRegistry({node: nodeName('node1'), environment, programs: {podman}});
  }, 120_000);
  afterAll(() => store.remove(), 120_000);

  async function networkOf(name: string): Promise<string> {
    const pid = await store.ask('inspect', '--format={{.State.Pid}}', name);
    return readlink(`/proc/${pid.trim()}/ns/net`);
  }

  test('holds a network of its own for another container, also after a restart', async () => {
    const service = accepted(text);
    const each = async (action: 'start' | 'stop', state: string): Promise<void> => {
      const {resources} = service;
      for (const resource of action === 'start' ? resources : resources.toReversed()) {
        const driver = registry.driverFor(resource);
        const context = contextFor(resource, {service, deadlineMs: 60_000});
        expect(await driver[action](resource, context)).toMatchObject({kind: 'done'});
        expect(await driver.probe(resource, context)).toMatchObject({state});
      }
    };
    for (const round of ['created', 'started again']) {
      await each('start', 'up');
      const held = await networkOf('web.container.0');
      expect(await networkOf('web.container.1'), round).toBe(held);
      expect(held, round).not.toBe(await readlink('/proc/self/ns/net'));
      await each('stop', 'down');
    }
  });
});
