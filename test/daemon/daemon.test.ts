/** One daemon as a process: a service through its life, the daemon through its deaths. */

import {spawn} from 'node:child_process';
import {existsSync, readFileSync, statSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {serviceName} from '../../src/base/common/ids.ts';
import type {Command} from '../../src/state/commands.ts';
import {Site} from './harness.ts';

const web = serviceName('web');
const unfreeze: Command = {verb: 'unfreeze', scope: {kind: 'service', service: web}};

import {hasPython, receiverText} from './notify-receiver.ts';
import {eventually} from '../eventually.ts';
import {naming} from '../naming.ts';

let site: Site;
beforeEach(async () => {
  site = await Site.create();
});
afterEach(async () => {
  await site.remove();
});

describe('a daemon', {timeout: 60_000}, () => {
  test('starts a service once, whatever kills the daemon, and stops it at the end', async () => {
    const node1 = await site.daemon('node1').up();
    await node1.reaches('web', 'FROZEN_STOP');
    expect((await node1.command(unfreeze)).exit).toBe(0);
    await node1.reaches('web', 'STARTED');
    const before = await node1.view();
    await node1.kill();
    await node1.up();
    await node1.reaches('web', 'STARTED');
    expect(site.calls()).toEqual(['start by node1']);
    const after = await node1.view();
    expect(after.incarnation).toBeGreaterThan(before.incarnation);
    expect(after.services[0]!.epoch).toBeGreaterThanOrEqual(before.services[0]!.epoch);
    node1.signal('SIGTERM');
    expect(await node1.ended()).toBe(0);
    expect(site.calls()).toEqual(['start by node1', 'stop by node1']);
    expect(existsSync(join(node1.place.run, 'ha.sock'))).toBe(false);
    expect(existsSync(join(node1.place.run, 'daemon.pid'))).toBe(false);
  });

  test('makes private directories and leaves the last view for whoever asks later', async () => {
    const node1 = await site.daemon('node1').up();
    for (const path of [node1.place.state, node1.place.run]) {
      expect(statSync(path).mode & 0o777).toBe(0o700);
    }
    node1.signal('SIGTERM');
    expect(await node1.ended()).toBe(0);
    const text = readFileSync(join(node1.place.state, 'last-view.json'), 'utf8');
    expect(JSON.parse(text)).toMatchObject({cluster: 'blue', node: 'node1', grade: 'D'});
  });

  test('leaves no second one beside it, and is not disturbed by the attempt', async () => {
    const node1 = await site.daemon('node1').up();
    const second = site.daemon('node1').spawn();
    expect(await second.ended()).toBe(1);
    expect(second.stderr).toContain(`another daemon (pid ${node1.pid}) already uses`);
    expect(second.stderr).toContain('ha daemon stop');
    const other = site.daemon('node1', {state: join(site.path, 'other')}).spawn();
    expect(await other.ended()).toBe(1);
    expect(other.stderr).toContain(`another daemon (pid ${node1.pid}) already uses`);
    expect((await node1.ask({op: 'hello', node: null, actor: 'test'})).exit).toBe(0);
  });

  test('opens no debugger on SIGUSR1: it talks more, and less on SIGUSR2', async () => {
    const node1 = await site.daemon('node1').up();
    node1.signal('SIGUSR1');
    await node1.says('SIGUSR1: the log level is now debug');
    node1.signal('SIGUSR2');
    await node1.says('SIGUSR2: the log level is now info');
    expect(node1.stderr).toBe('');
  });

  test('finishes its stop whatever signals come meanwhile', async () => {
    const node1 = await site.daemon('node1').up();
    await node1.reaches('web', 'FROZEN_STOP');
    await node1.command(unfreeze);
    await node1.reaches('web', 'STARTED');
    const letStop = site.holdStops();
    node1.signal('SIGTERM');
    await node1.says('spawn: ');
    await node1.reaches('web', 'STOPPING');
    node1.signal('SIGTERM');
    node1.signal('SIGINT');
    await node1.says('already shutting down');
    letStop();
    expect(await node1.ended()).toBe(0);
    expect(site.calls()).toEqual(['start by node1', 'stop by node1']);
  });

  test('goes on as it is when a reload finds errors, and takes a good one over', async () => {
    const node1 = await site.daemon('node1').up();
    site.writeServices(['web', 'bad name', 'db']);
    node1.signal('SIGHUP');
    await node1.says('services:2');
    const refused = await node1.ask({op: 'reload', node: null, actor: 'test'});
    expect(refused.exit).toBe(78);
    expect(refused.text).toContain('services:2');
    expect((await node1.view()).services.map((one) => one.name)).toEqual(['web']);
    await eventually(async () => {
      const reasons = (await node1.records()).map((record) => record.cause.reason);
      expect(reasons).toContain('config-refused');
    });
    site.writeServices(['web', 'db']);
    const reload = {op: 'reload', node: null, actor: 'test'} as const;
    const taken = await Promise.all([node1.ask(reload), node1.ask(reload), node1.ask(reload)]);
    expect(taken.map(({exit}) => exit)).toEqual([0, 0, 0]);
    await node1.reaches('db', 'FROZEN_STOP');
    // What runs without a file is kept, and shown as such.
    const db = serviceName('db');
    await node1.command({verb: 'declare', service: db, running: true});
    await node1.reaches('db', 'FROZEN_START');
    site.writeServices(['web']);
    expect(await node1.ask({op: 'reload', node: null, actor: 'test'})).toMatchObject({exit: 0});
    await eventually(async () => {
      const found = (await node1.view()).alarms.filter(({code}) => code === 'NOT_CONFIGURED');
      expect(found.map(({service}) => service)).toEqual(['db']);
    });
    await node1.command({verb: 'stop', service: db}, 'node1');
    await eventually(async () =>
      expect((await node1.view()).services.map(({name}) => name)).toEqual(['web']),
    );
  });

  test('says after a reload which key it does not know', async () => {
    const node1 = await site.daemon('node1').up();
    site.writeCluster('monitr = 5s');
    const {exit, text} = await node1.ask({op: 'reload', node: null, actor: 'test'});
    expect(exit).toBe(0);
    expect(text).toMatch(/^configuration reloaded: 1 service, checksum \w+\n/);
    expect(text).toContain('warning: unknown key "monitr". Did you mean "monitor"?');
  });

  test('refuses another name of the cluster while it runs', async () => {
    const node1 = await site.daemon('node1').up();
    site.writeCluster('', 'red');
    const answer = await node1.ask({op: 'reload', node: null, actor: 'test'});
    expect(answer).toMatchObject({exit: 78});
    expect(answer.text).toEqual(naming(/files .*\bred\b.*\bcluster blue\b/));
  });

  test.runIf(hasPython)('tells systemd that it is ready, alive and stopping', async () => {
    const path = join(site.path, 'notify');
    const receiver = spawn('python3', ['-c', receiverText, path]);
    try {
      let heard = '';
      receiver.stdout.on('data', (bytes) => {
        heard += String(bytes);
      });
      await eventually(() => expect(existsSync(path)).toBe(true));
      const env = {NOTIFY_SOCKET: path, WATCHDOG_USEC: '100000'};
      const node1 = await site.daemon('node1', {env}).up();
      await eventually(() => expect(heard).toMatch(/^READY=1$/m));
      await eventually(() => expect(heard.match(/^WATCHDOG=1$/gm)?.length).toBeGreaterThan(2));
      expect(heard).toMatch(/^STATUS=node1 of cluster blue$/m);
      node1.signal('SIGTERM');
      expect(await node1.ended()).toBe(0);
      await eventually(() => expect(heard).toMatch(/^STOPPING=1$/m));
    } finally {
      receiver.kill('SIGKILL');
    }
  });

  test('lives through clock steps of years', async () => {
    const shift = join(site.path, 'shift');
    const clock = join(site.path, 'clock.mjs');
    const text = `import {existsSync, readFileSync} from 'node:fs';
const real = Date.now;
Date.now = () => real() + (existsSync(${JSON.stringify(shift)}) ?
  Number(readFileSync(${JSON.stringify(shift)}, 'utf8')) : 0);
`;
    writeFileSync(clock, text);
    const node1 = await site.daemon('node1', {env: {NODE_OPTIONS: `--import=${clock}`}}).up();
    await node1.reaches('web', 'FROZEN_STOP');
    await node1.command(unfreeze);
    await node1.reaches('web', 'STARTED');
    const year = 365 * 86_400_000;
    for (const years of [10, -20]) {
      writeFileSync(shift, String(years * year));
      await node1.command({verb: 'probe', service: web});
      const beforeMs = Date.now();
      const atMs = Date.parse((await node1.view()).at) - years * year;
      expect(atMs).toBeGreaterThanOrEqual(beforeMs);
      expect(atMs).toBeLessThanOrEqual(Date.now());
    }
    expect(await node1.stateOf('web')).toBe('STARTED');
    const {incarnation} = await node1.view();
    await node1.kill();
    await node1.up();
    await node1.reaches('web', 'STARTED');
    expect((await node1.view()).incarnation).toBeGreaterThan(incarnation);
    expect(site.calls()).toEqual(['start by node1']);
  });
});
