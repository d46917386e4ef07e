/** Orders over HTTP: who may give them, and what the journal says of them. */

import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import {sumOf} from '../../src/operator/web/io/token-list.ts';
import {outcome} from '../../src/operator/web/schema.ts';
import {roles} from '../../src/operator/control/parse-tokens.ts';
import {tokenFile, tokensText} from '../../src/operator/web/tokens.ts';
import {Site, type TestDaemon} from '../daemon/harness.ts';
import {naming} from '../naming.ts';
import {TestWeb, webHookMs, webSection} from './harness.ts';

let site: Site;
let node1: TestDaemon;
let web: TestWeb;
const tokens: Readonly<Record<string, string>> = {look: 'one', operate: 'two', admin: 'three'};

beforeAll(async () => {
  site = await Site.create();
  site.writeCluster(`${webSection}orders = yes\nlook = token\n`);
  const holders = roles.map((role) => ({name: `${role}er`, role, sum: sumOf(tokens[role]!)}));
  site.writeConf(tokenFile, tokensText(holders));
  node1 = await site.daemon('node1').up();
  web = await TestWeb.of(node1);
}, webHookMs);
afterAll(async () => {
  await site.remove();
});

interface Sent {
  readonly role?: string;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

async function order(path: string, {role, body = {}, headers = {}}: Sent = {}): Promise<string> {
  const own = role === undefined ? {} : {authorization: `Bearer ${tokens[role] ?? role}`};
  const response = await web.get(path, {
    method: 'POST',
    headers: {'content-type': 'application/json', ...own, ...headers},
    body: typeof body === 'string' ? body : JSON.stringify(body),
  });
  return `${response.status} ${await response.text()}`;
}

describe('an order', () => {
  test('is carried out, and the journal names who gave it', async () => {
    const why = '<script>alert(1)</script>';
    const said = await order('/v1/nodes/node1/freeze', {role: 'operate', body: {why, for: '2h'}});
    expect(said).toMatch(/^200 /);
    outcome.parse(JSON.parse(said.slice(4)));
    const command = (await node1.records()).findLast(({kind}) => kind === 'command');
    expect(command).toMatchObject({data: {actor: expect.stringMatching(/^operateer \(web, /)}});
    const headers = {authorization: `Bearer ${tokens['look']}`};
    const events = await web.get('/v1/events', {headers});
    expect(events.headers.get('content-type')).toBe('application/json');
    expect(await events.text()).toContain(why);
    expect(await order('/v1/nodes/node1/unfreeze', {role: 'operate'})).toMatch(/^200 /);
  });

  test('with dryRun says what it would do, and does nothing', async () => {
    const {length} = await node1.records();
    const said = await order('/v1/nodes/node1/drain', {role: 'operate', body: {dryRun: true}});
    expect(said).toMatch(/^200 .*"dryRun": ?true/s);
    outcome.parse(JSON.parse(said.slice(4)));
    expect((await node1.records()).filter(({kind}) => kind === 'command')).toHaveLength(
      (await node1.records()).slice(0, length).filter(({kind}) => kind === 'command').length,
    );
  });

  test('that can do harm needs the confirmation that the terminal asks for', async () => {
    const path = '/v1/services/web/takeover';
    expect(await order(path, {role: 'admin'})).toEqual(
      naming(/^428 /, 'node1', 'ha switch web', '--yes'),
    );
    expect(await order(path, {role: 'operate', body: {confirm: true}})).toMatch(/^403 .*admin/);
  });

  test.each([
    ['without a token', {}, /^401 /],
    ['with a wrong token', {role: 'wrong'}, /^401 /],
    ['with a token that may only look', {role: 'look'}, /^403 .*operate/],
    ['from a form of a page', {role: 'admin', headers: {'content-type': 'text/plain'}}, /^415 /],
    ['from another site', {role: 'admin', headers: {origin: 'http://evil.example'}}, /^403 /],
    ['with an unknown field', {role: 'admin', body: {node: 'x'}}, /^400 /],
    ['that is no JSON', {role: 'admin', body: '{'}, /^400 /],
    ['that is too large', {role: 'admin', body: {why: 'x'.repeat(20_000)}}, /^413 /],
  ] as const)('%s is refused', async (_title, sent, answer) => {
    expect(await order('/v1/services/web/stop', sent)).toMatch(answer);
  });

  test('for a service or a verb that does not exist is refused', async () => {
    expect(await order('/v1/services/other/stop', {role: 'operate'})).toMatch(/^404 /);
    expect(await order('/v1/services/web/explode', {role: 'operate'})).toMatch(/^405 /);
    expect(await order('/v1/services/allservices/stop', {role: 'operate'})).toMatch(/^400 /);
  });
});

test('a switch for which no node is there is refused, and has not failed', async () => {
  await order('/v1/services/web/unfreeze', {role: 'operate'});
  await node1.reaches('web', 'STARTED');
  expect(await order('/v1/services/web/switch', {role: 'operate'})).toMatch(/^409 .*"exit": ?1,/s);
  await order('/v1/services/web/stop', {role: 'operate'});
  await web.says('/service/web', /^503 (?:FROZEN_STOP|STOPPED)$/);
});

test('a stream ends when its token is removed', async () => {
  const headers = {authorization: `Bearer ${tokens['look']}`, accept: 'text/event-stream'};
  const response = await web.get('/v1/events', {headers});
  expect(response.status).toBe(200);
  site.writeConf(tokenFile, tokensText([]));
  expect(await response.text()).toMatch(/event: end\n.*token.*\n\n$/);
});

test('whoever guesses tokens is refused after a few, and logged once', async () => {
  const headers = {authorization: 'Bearer guess'};
  const statuses = [];
  for (let count = 0; count < 14; count += 1) {
    const guess = {authorization: `Bearer guess${count}`};
    statuses.push((await web.get('/v1/status', {headers: guess})).status);
  }
  expect(statuses.at(-1)).toBe(429);
  expect((await web.get('/v1/status', {headers})).status).toBe(429);
  await node1.says('too many wrong tokens');
  expect(node1.stdout.split('too many wrong tokens')).toHaveLength(2);
  expect((await web.get('/service/web')).status).toBe(503);
});
