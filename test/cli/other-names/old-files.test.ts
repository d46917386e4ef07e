/** Files and programs of OpenSVC and OpenHA on a node where no daemon runs. */

import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect, test} from 'vitest';
import {folderOf} from '../../import/kit.ts';
import {naming} from '../../naming.ts';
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

// OpenHA may have another name for it. Two services would then start the same resources.
test.each(['web', 'shop'])("ha import openha joins its %s with OpenSVC's web", async (name) => {
  const rest = (folder: string): string => ` ${folder}/web.cluster node1 node2 /bin/true\r\n`;
  const opensvc = folderOf({'web.env': head + app});
  const old = folderOf({
    nodes: 'node1\nnode2\n',
    monitor: 'node1 net lo 239.1.1.1 1234 10\nnode2 net lo 239.1.1.1 4321 10\n',
    services: `# shop\r\n${name}${rest(opensvc)}`,
  });
  const place = new Place();
  expect((await place.ha(['import', 'openha', old])).exit).toBe(0);
  const written = (file: string): string => readFileSync(join(place.env['HA_CONF']!, file), 'utf8');
  expect(written('web.env')).toBe(head + app);
  expect(written('services')).toBe(`# shop\r\nweb${rest(opensvc)}`);
});

test('om cluster print config prints the settings', async () => {
  const place = new Place();
  await place.ha(['init', '--nodes', 'node1,node2']);
  const {exit, stdout} = await place.ha(['cluster', 'print', 'config'], {programName: 'om'});
  expect([exit, stdout.split('\n')[0]]).toEqual([0, '[cluster]']);
});

test('nodemgr set changes cluster.conf, unless that adds an error', async () => {
  const place = new Place();
  const nodemgr = (line: string) => place.ha(line.split(' '), {programName: 'nodemgr'});
  const text = (): string => readFileSync(join(place.env['HA_CONF']!, 'cluster.conf'), 'utf8');
  const port = 'set --param hb#1.port --value 1234';
  expect(await nodemgr(port)).toMatchObject({exit: 5, stderr: naming('ha init')});

  await place.ha(['init', '--nodes', 'node1,node2']);
  const before = text();
  expect(await nodemgr('set --kw hb#1.type=pigeon')).toMatchObject({exit: 78});
  expect(text()).toBe(before);
  expect(await nodemgr(port)).toMatchObject({exit: 0});
  expect(text()).toBe(before.replace(/^port = 10000/m, 'port = 1234'));
  expect(await nodemgr('unset --param hb#1.port')).toMatchObject({exit: 0});
  expect(text()).not.toMatch(/^port = 1234/m);
});
