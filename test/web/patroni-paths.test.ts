/** Patroni's health checks get the status codes that Patroni gives on a node in the same role. */

import {expect, test} from 'vitest';
import {replicaAnswer, serviceAnswer} from '../../src/operator/web/answers.ts';
import {routeOf} from '../../src/operator/web/route.ts';
import type {CopyState, InstanceView} from '../../src/state/view-services.ts';
import * as views from '../status/views.ts';

function standby(word: CopyState['word'], bytes: number | null): InstanceView {
  const lag = bytes === null ? null : {bytes};
  const copy = {word, why: '', lacks: lag, newer: [], uncompared: []};
  return {...views.own('STOPPED'), role: {word: 'standby', lag}, copy};
}

const nodes: Readonly<Record<string, InstanceView>> = {
  primary: {...views.own('STARTED'), role: {word: 'primary'}},
  sync: standby('complete', 0),
  async: standby('incomplete', 2 ** 21),
  cut: standby('incomplete', null),
  down: {...views.own('STOPPED'), role: {word: 'down'}},
};

const routeTo = (url: string, accept = '') =>
  routeOf({method: 'OPTIONS', url, accept, lastEvent: ''}, 'db');

function passes(url: string, here: InstanceView): boolean {
  const route = routeTo(url);
  if (route.kind !== 'health') throw new Error(`${url} is not a health check`);
  const view = views.healthy({services: [views.service('db', {instances: [here]})]});
  return route.checks.some((check) => {
    const answer =
      check.kind === 'replica' ? replicaAnswer(view, check) : serviceAnswer(view, 'db', false);
    return answer.status === 200;
  });
}

test.each([
  ['/', 'primary'],
  ['/primary', 'primary'],
  ['/master/', 'primary'],
  ['/leader?tag_site=a', 'primary'],
  ['/read-write', 'primary'],
  ['/standby-leader', ''],
  ['/replica', 'sync async cut'],
  ['/replica?lag=1MB', 'sync'],
  ['/replica?lag=2MB', 'sync async'],
  ['/replica?lag=2097151', 'sync'],
  ['/replica?lag=much', 'sync async cut'],
  ['/replica?tag_site=a', ''],
  ['/read-only', 'primary sync async cut'],
  ['/read-only?lag=1kB', 'primary sync'],
  ['/health?lag=1', 'primary sync async cut'],
  ['/readiness', 'primary sync async cut'],
  ['/readiness?lag=1MB', 'primary sync'],
  ['/sync', 'sync'],
  ['/async', 'async cut'],
  ['/read-only-sync', 'primary sync'],
])('%s passes on: %s', (url, expected) => {
  const passing = Object.keys(nodes).filter((name) => passes(url, nodes[name]!));
  expect(passing.join(' ')).toBe(expected);
});

test('a browser still gets the page, and the paths exist only with the key', () => {
  const get = {method: 'GET', url: '/', accept: 'text/html,*/*', lastEvent: ''};
  expect(routeOf(get, 'db').kind).toBe('file');
  expect(routeOf({...get, accept: '*/*'}, 'db').kind).toBe('health');
  expect(routeOf({...get, url: '/primary'}).kind).toBe('file');
});

test('the liveness check asks only about the daemon', () => {
  expect(routeTo('/liveness')).toEqual({kind: 'health', checks: [{kind: 'daemon'}]});
});
