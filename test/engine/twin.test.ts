/** A second machine boots under the name of a living one: until it is found out, nothing starts. */

import {describe, expect, it} from 'vitest';
import {Desk, clusterConfig, exchange, node1, node2} from './rig.ts';

const config = clusterConfig({});

function beat(desks: readonly Desk[], untilMs: number): void {
  for (const desk of desks) desk.runUntil(untilMs);
  for (const from of desks) for (const to of desks) if (from !== to) exchangeCopy(from, to);
  for (const desk of desks) desk.take(true);
}

/** Leaves what was sent for the others too. */
function exchangeCopy(from: Desk, to: Desk): void {
  const kept = [...from.effects];
  exchange(from, to);
  from.effects.splice(0, from.effects.length, ...kept);
}

/** node1 runs the service, node2 knows it. */
function running(incarnation = 1): readonly [Desk, Desk] {
  const one = new Desk(config, {incarnation});
  const two = new Desk(config, {node: node2});
  one.probe('up');
  two.probe('down');
  for (let atMs = 1_000; atMs <= 4_000; atMs += 1_000) beat([one, two], atMs);
  return [one, two];
}

describe('a new incarnation of a node whose last one was heard a moment ago', () => {
  it('is not acknowledged, and its reports start nothing', () => {
    const [, two] = running();
    const twin = new Desk(config, {incarnation: 2});
    twin.probe('down');
    for (let atMs = 4_050; atMs <= 4_900; atMs += 50) beat([twin, two], atMs);
    expect(twin.engine.peers.get(node2)?.proven).toBe(false);
    expect([two.state(), two.waiting()]).toEqual(['STOPPED', 'duplicate-node']);
    expect(twin.state()).toBe('STOPPED');
  });

  it('is as any other once the last one has been silent for two beats', () => {
    const [, two] = running();
    const again = new Desk(config, {incarnation: 2});
    again.probe('down');
    for (let atMs = 4_050; atMs <= 8_000; atMs += 50) beat([again, two], atMs);
    expect(again.engine.peers.get(node2)?.proven).toBe(true);
    expect([again.state(), two.state()]).toContain('STARTING');
  });

  it('is found out where the last one goes on', () => {
    const [one, two] = running();
    const twin = new Desk(config, {incarnation: 2});
    twin.probe('down');
    for (let atMs = 4_050; atMs <= 9_000; atMs += 50) beat([one, twin, two], atMs);
    expect(two.engine.peerView.hasStranger(node1, 9_000)).toBe(true);
    expect([twin.state(), two.state()]).toEqual(['STOPPED', 'STOPPED']);
  });
});

describe('a node that has lost its incarnation, with a clock that is behind', () => {
  const endMs = 4_000 + 3 * config.timing.holdDownMsMax;

  it('takes a higher incarnation once the old daemon has ended, and is answered', () => {
    const [, two] = running(9);
    const again = new Desk(config, {incarnation: 2});
    again.probe('up');
    for (let atMs = 4_050; atMs <= endMs; atMs += 250) beat([again, two], atMs);
    expect([again.engine.incarnation, again.engine.facts.life]).toEqual([10, 10]);
    expect(again.engine.peers.get(node2)?.proven).toBe(true);
    expect(two.engine.peers.get(node1)?.state).toBe('alive');
    expect(two.engine.peerView.hasStranger(node1, endMs)).toBe(false);
  });

  it('is distinguished from a second machine that keeps running', () => {
    const [one, two] = running(9);
    const twin = new Desk(config, {incarnation: 2});
    twin.probe('down');
    for (let atMs = 4_050; atMs <= endMs; atMs += 250) beat([one, twin, two], atMs);
    expect([one.engine.incarnation, twin.engine.incarnation]).toEqual([9, 2]);
    expect(two.engine.peerView.hasStranger(node1, endMs)).toBe(true);
    expect(two.state()).toBe('STOPPED');
  });

  it('is distinguished from a second machine that only its peer hears', () => {
    const [one, two] = running(9);
    const twin = new Desk(config, {incarnation: 2});
    twin.probe('down');
    for (let atMs = 4_050; atMs <= endMs; atMs += 250) {
      for (const desk of [one, twin, two]) desk.runUntil(atMs);
      for (const from of [one, twin]) exchangeCopy(from, two);
      for (const to of [one, twin]) exchangeCopy(two, to);
      for (const desk of [one, twin, two]) desk.take(true);
    }
    expect([one.engine.incarnation, twin.engine.incarnation]).toEqual([9, 2]);
    expect(two.engine.peerView.hasStranger(node1, endMs)).toBe(true);
  });
});
