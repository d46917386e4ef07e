/** What each reader says of clones and roles, with the real engine in the simulator. */

import {describe, expect, test} from 'vitest';
import {nodeName, serviceName} from '../../src/base/common/ids.ts';
import {forecastDrill} from '../../src/tools/drill/forecast.ts';
import {isWell} from '../../src/tools/drill/verdict.ts';
import {ownChecks} from '../../src/engine/index.ts';
import type {ProbeOutcome} from '../../src/failover/types.ts';
import {readChecks} from '../../src/operator/control/parse-checks.ts';
import {forecastClone} from '../../src/operator/forecast/clone.ts';
import {isHidden} from '../../src/operator/status/hidden.ts';
import {incidentsOf} from '../../src/operator/status/history/incidents.ts';
import {statusJson} from '../../src/operator/status/json.ts';
import {metricsText} from '../../src/operator/status/metrics.ts';
import {check} from '../../src/operator/status/nagios.ts';
import {problemsOf} from '../../src/operator/status/problems.ts';
import {serviceAnswer} from '../../src/operator/web/answers.ts';
import {status} from '../../src/operator/web/status-schema/status.ts';
import {Stage} from '../sim/stage.ts';
import {healthy} from './views.ts';

const nodes = ['node1', 'node2', 'node3'];
const web = serviceName('web');

function staged(service: string, ...lines: readonly string[]): Stage {
  const head = ['cluster nodes=3 disks=1', `service web ${service}`];
  return new Stage([...head, ...nodes.map((one) => `boot ${one}`), 'run 20s', ...lines].join('\n'));
}

const viewOn = (stage: Stage, node: string) => healthy(stage.view(node)!);
const codesOn = (stage: Stage, node: string) =>
  problemsOf(viewOn(stage, node)).map(({code}) => code);
const answers = (stage: Stage, standby: boolean) =>
  nodes.map((node) => serviceAnswer(viewOn(stage, node), web, standby).status);

describe('a clone', () => {
  test('with its number is no problem, and is healthy on each node with an instance', () => {
    const stage = staged('class=none flex=1+2+3');
    expect(nodes.flatMap((node) => codesOn(stage, node))).toEqual([]);
    expect(answers(stage, false)).toEqual([200, 200, 503]);
    const view = viewOn(stage, 'node3');
    expect(status.parse(statusJson(view, null))).toMatchObject({
      level: 'OK',
      services: {web: {owner: null, avail: 'up', flex: {up: 2, unknown: 0}}},
    });
    expect(metricsText(view)).toContain('ha_clone_instances{service="web",state="up"} 2');
  });

  test.each([
    [2, 'BELOW_TARGET', 1],
    [3, 'BELOW_MIN', 2],
  ])('with flex_min %i and one of three on a silent node is %s', (min, code, exit) => {
    const stage = staged(`class=none flex=${min}+3+3`, 'kill-daemon node1', 'run 20s');
    const view = viewOn(stage, 'node2');
    expect(view.services[0]).toMatchObject({avail: 'warn', flex: {up: 2, unknown: 1}});
    expect(codesOn(stage, 'node2')).toContain(code);
    expect(check(view, null).exit).toBe(exit);
    expect(check(view, null).line).toMatchSnapshot();
    // Neither a worse lack nor the other instances give an all-clear.
    for (const former of ['BELOW_TARGET', 'RESOURCE_BROKEN']) {
      expect(isHidden(view, {code: former, service: web, node: 'node1'}, [])).toBe(true);
    }
  });

  test.each([
    ['loses one node', '1+2+3', ['crash node1'], []],
    ['restarts one instance', '1+2+3', ['ha node1 restart web'], []],
    ['loses both its nodes', '1+2+3', ['crash node1', 'crash node2'], ['closed']],
    ['is stopped', '1+3+3', nodes.map((one) => `ha ${one} freeze-stop web`), ['open']],
  ])('is away only without any instance: it %s', (_title, flex, lines, states) => {
    const {events} = staged(`class=none flex=${flex}`, ...lines, 'run 30s');
    for (const records of [
      events,
      events.filter(({node}) => node !== 'node1' || flex === '1+3+3'),
    ]) {
      const outages = incidentsOf(records).flatMap((one) => one.outages);
      expect(outages.map(({state}) => state)).toEqual(states);
    }
  });

  test.each([
    ['class=none flex=1+3+3', 'fewer'],
    ['class=none flex=1+2+3', 'moves'],
    ['class=exclusive flex=1+2+3', 'moves'],
    ['class=exclusive flex=1+2+2', 'moves'],
    ['class=data flex=1+2+2', 'fewer'],
  ])('of %s loses a node as its timeline says: %s', (words, outcome) => {
    const stage = staged(words);
    const {config} = stage.engine('node1');
    const [loss] = forecastClone(config, config.services[0]!, new Set()).faults;
    expect(loss!.outcome).toBe(outcome);
    const [known, crashMs] = [stage.events.length, stage.wallMs];
    stage.do('crash node1');
    stage.run(30_000);
    const {fromMs = 0, untilMs = 0} = loss!.start ?? {};
    const inTime = stage.events
      .slice(known)
      .filter(({data}) => data['to'] === 'STARTING')
      .map(({at}) => Date.parse(at) - crashMs)
      .map((ms) => (ms >= fromMs && ms <= untilMs!) || ms);
    expect(inTime).toEqual(outcome === 'moves' ? [true] : []);
  });

  test('begins the forecast of a drill where its instances are, and does not run twice', () => {
    const lines = ['ha node1 freeze-stop web', 'run 5s', 'ha node1 unfreeze web', 'run 5s'];
    const stage = staged('class=none flex=2+2+3', ...lines);
    const fault = {option: 'power-off', id: 'node3', node: '*', atMs: 0, forMs: null} as const;
    const plan = {fault, orders: [], dark: nodeName('node3'), forMs: 0};
    const {config} = stage.engine('node1');
    const forecast = forecastDrill(config, viewOn(stage, 'node1'), {plan, afterMs: 30_000});
    expect(forecast.services).toMatchObject([
      {before: ['node2', 'node3'], after: ['node1', 'node2'], downMs: 0, twiceMs: 0},
    ]);
    expect(isWell(forecast)).toBe(true);
  });
});

