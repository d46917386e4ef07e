/** The record of a run that comes back from another node does not hide the result of that run. */

import {expect, onTestFinished, test} from 'vitest';
import type {PeerClient} from '../../../src/operator/control/io/peer-client.ts';
import type {Request} from '../../../src/operator/control/types.ts';
import {Tasks} from '../../../src/daemon/tasks/tasks.ts';
import {createTaskDriver} from '../../../src/drivers/task/driver.ts';
import {nodeName, resourceId, serviceName} from '../../../src/base/common/ids.ts';
import type {JobRun} from '../../../src/base/common/schedule/types.ts';
import {accept, twoLinks} from '../../config/support.ts';
import {makeFolder} from '../../drivers/scripts.ts';

const node = nodeName('node1');
const conf = '[DEFAULT]\nnodes = node1 node2\n[task#1]\ncommand = /bin/true\n';

// A node asks the others for the last runs after each start or stop of a resource. If a task gives
// that order itself, the answer is the beginning of this very run.
test.each(['before', 'after'])('its beginning comes back %s its end', async (when) => {
  const folder = await makeFolder();
  const told: JobRun[] = [];
  const comeBack = (): void => tasks.note('app/task#1', told[0]!);
  const request = (one: Request): void => {
    if (one.op !== 'task-ran') return;
    told.push(one.run);
    if (when === 'before' && told.length === 1) comeBack();
  };
  let nowMs = Date.now();
  const tasks: Tasks = new Tasks({
    node,
    state: folder.path,
    // The clock never shows the same time twice.
    wallMs: () => (nowMs += 1),
    driver: createTaskDriver({node}),
    mayRun: () => true,
    epochOf: () => 1,
    lastLook: () => null,
    look: () => Promise.reject(new Error('the task has no conditions')),
    log: () => undefined,
    peer: () => ({request}) as unknown as PeerClient,
  });
  onTestFinished(async () => {
    await tasks.close();
    await folder.remove();
  });
  tasks.apply(accept({'cluster.conf': twoLinks, 'app.conf': conf}));
  expect(await tasks.run(serviceName('app'), resourceId('task#1'))).toMatchObject({exit: 0});
  if (when === 'after') comeBack();
  expect(told.map(({ok}) => ok)).toEqual([null, true]);
  expect(tasks.views()).toMatchObject([{running: false, last: {ok: true}}]);
});
