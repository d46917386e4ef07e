/** New, revoked and expired tokens, with two real daemons that each have their own files. */

import {cpSync, readFileSync, writeFileSync} from 'node:fs';
import {afterAll, beforeAll, expect, test} from 'vitest';
import {sumOf} from '../../src/operator/web/io/token-list.ts';
import {Place} from '../cli/cli.ts';
import {patient, Site, type TestDaemon} from '../daemon/harness.ts';
import {eventually} from '../eventually.ts';
import {naming} from '../naming.ts';
import {TestWeb, webHookMs, webSection} from './harness.ts';

let site: Site;
let node1: TestDaemon;
let node2: TestDaemon;
let web: TestWeb;
const expires = '2020-01-01T00:00:00Z';

beforeAll(async () => {
  site = await Site.create(patient);
  site.writeCluster(`${webSection}look = token\n`);
  const conf = `${site.path}/conf2`;
  cpSync(site.conf, conf, {recursive: true});
  // As release 0.5 wrote them, with a different token of each name on each node.
  const lines = (node: string): string =>
    ['alice', 'bob', 'carol', 'dave']
      .map((name) => `${name} look ${sumOf(name + node)}\n`)
      .join('');
  const more = [
    `#expiring old look ${sumOf('old')} # expires=${expires}`,
    `#expiring ahead look ${sumOf('ahead')} # created=2090-01-01T00:00:00Z ` +
      'expires=2091-01-01T00:00:00Z',
  ];
  site.writeConf('web-tokens', lines('1'));
  writeFileSync(`${conf}/web-tokens`, `${lines('2')}${more.join('\n')}\n`, {mode: 0o600});
  [node1, node2] = await Promise.all([
    site.daemon('node1').up(),
    site.daemon('node2', {conf}).up(),
  ]);
  web = await TestWeb.of(node2);
  await node1.sees('node2', 'alive');
}, webHookMs);
afterAll(() => site.remove());

const look = (token: string): Promise<Response> =>
  web.get('/v1/events', {headers: {authorization: `Bearer ${token}`}});

async function remove(name: string, {place}: TestDaemon = node1) {
  const env = {HA_CONF: place.conf, HA_RUN: place.run, HA_NODE: place.node};
  const {exit, stdout} = await new Place().ha(['web', 'token', 'remove', name, '--json'], {env});
  return {exit, ...(stdout === '' ? {} : (JSON.parse(stdout) as object))};
}

test('an expired token gets 401 with the time of its expiry', async () => {
  const response = await look('old');
  expect([response.status, await response.text()]).toEqual([401, naming('old', expires)]);
});

test('a revocation reaches the token of that name on the other node, and no other', async () => {
  const everywhere = {exit: 0, complete: true, revokedOn: ['node1', 'node2'], pending: []};
  expect(await remove('alice')).toMatchObject(everywhere);
  expect((await look('alice2')).status).toBe(401);
  expect((await look('bob2')).status).toBe(200);
  expect((await look('bob1')).status).toBe(401);
  expect(await remove('alice', node2)).toMatchObject({exit: 0, complete: true});
  expect(await remove('nobody')).toEqual({exit: 5});
  // Only node2 has this token, and its clock was ahead when it created it.
  expect(await remove('ahead')).toMatchObject(everywhere);
  expect((await look('ahead')).status).toBe(401);
});

async function add(name: string, {place}: TestDaemon = node1): Promise<string> {
  const env = {HA_CONF: place.conf, HA_RUN: place.run, HA_NODE: place.node};
  return (await new Place().ha(['web', 'token', 'add', name], {env})).stdout.trim();
}

test('a new token works on the other node at once, until it is revoked there', async () => {
  const token = await add('frank');
  expect((await look(token)).status).toBe(200);
  expect(await remove('frank', node2)).toMatchObject({exit: 0, complete: true});
  await eventually(async () => expect((await look(token)).status).toBe(401));
});

test('a node that cannot store the revocation is named, and stores it later', async () => {
  const path = `${node2.place.conf}/web-tokens.revoked`;
  writeFileSync(path, 'damaged\n');
  expect(await remove('dave')).toMatchObject({
    complete: false,
    revokedOn: ['node1'],
    pending: [{node: 'node2', state: 'failed'}],
  });
  expect((await look('dave2')).status).toBe(503);
  writeFileSync(path, '');
});

test(
  'a revocation without a local daemon reaches a token that only the other node has',
  async () => {
    await node1.kill();
    const token = await add('erin', node2);
    await eventually(async () => expect((await look(token)).status).toBe(200));
    expect(await remove('erin')).toMatchObject({exit: 5, complete: false});
    await node1.up();
    await eventually(async () => expect((await look(token)).status).toBe(401));
  },
  webHookMs,
);

test(
  'a node that was down knows of new and revoked tokens from its first request on',
  async () => {
    await node2.kill();
    expect(await remove('carol')).toMatchObject({
      exit: 0,
      complete: false,
      revokedOn: ['node1'],
      pending: [{node: 'node2', state: 'unreachable'}],
    });
    const token = await add('grace');
    web = await TestWeb.of(await node2.up());
    expect((await look(token)).status).toBe(200);
    expect((await look('carol2')).status).toBe(401);
    expect((await look('dave2')).status).toBe(401);
    await eventually(async () => expect((await look('bob2')).status).toBe(200));
    const names = readFileSync(`${node2.place.conf}/web-tokens`, 'utf8').match(/\w+(?= look)/g);
    expect(names).toEqual(['bob', 'old', 'grace']);
  },
  webHookMs,
);
