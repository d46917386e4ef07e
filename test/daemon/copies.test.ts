/** Two daemons with a configuration directory each: files of a service go from one to the other. */

import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {nodeName, serviceName} from '../../src/base/common/ids.ts';
import type {SyncVerb} from '../../src/base/common/sync-verbs.ts';
import {eventually} from '../eventually.ts';
import {naming} from '../naming.ts';
import {patient, Site} from './harness.ts';
import type {TestDaemon} from './harness.ts';

const waitMs = 30_000;
let site: Site;
let node1: TestDaemon;
let node2: TestDaemon;
let conf2: string;

const app = (extra = ''): string => `[DEFAULT]
nodes = node1 node2
class = none
orchestrate = no
${extra}
[app#1]
start = /bin/true
stop = /bin/true
check = /bin/false
`;

const put = (directory: string, name: string, text: string, agoS = 60): void => {
  const path = join(directory, name);
  writeFileSync(path, text);
  chmodSync(path, name.includes('.d/') ? 0o755 : 0o644);
  const atS = Math.floor(Date.now() / 1_000) - agoS;
  utimesSync(path, atS, atS);
};

beforeEach(async () => {
  site = await Site.create(patient);
  put(site.conf, 'app.conf', app());
  conf2 = join(site.path, 'conf2');
  cpSync(site.conf, conf2, {recursive: true, preserveTimestamps: true});
  chmodSync(conf2, 0o700);
  [node1, node2] = await Promise.all([
    site.daemon('node1').up(),
    site.daemon('node2', {conf: conf2}).up(),
  ]);
  await node1.sees('node2', 'alive');
  await node2.sees('node1', 'alive');
  // What was not asked yet may run, and keeps its files.
  await node1.reaches('app', 'STOPPED');
  await node2.reaches('app', 'STOPPED');
});
afterEach(async () => {
  await site.remove();
});

interface Extra {
  readonly force?: boolean;
  readonly dryRun?: boolean;
  readonly wait?: boolean;
  readonly verb?: SyncVerb;
  readonly rid?: string;
}

const sync = (daemon: TestDaemon, extra: Extra = {}) =>
  daemon.ask({
    op: 'sync',
    node: null,
    actor: 'test',
    service: serviceName('app'),
    verb: 'nodes',
    rid: null,
    force: false,
    dryRun: false,
    ...extra,
  });

const row = async (daemon: TestDaemon) => {
  const {state, logs} = (await daemon.view()).copies!.find(({service}) => service === 'app')!;
  return {state, logs};
};

const there = (name: string): string => readFileSync(join(conf2, name), 'utf8');

