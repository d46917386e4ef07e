/** The engine tells the daemon where to send the unicast copies of its heartbeats. */

import {expect, test} from 'vitest';
import {clusterConfig, Desk, node2} from '../rig.ts';

test('an address is told when a valid heartbeat first comes from it, and not again', () => {
  const config = clusterConfig({});
  const [one, two] = [new Desk(config), new Desk(config, {node: node2})];
  const hear = (from: string, change = (bytes: Uint8Array) => bytes) => {
    for (const desk of [one, two]) desk.runUntil(desk.nowMs + 1_000);
    const sent = two.effects.splice(0).filter((effect) => effect.type === 'send');
    expect(sent).not.toEqual([]);
    for (const {link, bytes} of sent) one.give({type: 'packet', link, bytes: change(bytes), from});
    return one.effects.splice(0).filter(({type}) => type === 'learn-address');
  };
  const told = (address: string) =>
    config.links.map(({id}) => ({type: 'learn-address', link: id, node: node2, address}));
  expect(hear('127.0.0.2')).toEqual(told('127.0.0.2'));
  expect(hear('127.0.0.2')).toEqual([]);
  expect(hear('127.0.0.3', (bytes) => bytes.with(bytes.length - 1, bytes.at(-1)! ^ 1))).toEqual([]);
  expect(hear('127.0.0.4')).toEqual(told('127.0.0.4'));
});
