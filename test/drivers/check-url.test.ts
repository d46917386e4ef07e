/** The built-in check, against servers of the test on loopback. */

import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {readFileSync} from 'node:fs';
import {createServer as httpServer, type RequestListener} from 'node:http';
import {createServer as httpsServer} from 'node:https';
import {createServer, type AddressInfo, type Server, type Socket} from 'node:net';
import {afterEach, beforeEach, describe, expect, onTestFinished, test} from 'vitest';
import type {UrlCheck} from '../../src/base/common/check-url.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {asDaemon} from '../../src/base/common/run-as.ts';
import {Deadline} from '../../src/base/os/deadline.ts';
import type {ResourceConfig} from '../../src/config/types.ts';
import {urlCode} from '../../src/drivers/url/lazy.ts';
import {runServiceCommand} from '../../src/drivers/service/command.ts';
import {askUrl} from '../../src/drivers/url/ask.ts';
import {buildPlan} from '../../src/failover/plan.ts';
import {makeAuthority} from '../arbitration/io/certificates.ts';
import {makeRig} from '../failover/io/rig.ts';
import {createRegistry} from './all-drivers.ts';
import {appResource, contextFor, makeFolder, serviceOf, until, type Folder} from './scripts.ts';

await urlCode.load();
const node = nodeName('node1');
let folder: Folder;

beforeEach(async () => {
  folder = await makeFolder();
});
afterEach(() => folder.remove());

