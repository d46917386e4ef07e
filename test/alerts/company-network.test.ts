/** Webhooks through a real tinyproxy, and to a receiver whose authority is not a public one. */

import {execFileSync, spawn} from 'node:child_process';
import {once} from 'node:events';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import * as http from 'node:http';
import * as https from 'node:https';
import {connect, createServer, type AddressInfo, type Server} from 'node:net';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {pipeline} from 'node:stream';
import * as tls from 'node:tls';
import {afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi} from 'vitest';
import type {Answer} from '../../src/operator/alerts/answer.ts';
import {deliver} from '../../src/operator/alerts/io/deliver.ts';
import type {AlertConfig} from '../../src/config/options/alert.ts';
import {Alerts} from '../../src/daemon/beside/alerts.ts';
import {err} from '../../src/base/common/result.ts';
import {initialised} from '../cli/initialised.ts';
import {accept, twoLinks} from '../config/support.ts';
import {naming} from '../naming.ts';
import {alertOf, messageOf} from './support.ts';

const folder = mkdtempSync(join(tmpdir(), 'ha-company-'));
const [keyFile, caFile] = [join(folder, 'key'), join(folder, 'crt')];
const identity = (): tls.TlsOptions => ({key: readFileSync(keyFile), cert: readFileSync(caFile)});
const patience = {timeout: 30_000};

beforeAll(() => {
  const subject = ['-subj', '/CN=company', '-addext', 'subjectAltName=IP:127.0.0.1'];
  const make = ['req', '-x509', '-newkey', 'ed25519', '-nodes', '-days', '2'];
  execFileSync('openssl', [...make, ...subject, '-keyout', keyFile, '-out', caFile], {
    stdio: 'ignore',
  });
});
afterEach(() => void vi.unstubAllEnvs());
afterAll(() => rmSync(folder, {recursive: true, force: true}));

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** Returns the URL of a receiver that answers with the address of its client. */
async function receiver(scheme: string): Promise<string> {
  const answer: http.RequestListener = (request, response) =>
    void request.resume().on('end', () => response.end(request.socket.remoteAddress));
  const server =
    scheme === 'https' ? https.createServer(identity(), answer) : http.createServer(answer);
  return `${scheme}://127.0.0.1:${await portOf(server)}/hook`;
}

function send(webhook: string, keys: object, more: Partial<AlertConfig> = {}): Promise<Answer> {
  const way = {kind: 'webhook', webhook, form: 'json', template: null, ...keys} as const;
  return deliver(alertOf({way, caFile, ...more}), messageOf(), 1);
}

/** It listens and connects on 127.0.0.2, at the port that its front holds on 127.0.0.1. */
async function tinyproxy(scheme: string, password = 'geheim'): Promise<object> {
  const port: number = await portOf(
    tls.createServer(identity(), (client) => {
      pipeline(client, connect(port, '127.0.0.2'), client, () => undefined);
    }),
  );
  const [conf, proxyPasswordFile] = [join(folder, 'conf'), join(folder, 'password')];
  writeFileSync(conf, `Port ${port}\nListen 127.0.0.2\nBind 127.0.0.2\nBasicAuth ha geheim\n`);
  writeFileSync(proxyPasswordFile, password, {mode: 0o600});
  const child = spawn('tinyproxy', ['-d', '-c', conf], {stdio: 'ignore'});
  onTestFinished(() => void child.kill('SIGKILL'));
  await vi.waitFor(async () => {
    const probe = connect(port, '127.0.0.2');
    await once(probe, 'connect');
    probe.destroy();
  }, patience);
  return {proxy: `${scheme}://ha@127.0.0.${scheme === 'https' ? 1 : 2}:${port}`, proxyPasswordFile};
}

describe.skipIf(!existsSync('/usr/bin/tinyproxy'))('a proxy', () => {
  test.each([
    ['http', 'http'],
    ['http', 'https'],
    ['https', 'http'],
    ['https', 'https'],
  ])('with %s passes an alert to a receiver with %s', async (own, other) => {
    const answer = await send(await receiver(other), await tinyproxy(own));
    expect(answer).toEqual({ok: true, text: expect.stringMatching(/200, 127\.0\.0\.2$/)});
  });

  test('that refuses the password is named without it', async () => {
    const answer = await send(await receiver('https'), await tinyproxy('http', 'falsch%'));
    expect(answer).toEqual({ok: false, text: expect.stringMatching(/127\.0\.0\.2.* 40[17] /)});
    expect(answer.text).not.toContain('falsch');
  });

  test('does not make one section trust the ca_file of another', async () => {
    const [url, keys] = [await receiver('https'), await tinyproxy('http')];
    expect(await send(url, keys)).toMatchObject({ok: true});
    for (const way of [{}, keys]) {
      expect(await send(url, way, {caFile: null})).toEqual({ok: false, text: naming('ca_file')});
    }
  });
});

test.each(['', 'HTTP/1.1 200 OK\r\n\r\n'])('a proxy that hangs after %j is left', async (said) => {
  const open = new Set();
  const server = createServer((client) => {
    open.add(client);
    client.once('data', () => client.write(said));
    client.on('error', () => undefined).on('close', () => open.delete(client));
  });
  const proxy = `http://127.0.0.1:${await portOf(server)}`;
  const answer = await send(await receiver('https'), {proxy}, {timeoutMs: 1_000});
  expect(answer).toMatchObject({ok: false});
  await expect.poll(() => open.size, patience).toBe(0);
});

test('the proxy of the environment counts only with the switch, and not for no_proxy', async () => {
  const url = await receiver('http');
  const proxy = http.createServer((_, response) => response.writeHead(502).end());
  vi.stubEnv('http_proxy', `http://127.0.0.1:${await portOf(proxy)}`);
  const isDirect = async (use: string, except: string): Promise<boolean> => {
    vi.stubEnv('NODE_USE_ENV_PROXY', use).stubEnv('no_proxy', except);
    return (await send(url, {})).ok;
  };
  expect(await isDirect('', 'example.com')).toBe(true);
  expect(await isDirect('1', 'example.com')).toBe(false);
  expect(await isDirect('1', '127.0.0.1')).toBe(true);
});

test.each(['NODE_EXTRA_CA_CERTS', 'SSL_CERT_FILE'])(
  'ha alert test goes through the daemon, whose sender gets its %s',
  async (variable) => {
    const place = await initialised();
    const [run, state] = [place.env['HA_RUN']!, place.env['HA_STATE']!];
    const file = `${place.env['HA_CONF']!}/cluster.conf`;
    const section = `[alert#1]\nwebhook = ${await receiver('https')}\n`;
    appendFileSync(file, section);
    mkdirSync(run, {recursive: true});
    vi.stubEnv(variable, caFile);
    const call = async () => err({code: 'HA_DAEMON_GONE', message: ''} as const);
    const alerts = new Alerts({node: 'node1', options: {run, state}, call, say: () => undefined});
    onTestFinished(() => alerts.close());
    alerts.apply(accept({'cluster.conf': twoLinks + section}).alerts!);
    vi.unstubAllEnvs();
    await expect
      .poll(() => place.ha(['alert', 'test']), patience)
      .toMatchObject({exit: 0, stderr: ''});
    expect(statSync(`${run}/alerts.sock`).mode & 0o777).toBe(0o600);
    appendFileSync(file, 'form = slack\n');
    expect(await place.ha(['alert', 'test'])).toMatchObject({exit: 1, stderr: naming('ha apply')});
  },
);
