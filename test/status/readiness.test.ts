/** What an operator reads about a node that is not ready for a service. */

import {describe, expect, test} from 'vitest';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import type {InstanceView, ServiceView} from '../../src/state/view-services.ts';
import type {NodeView} from '../../src/state/view-nodes.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import type {AgedCheck} from '../../src/base/common/readiness.ts';
import {abnormal, abnormalLines} from '../../src/operator/status/abnormal.ts';
import {explain} from '../../src/operator/status/explain.ts';
import {headline, type Level} from '../../src/operator/status/headline.ts';
import {statusJson} from '../../src/operator/status/json.ts';
import {toText} from '../../src/operator/status/lines.ts';
import {matrix} from '../../src/operator/status/matrix.ts';
import {metricsText} from '../../src/operator/status/metrics.ts';
import {check} from '../../src/operator/status/nagios.ts';
import {firstLine} from '../../src/operator/status/overview.ts';
import {servicePage} from '../../src/operator/status/service-page.ts';
import {behind, checked, missing, passed, unasked} from './ready-views.ts';
import {healthy, jeopardy, node, node1, node2, other, own, peerNode, service} from './views.ts';

const node3 = nodeName('node3');
const noFence: AgedCheck = {...missing, about: 'fence#node1', detail: 'no login', isProof: true};
const deaf: AgedCheck = {
  ...missing,
  about: 'app#1',
  detail: 'the server listens on 127.0.0.1:80',
  isMendedByMove: true,
};

function db(passive: readonly InstanceView[], change: Partial<ServiceView> = {}): ServiceView {
  const instances = [own('STARTED'), ...passive];
  return service('db', {instances, nodes: instances.map((one) => one.node), ...change});
}

function pair(checks: readonly AgedCheck[], peer: Partial<NodeView> = {}): DaemonView {
  return healthy({nodes: [node(), peerNode(peer)], services: [db([checked(checks)])]});
}

function three(second: InstanceView, third: Partial<NodeView> = {}): DaemonView {
  return healthy({
    nodes: [node(), peerNode(), peerNode({name: node3, ...third})],
    services: [db([second, {...checked([passed]), node: node3}])],
  });
}

function only(one: ServiceView): DaemonView {
  return healthy({services: [one]});
}

const wordAlone = (word: 'behind' | 'not-ready'): InstanceView =>
  other('STOPPED', {readiness: {word, startWord: word, why: null, checks: []}});

const rows: readonly (readonly [string, DaemonView, Level])[] = [
  ['all checks have passed', pair([passed]), 'OK'],
  ['a peer that has not told', only(db([other('STOPPED')])), 'OK'],
  [
    'a peer that has not told, where the start failed',
    only(db([other('START_FAILED')])),
    'DEGRADED',
  ],
  ['a copy is behind', pair([passed, behind]), 'NOT READY'],
  ['nothing is measured yet', pair([unasked]), 'NOT READY'],
  ['the weakest of three comes first', pair([unasked, behind, missing]), 'NOT READY'],
  ['a standby would start, but serve no client', pair([deaf]), 'NOT READY'],
  ['only a proof fails', pair([passed, noFence]), 'NOT READY'],
  ['the reason has not arrived', only(db([wordAlone('not-ready')])), 'NOT READY'],
  ['the size of the lag has not arrived', only(db([wordAlone('behind')])), 'NOT READY'],
  ['the node is drained', pair([missing], {drained: true}), 'DEGRADED'],
  ['the node is frozen', pair([missing], {frozen: true}), 'FROZEN'],
  ['a third node is ready', three(checked([missing])), 'DEGRADED'],
  ['the ready third node is drained', three(checked([missing]), {drained: true}), 'NOT READY'],
  ['at the disaster site', only(db([checked([behind])], {drpnodes: [node2]})), 'DEGRADED'],
  ['only an order moves it', only(db([checked([missing])], {orchestrate: 'start'})), 'DEGRADED'],
  ['an order needs no proof', only(db([checked([noFence])], {orchestrate: 'start'})), 'OK'],
  [
    'the service is stopped on purpose',
    only(
      service('db', {orchestrate: 'no', epoch: 0, instances: [own('STOPPED'), checked([missing])]}),
    ),
    'OK',
  ],
];

