import {expect, test} from 'vitest';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {headline} from '../../src/operator/status/headline.ts';
import {isHidden} from '../../src/operator/status/hidden.ts';
import {statusJson} from '../../src/operator/status/json.ts';
import {metricsText} from '../../src/operator/status/metrics.ts';
import {problemsOf} from '../../src/operator/status/problems.ts';
import {naming} from '../naming.ts';
import {checked, missing, passed, unasked} from './ready-views.ts';
import {healthy, node, other, own, peerNode, service, starting, takeoverWaiting} from './views.ts';

const idsOf = (view: DaemonView): readonly string[] => problemsOf(view).map(({id}) => id);

test('the first line, the JSON and the metrics have the same problems', () => {
  const instances = [own('START_FAILED'), other('START_FAILED')];
  const view = healthy({services: ['a', 'b', 'c', 'd'].map((name) => service(name, {instances}))});
  const ids = idsOf(view);
  expect(ids.slice(0, 2)).toEqual(['START_FAILED a', 'DOWN a']);
  expect(headline(view, null).level).toBe('DOWN');
  expect(statusJson(view, null)['problems']).toMatchObject([{kind: 'START_FAILED', ids}]);
  expect(metricsText(view).match(/(?<=^ha_problem\{id=")[^"]+/gm)).toEqual(ids);
});

test('an id has neither the reason nor the nodes that a text names', () => {
  expect(idsOf(takeoverWaiting())).toEqual(['NOT_KNOWN web', 'NODE_LOST node2']);
  const alarms = [
    {code: 'GUARD_FAILED'},
    {code: 'FILES_DIFFER'},
    {code: 'COPY_LATE', node: 'node2', part: 'db sync#1'},
  ].map((one) => ({...one, severity: 'warning' as const, text: 'node2', remedies: [], ageMs: 0}));
  expect(idsOf(healthy({alarms}))).toEqual([
    'GUARD_FAILED node1',
    'FILES_DIFFER',
    'COPY_LATE node2 db sync#1',
  ]);
});

test('an outage is not over while the service only starts', () => {
  const down = {code: 'DOWN', service: 'web', node: null};
  const views = [starting(), healthy(), healthy({services: []})];
  expect(views.map((view) => isHidden(view, down, []))).toEqual([true, false, false]);
});

test('the first line does not say OK during a restart in place', () => {
  const {local} = starting().services[0]!.instances[0]!;
  const instances = [own('STARTED', {local}), other('STOPPED')];
  const view = healthy({services: [service('web', {instances})]});
  expect(idsOf(view)).toEqual(['RESTARTING web']);
  expect(headline(view, null)).toEqual({level: 'CHANGING', text: naming('web', 'node1')});
});

test('a restart in place is over when it leaves the list, also on a new daemon', () => {
  const view = healthy({nodes: [node({stateAgeMs: 0}), peerNode()]});
  const lasts = (code: string): boolean =>
    isHidden(view, {code, service: 'web', node: 'node1'}, []);
  expect(['RESTARTING', 'IMPAIRED'].map(lasts)).toEqual([false, true]);
});

test.each([
  ['vanishes', peerNode({state: 'dead'}), other('UNKNOWN'), true],
  ['is drained', peerNode({drained: true}), checked([missing]), true],
  ['passes its checks', peerNode(), checked([passed]), false],
])('an unready node that %s', (_title, peer, there, mayLast) => {
  const services = [service('db', {instances: [own('STARTED'), there]})];
  const view = healthy({nodes: [node(), peer], services});
  expect(problemsOf(view).filter((one) => one.service === 'db')).toEqual([]);
  expect(isHidden(view, {code: 'NOT_READY', service: 'db', node: 'node2'}, [])).toBe(mayLast);
});

test('a standby that lacks writes is named by the cause, and by nothing unchecked', () => {
  const lacks = {about: 'copy', word: 'behind', detail: 'it lacks writes', ageMs: 0} as const;
  const refused = {about: 'app#1', word: 'unknown', detail: 'wrong password', ageMs: 0} as const;
  const standby = {...checked([lacks, unasked, refused]), role: {word: 'standby'}} as const;
  const view = healthy({services: [service('db', {instances: [own('STARTED'), standby]})]});
  expect(headline(view, null).text).toContain('wrong password');
  expect(problemsOf(view)[0]!.sentences.join()).not.toContain('app#2');
});

test('a service without a complete copy is not said to lack a proof', () => {
  const takeover = {possible: false, source: 'none', proof: 'P0', worstMs: null} as const;
  const view = healthy({takeover, services: [service('db', {noTakeover: 'no-copy'})]});
  expect(problemsOf(view)).toMatchObject([
    {id: 'UNPROTECTED', sentences: [naming('all the data', 'db')]},
  ]);
});
