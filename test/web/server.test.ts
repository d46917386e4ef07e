/** The HTTP port that a real daemon starts. */

import {once} from 'node:events';
import {readFileSync} from 'node:fs';
import {connect, type Socket} from 'node:net';
import {afterAll, beforeAll, expect, onTestFinished, test} from 'vitest';
import {serviceName} from '../../src/base/common/ids.ts';
import {limits} from '../../src/base/common/limit-table.ts';
import * as schema from '../../src/operator/web/schema.ts';
import {status as statusSchema} from '../../src/operator/web/status-schema/status.ts';
import {Site, type TestDaemon} from '../daemon/harness.ts';
import {eventually} from '../eventually.ts';
import {TestWeb, webHookMs, webSection} from './harness.ts';

let site: Site;
let node1: TestDaemon;
let web: TestWeb;

beforeAll(async () => {
  site = await Site.create();
  site.writeCluster(`${webSection}[alert#1]\ncommand = /bin/true\nafter = 1h\n`);
  node1 = await site.daemon('node1').up();
  web = await TestWeb.of(node1);
}, webHookMs);
afterAll(async () => {
  await site.remove();
});

test(
  'one process stays for page, metrics and alerts, and it is not root',
  async () => {
    const of = (pid: unknown, name: string): string =>
      readFileSync(`/proc/${String(pid)}/${name}`, 'utf8');
    const beside = (): readonly string[] =>
      of(node1.pid, `task/${node1.pid}/children`)
        .split(' ')
        .filter((pid) => pid !== '' && /^ha-(?:web|alerts)/.test(of(pid, 'comm')));
    await eventually(async () => {
      for (const path of ['/', '/metrics', '/v1/status']) await (await web.get(path)).text();
      expect(beside()).toHaveLength(1);
    }, webHookMs);
    expect(of(beside()[0], 'status')).not.toMatch(/^Uid:\s+0\s/m);
  },
  webHookMs,
);

test('the status is that of ha status --json', async () => {
  const response = await web.get('/v1/status');
  expect(response.status).toBe(200);
  expect(response.headers.get('cache-control')).toBe('no-store');
  const json = await response.json();
  statusSchema.parse(json);
  expect(json).toMatchObject({
    cluster: 'blue',
    node: 'node1',
    stale: null,
    services: {web: {nodes: ['node1', 'node2']}},
  });
});

test('a load balancer gets 200 where the service runs, and the state as a word', async () => {
  await web.says('/service/web', /^503 FROZEN_STOP$/);
  await web.says('/service/web?standby', /^503 FROZEN_STOP$/);
  const scope = {kind: 'service', service: serviceName('web')} as const;
  await node1.command({verb: 'unfreeze', scope});
  await node1.reaches('web', 'STARTED');
  await web.says('/service/web', /^200 STARTED$/);
  await eventually(async () => {
    const head = await web.get('/service/web', {method: 'HEAD'});
    expect([head.status, await head.text()]).toEqual([200, '']);
  });
  expect((await web.get('/service/web', {method: 'OPTIONS'})).headers.get('allow')).toContain(
    'GET',
  );
  expect((await web.get('/service/web', {method: 'OPTIONS'})).status).toBe(200);
  expect((await web.get('/service/web?standby', {method: 'OPTIONS'})).status).toBe(503);
  expect((await web.get('/v1/status', {method: 'OPTIONS'})).status).toBe(204);
  await web.says('/service/other', /^404 NO_SUCH_SERVICE$/);
  await web.says('/service/%3Cscript%3E', /^404 NO_SUCH_SERVICE$/);
  await web.says('/node', /^200 ALIVE$/);
});

test('metrics and explanations are those of the commands', async () => {
  const metrics = await web.get('/metrics');
  expect(metrics.headers.get('content-type')).toContain('text/plain');
  expect(await metrics.text()).toContain('ha_up 1\n');
  const explained = await web.json('/v1/services/web/explain');
  schema.explanation.parse(explained);
  expect(explained).toMatchObject({
    service: 'web',
    nodes: {node1: {cluster: 'blue'}},
  });
  expect((await web.get('/v1/services/other/explain')).status).toBe(404);
});

test('events come as a list, and after a number only newer ones', async () => {
  const all = (await (await web.get('/v1/events')).json()) as {seq: number}[];
  expect(all.length).toBeGreaterThan(1);
  for (const one of all) schema.event.parse(one);
  const second = all.at(-2)!.seq;
  const later = (await (await web.get(`/v1/events?since=${second}`)).json()) as {seq: number}[];
  expect(later[0]!.seq).toBe(second + 1);
});

