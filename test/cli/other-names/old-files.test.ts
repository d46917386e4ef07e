/** Files and programs of OpenSVC and OpenHA on a node where no daemon runs. */

import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect, test} from 'vitest';
import {folderOf} from '../../import/kit.ts';
import {Place} from '../cli.ts';

const head = '[DEFAULT]\nnodes = node1 node2\n';
const app = '[app#1]\nstart = /bin/true\nstop = /bin/true\ncheck = /bin/true\n';

test.each([
  ['app = shop\n', true],
  ['app = shop\norchestrate = ha\n', false],
  ['', false],
])('ha check warns of a file of OpenSVC that becomes automatic: %j', async (keys, warns) => {
  const place = new Place();
  await place.ha(['init', '--nodes', 'node1,node2']);
  writeFileSync(join(place.env['HA_CONF']!, 'web.conf'), head + keys + app);
  expect((await place.ha(['check'])).stdout.includes('HA_CONF_VALUE_REPLACED')).toBe(warns);
});

test("ha import openha copies the files, and OpenSVC's file of a service", async () => {
  const opensvc = folderOf({'web.env': head + app});
  const old = folderOf({
    nodes: 'node1\nnode2\n',
    monitor: 'node1 net lo 239.1.1.1 1234 10\nnode2 net lo 239.1.1.1 4321 10\n',
    services: `web ${opensvc}/web.cluster node1 node2 /bin/true\n`,
  });
  const place = new Place();
  expect((await place.ha(['import', 'openha', old])).exit).toBe(0);
  expect(readFileSync(join(place.env['HA_CONF']!, 'web.env'), 'utf8')).toBe(head + app);
});

test('nodemgr set says what to type', async () => {
  const {exit, stderr} = await new Place().ha(['set', '--param', 'hb#1.type'], {
    programName: 'nodemgr',
  });
  expect([exit, stderr.includes('ha apply')]).toEqual([2, true]);
});
