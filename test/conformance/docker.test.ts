/**
 * What we rely on of docker, which Debian's packages for these tests do not have: states as the
 * reference of its API 1.43 lists them (ContainerState.Status), messages as moby 24 words them
 * (daemon/errors.go, client/errors.go). All words that both engines share are asked of podman.
 */

import {afterAll, beforeAll, expect, it} from 'vitest';
import {createImageDriver} from '../../src/drivers/container/image/driver.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {accept, twoLinks} from '../config/support.ts';
import {contextFor, makeFolder, type Folder} from '../drivers/scripts.ts';
import {acceptsWeakClass} from '../accepted-risk.ts';

let folder: Folder;
beforeAll(async () => (folder = await makeFolder()));
afterAll(() => folder.remove());

/** If the engine does not run at all, the kernel is asked: see container-image.test.ts. */
const denied =
  'permission denied while trying to connect to the Docker daemon socket at ' +
  'unix:///var/run/docker.sock';

it.each([
  ['running', "echo '/web running 0 0 '", 'up'],
  ['exited', "echo '/web exited 137 0 '", 'down'],
  ['created', "echo '/web created 0 0 '", 'down'],
  ['paused', "echo '/web paused 0 0 '", 'unknown'],
  ['restarting', "echo '/web restarting 1 0 '", 'unknown'],
  ['removing', "echo '/web removing 0 0 '", 'unknown'],
  ['dead', "echo '/web dead 0 0 '", 'unknown'],
  ['not there', 'echo "Error response from daemon: No such container: web" >&2; exit 1', 'down'],
  ['not to be asked', `echo "${denied}" >&2; exit 1`, 'unknown'],
])('a container of docker that is %s', async (_, inspect, state) => {
  const docker = await folder.script('docker', inspect);
  const text = '[container#0]\ntype = docker\nimage = box:1\nname = web\n';
  const conf = `[DEFAULT]\nnodes = node1 node2\nclass = none\n${text}${acceptsWeakClass}`;
  const [service] = accept({'cluster.conf': twoLinks, 'web.conf': conf}).services;
  const resource = service!.resources.find((one) => one.type === 'container.image')!;
  const driver = createImageDriver({node: nodeName('node1'), programs: {docker}});
  expect(await driver.probe(resource, contextFor(resource))).toMatchObject({state});
});
