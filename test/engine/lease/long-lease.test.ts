/** Which writes give the last node its long lease, and what the guard is told of it. */

import {describe, expect, it} from 'vitest';
import type {ServiceDeadline} from '../../../src/guard/types.ts';
import {clusterConfig, Desk, disk, exchange, node2, run, startedHere, web} from '../rig.ts';

const config = clusterConfig({serviceClass: 'exclusive', disk: true});
const guard = [{kind: 'holding', pid: 7, resetFault: null, found: []}] as const;

/** node1 runs the service, and node2 has said goodbye. */
function last(): Desk {
  const one = new Desk(config, {facts: new Map([[web, startedHere]]), guard});
  const two = new Desk(config, {node: node2, guard});
  one.probe('up');
  two.probe('down');
  run([one, two], 2_000);
  two.command({verb: 'shutdown', keep: false, keepMs: 0});
  run([one, two], 100);
  return one;
}

function written(desk: Desk, {sequence = desk.engine.sequence, issuedMs = desk.nowMs} = {}): void {
  desk.give({type: 'disk-state', disk, action: 'write', issuedMs, fault: null, sequence});
}

function deadline({effects}: Desk): number | undefined {
  const terms = effects.flatMap((one): readonly ServiceDeadline[] =>
    one.type === 'guard' ? one.order.terms : [],
  );
  return terms.at(-1)?.endMs;
}

describe('the long lease', () => {
  it('counts from a write that has announced it', () => {
    const one = last();
    written(one);
    expect(deadline(one)).toBe(one.nowMs + 64_000);
  });

  it('does not count from a write of an earlier heartbeat', () => {
    const one = last();
    one.runUntil(4_000);
    written(one, {sequence: 1});
    expect(deadline(one)).toBe(4_000 + 8_000);
  });

  it('does not count from a write that has hung', () => {
    const one = last();
    one.runUntil(3_900);
    written(one, {sequence: 1});
    one.runUntil(7_800);
    written(one, {issuedMs: 3_700});
    expect(deadline(one)).toBe(3_900 + 8_000);
  });

  it('ends for the guard before a heartbeat says so', () => {
    const one = last();
    one.runUntil(4_000);
    written(one);
    const two = new Desk(config, {node: node2, incarnation: 2, guard, nowMs: one.nowMs});
    two.probe('down');
    one.effects.length = 0;
    two.runUntil(two.nowMs);
    exchange(two, one);
    const [first] = one.effects.filter(({type}) => ['guard', 'send', 'write-slot'].includes(type));
    expect(first).toMatchObject({order: {terms: [{endMs: one.nowMs + 8_000}]}});
  });
});
