/** Two daemons on loopback: orders that cross the peer channel. */

import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {nodeName, serviceName} from '../../src/base/common/ids.ts';
import type {FreezeInfo} from '../../src/state/saved-state.ts';
import type {Command} from '../../src/state/commands.ts';
import type {LogRecord} from '../../src/operator/status/log-line.ts';
import {eventually} from '../eventually.ts';
import {patient, Site} from './harness.ts';
import type {TestDaemon} from './harness.ts';
import {naming} from '../naming.ts';
import {rmSync} from 'node:fs';
import {Place} from '../cli/cli.ts';

const web = serviceName('web');
const scope = {kind: 'service', service: web} as const;
const unfreeze: Command = {verb: 'unfreeze', scope};
const hour: FreezeInfo = {by: 'liar', why: 'disk swap', since: '', untilMs: 3_600_000, until: null};

let site: Site;
let node1: TestDaemon;
let node2: TestDaemon;

beforeEach(async () => {
  site = await Site.create(patient);
  [node1, node2] = await Promise.all([site.daemon('node1').up(), site.daemon('node2').up()]);
  await node1.sees('node2', 'alive');
  await node2.sees('node1', 'alive');
});
afterEach(async () => {
  await site.remove();
});

async function started(): Promise<void> {
  await node1.reaches('web', 'FROZEN_STOP', 'node2');
  await node2.reaches('web', 'FROZEN_STOP', 'node1');
  expect(await node1.command(unfreeze)).toEqual({
    exit: 0,
    text: naming(/^node1: web \w+ unfrozen .*nodes$/),
    data: null,
  });
  await node1.reaches('web', 'STARTED');
  await node2.reaches('web', 'STARTED', 'node1');
}

