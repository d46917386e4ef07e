/** Which connection the HTTP port closes when it is full. */

import {expect, test} from 'vitest';
import {Connections, type Connection} from '../../src/operator/web/connections.ts';

const from = (address: string): Connection => ({address, close: () => undefined});

test('the oldest idle connection of a client with many goes first, and then a busy one', () => {
  const connections = new Connections();
  const balancer = from('192.0.2.99');
  const held = Array.from({length: 511}, (_, at) => from(`192.0.2.${at % 7}`));
  for (const one of [balancer, ...held]) expect(connections.enter(one, 0)).toBeNull();
  for (const one of held) if (one !== held[5]) connections.use(one, 1, 0);
  expect(connections.enter(from('192.0.2.100'), 5_000)).toBe(held[5]);
  expect(connections.enter(from('192.0.2.100'), 5_000)).toBe(held[0]);
  connections.leave(held[1]!);
  expect(connections.enter(from('192.0.2.100'), 5_000)).toBeNull();
});

test('an address at its own limit displaces only its own connections', () => {
  const connections = new Connections();
  const own = Array.from({length: 128}, () => from('192.0.2.1'));
  for (const one of [from('192.0.2.2'), ...own]) connections.enter(one, 0);
  expect(connections.enter(from('192.0.2.1'), 0)).toBe(own[0]);
});
