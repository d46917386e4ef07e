/** What the commands that change all nodes refuse, before they ask a daemon to do anything. */

import {mkdirSync, writeFileSync} from 'node:fs';
import {dirname} from 'node:path';
import {expect, test} from 'vitest';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {naming} from '../naming.ts';
import {healthy, node, other, own, peerNode, service} from '../status/views.ts';
import {Place, serve, type Outcome} from './cli.ts';

const cluster = `[cluster]
nodes = node1 node2
[hb#1]
type = unicast
address@node1 = 127.0.0.1
address@node2 = 127.0.0.2
[fence#node2]
command = /bin/true
verify = exit
`;
const app = '[app#1]\nstart = /bin/true\n';
const files = {
  'cluster.conf': cluster,
  'web.conf': `[DEFAULT]\nnodes = node1 node2\n${app}`,
  'db.conf': `[DEFAULT]\nnodes = node1 node2\nparents = web\n${app}`,
  'db.d/run': '#!/bin/sh\n. CONF/db.d/lib\n',
  'old.d/run': '',
};

async function refused(
  line: string,
  more: Readonly<Record<string, Buffer>> = {},
  view: DaemonView = healthy(),
): Promise<Outcome> {
  const place = new Place();
  const conf = place.env['HA_CONF']!;
  await place.ha(['init', '--nodes', 'node1,node2']);
  for (const [name, text] of Object.entries({...files, ...more})) {
    mkdirSync(dirname(`${conf}/${name}`), {recursive: true});
    writeFileSync(`${conf}/${name}`, typeof text === 'string' ? text.replace('CONF', conf) : text);
  }
  const {requests} = await serve(place, view);
  const outcome = await place.ha(line.split(' '));
  expect(requests.filter(({op}) => op !== 'view')).toEqual([]);
  return outcome;
}

test.each<readonly [string, number, string]>([
  ['config rename web', 2, 'ha config rename web NEW'],
  ['config rename wep shop', 5, '"web"'],
  ['config rename web db', 78, 'db'],
  ['config rename web old', 78, 'old.d'],
  ['config rename db store', 78, 'db.d/run'],
  ['config remove web', 78, 'db.conf:3'],
  ['config remove web db', 2, '"db"'],
  ['config rename web shop --hand-back', 2, '--hand-back'],
  ['node rename node2', 2, '"rename"'],
  ['node replace node2', 2, 'ha node replace OLD NEW'],
  ['node add a/b', 2, 'uname -n'],
  ['node add node3', 78, '--kw hb#1.address=VALUE'],
  ['node add node3 --kw hb#7.address=127.0.0.3', 78, 'hb#7'],
  ['node remove node1', 2, 'node1'],
  ['node remove node7', 5, 'node2'],
  ['node replace node2 node2', 2, 'ha invite'],
  ['node replace node2 node3', 78, '--kw fence#node3.KEY=VALUE'],
  ['key rotate', 2, 'change'],
  ['witness add blue --dry-run', 2, 'ha witness use'],
])('ha %s: exit code %i', async (line, exit, named) => {
  expect(await refused(line)).toEqual({exit, stdout: '', stderr: naming(named)});
});

test('a change that would damage a comment in Latin-1 is refused', async () => {
  const web = `${files['web.conf']}[env]\nport@node2 = 1 # \xe9\n# \xe8\n`;
  const outcome = await refused('node remove node2', {'web.conf': Buffer.from(web, 'latin1')});
  expect(outcome).toMatchObject({exit: 78, stderr: naming('web.conf', 'iconv')});
});

test.each(['silent', 'left', 'dead'] as const)(
  'the key stays while a node is %s',
  async (state) => {
    const view = healthy({nodes: [node(), peerNode({state})]});
    const {exit, stdout} = await refused('key change --yes --json', {}, view);
    expect(exit).toBe(107);
    expect(JSON.parse(stdout)).toMatchObject({exit, hint: naming('ha node remove node2')});
  },
);

const doubted = {word: 'unknown', why: 'a doubt', lacks: null, newer: [], uncompared: []} as const;

test.each<readonly [string, readonly (string | null)[], string]>([
  ['no living node wrote last', ['standby', 'standby'], 'ha start db'],
  ['two nodes claim that', ['primary', 'primary'], 'node1 and node2'],
  ['a newer copy may exist', ['standby', 'primary'], 'a doubt'],
  ['a node refuses', ['primary', 'refused'], 'node2: its reason'],
  ['a node is too old', ['primary', null], 'node2'],
])('nothing is stopped or handed back if %s', async (_why, roles, named) => {
  const place = new Place();
  await place.ha(['init', '--nodes', 'node1,node2']);
  for (const name of ['cluster.conf', 'web.conf', 'db.conf'] as const)
    writeFileSync(`${place.env['HA_CONF']!}/${name}`, files[name]);
  const instances = [own('STOPPED'), {...other('STOPPED'), copy: doubted}];
  const view = healthy({services: [service('db', {instances})]});
  const {requests} = await serve(place, view, (request, exchange) => {
    const role = roles[request.node === 'node1' ? 0 : 1];
    const data = [{role, text: 'its reason'}];
    exchange.reply({kind: 'end', exit: role === null ? 2 : 0, text: '', data});
  });
  const outcome = await place.ha(['config', 'remove', 'db', '--hand-back', '--yes']);
  expect(outcome).toMatchObject({exit: exitCodes.unsafe, stderr: naming(named)});
  const asked = {op: 'hand-back', dryRun: true};
  expect(requests.filter(({op}) => op !== 'view')).toMatchObject([asked, asked]);
});