describe('the files of a service', {timeout: 120_000}, () => {
  test('are sent by two nodes to each other at the same time', async () => {
    const ends = await Promise.all([sync(node1), sync(node2)]);
    expect(ends.map(({exit}) => exit)).toEqual([0, 0]);
  });

  test('are the same, differ with words, are sent, and are the same again', async () => {
    await eventually(async () => expect((await row(node1)).state).toBe('up'), waitMs);
    put(site.conf, 'app.conf', app('timeout = 17s\n'), 10);
    mkdirSync(join(site.conf, 'app.d'));
    put(site.conf, 'app.d/S10web', '#!/bin/sh\nexit 0\n', 10);
    expect((await node1.ask({op: 'reload', node: null, actor: 'test'})).exit).toBe(0);
    await eventually(async () => {
      expect(await row(node1)).toEqual({state: 'warn', logs: [naming(/^passive /, /update$/)]});
      expect((await node2.view()).differences).toEqual({
        node1: ['app.conf [DEFAULT] timeout: "17s" only on node1', 'app.d: only on node1'],
      });
    }, waitMs);
    const dry = await sync(node1, {dryRun: true, wait: false});
    expect(dry).toMatchObject({exit: 0});
    expect(dry.text).toContain('node2: would be updated (2 changed)');
    expect(there('app.conf')).toBe(app());

    const sent = await sync(node1);
    expect(sent).toMatchObject({exit: 0, data: null});
    expect(sent.text).toMatchSnapshot();
    const {data: history} = await node2.ask({op: 'config-history', node: null, actor: 'test'});
    expect((history as unknown[]).at(-1)).toMatchObject({what: 'synced the files of app'});
    expect(there('app.conf')).toBe(app('timeout = 17s\n'));
    expect(there('app.d/S10web')).toBe('#!/bin/sh\nexit 0\n');
    await eventually(async () => {
      expect(await row(node1)).toEqual({state: 'up', logs: []});
      expect(await row(node2)).toEqual({state: 'up', logs: []});
      expect((await node1.view()).differences).toEqual({});
      expect((await node1.view()).nodes.every(({configSkew}) => !configSkew)).toBe(true);
    }, waitMs);
    expect(await sync(node1)).toMatchObject({text: naming(/^node2: already /, /same files$/)});
  });

  test('are named by --rid, and a name that does not exist is refused', async () => {
    expect((await sync(node1, {rid: ' SYNC#i0 '})).exit).toBe(0);
    const {exit, text} = await sync(node1, {rid: 'sync#i0, sync#9'});
    expect(exit).toBe(5);
    expect(text).toMatch(/^app has no sync#9\. It has: sync#i0/);
  });

  test('that were changed on the other node stay, unless forced', async () => {
    put(conf2, 'app.conf', app('timeout = 5s\n'), 100);
    put(site.conf, 'app.conf', app('timeout = 7s\n'), 10);
    const refused = await sync(node1);
    expect(refused.exit).toBe(107);
    expect(refused.text).toMatchSnapshot();
    expect(there('app.conf')).toBe(app('timeout = 5s\n'));
    expect((await sync(node1, {force: true})).exit).toBe(0);
    expect(there('app.conf')).toBe(app('timeout = 7s\n'));
  });

  test('that a node would refuse are installed nowhere', async () => {
    put(site.conf, 'app.conf', app().replace('/bin/true', 'bin/nowhere'), 10);
    const refused = await sync(node1);
    expect(refused.exit).toBe(78);
    expect(refused.text).toEqual(naming('node2: refused', 'app.conf:7: error: "start"'));
    expect(there('app.conf')).toBe(app());
  });

  test.each(['node1', 'node2'])('take no other edit on %s along or away', async (node) => {
    const directory = node === 'node1' ? site.conf : conf2;
    put(directory, 'other.conf', app());
    expect(await sync(node1)).toMatchObject({exit: 0, text: 'node2: already has the same files'});
    put(site.conf, 'app.conf', app('timeout = 5s\n'), 10);
    const refused = await sync(node1, {force: true});
    expect(refused).toMatchObject({exit: 107, text: naming('other.conf', 'ha apply')});
    expect(there('app.conf')).toBe(app());
    const has = [site.conf, conf2].filter((one) => existsSync(join(one, 'other.conf')));
    expect(has).toEqual([directory]);
  });

  test('are followed by postsync on the receiving node, whose failure is reported', async () => {
    const diary = join(site.path, 'diary');
    const script = join(site.path, 'note');
    writeFileSync(script, `#!/bin/sh\necho "$HA_NODE $HA_ACTION" >>${diary}\nexit $1\n`);
    chmodSync(script, 0o755);
    const exitWith = (code: number) => `${app()}[sync#i0]\npostsync = ${script} ${code}\n`;
    put(site.conf, 'app.conf', exitWith(0));
    expect((await sync(node1, {dryRun: true, wait: false})).exit).toBe(0);
    expect([(await sync(node1)).exit, (await sync(node1)).exit]).toEqual([0, 0]);
    expect(readFileSync(diary, 'utf8')).toBe('node2 postsync\n');
    put(site.conf, 'app.conf', exitWith(3));
    expect(await sync(node1)).toMatchObject({exit: 1, text: naming('postsync', 'code 3')});
    expect(there('app.conf')).toBe(exitWith(3));
  });

  test('are sent between the commands that are written for it', async () => {
    const diary = join(site.path, 'diary');
    const script = join(site.path, 'note');
    const write = (exit: number): void => {
      writeFileSync(script, `#!/bin/sh\necho "$1 $HA_ACTION" >>${diary}\nexit ${exit}\n`);
      chmodSync(script, 0o755);
    };
    write(0);
    const [before, after] = ['pre_sync_nodes', 'blocking_post_sync_nodes'];
    const around = `[sync#i0]\n${before} = ${script} a\n${after} = ${script} b\n`;
    put(site.conf, 'app.conf', `${app()}${around}`, 10);
    expect(await sync(node1)).toMatchObject({exit: 0, text: expect.stringMatching(/^node2: upd/)});
    // The files that were sent have the commands of the next copy.
    expect(await sync(node1)).toMatchSnapshot({exit: 0});
    expect(readFileSync(diary, 'utf8')).toBe('a sync_nodes\nb sync_nodes\n');
    expect(await sync(node1, {dryRun: true, wait: false})).toMatchObject({exit: 0});
    write(3);
    const failed = await sync(node1);
    expect(failed).toMatchObject({exit: 1});
    expect(failed.text).toContain('blocking_post_sync_nodes failed: ');
  });

  test('start no postsync for whoever asks at the socket, and know no other verb', async () => {
    const asked = await node1.ask({
      op: 'postsync',
      node: nodeName('node2'),
      actor: 'test',
      service: serviceName('app'),
    });
    expect(asked).toMatchObject({exit: 77, data: null});
    expect(await sync(node1, {verb: 'swap'})).toMatchObject({exit: 5});
  });
});
