/** Requests to a named server while name servers and addresses fail. All are on the loopback. */

import {once} from 'node:events';
import {mkdtempSync, readFileSync, rmSync} from 'node:fs';
import {Agent, createServer, get, type RequestListener} from 'node:http';
import type {AddressInfo} from 'node:net';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {text} from 'node:stream/consumers';
import {expect, onTestFinished, test} from 'vitest';
import {RemoteHost, saveAddressesIn} from '../../src/base/host/remote-host.ts';
import {NameServer, type NameRow} from '../emulators/name-server.ts';
import {naming} from '../naming.ts';

const name = 'store.example.';
const silence: NameRow = {a: 'silence', aaaa: 'silence'};
const [one, two] = ['127.0.0.1', '127.0.0.2'];

/** Each address answers with its own name, unless `faults` has another handler for it. */
async function world(...rows: readonly NameRow[]) {
  const servers = await Promise.all(rows.map(() => NameServer.open()));
  const publish = (at: number, row: NameRow) => servers[at]!.table.set('store.example', row);
  rows.forEach((row, at) => publish(at, row));
  const faults = new Map<string, RequestListener>();
  const stores = [one, two].map((own) =>
    createServer((request, response) => {
      (faults.get(own) ?? (() => response.end(own)))(request, response);
    }),
  );
  await once(stores[0]!.listen(0, one), 'listening');
  const {port} = stores[0]!.address() as AddressInfo;
  await once(stores[1]!.listen(port, two), 'listening');
  onTestFinished(async () => {
    for (const store of stores) store.close().closeAllConnections();
    await Promise.all(servers.map((server) => server.close()));
  });
  const url = `http://${name}:${port}/`;
  /** Returns a function that makes one request, as a process that has just started would. */
  const client = (withinMs = 5_000) => {
    const host = new RemoteHost(
      url,
      servers.map(({address}) => address),
    );
    const agent = new Agent({keepAlive: true});
    return () =>
      new Promise<string>((resolve) => {
        const options = {agent, lookup: host.lookup, signal: AbortSignal.timeout(withinMs)};
        const request = get(url, options, (response) => resolve(text(response)));
        host.watch(request.on('error', () => resolve(host.lookupFault ?? 'failed')));
      });
  };
  return {client, publish, faults, stores};
}

test('a silent first name server does not fail the first request', async () => {
  // The first server alone would be waited for longer than this request may take.
  const {client} = await world(silence, {a: [one], aaaa: 'silence'});
  expect(await client(1_500)()).toBe(one);
});

test('a new process uses the saved address while all name servers are silent', async () => {
  const state = mkdtempSync(join(tmpdir(), 'ha-hosts-'));
  saveAddressesIn(state);
  onTestFinished(() => (saveAddressesIn(undefined), rmSync(state, {recursive: true})));
  const {client, publish} = await world({a: [two]});
  expect(await client()()).toBe(two);
  await expect.poll(() => readFileSync(`${state}/hosts/${name}.addresses`, 'utf8')).toContain(two);
  publish(0, silence);
  expect(await client()()).toBe(two);
});

test('a lookup that fails is named as the cause, until a name server answers', async () => {
  const {client, publish} = await world(silence);
  const ask = client(300);
  expect(await ask()).toEqual(naming(name, '/etc/resolv.conf'));
  publish(0, {a: [one]});
  await expect.poll(ask, {timeout: 10_000}).toBe(one);
});

test('an address that refuses the connection is skipped within the same request', async () => {
  const {client, stores} = await world({a: [one, two]});
  stores[0]!.close();
  expect(await client()()).toBe(two);
});

test.each<readonly [string, RequestListener]>([
  ['hangs', () => undefined],
  ['answers 503', (_, response) => void response.writeHead(503).end('failed')],
])('an address that %s is avoided by the next request', async (_, fault) => {
  const {client, faults} = await world({a: [one, two]});
  const ask = client(1_000);
  expect(await ask()).toBe(one);
  faults.set(one, fault);
  expect([await ask(), await ask()]).toEqual(['failed', two]);
});

test('a changed address is followed, although the former one keeps its connection', async () => {
  const {client, publish, faults} = await world({a: [one]});
  const ask = client();
  expect(await ask()).toBe(one);
  publish(0, {a: [two]});
  faults.set(one, (_, response) => void response.writeHead(503).end());
  await expect.poll(ask, {timeout: 4_000}).toBe(two);
});
