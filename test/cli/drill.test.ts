/** `ha drill`: what each node is told to make of itself, and the verdict against the forecast. */

import {writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect, test} from 'vitest';
import {forecastDrill} from '../../src/tools/drill/forecast.ts';
import {Poller} from '../../src/tools/drill/poller.ts';
import {planDrill} from '../../src/tools/drill/order.ts';
import {expectedFateOf, fateOf, judgeDrill} from '../../src/tools/drill/verdict.ts';
import type {Fault} from '../../src/tools/drill/fault-options.ts';
import {nodeName, serviceName} from '../../src/base/common/ids.ts';
import type {Tallied} from '../../src/tools/sim/tally.ts';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import type {ServiceState} from '../../src/base/common/words.ts';
import {accept, webService, withDisk} from '../config/support.ts';
import {naming} from '../naming.ts';
import {Place, serve} from './cli.ts';
import {healthy, node, other, own, peerNode, service} from '../status/views.ts';

const [node1, node2] = [nodeName('node1'), nodeName('node2')];
const web = serviceName('web');
const place = {nodes: [node1, node2], local: node1};

function fault(option: Fault['option'], id: string, more: Partial<Fault> = {}): Fault {
  return {option, id, node: '*', atMs: 0, forMs: 30_000, ...more};
}

describe('a fault as it was typed', () => {
  test.each<[string, Fault, readonly string[]]>([
    ['a link', fault('cut', 'hb#1'), ['node1 cut hb#1', 'node2 cut hb#1']],
    ['one end of it', fault('cut', 'hb#1', {node: 'node2'}), ['node2 cut hb#1']],
    ['all links', fault('cut', 'all'), ['node1 cut null', 'node2 cut null']],
    ['a deaf node', fault('deafen', 'node1'), ['node1 deafen null']],
    ['a disk', fault('disk-fail', 'hb#9', {node: 'node1'}), ['node1 disk-fail hb#9']],
    ['a node that stands still', fault('pause', 'node2'), ['node2 pause null']],
    ['a dead daemon', fault('kill', 'node2', {forMs: null}), ['node2 kill null']],
  ])('is an order to whom it concerns: %s', (_name, typed, expected) => {
    const plan = planDrill([typed], place);
    const orders = plan.ok ? plan.value.orders : [];
    expect(orders.map((one) => `${one.node} ${one.fault} ${one.medium}`)).toEqual(expected);
  });

  test('of a power cut is left to a person', () => {
    const plan = planDrill([fault('power-off', 'node2')], place);
    expect(plan).toMatchObject({ok: true, value: {orders: [], dark: 'node2'}});
  });

  test.each<[string, readonly Fault[], string]>([
    ['no fault', [], 'no fault was given'],
    ['two', [fault('cut', 'hb#1'), fault('cut', 'hb#2')], 'one fault at a time'],
    ['one without an end', [fault('cut', 'hb#1', {forMs: null})], 'needs a duration of at most'],
    ['one that is too long', [fault('pause', 'node2', {forMs: 601_000})], 'at most 10m'],
    ['one for later', [fault('cut', 'hb#1', {atMs: 1})], 'cannot schedule a fault for later'],
    ['the own node', [fault('kill', 'node1')], 'node1 cannot observe its own failure'],
    ['one of memory alone', [fault('stop-fail', 'web')], 'ha simulate --stop-fail web'],
    ['the same without an end', [fault('stop-fail', 'web', {forMs: null})], 'ha simulate'],
  ])('is refused: %s', (_name, typed, said) => {
    const plan = planDrill(typed, place);
    expect(plan.ok ? '' : plan.error).toContain(said);
  });
});

describe('the forecast begins where the cluster stands now', () => {
  const forecast = (change: Partial<DaemonView>, orchestrate = 'ha'): string | undefined => {
    const text = webService.replace('[app#1]', `orchestrate = ${orchestrate}\n[app#1]`);
    const config = accept({'cluster.conf': withDisk, 'web.conf': text});
    const plan = planDrill([fault('power-off', 'node2')], place);
    if (!plan.ok) throw new Error(plan.error);
    const about = {plan: plan.value, afterMs: 60_000};
    return forecastDrill(config, healthy(change), about).services.map(fateOf)[0];
  };
  const on = (here: ServiceState, there: ServiceState): Partial<DaemonView> => ({
    services: [service('web', {instances: [own(here), other(there)]})],
  });

  test('a pause has the time that the cluster forecasts, and no simulated one', () => {
    const config = accept({'cluster.conf': withDisk, 'web.conf': webService});
    const plan = planDrill([fault('pause', 'node2', {forMs: 60_000})], place);
    if (!plan.ok) throw new Error(plan.error);
    const times = {usualMs: 25_000, worstMs: 40_000, dampedMs: 0, startMs: 5_000};
    const running = service('web', {
      instances: [own('STOPPED'), other('STARTED')],
      owner: node2,
      forecast: {by: node1, source: 'disk lease', ...times},
    });
    const about = {plan: plan.value, afterMs: 60_000};
    const {services} = forecastDrill(config, healthy({services: [running]}), about);
    expect(services.map(expectedFateOf)).toEqual(['node2 -> node1 after 30s']);
  });

  test.each<[string, ServiceState, ServiceState, RegExp]>([
    ['where it runs', 'STOPPED', 'STARTED', /^node2 -> node1, down for /],
    ['stopped and frozen', 'FROZEN_STOP', 'FROZEN_STOP', /^not running on any node$/],
    ['down after a failure', 'START_FAILED', 'STOPPED', /^not running on any node$/],
    ['frozen while it runs', 'FROZEN_STOP', 'FROZEN_START', /^node2 -> nowhere, /],
    ['frozen on the node that is left', 'FROZEN_STOP', 'STARTED', /^node2 -> nowhere, /],
  ])('%s', (_name, here, there, expected) => {
    expect(forecast(on(here, there))).toMatch(expected);
  });

  test('started by command only', () => {
    expect(forecast(on('STARTED', 'STOPPED'), 'no')).toBe('stays on node1');
  });

  test('with the node that is left frozen', () => {
    const nodes = [node({frozen: true}), peerNode()];
    expect(forecast({...on('STOPPED', 'STARTED'), nodes})).toMatch(/^node2 -> nowhere, /);
  });

  test('with a node that is drained', () => {
    const nodes = [node({drained: true}), peerNode()];
    expect(forecast({...on('STOPPED', 'STARTED'), nodes})).toMatch(/^node2 -> nowhere, /);
  });
});

