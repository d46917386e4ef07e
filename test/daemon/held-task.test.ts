/** A task whose `run_requires` does not hold: it waits, and says so. */

import {existsSync} from 'node:fs';
import {join} from 'node:path';
import {afterEach, beforeEach, expect, test} from 'vitest';
import {Tasks} from '../../src/daemon/tasks/tasks.ts';
import {createTaskDriver} from '../../src/drivers/task/driver.ts';
import type {ServiceProbe} from '../../src/failover/types.ts';
import {nodeName, resourceId, serviceName} from '../../src/base/common/ids.ts';
import {accept, twoLinks} from '../config/support.ts';
import {makeFolder, type Folder} from '../drivers/scripts.ts';
import {eventually} from '../eventually.ts';
import {naming} from '../naming.ts';

const node = nodeName('node1');
const app = serviceName('app');
const unmet = 'requires on resource fs#1 in state up, current state down';
let folder: Folder;
let tasks: Tasks;
let said: string[];
let seen: ServiceProbe;
let looks: number;

function probe(state: 'up' | 'down'): ServiceProbe {
  const mount = {rid: resourceId('fs#1'), state, verifiable: true, detail: ''};
  return {state, partial: false, verifiable: true, resources: [mount]};
}

beforeEach(async () => {
  folder = await makeFolder();
  [said, seen, looks] = [[], probe('down'), 0];
  tasks = new Tasks({
    node,
    state: folder.path,
    wallMs: () => Date.now(),
    driver: createTaskDriver({node}),
    mayRun: () => true,
    epochOf: () => 3,
    lastLook: () => seen,
    look: async () => {
      looks += 1;
      return seen;
    },
    log: (_where, text) => void said.push(text),
    peer: () => null,
  });
  await tasks.load();
  const mount = '[fs#1]\ntype = tmpfs\ndev = none\nmnt = /srv/x\n';
  const task = `[task#1]\ncommand = /usr/bin/touch ${folder.path}/ran\nschedule = *\n`;
  const text = `[DEFAULT]\nnodes = node1\n${mount}${task}run_requires = fs#1(up)\n`;
  tasks.apply(accept({'cluster.conf': twoLinks, 'app.conf': text}));
});
afterEach(async () => {
  await tasks.close();
  await folder.remove();
});

test('is due, told once, refused by hand, and run when the condition holds', async () => {
  await eventually(() => expect(said).toEqual([naming(unmet)]));
  expect(tasks.views()[0]).toMatchObject({held: unmet, last: null});
  expect(await tasks.run(app, resourceId('task#1'))).toEqual({
    exit: 1,
    text: naming('task#1', unmet),
  });
  tasks.changed();
  expect(existsSync(join(folder.path, 'ran'))).toBe(false);
  seen = probe('up');
  tasks.changed();
  await eventually(() => expect(existsSync(join(folder.path, 'ran'))).toBe(true));
  expect(tasks.views()[0]!.held).toBeUndefined();
  expect(said.filter((text) => text.startsWith('the task is due'))).toHaveLength(1);
  await eventually(() => expect(tasks.views()[0]!.last).toMatchObject({ok: true}));
  // By hand: one look, at which it either goes on or not.
  const before = looks;
  expect(await tasks.run(app, resourceId('task#1'))).toMatchObject({exit: 0});
  expect(looks - before).toBe(1);
  // Ordered twice at the same moment, it runs once.
  const both = await Promise.all([1, 2].map(() => tasks.run(app, resourceId('task#1'))));
  expect(new Set(both.map(({exit}) => exit))).toEqual(new Set([0, 109]));
});
