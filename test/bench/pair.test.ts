import {expect, test} from 'vitest';
import {HmacAuthenticator} from '../../src/heartbeat/io/hmac-auth.ts';
import {buildConfig} from './build-config.ts';
import {Pair} from './pair.ts';

test('the pair of the benchmark takes over by its disk when a node dies', () => {
  const keys = [{id: 1, secret: new Uint8Array(32).fill(7)}];
  const pair = new Pair(buildConfig(2), () => new HmacAuthenticator('bench', keys));
  pair.run(60_000);
  expect([pair.node1.up.size, pair.node2.up.size]).toEqual([2, 0]);
  pair.node1.dead = true;
  pair.run(60_000);
  expect(pair.node2.up.size).toBe(2);
});
