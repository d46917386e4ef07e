/** Whole daemons rename services whose scripts tell them apart by name, and that no probe sees. */

import {existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {afterEach, beforeEach, expect, test} from 'vitest';
import {resourceId, serviceName} from '../../src/base/common/ids.ts';
import {eventually} from '../eventually.ts';
import {patient, Site} from './harness.ts';
import {acceptsWeakClass} from '../accepted-risk.ts';

let site: Site;
beforeEach(async () => {
  site = await Site.create(patient);
});
afterEach(() => site.remove());

const asked = {node: null, actor: 'test'} as const;
const at = (name: string): string => join(site.path, name);
const lines = (name: string): readonly string[] =>
  existsSync(at(name)) ? readFileSync(at(name), 'utf8').trim().split('\n') : [];

function writeService(): void {
  mkdirSync(join(site.conf, 'old.d'), {mode: 0o700});
  const script = `#!/bin/sh
up=${site.path}/$HA_NODE.$HA_SERVICE.up
case $1 in
start) touch $up ;;
stop) rm $up ;;
check) exec test -f $up ;;
serve) echo $$ >> ${at('pids')}; exec sleep 600 ;;
esac
echo "$1 $HA_SERVICE $HA_NODE" >> ${at('calls')}
`;
  writeFileSync(join(site.conf, 'old.d', 'run'), script, {
    mode: 0o700,
  });
  const text = `[DEFAULT]
nodes = node1 node2
class = none
monitor = 200ms
[app#1]
start = {initd}/run start
stop = {initd}/run stop
check = {initd}/run check
[app#2]
type = simple
start = {initd}/run serve
[fs#1]
type = flag
[task#1]
command = {initd}/run work
${acceptsWeakClass}`;
  site.writeConf('old.conf', text);
}

function move(from: string, to: string): void {
  for (const end of ['.conf', '.d']) {
    renameSync(join(site.conf, `${from}${end}`), join(site.conf, `${to}${end}`));
  }
}

function isRunning(pid: string): boolean {
  try {
    return !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z');
  } catch {
    // The process is gone.
    return false;
  }
}

test('a service runs on through renames and a removal', {timeout: 180_000}, async () => {
  writeService();
  const [node1, node2] = await Promise.all([site.daemon('node1').up(), site.daemon('node2').up()]);
  const reloadAll = async (): Promise<void> => {
    for (const node of [node1, node2])
      expect((await node.ask({...asked, op: 'reload'})).exit).toBe(0);
  };
  await node1.reaches('old', 'STARTED');
  const task = {...asked, op: 'run-task', rid: resourceId('task#1')} as const;
  expect((await node1.ask({...task, service: serviceName('old')})).exit).toBe(0);

  move('old', 'new');
  await reloadAll();
  await node2.reaches('new', 'STARTED', 'node1');
  expect((await node1.view()).tasks).toMatchObject([{service: 'new', last: {ok: true}}]);
  expect((await node1.ask({...task, service: serviceName('new')})).exit).toBe(0);

  await node1.restartBeside(node2, () => move('new', 'third'));
  await node2.ask({...asked, op: 'reload'});
  await node1.reaches('third', 'STARTED');
  await node2.reaches('third', 'STOPPED');
  expect(lines('calls')).toEqual(['start old node1', 'work old node1', 'work old node1']);
  expect(lines('pids').map(isRunning)).toEqual([true]);
  const told = (await node1.records()).filter(({cause}) => cause.reason === 'service-renamed');
  expect(told.map(({data}) => data['services'])).toEqual([
    ['old', 'new'],
    ['new', 'third'],
  ]);

  const third = serviceName('third');
  expect((await node1.command({verb: 'restart', service: third})).exit).toBe(0);
  expect(lines('calls').slice(3)).toEqual(['stop old node1', 'start third node1']);
  await eventually(() => expect(lines('pids').map(isRunning)).toEqual([false, true]));

  rmSync(join(site.conf, 'third.conf'));
  await reloadAll();
  await node1.says('no longer configured');
  await node1.kill();
  await node1.up();
  await node1.reaches('third', 'STARTED');
  expect((await node1.command({verb: 'stop', service: third}, 'node1')).exit).toBe(0);
  expect(lines('calls').slice(5)).toEqual(['stop third node1']);
  expect(lines('pids').map(isRunning)).toEqual([false, false]);
});