/** Returns its address and port. */
async function listen(server: Server): Promise<string> {
  server.on('connection', (socket: Socket) => socket.on('error', () => undefined));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const ask = (check: UrlCheck, limitMs = 30_000) =>
  askUrl(check, {deadline: Deadline.in(limitMs), signal: new AbortController().signal});

describe('TCP', () => {
  test('a silent server passes only if no answer is expected', async () => {
    const checkUrl = `tcp://${await listen(createServer())}`;
    expect((await ask({checkUrl})).kind).toBe('good');
    expect((await ask({checkUrl, checkExpect: '220'}, 100)).kind).toBe('timed-out');
    expect((await ask({checkUrl, checkSend: 'x'}, 100)).kind).toBe('timed-out');
  });

  test('bytes are sent, and sought in the answer', async () => {
    const echo = createServer((socket) => socket.once('data', (data) => socket.end(data)));
    const checkUrl = `tcp://${await listen(echo)}`.replace('127.0.0.1', 'localhost');
    const checkSend = String.raw`a\xff\r\n`;
    const kindOf = async (checkExpect: string) =>
      (await ask({checkUrl, checkSend, checkExpect})).kind;
    expect(await kindOf(String.raw`\xFF\x0d`)).toBe('good');
    expect(await kindOf('b')).toBe('bad');
    await once(echo.close(), 'close');
    expect(await kindOf('a')).toBe('bad');
  });
});

describe('HTTP', () => {
  const sized = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n';
  const pages: RequestListener = ({url = '', headers}, answer) => {
    answer.writeHead(Number(/\d{3}/.exec(url)?.[0] ?? 200), {location: '/500'});
    if (url === '/endless') answer.write('x'.repeat(100_000));
    else if (url === '/stuck') answer.write('x');
    else answer.end(`${headers.host} ${atob(headers.authorization?.slice(6) ?? '')}`);
  };

  test.each<[string, UrlCheck, string]>([
    ['/200', {}, 'good'],
    ['/302', {}, 'good'],
    ['/404', {}, 'bad'],
    ['/503', {checkExpect: '127.0.0.1'}, 'bad'],
    ['/401', {checkExpect: '401'}, 'good'],
    ['/302', {checkExpect: '200'}, 'bad'],
    ['/', {checkExpect: '127.0.0.1:'}, 'good'],
    ['/', {checkSend: 'Host: shop.example', checkExpect: 'shop.example'}, 'good'],
    ['/endless', {}, 'good'],
    ['/endless', {checkExpect: 'y'}, 'bad'],
    ['/stuck', {}, 'timed-out'],
    ['/stuck', {checkExpect: 'x'}, 'good'],
  ])('%s with %j is %s', async (path, keys, kind) => {
    const checkUrl = `http://${await listen(httpServer(pages))}${path}`;
    const reply = await ask({checkUrl, ...keys}, kind === 'timed-out' ? 200 : undefined);
    expect(reply.kind).toBe(kind);
  });

  test.each<[string, string, string, (socket: Socket) => void]>([
    ['a shell script', 'HTTP/1.0 200\n\nok\n', 'good', (socket) => socket.end()],
    ['a status line alone', 'HTTP/1.1 200 OK', 'good', (socket) => socket.end()],
    ['a connection that stays', `${sized}ok`, 'good', () => undefined],
    ['a page that stops', `${sized}o`, 'timed-out', () => undefined],
    ['a page that is cut off', `${sized}o`, 'bad', (socket) => socket.end()],
    ['headers without an end', 'HTTP/1.1 200 OK\r\n', 'timed-out', () => undefined],
    ['a reset after the page', 'HTTP/1.0 200\n\nok', 'good', (socket) => socket.resetAndDestroy()],
    ['a reset without one', '', 'bad', (socket) => socket.resetAndDestroy()],
  ])('%s: %j is %s', async (_name, text, kind, then) => {
    let request = '';
    const server = createServer((socket) =>
      socket.once('data', (data) => {
        request = String(data);
        socket.write(text, () => then(socket));
      }),
    );
    const checkUrl = `http://${await listen(server)}/a?b`;
    expect((await ask({checkUrl}, kind === 'timed-out' ? 1_500 : undefined)).kind).toBe(kind);
    expect(request).toMatch(/^GET \/a\?b HTTP\/1\.1\r\nHost: .*\r\nAccept: .*\r\n\r\n$/s);
  });

  test('it logs in at a server with its own certificate, and shows no secret', async () => {
    makeAuthority(folder.path, 'own');
    const [key, cert] = ['key', 'crt'].map((end) => readFileSync(`${folder.path}/own.${end}`));
    const place = await listen(httpsServer({key, cert}, pages));
    const checkUrl = `https://me:hunter%32@${place}/?hunter2`;
    const replies = [
      await ask({checkUrl, checkExpect: 'me:hunter2'}),
      await ask({checkUrl, checkExpect: 'other'}),
      await ask({checkUrl: checkUrl.replace('https', 'http')}),
    ];
    expect(replies.map(({kind}) => kind)).toEqual(['good', 'bad', 'bad']);
    expect(JSON.stringify(replies)).not.toContain('hunter');
  });

  test('a [track#N] asks it too', async () => {
    const place = await listen(httpServer(pages));
    const run = (path: string) => {
      const url = {checkUrl: `http://${place}${path}`};
      const command = {kind: 'check', name: 'track#1', argv: [], url, runAs: asDaemon} as const;
      return runServiceCommand({node}, command, contextFor(appResource()));
    };
    expect([await run('/200'), await run('/500')]).toEqual([null, expect.stringContaining('500')]);
  });
});

describe('a resource', () => {
  /** The server stands for whoever answers at the URL. Status 0: it hangs. */
  async function served() {
    const server = {status: 200, asked: 0, checkUrl: ''};
    const answering = httpServer((_, answer) => {
      server.asked += 1;
      if (server.status > 0) answer.writeHead(server.status).end();
    });
    server.checkUrl = `http://${await listen(answering)}/`;
    return server;
  }

  function daemonWith(one: ResourceConfig, systemctl = '') {
    const environment = {HA_RUN: `${folder.path}/run`, HA_STATE: folder.path};
    const {driverFor} = createRegistry({node, environment, systemctl});
    const [rig, service] = [makeRig({driverFor}), serviceOf([one])];
    let count = 0;
    const run = (kind: 'start' | 'stop', ranHere: boolean) => {
      const plan = buildPlan(service, {kind, epoch: 1, ranHere, count: (count += 1)});
      if (!plan.ok) throw new Error(plan.error.message);
      return rig.give(plan.value, service);
    };
    return {
      start: () => run('start', false),
      stop: () => run('stop', true),
      probe: (deadlineMs = 30_000) => driverFor(one).probe(one, contextFor(one, {deadlineMs})),
    };
  }

  async function withCheck(checkUrl: string): Promise<ResourceConfig> {
    const flag = `${folder.path}/up`;
    const [start, stop, check] = [
      ['touch', flag],
      ['rm', flag],
      ['test', '-e', flag],
    ];
    return appResource({start, stop, check, checkUrl});
  }

  test('is not up because another node answers, and its start waits for the URL', async () => {
    const server = await served();
    const daemon = daemonWith(await withCheck(server.checkUrl));
    expect([(await daemon.probe()).state, server.asked]).toEqual(['down', 0]);
    server.status = 503;
    const started = daemon.start();
    await until('the start has asked again', () => server.asked > 1);
    server.status = 200;
    expect((await started).kind).toBe('done');
    server.status = 503;
    expect(await daemon.probe()).toMatchObject({state: 'unknown', broken: true, ailing: true});
    expect((await daemon.stop()).kind).toBe('done');
  });

  test('that comes up by hand is seen to run, although it does not answer yet', async () => {
    const server = await served();
    const daemon = daemonWith(await withCheck(server.checkUrl));
    await daemon.probe();
    await folder.file('up', '');
    const states = [];
    for (server.status of [503, 200, 503]) states.push((await daemon.probe()).state);
    expect(states).toEqual(['up', 'up', 'unknown']);
  });

  test('without a check has not ended because the URL fails', async () => {
    const server = await served();
    const one = appResource({start: ['true'], stop: ['false'], checkUrl: server.checkUrl});
    const daemon = daemonWith(one);
    expect((await daemon.probe()).verifiable).toBe(false);
    expect((await daemon.start()).kind).toBe('done');
    await until('a new daemon knows it', async () => (await daemonWith(one).probe()).verifiable);
    server.status = 0;
    expect(await daemon.probe(200)).toMatchObject({state: 'unknown', code: 'timed-out'});
    server.status = 500;
    expect(await daemon.stop()).toMatchObject({kind: 'unknown', clean: false});
  });

  test('of systemd starts no program while its main process runs', async () => {
    const {checkUrl} = await served();
    const main = spawn('sleep', ['1000']);
    onTestFinished(() => void main.kill());
    const lines = `LoadState=loaded ActiveState=active Result=success MainPID=${main.pid}`;
    const calls = `${folder.path}/calls`;
    const systemctl = await folder.script(
      'systemctl',
      `printf x >>${calls}; printf '%s\\n' ${lines}`,
    );
    const unit = {...appResource(), type: 'app.systemd', unit: 'web.service', checkUrl} as const;
    const daemon = daemonWith(unit, systemctl);
    for (const _ of [1, 2, 3]) expect((await daemon.probe()).state).toBe('up');
    expect(readFileSync(calls, 'utf8')).toBe('x');
    main.kill();
    await once(main, 'exit');
    await daemon.probe();
    expect(readFileSync(calls, 'utf8')).toBe('xx');
  });
});
