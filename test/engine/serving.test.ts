/** Until when the HTTP port may say 200 without its daemon. */

import {expect, it} from 'vitest';
import {servingNow} from '../../src/engine/serving.ts';
import {hasStalled} from '../../src/engine/turn/stall.ts';
import type {Serving} from '../../src/base/common/serving.ts';
import {clusterConfig, Desk, disk, node2, run, startedHere, web} from './rig.ts';

const leased = clusterConfig({serviceClass: 'exclusive', disk: true});
const facts = new Map([[web, startedHere]]);
const guard = [{kind: 'holding', pid: 7, resetFault: null, found: []}] as const;

function pair(config = leased): readonly [Desk, Desk] {
  const one = new Desk(config, {facts, guard});
  const two = new Desk(config, {node: node2, guard});
  one.probe('up');
  two.probe('down');
  run([one, two], 3_000);
  return [one, two];
}

const listed = (desk: Desk, before: readonly Serving[] = []): readonly Serving[] =>
  servingNow(desk.engine, before, desk.nowMs);
const entry = (untilMs: number): Serving => ({service: web, word: 'STARTED', untilMs});

it('lists a leased service until the guard would begin to stop it, and only where it runs', () => {
  const [one, two] = pair();
  one.runUntil(4_500);
  one.give({type: 'disk-state', disk, action: 'write', issuedMs: one.nowMs, fault: null});
  expect([listed(one), listed(two)]).toEqual([[entry(8_600)], []]);
  const news = {service: web, kind: 'stopping', remains: [], lateMs: 0} as const;
  one.give({type: 'guard', report: {kind: 'news', news}});
  expect(listed(one, [entry(8_600)])).toEqual([]);
});

it.each(['none', 'address'] as const)('lists class %s until just before a takeover', (name) => {
  const [one, two] = pair(clusterConfig({serviceClass: name}));
  const {untilMs} = listed(one)[0]!;
  two.runUntil(untilMs - 1);
  expect(two.engine.peers.get(one.engine.node)!.state).not.toBe('silent');
  two.runUntil(untilMs + 1_500);
  expect(two.engine.peers.get(one.engine.node)!.state).toBe('silent');
});

it('lists it until the end of --keep, but only once the other node knows of that', () => {
  const [one, two] = pair();
  const endMs = one.nowMs + 60_000;
  const before = listed(one);
  const command = {verb: 'shutdown', keep: true, keepMs: 60_000} as const;
  one.give({type: 'command', id: 1, command, actor: 'test'});
  expect(listed(one)).toEqual(before);
  run([one, two], 5_000);
  expect(listed(one)).toEqual([entry(endMs)]);
});

it('lets a new daemon extend an entry that has not ended, until a probe contradicts it', () => {
  const one = new Desk(leased, {facts, guard});
  const open = [entry(one.nowMs + 1)];
  expect(listed(one, open)[0]!.untilMs).toBeGreaterThan(one.nowMs + 1_000);
  expect([listed(one), listed(one, [entry(one.nowMs)])]).toEqual([[], []]);
  one.probe('down');
  expect(listed(one, open)).toEqual([]);
});

it('knows of a stall before the next step, and then extends only what has not ended', () => {
  const [one] = pair(clusterConfig({serviceClass: 'none'}));
  const {engine, nowMs} = one;
  const before = listed(one);
  expect([hasStalled(engine, nowMs), hasStalled(engine, nowMs + 3_500)]).toEqual([false, true]);
  expect(servingNow(engine, before, nowMs + 3_500)).toEqual(before);
  expect(servingNow(engine, before, nowMs + 60_000)).toEqual([]);
});
