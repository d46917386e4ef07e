/** The view of one service says of it, and of the cluster, what the view of all says. */

import {expect, test} from 'vitest';
import {runningNode, view} from '../../src/engine/index.ts';
import {serviceName} from '../../src/base/common/ids.ts';
import {HmacAuthenticator} from '../../src/heartbeat/io/hmac-auth.ts';
import {buildConfig} from '../bench/build-config.ts';
import {Pair} from '../bench/pair.ts';

test('of all services only the one that is asked for is in it, and all else is the same', () => {
  const keys = [{id: 1, secret: new Uint8Array(32).fill(7)}];
  const pair = new Pair(buildConfig(12), () => new HmacAuthenticator('bench', keys));
  pair.run(60_000);
  const {engine} = pair.node1;
  const whole = view(engine, engine.nowMs);
  expect(whole.services).toHaveLength(12);
  const name = serviceName('s7');
  const one = whole.services.filter((service) => service.name === name);
  expect(view(engine, engine.nowMs, name)).toEqual({...whole, services: one});
  expect(view(engine, engine.nowMs, serviceName('absent'))).toEqual({...whole, services: []});
});

test('the node that runs a service is the owner in the view, on both nodes', () => {
  const keys = [{id: 1, secret: new Uint8Array(32).fill(7)}];
  const pair = new Pair(buildConfig(12), () => new HmacAuthenticator('bench', keys));
  pair.run(60_000);
  for (const {engine} of [pair.node1, pair.node2]) {
    const {services} = view(engine, engine.nowMs);
    expect(services.some(({owner}) => owner !== null)).toBe(true);
    for (const {name, owner} of services) expect(runningNode(engine, name)).toBe(owner);
    expect(runningNode(engine, serviceName('absent'))).toBeNull();
  }
});
