/** Copies that a script keeps: its last word holds, and it writes alone only if the others know. */

import {describe, expect, it} from 'vitest';
import {view} from '../../../src/engine/index.ts';
import type {ProbeOutcome} from '../../../src/failover/types.ts';
import {appResource} from '../../drivers/scripts.ts';
import {naming} from '../../naming.ts';
import {clusterConfig, Desk, exchange, node1, node2, web} from '../rig.ts';

const script = appResource({keepsCopy: true});
const config = clusterConfig({serviceClass: 'data', service: {resources: [script]}});
type Said = Partial<Pick<ProbeOutcome, 'state' | 'shared' | 'behind'>>;

function talk(one: Desk, two: Desk, ms: number): void {
  const endMs = one.nowMs + ms;
  for (let nowMs = one.nowMs; nowMs <= endMs; nowMs += 200) {
    for (const desk of [one, two]) desk.runUntil(nowMs);
    exchange(one, two);
    exchange(two, one);
  }
}

function look(desk: Desk, {state = 'up', ...said}: Said): void {
  const seen = {rid: script.rid, state, verifiable: true, detail: '', ...said};
  const whole = state === 'n/a' ? 'unknown' : state;
  const probe = {state: whole, partial: false, verifiable: true, resources: [seen]} as const;
  desk.give({type: 'probe-result', service: web, probe});
}

/** It runs on node1, whose checks have said these things. */
function running(...words: readonly Said[]): readonly [Desk, Desk] {
  const [one, two] = [new Desk(config), new Desk(config, {node: node2})];
  for (const desk of [one, two]) look(desk, {state: 'down'});
  talk(one, two, 6_000);
  one.finish('done');
  for (const said of words) {
    look(one, said);
    talk(one, two, 1_000);
  }
  return [one, two];
}

function lose(desk: Desk, node = node1): void {
  desk.runUntil(desk.nowMs + 10_000);
  desk.command({verb: 'confirm-dead', node});
  desk.runUntil(desk.nowMs + 10_000);
}

/** What the next probe of node1 is told. */
function isAlone(one: Desk): boolean {
  // A record that has come to count has asked for a second probe.
  look(one, {});
  look(one, {});
  one.take();
  one.command({verb: 'probe', service: web});
  const probes = one.effects.filter((effect) => effect.type === 'probe');
  expect(probes).toHaveLength(1);
  return probes[0]!.alone === true;
}

describe('a copy that a script keeps', () => {
  const whole = {shared: true} as const;
  const behind = {behind: true} as const;

  it.each([
    ['nothing', [{}], 'STOPPED'],
    ['whole', [whole], 'STARTING'],
    ['whole, then nothing', [whole, {}, {state: 'unknown'}], 'STARTING'],
    ['whole, then behind', [whole, behind], 'STOPPED'],
    ['behind, then nothing', [whole, behind, {state: 'unknown'}], 'STOPPED'],
    ['behind, then whole', [behind, whole], 'STARTING'],
  ] as const)('is taken over or not after the script has said %s', (_, words, state) => {
    const [, two] = running(...words);
    lose(two);
    expect(two.state()).toBe(state);
    if (state === 'STOPPED') expect(two.waiting()).toBe('copy-behind');
  });

  it('needs --force while it is behind, even after a clean stop on a living node', () => {
    const [one, two] = running(behind);
    one.command({verb: 'stop', service: web});
    one.finish('done');
    look(one, {state: 'down'});
    talk(one, two, 2_000);
    const start = (force: boolean): string => {
      two.command({verb: 'start', service: web, force});
      talk(one, two, 400);
      look(two, {state: 'down'});
      talk(one, two, 400);
      return two.state();
    };
    expect([start(false), start(true)]).toEqual(['STOPPED', 'STARTING']);
  });

  it('counts as behind after each start, whatever was said before', () => {
    const [one, two] = running(whole);
    one.command({verb: 'restart', service: web});
    for (const state of ['down', 'up'] as const) {
      one.finish('done');
      look(one, {state});
      talk(one, two, 2_000);
    }
    expect(one.state()).toBe('STARTED');
    lose(two);
    expect(two.waiting()).toBe('copy-behind');
  });

  it('is left behind only when its node has heard of that', () => {
    const [one, two] = running(whole);
    expect(isAlone(one)).toBe(false);
    look(one, behind);
    one.runUntil(one.nowMs + 400);
    expect(isAlone(one)).toBe(false);
    talk(one, two, 2_000);
    expect(isAlone(one)).toBe(true);
    look(one, whole);
    expect(isAlone(one)).toBe(false);
  });

  it('is left behind when its node is proved out, but not while it is only silent', () => {
    const [one] = running(whole);
    one.runUntil(one.nowMs + 10_000);
    look(one, behind);
    one.runUntil(one.nowMs + 2_000);
    expect(isAlone(one)).toBe(false);
    lose(one, node2);
    expect(isAlone(one)).toBe(true);
  });
});

describe('for the operator', () => {
  const words = ({engine, nowMs}: Desk): readonly unknown[] =>
    view(engine, nowMs).services[0]!.instances.map(({copy}) => copy?.word);

  it('both nodes say whether the copy is complete', () => {
    for (const desk of running({shared: true}))
      expect(words(desk)).toEqual(['complete', 'complete']);
    for (const desk of running({behind: true}))
      expect(words(desk)).toEqual(['complete', 'incomplete']);
  });

  it('no copy is called complete while a silent writer may still go on', () => {
    const [, two] = running({shared: true});
    two.runUntil(two.nowMs + 10_000);
    expect(words(two)).toEqual(['unknown', 'unknown']);
    two.command({verb: 'confirm-dead', node: node1});
    expect(words(two)[1]).toBe('complete');
  });

  it('the journal keeps the loss that was accepted', () => {
    const [, two] = running({behind: true});
    lose(two);
    two.take();
    two.command({verb: 'start', service: web, force: true, accepted: '24 kB'});
    expect(two.effects.find(({type}) => type === 'record')).toMatchObject({
      entry: {kind: 'command', cause: {detail: naming('24 kB')}},
    });
  });
});