test('a service that could not be stopped has no forecast, and forbids a drill', async () => {
  const operator = new Place();
  const {exit} = await operator.ha(['init', '--nodes', 'node1,node2']);
  writeFileSync(join(operator.env['HA_CONF']!, 'web.conf'), webService);
  const instances = [own('STOPPED'), other('STOP_FAILED')];
  await serve(operator, healthy({services: [service('web', {instances})]}));
  const refused = await operator.ha(['drill', '--kill', 'node2', '--yes']);
  expect([exit, refused.exit]).toEqual([0, 107]);
  expect(refused.stderr).toMatchSnapshot();
  expect(refused.stderr).toContain('refused: web is STOP_FAILED on node2.');
});

test.each([
  ['whole', 'node2 -> node1'],
  ['partial', 'node2 -> nowhere'],
] as const)(
  'a drill knows of a %s guard whether a lease moves the service',
  async (guard, fate) => {
    const operator = new Place();
    await operator.ha(['init', '--nodes', 'node1,node2']);
    writeFileSync(join(operator.env['HA_CONF']!, 'cluster.conf'), withDisk);
    writeFileSync(join(operator.env['HA_CONF']!, 'web.conf'), webService);
    const there = other('STARTED', guard === 'partial' ? {unguarded: true} : {});
    const services = [service('web', {instances: [own('STOPPED'), there]})];
    await serve(operator, healthy({services, nodes: [node(), peerNode({guard})]}));
    const {stderr} = await operator.ha(['drill', '--power-off', 'node2', '--dry-run']);
    expect(stderr).toContain(`web: ${fate},`);
  },
);

test('a drill says that a killed daemon may start too late', async () => {
  const operator = new Place();
  await operator.ha(['init', '--nodes', 'node1,node2']);
  writeFileSync(join(operator.env['HA_CONF']!, 'cluster.conf'), withDisk);
  writeFileSync(join(operator.env['HA_CONF']!, 'web.conf'), webService);
  const instances = [own('STOPPED'), other('STARTED')];
  await serve(operator, healthy({services: [service('web', {instances})]}));
  const {exit, stderr} = await operator.ha(['drill', '--kill', 'node2', '--dry-run']);
  expect(stderr).toMatch(/^forecast: web: stays on node2$/m);
  expect(stderr).toMatchSnapshot();
  expect(exit).toBe(0);
});

test('a series says so if a fault could not be caused', {timeout: 120_000}, async () => {
  const operator = new Place();
  await operator.ha(['init', '--nodes', 'node1,node2']);
  writeFileSync(join(operator.env['HA_CONF']!, 'cluster.conf'), withDisk);
  await serve(operator, healthy({services: []}), (_request, exchange) =>
    exchange.reply({kind: 'end', exit: 1, text: 'another drill is running', data: null}),
  );
  const report = join(operator.directory, 'report');
  const {exit, stdout} = await operator.ha(['drill', '--all', '--yes', '--save', report]);
  expect(stdout).toEqual(naming(/"link hb#1 .*" .*injected/));
  expect(stdout).toMatch(/^ +seen +ha: node1: another drill is running$/m);
  expect(exit).toBe(1);
});

test('the cluster is calm once its nodes have each other for alive again', async () => {
  let state: 'alive' | 'degraded' = 'alive';
  const look = () => Promise.resolve(healthy({nodes: [node(), {...peerNode(), state}]}));
  const poller = new Poller({services: [], dark: null}, {look, onChange: () => {}});
  await poller.begin([node1]);
  await expect.poll(() => poller.calmMs()).toBeGreaterThan(0);
  state = 'degraded';
  await expect.poll(() => poller.calmMs()).toBe(0);
  state = 'alive';
  await expect.poll(() => poller.calmMs()).toBeGreaterThan(0);
  poller.end();
});

describe('the verdict', () => {
  const moved: Tallied = {
    service: web,
    before: [node1],
    after: [node2],
    downMs: 12_000,
    twiceMs: 0,
  };

  test('is about where a service ends, not about how long its scripts take', () => {
    expect(judgeDrill([moved], [{...moved, downMs: 15_000}])).toEqual([
      {
        service: 'web',
        asForecast: true,
        text: 'web: node1 -> node2, down for 15s; forecast: node1 -> node2, down for 12s',
      },
    ]);
  });

  test.each<[string, Partial<Tallied>]>([
    ['stayed', {after: [node1]}],
    ['runs nowhere', {after: []}],
    ['ran twice', {twiceMs: 200}],
  ])('says where it came otherwise: it %s', (_name, change) => {
    expect(judgeDrill([moved], [{...moved, ...change}])[0]?.asForecast).toBe(false);
  });

  test('leaves out what did not run before', () => {
    expect(judgeDrill([moved], [{...moved, before: []}])).toEqual([]);
  });
});