describe('the first line and the problems', () => {
  test.each(rows)('%s', (_, view, level) => {
    expect(headline(view, null).level).toBe(level);
    expect(check(view, null).exit).toBe(level === 'OK' ? 0 : 1);
    expect(level === 'OK').toBe(abnormal(view).length === 0);
    const text = `${firstLine(view, null)}\n${toText(abnormalLines(view), {colour: false})}`;
    expect(text).toMatchSnapshot();
  });

  test('a worse level promises a takeover only for services with a ready node', () => {
    const lineOf = (...services: ServiceView[]): string =>
      headline({...jeopardy(), services}, null).text;
    expect(lineOf(db([checked([passed])]))).toContain('takeover possible');
    expect(lineOf(db([checked([unasked])]))).not.toContain('takeover possible');
    expect(lineOf(db([checked([missing])]), service('web'))).toMatch(/except for db$/);
  });

  test('a command for another node says where to type it', () => {
    const there = pair([missing]);
    expect(abnormal(there)[0]?.commands[0]).toBe(`${missing.remedy}  # on node2`);
    expect(abnormal({...there, node: node2})[0]?.commands[0]).toBe(missing.remedy);
  });

  test('a failed proof that another one replaces does not hide the reason', () => {
    const {readiness} = checked([behind]);
    const there = other('STOPPED', {readiness: {...readiness!, checks: [behind, noFence]}});
    expect(headline(only(db([there])), null).text).toContain(behind.detail);
  });

  test('a long reason ends with a whole clause in the first line, and is whole below', () => {
    const detail = `no disk; ${'the script says more '.repeat(12)}and ends`;
    const view = pair([{...missing, detail}]);
    expect(headline(view, null).text).toMatch(/: no disk(?: \(\S+\))?; 2\/2 nodes/);
    expect(abnormal(view)[0]?.sentences.join()).toContain(detail);
  });

  test('one fault of many services is one problem', () => {
    const services = ['a', 'b', 'c', 'd', 'e'].map((name) =>
      service(name, {nodes: [node1, node2], instances: [own('STARTED'), checked([missing])]}),
    );
    expect(abnormal(healthy({services}))).toHaveLength(1);
    expect(headline(healthy({services}), null).text).toContain('4 more');
  });
});

describe('`takeover` in the JSON', () => {
  test.each([
    [[db([checked([missing])])], {possible: false, worstMs: null, except: ['db']}],
    [[db([checked([behind])]), service('web')], {possible: true, except: ['db']}],
    [[db([checked([unasked])])], {possible: true}],
  ])('leaves out what is known not to move: %#', (services, takeover) => {
    expect(statusJson(healthy({services}), null)['takeover']).toEqual({
      ...healthy().takeover,
      ...takeover,
    });
  });
});

describe('the pages of a service', () => {
  const diverged: AgedCheck = {
    ...missing,
    about: 'disk#1',
    detail: 'both sides were written; node1 wrote last: the connection of r0 is StandAlone',
    remedy: 'drbdadm status r0',
    copy: {writer: node1, isWhole: null, lacks: null, isDiverged: true},
  };
  const views = [
    ['ready', pair([passed, {...behind, word: 'ready', detail: 'a takeover would lose little'}])],
    ['not ready', pair([passed, behind, diverged, unasked])],
    ['without the reason', only(db([wordAlone('not-ready')]))],
  ] as const;

  test.each(views)('show each check with its age: %s', (_, view) => {
    const text = toText(servicePage(view, view.services[0]!, null), {colour: false});
    const below = text.slice(text.indexOf('\n\n'));
    expect(below.split('\n').filter((line) => line.length > 80)).toEqual([]);
    expect(below).toMatchSnapshot();
  });

  test.each(views)('explain what has not passed: %s', (_, view) => {
    const alone = {stale: null, others: new Map(), silent: new Map()};
    const lines = explain({view, service: view.services[0]!, ...alone});
    expect(toText(lines, {colour: false})).toMatchSnapshot();
  });
});

