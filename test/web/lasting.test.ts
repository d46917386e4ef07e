/** What a load balancer hears while the daemon, or a process of the port, ends or hangs. */

import {once} from 'node:events';
import {readdirSync, readFileSync} from 'node:fs';
import {get} from 'node:http';
import {createServer} from 'node:net';
import {text} from 'node:stream/consumers';
import {setTimeout as sleep} from 'node:timers/promises';
import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import {serviceName} from '../../src/base/common/ids.ts';
import {patient, Site, type TestDaemon} from '../daemon/harness.ts';
import {eventually} from '../eventually.ts';
import {freePorts} from '../free-port.ts';
import {naming} from '../naming.ts';
import {webHookMs} from './harness.ts';

let site: Site;
let node1: TestDaemon;
let port: number;
const stranger = createServer((socket) => socket.destroy());
const service = serviceName('web');
const until = (holds: () => unknown): Promise<unknown> => eventually(holds, 150_000);
const section = (): string => `[web]\nlisten@node1 = ${port}\nlisten@node2 = 0\n`;

beforeAll(async () => {
  site = await Site.create(patient);
  port = (await freePorts(1))[0]!;
  await once(stranger.listen({port, host: '127.0.0.1', reusePort: true}), 'listening');
  site.writeCluster(section());
  [node1] = await Promise.all([site.daemon('node1').up(), site.daemon('node2').up()]);
  await node1.sees('node2', 'alive');
  await node1.reaches(service, 'FROZEN_STOP');
  await node1.command({verb: 'unfreeze', scope: {kind: 'service', service}});
  await node1.reaches(service, 'STARTED');
}, webHookMs);
afterAll(async () => {
  stranger.close();
  for (const pid of pids()) process.kill(pid, 'SIGCONT');
  await site.remove();
});

/** Each check has a connection of its own, as with HAProxy. */
function check(path = '/service/web'): Promise<string> {
  return new Promise((resolve) => {
    const fail = (error: NodeJS.ErrnoException): void => resolve(error.code!);
    get({host: '127.0.0.1', port, path, agent: false}, (response) => {
      text(response).then((body) => resolve(`${response.statusCode} ${body.trim()}`), fail);
    }).on('error', fail);
  });
}

/** The living processes of node1's port. */
function pids(): readonly number[] {
  return readdirSync(node1.place.run).flatMap((name) => {
    const pid = Number(/^web\.(\d+)/.exec(name)?.[1]);
    try {
      return readFileSync(`/proc/${pid}/comm`, 'utf8') === 'ha-web\n' ? [pid] : [];
    } catch {
      return [];
    }
  });
}

/** Checks all the time, until `work` has led to new processes. Returns the different answers. */
async function heardWhileReplaced(work: () => unknown): Promise<readonly string[]> {
  const old = pids();
  expect(old).toHaveLength(1);
  const heard = new Set<string>();
  const over = new AbortController();
  const checking = (async () => {
    while (!over.signal.aborted) {
      // The kernel resets a connection that waits at a socket in the moment when that is closed.
      const answer = await check();
      heard.add(answer === 'ECONNRESET' ? await check() : answer);
      await sleep(20);
    }
  })();
  try {
    await work();
    await until(() => expect(pids().map((pid) => old.includes(pid))).toEqual([false]));
  } finally {
    over.abort();
  }
  await checking;
  return [...heard];
}

const alarms = async (): Promise<readonly string[]> =>
  (await node1.view()).alarms.filter(({code}) => code === 'PORT_FAILED').map((one) => one.text);

describe('the port', {timeout: webHookMs}, () => {
  test('is an alarm while another program has it, even one that would share it', async () => {
    await until(async () => expect(await alarms()).toEqual([naming('EADDRINUSE', `${port}`)]));
    stranger.close();
    await until(async () => expect(await alarms()).toEqual([]));
    expect(await check()).toBe('200 STARTED');
  });

  test('says 200 all through a stop with --keep and the next start', async () => {
    const heard = await heardWhileReplaced(async () => {
      await node1.command({verb: 'shutdown', keep: true, keepMs: 600_000});
      await node1.ended();
      await until(async () => expect(await check('/node')).toBe('503 DOWN'));
      expect(await check()).toBe('200 STARTED');
      await node1.up();
      await node1.reaches(service, 'STARTED');
    });
    expect(heard).toEqual(['200 STARTED']);
  });

  test('stays open while its settings change', async () => {
    site.writeCluster(`${section()}look = token\n`);
    const reload = {op: 'reload', node: null, actor: 'test'} as const;
    expect(await heardWhileReplaced(() => node1.ask(reload))).toEqual(['200 STARTED']);
    expect(await check('/v1/status')).toMatch(/^401 /);
  });

  test('gets a new HTTP process if that hangs', async () => {
    process.kill(pids()[0]!, 'SIGSTOP');
    await until(async () => expect(await check()).toBe('200 STARTED'));
  });

  test('outlives a daemon that is killed, and ends with one that stops its services', async () => {
    await heardWhileReplaced(async () => {
      await node1.kill();
      await until(async () => expect(await check('/node')).toBe('503 DOWN'));
      expect(await check()).toBe('200 STARTED');
      const headers = {authorization: 'Bearer unchecked'};
      const metrics = await fetch(`http://127.0.0.1:${port}/metrics`, {headers});
      expect(await metrics.text()).toContain('ha_up 0\n');
      expect((await fetch(`http://127.0.0.1:${port}/v1/status`, {headers})).status).toBe(503);
      await node1.up();
    });
    node1.signal('SIGTERM');
    await until(async () => expect([await check(), pids()]).toEqual(['ECONNREFUSED', []]));
  });
});