test.each([
  ['ha node1 switch web', true],
  ['crash node1', false],
])('a child that stops with its parent is in the same incident: %s', (line, isPlanned) => {
  const service = 'class=exclusive\nservice app class=exclusive parents=web';
  const stage = staged(service, 'ha node1 switch app --to node3', 'run 10s', line, 'run 40s');
  const [, ...incidents] = incidentsOf(stage.events);
  expect(incidents).toMatchObject([{isPlanned, outages: [{service: 'web'}, {service: 'app'}]}]);
  expect(incidents[0]!.sentence.replace(/[\d.]+ m?s\b/, 'TIME')).toMatchSnapshot();
});

describe('a service with roles', () => {
  const promotable = 'class=exclusive resources=2 promotable=yes';
  const rolesOn = (stage: Stage, node: string) =>
    stage.view(node)!.services[0]!.instances.map(({role}) => role);

  /** The next probe of the instance on that node finds this, and node3 fetches the news. */
  function finds(stage: Stage, node: string, found: Partial<ProbeOutcome>): void {
    const engine = stage.engine(node);
    const last = engine.byName.get(web)!.probe!;
    const resources = last.resources.map((one, at) => (at === 0 ? {...one, ...found} : one));
    stage.tell(node, {type: 'probe-result', service: web, probe: {...last, resources}});
    const checks = readChecks({web: ownChecks(engine, engine.nowMs, web)}, web)!;
    stage.tell('node3', {type: 'peer-checks', node: nodeName(node), service: web, checks});
  }

  test('shows each role on each node, and the lag only while it is news', () => {
    const stage = staged(promotable);
    for (const node of nodes) {
      expect(rolesOn(stage, node).map((one) => one?.word)).toEqual([
        'primary',
        'standby',
        'standby',
      ]);
    }
    finds(stage, 'node2', {replica: {lagBytes: 16_000}});
    const {services} = status.parse(statusJson(viewOn(stage, 'node3'), null));
    expect(services[web]!.instances['node2']!.role).toEqual({
      word: 'standby',
      lag: {bytes: 16_000},
    });
    stage.run(16_000);
    expect(rolesOn(stage, 'node3')[1]).toEqual({word: 'standby', lag: null});
    stage.do('kill-daemon node2');
    stage.run(15_000);
    expect(rolesOn(stage, 'node3')[1]).toEqual({word: 'unknown'});
  });

  test('offers a standby to readers also in a freeze, but none that a probe has not found', () => {
    const stage = staged(promotable, 'ha node3 freeze web', 'run 2s');
    expect(answers(stage, false)).toEqual([200, 503, 503]);
    expect(answers(stage, true)).toEqual([503, 200, 200]);
    finds(stage, 'node2', {state: 'unknown'});
    expect(answers(stage, true)).toEqual([503, 503, 200]);
    expect(codesOn(stage, 'node3')).toContain('NO_STANDBY');
  });

  test.each([
    ['COMMITS_WAITING', 'node1', {replica: {commitsWait: 'node2 does not confirm'}}, 2],
    ['RESTART_PENDING', 'node2', {pendingRestart: 'max_connections has changed'}, 1],
  ])('raises %s while the probe on %s says so', (code, node, found, exit) => {
    const stage = staged(promotable, 'run 2s');
    finds(stage, node, found);
    stage.run(1_000);
    expect([codesOn(stage, node), check(viewOn(stage, node), null).exit]).toEqual([[code], exit]);
    expect(check(viewOn(stage, node), null).line).toMatchSnapshot();
    stage.run(15_000);
    expect(codesOn(stage, node)).toEqual([]);
  });
});