test('among many services the one that is not ready is listed', () => {
  const many = Array.from({length: 50}, (_, index) => service(`app${index}`));
  const lines = matrix(healthy({services: [...many, db([checked([behind])])]}), {all: false});
  expect(toText(lines, {colour: false}).match(/^\w+(?= +STARTED)/gm)).toEqual(['db']);
});

test('the metrics have the word, the age and what is known of the lag', () => {
  const samples = (lacks: {bytes?: number; ms?: number} | null): readonly string[] | null => {
    const there = checked([{...behind, copy: {writer: node1, isWhole: true, lacks}}]);
    const view = only(db([{...there, readiness: {...there.readiness!, ageMs: 2_500}}]));
    return metricsText(view).match(/^ha_(?:service_read|copy_lag|takeover).*/gm);
  };
  expect(samples({bytes: 700, ms: 1_500})).toEqual([
    'ha_takeover_possible{source="disk lease"} 0',
    'ha_service_ready{service="db",node="node2"} 0',
    'ha_service_readiness{service="db",node="node2",word="behind"} 1',
    'ha_service_ready_age_seconds{service="db",node="node2"} 2.5',
    'ha_copy_lag_bytes{service="db",node="node2",rid="app#1"} 700',
    'ha_copy_lag_seconds{service="db",node="node2",rid="app#1"} 1.5',
  ]);
  const lags = [{bytes: 700}, {}, null].map((lacks) => samples(lacks)!.slice(4));
  expect(lags.map((lines) => lines.map((line) => line.split(' ')[1]))).toEqual([
    ['700'],
    ['0', '0'],
    [],
  ]);
});

describe('after a failed start on the other node', () => {
  const why = `app#1 could not be started: ${'nginx has ended, '.repeat(6)}last output "line 7"`;
  const told = (about: string, detail: string): AgedCheck => ({...missing, about, detail});
  const failed = checked([told('state', `it has failed there: ${why}`), unasked]);

  test.each([
    ['in its state', only(db([{...failed, state: 'START_FAILED'}]))],
    ['after its pause', pair([told('failure', `it has failed there (${why}), and so on`)])],
    ['as an obstacle', only(db([{...checked([told('state', why)]), state: 'START_FAILED'}]))],
  ])('%s, the first line is short, and the cause is below it', (_, view) => {
    const {level, text} = headline(view, null);
    expect(level).toBe('NOT READY');
    expect(text).not.toContain('last output');
    expect(text.length).toBeLessThan(140);
    const sentences = abnormal(view).flatMap((item) => item.sentences);
    expect(sentences.join(' ')).toContain(why);
  });
});

test('a scheduled copy has one age on each screen, that of now', () => {
  const copy = {writer: node1, isWhole: true, lacks: {ms: 600_000}};
  const detail = 'its copy is 10 min behind (allowed: 5m)';
  const view = pair([{about: 'sync#1', word: 'not-ready', detail, copy, ageMs: 180_000}]);
  const screens = [abnormalLines(view), servicePage(view, view.services[0]!, null)].map((lines) =>
    toText(lines, {colour: false}),
  );
  for (const text of [...screens, firstLine(view, null)]) {
    expect(text).toContain('13 min');
    expect(text).not.toContain('10 min');
  }
});

test('no takeover is announced beside a node whose release is too old', () => {
  const codesOf = (view: DaemonView) => abnormal(view).map(({code}) => code);
  expect(codesOf(pair([unasked]))).toContain('NOT_READY');
  expect(codesOf(pair([unasked], {takesNoOrders: true}))).not.toContain('NOT_READY');
  expect(codesOf(pair([missing], {takesNoOrders: true}))).toContain('NOT_READY');
});