describe('two daemons', {timeout: 90_000}, () => {
  test('answer for each other, and say whom they do not know', async () => {
    const there = await node1.ask({op: 'hello', node: nodeName('node2'), actor: 'test'});
    expect(there.data).toMatchObject({node: 'node2'});
    const nowhere = await node1.ask({op: 'hello', node: nodeName('node9'), actor: 'test'});
    expect(nowhere).toMatchObject({exit: 5, text: naming(/^node9 /, 'node1, node2')});
  });

  test('freeze a service on both, by whom and since when as the daemon knows it', async () => {
    await started();
    const frozen = await node2.command({verb: 'freeze', scope, freeze: hour});
    expect(frozen.exit).toBe(0);
    await node1.reaches('web', 'FROZEN_START');
    await node1.reaches('web', 'FROZEN_STOP', 'node2');
    const [service] = (await node1.view()).services;
    const freeze = service!.instances.find((one) => one.node === 'node1')!.local!.freeze!;
    expect(freeze.by).toBe('test');
    expect(freeze.why).toBe('disk swap');
    const leftMs = Date.parse(freeze.until!) - Date.now();
    expect(leftMs).toBeGreaterThan(3_500_000);
    expect(leftMs).toBeLessThanOrEqual(3_600_000);
  });

  test('show the checks of the other, and freeze one alone where its node is named', async () => {
    await started();
    await eventually(async () => {
      const ask = {op: 'view', node: null, actor: 'test', about: web, withChecks: true} as const;
      const {services} = (await node1.ask(ask)).data as DaemonView;
      const {readiness} = services[0]!.instances[1]!;
      expect(readiness).toMatchObject({word: 'ready', checks: [{about: 'script'}]});
    }, 30_000);
    const node = nodeName('node2');
    expect((await node1.command({verb: 'freeze', scope, freeze: hour}, node)).exit).toBe(0);
    await node1.reaches('web', 'FROZEN_STOP', 'node2');
    expect(await node1.stateOf('web')).toBe('STARTED');
  });

  test('move a service from wherever it is asked, with a stop before each start', async () => {
    await started();
    const switchIt = {verb: 'switch', service: web, to: null} as const;
    const dry = await node2.ask({op: 'plan', node: null, actor: 'test', command: switchIt});
    const [stops, starts] = dry.text.split('then on node2:\n');
    expect(stops).toMatch(/^web \w+ STARTED \w+ node1\nstop web: [^]* stop\n$/);
    expect(starts).toMatch(/^web \w+ STOPPED \w+ node2\n(.* waiting: .*\n)?start web: [^]* start$/);
    const drain = {verb: 'drain', freeze: hour} as const;
    const drained = await node1.ask({op: 'plan', node: null, actor: 'test', command: drain});
    expect(drained.text).toEqual(naming(/web .*stopped here.* node2 .*start.*\nstop web: /));
    expect(site.calls()).toEqual(['start by node1']);
    const moved = await node2.command(switchIt);
    expect(moved).toMatchObject({exit: 0, text: naming(/^web \w+ STARTED \w+ node2$/)});
    const back = await node1.command({verb: 'switch', service: web, to: nodeName('node1')});
    expect(back).toMatchObject({exit: 0});
    expect(site.calls()).toEqual([
      'start by node1',
      'stop by node1',
      'start by node2',
      'stop by node2',
      'start by node1',
    ]);
  });

  test('show the log of both nodes, in order, to whoever waits for a move', async () => {
    await started();
    const heard: LogRecord[] = [];
    const command = {verb: 'switch', service: web, to: null} as const;
    const ask = {op: 'command', node: null, actor: 'test', command, wait: true} as const;
    const moved = await node1.ask(ask, (record) => heard.push(record as LogRecord));
    expect(moved).toMatchObject({exit: 0});
    const nodes = heard.map(({node}) => node);
    expect([...new Set(nodes)]).toEqual(['node1', 'node2']);
    expect(nodes.toSorted()).toEqual(nodes);
    const last = heard.findLast(({text}) => text.includes('done in'));
    expect(last).toMatchObject({node: 'node2', text: expect.stringContaining('start') as string});
  });

  test('stop a service everywhere: nobody takes it over', async () => {
    await started();
    const stopped = await node2.command({verb: 'stop', service: web});
    expect(stopped).toMatchObject({exit: 0});
    await node1.reaches('web', 'FROZEN_STOP');
    await node2.reaches('web', 'FROZEN_STOP');
    expect(site.calls()).toEqual(['start by node1', 'stop by node1']);
  });

  test('teach a reinstalled node the orders that ha gave while it was away', async () => {
    await started();
    const place = new Place();
    const ha = async ({place: {run, node}}: TestDaemon, line: string) => {
      const {exit, stdout} = await place.ha(line.split(' '), {env: {HA_RUN: run, HA_NODE: node}});
      expect(exit, `${line}: ${stdout}`).toBe(0);
      return stdout;
    };
    await ha(node2, 'stop web --why repair');
    expect([await node1.stateOf('web'), await node2.stateOf('web')]).toEqual([
      'FROZEN_STOP',
      'FROZEN_STOP',
    ]);
    node2.signal('SIGTERM');
    await node2.ended();
    await node1.sees('node2', 'left');
    expect(await ha(node1, 'drain node2 --why kernel')).toEqual(naming('node2', 'returns'));
    rmSync(node2.place.state, {recursive: true});
    await node2.up();
    await node1.sees('node2', 'alive');
    await eventually(async () => {
      const {orders: directives = [], services} = await node2.view();
      expect(directives).toMatchObject([{kind: 'drain', node: 'node2', why: 'kernel'}]);
      expect(services[0]!.orders).toContainEqual(
        expect.objectContaining({kind: 'stop', why: 'repair'}),
      );
    });
    expect(await ha(node2, 'explain web')).toEqual(naming('repair', 'kernel'));
    await ha(node2, 'undrain node2');
    await ha(node2, 'start web --node node1');
    await node2.reaches('web', 'STOPPED');
    expect(site.calls()).toEqual(['start by node1', 'stop by node1', 'start by node1']);
    expect((await node1.view()).services[0]!.orders).toBeUndefined();
  });

  test('name a node that was not reached', async () => {
    await started();
    await node2.kill();
    await node1.sees('node2', 'silent');
    const frozen = await node1.command({verb: 'freeze', scope, freeze: hour});
    expect([frozen.exit, frozen.text]).toEqual([
      0,
      naming(/^node1: web \w+ frozen .*\nnode2 .*receive .*returns$/),
    ]);
    const there = await node1.command(unfreeze, nodeName('node2'));
    expect(there.exit).toBe(3);
    expect(there.text).toEqual(naming('node2', 'not reachable', 'TCP'));
  });

  test('hand over when one goes, and take no order that goes round', async () => {
    await started();
    node1.signal('SIGTERM');
    expect(await node1.ended()).toBe(0);
    await node2.reaches('web', 'STARTED');
    expect(site.calls()).toEqual(['start by node1', 'stop by node1', 'start by node2']);
    await node2.sees('node1', 'left');
  });

  test('tell each other how busy they are once a service is placed by it', async () => {
    const lines = ['[DEFAULT]', 'nodes = node1 node2', 'orchestrate = no', 'placement = score'];
    site.writeConf('mail.conf', [...lines, '[app#1]', 'start = /bin/true', ''].join('\n'));
    for (const daemon of [node1, node2]) {
      expect((await daemon.ask({op: 'reload', node: null, actor: 'test'})).exit).toBe(0);
    }
    const bothTold = /^placement = score: node[12] \(\d+\), node[12] \(\d+\)$/;
    for (const daemon of [node1, node2]) {
      await eventually(async () => {
        const mail = (await daemon.view()).services.find(({name}) => name === 'mail');
        expect(mail?.placement).toMatch(bothTold);
      });
    }
  });

  test('refuse a peer whose key is another', async () => {
    await node2.kill();
    site.writeConf(
      'secret.key',
      '1 93ab41cc0d52e87f6619f0a2b83d7e5c14ff20865ad9c37be1426f80d5b79c3e\n',
    );
    await node2.up();
    const there = await node2.ask({op: 'hello', node: nodeName('node1'), actor: 'test'});
    expect(there.exit).toBe(3);
  });
});