test('a stream continues after the last event that a client has got', async () => {
  const leave = new AbortController();
  const open = (last: string): Promise<Response> =>
    web.get('/v1/events', {
      headers: {'accept': 'text/event-stream', 'last-event-id': last},
      signal: leave.signal,
    });
  const known = (await (await web.get('/v1/events')).json()) as {seq: number}[];
  const last = known.at(-1)!.seq;
  const response = await open(String(last - 1));
  expect(response.headers.get('content-type')).toBe('text/event-stream');
  const heard = {text: ''};
  const reading = (async () => {
    for await (const bytes of response.body!) heard.text += Buffer.from(bytes).toString();
  })().catch(() => undefined);
  await eventually(() => expect(heard.text).toContain(`id: ${last}\n`));
  expect(heard.text).not.toContain(`id: ${last - 1}\n`);
  const freeze = {by: 'test', why: 'a <b>new</b> disk', since: '', untilMs: null, until: null};
  const scope = {kind: 'service', service: serviceName('web')} as const;
  expect((await node1.command({verb: 'freeze', scope, freeze})).exit).toBe(0);
  await eventually(() => expect(heard.text).toContain('a <b>new</b> disk'));
  const ids = [...heard.text.matchAll(/^id: (\d+)$/gm)].map(([, id]) => Number(id));
  expect(ids).toEqual(ids.map((_, index) => last + index));
  leave.abort();
  await reading;
});

test('what it does not know is refused', async () => {
  const huge = {headers: {'x-huge': 'x'.repeat(20_000)}};
  expect((await web.get('/service/web', huge)).status).toBe(431);
  expect((await web.get(`/service/${'x'.repeat(5_000)}`)).status).toBe(404);
  expect((await web.get('/v1/nothing')).status).toBe(404);
  expect((await web.get('/v1/events?service=../x')).status).toBe(400);
  expect((await web.get('/v1/status', {method: 'DELETE'})).status).toBe(405);
  expect((await web.get('/../../etc/passwd')).status).toBe(404);
});

test('a link on another site opens the page, but that site learns nothing', async () => {
  const headers = {'sec-fetch-site': 'cross-site'};
  expect((await web.get('/', {headers})).status).toBe(200);
  expect((await web.get('/v1/status', {headers})).status).toBe(403);
});

async function connection(localAddress = '127.0.0.1'): Promise<Socket> {
  const socket = connect({host: '127.0.0.1', port: Number(web.port), localAddress});
  onTestFinished(() => void socket.destroy());
  await once(socket, 'connect');
  return socket.on('error', () => undefined);
}

/** Unlike `fetch`, this sends only the given headers. */
async function statusOf(path: string, headers: readonly string[], from?: string): Promise<number> {
  const socket = await connection(from);
  socket.write([`GET ${path} HTTP/1.1`, ...headers, '', ''].join('\r\n'));
  for await (const bytes of socket) return Number(String(bytes).split(' ')[1]);
  return 0;
}

const browser = ['Accept-Encoding: gzip, deflate', 'User-Agent: set by the page'];

test.each([
  [200, []],
  [200, ['Host: www.example.com']],
  [200, ['Host: db.example.com:7780', 'User-Agent: Prometheus/2.53.0', 'Accept-Encoding: gzip']],
  [200, ['Host: www.example.com', 'User-Agent: Mozilla/5.0 (compatible; a monitor)']],
  [200, ['Host: 192.0.2.1:7780', ...browser]],
  [200, ['Host: node2:7780', 'Sec-Fetch-Site: cross-site', ...browser]],
  [421, ['Host: other.example:7780', ...browser]],
  [421, ['Host: node1.other.example', 'X-Forwarded-Host: node1', ...browser]],
  [421, ['Host: other.example', 'Accept-Encoding: identity', 'Range: bytes=0-']],
  [421, ['Host: other.example', 'User-Agent: Mozilla/5.0 (X11; Linux x86_64)']],
])('health checks and metrics answer %i to the headers %j', async (status, headers) => {
  for (const path of ['/node', '/service/web', '/metrics']) {
    await eventually(async () => expect(await statusOf(path, headers)).toBe(status));
  }
});

test('clients that hold all connections do not keep a health check out', async () => {
  const held: Socket[] = [];
  for (let count = 0; count < limits.running.webConnections.most; count += 1) {
    held.push((await connection(`127.0.0.${2 + (count % 4)}`)).resume());
  }
  // The second address is at its own limit too, like a proxy that passes on all clients.
  for (const from of ['127.0.0.1', '127.0.0.2']) {
    expect(await statusOf('/service/other', [], from)).toBeGreaterThan(0);
  }
  await eventually(() => expect(held[0]!.destroyed).toBe(true));
  expect(held.at(-1)!.destroyed).toBe(false);
  await web.says('/node', /^200 /);
});

test('a daemon that hangs gives no old state', async () => {
  await web.says('/service/web', /^200 /);
  node1.signal('SIGSTOP');
  try {
    await web.says('/service/web', /^503 STALLED$/);
    await web.says('/node', /^503 STALLED$/);
  } finally {
    node1.signal('SIGCONT');
  }
  await web.says('/service/web', /^200 /);
});
