/** The suspension watcher, with real sockets in a network namespace. */

import {execFileSync, spawn, spawnSync} from 'node:child_process';
import {randomUUID} from 'node:crypto';
import {once} from 'node:events';
import {mkdirSync, readFileSync, writeFileSync} from 'node:fs';
import {createInterface} from 'node:readline';
import {fileURLToPath} from 'node:url';
import {expect, onTestFinished, test} from 'vitest';
import {setFrozen} from '../../src/base/host/freezer.ts';
import {killAll} from '../../src/base/host/process-set.ts';
import {ownGroups} from '../../src/base/os/linux/cgroups.ts';
import {lineOf} from '../../src/guard/io/wire.ts';
import {removeGroups} from '../suite/own-cgroup.ts';
import {web} from './rig.ts';

const own = (name: string): string => readFileSync(`/proc/self/${name}`, 'utf8');
const home = ownGroups(own('mountinfo'), own('cgroup')).find(({way}) => way === 'cgroup2')?.group;
const trial = ['--net', 'nft', 'add table inet trial {flags owner;}'];
const isPossible = home !== undefined && spawnSync('unshare', trial).status === 0;
const watcher = new URL('../../src/daemon/guard/suspension-watcher-main.ts', import.meta.url);
const patiently = {timeout: 120_000, interval: 250};

/** Answers each line of its input with the value of that expression. */
const program = `
  const net = require('node:net');
  const listen = (...all) => Promise.all(all.map((one) => new Promise((done) =>
    net.createServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(one, done))));
  let last;
  const connect = (host, port) => new Promise((done) => {
    last = net.connect(port, host, () => done('open')).on('error', ({code}) => done(code));
  });
  require('node:readline').createInterface({input: process.stdin})
    .on('line', async (line) => console.log(JSON.stringify((await eval(line)) ?? null)));`;

function start(...[command = '', ...words]: readonly string[]) {
  const child = spawn(command, words, {stdio: ['pipe', 'pipe', 'inherit']});
  onTestFinished(() => void child.kill('SIGKILL'));
  const lines = createInterface({input: child.stdout});
  const ask = async (expression: string): Promise<unknown> => {
    child.stdin.write(`${expression}\n`);
    return JSON.parse(String((await once(lines, 'line'))[0]));
  };
  return {child, ask};
}

/** A paused service, and a client that listens on some of the same ports and has a connection. */
async function site() {
  const client = start('unshare', '--net', process.execPath, '-e', program);
  await client.ask('0');
  const enter = `--net=/proc/${client.child.pid}/ns/net`;
  const inside = (...argv: string[]): string => String(execFileSync('nsenter', [enter, ...argv]));
  inside('ip', 'link', 'set', 'lo', 'up');
  const server = start('nsenter', enter, process.execPath, '-e', program);
  const group = `${home}/ha-refusal-${randomUUID()}`;
  mkdirSync(group);
  onTestFinished(async () => {
    killAll({group});
    await expect.poll(() => removeGroups(group), patiently).toBeUndefined();
  });
  writeFileSync(`${group}/cgroup.procs`, String(server.child.pid));
  await server.ask(
    `listen({host: '::', port: 1}, {host: '127.0.0.1', port: 2},
    {host: '::1', port: 2}, {host: '::', port: 3, ipv6Only: true}, {host: '0.0.0.0', port: 4},
    {host: '0.0.0.0', port: 5, reusePort: true})`.replaceAll('\n', ''),
  );
  await client.ask(
    `listen({host: '127.0.0.2', port: 2}, {host: '0.0.0.0', port: 3},
    {host: '::1', port: 4}, {host: '127.0.0.2', port: 5, reusePort: true})`.replaceAll('\n', ''),
  );
  await client.ask(`connect('127.0.0.1', 1).then(() => void (globalThis.kept = last))`);
  setFrozen(group, true);
  const connect = (places: readonly string[]): Promise<unknown> =>
    client.ask(`Promise.all([${places.map((one) => `connect(${one})`).join()}])`);
  return {client, enter, inside, group, connect};
}

const at = (host: string, ...ports: number[]): string[] => ports.map((one) => `'${host}', ${one}`);
const suspended = [...at('127.0.0.1', 1, 2, 4, 5), ...at('127.0.0.2', 1, 4), ...at('::1', 1, 2, 3)];
const others = [...at('127.0.0.2', 2, 3, 5), ...at('::1', 4)];

test.skipIf(!isPossible).each([
  {place: 'the namespace of the node', end: 'killed'},
  {place: 'the namespace of the node', end: 'left by its guard'},
  {place: 'a container', end: 'not told of the resumption'},
])(
  'a service in $place refuses only new clients, and no rule remains of a watcher that is $end',
  async ({place, end}) => {
    const {client, enter, inside, group, connect} = await site();
    const prefix = place === 'a container' ? [] : ['nsenter', enter];
    const {child} = start(...prefix, process.execPath, fileURLToPath(watcher));
    child.stdin.write(lineOf({services: [web], groups: [group]}));
    await expect
      .poll(() => connect(suspended), patiently)
      .toEqual(suspended.map(() => 'ECONNREFUSED'));
    expect(await connect(others)).toEqual(others.map(() => 'open'));
    await client.ask(`kept.write('still here')`);

    if (end === 'killed') child.kill('SIGKILL');
    else if (end === 'left by its guard') child.stdin.destroy();
    else setFrozen(group, false);
    await expect.poll(() => inside('nft', 'list', 'ruleset'), patiently).toBe('');
    setFrozen(group, false);
    expect(await connect(suspended)).toEqual(suspended.map(() => 'open'));
    expect(await client.ask(`new Promise((done) => kept.once('data', done)).then(String)`)).toBe(
      'still here',
    );
  },
  300_000,
);
