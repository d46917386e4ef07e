/** What load balancers hear of a service. */

import {expect, test} from 'vitest';
import type {NodeName} from '../../src/base/common/ids.ts';
import {serviceAnswer} from '../../src/operator/web/answers.ts';
import {behind, checked, missing, passed, unasked} from '../status/ready-views.ts';
import * as views from '../status/views.ts';

/** The status for `?standby` on a node where the service is stopped. */
function standby(drpnodes: {readonly drpnodes?: readonly NodeName[]}): number {
  const view = views.healthy();
  const [service] = view.services;
  const instances = service!.instances.map((one) => ({...one, state: 'STOPPED'}) as const);
  const services = [{...service!, ...drpnodes, instances}];
  return serviceAnswer({...view, services}, service!.name, true).status;
}

test('a node of the disaster site is no standby, because it starts only by order', () => {
  expect(standby({})).toBe(200);
  expect(standby({drpnodes: [views.node2]})).toBe(200);
  expect(standby({drpnodes: [views.node1]})).toBe(503);
});

test.each([
  [passed, '200 STOPPED\n'],
  [unasked, '503 NOT_READY\n'],
  [behind, '503 NOT_READY\n'],
  [missing, '503 NOT_READY\n'],
])('a standby must be ready: $word', (check, expected) => {
  const here = {...checked([check]), node: views.node1};
  const db = views.service('db', {instances: [here, views.other('STARTED')]});
  const {status, body} = serviceAnswer(views.healthy({services: [db]}), 'db', true);
  expect(`${status} ${body}`).toBe(expected);
});

test('a daemon that has just woken from a stall does not say that a service runs', () => {
  const view = views.healthy({services: [views.service('db')]});
  expect(serviceAnswer(view, 'db', false).status).toBe(200);
  expect(serviceAnswer({...view, hasStalled: true}, 'db', false).status).toBe(503);
});
