/** A node of a release that is no neighbour is refused, and never taken for silent or out. */

import {describe, expect, it} from 'vitest';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {view} from '../../src/engine/index.ts';
import {abnormal} from '../../src/operator/status/abnormal.ts';
import {naming} from '../naming.ts';
import {healthy} from '../status/views.ts';
import {clusterConfig, Desk, exchange, freeze, node1, node2, run, takeSends, web} from './rig.ts';
import {asTooOld} from './too-old.ts';

/** For class `none` silence alone would permit a takeover. */
const config = clusterConfig({serviceClass: 'none'});

/** node1 has heard node2 for two dead times. The service is frozen there, and runs nowhere. */
function besideTooOld(): readonly [Desk, Desk] {
  const [one, two] = [new Desk(config), new Desk(config, {node: node2})];
  two.command({verb: 'freeze', scope: {kind: 'service', service: web}, freeze});
  for (const desk of [one, two]) desk.probe('down');

  runBeside([one, two], 2 * config.timing.deadMs);
  return [one, two];
}

/** Runs both nodes for so long, and gives node1 the heartbeats of node2 as 0.5 would send them. */
function runBeside([one, two]: readonly [Desk, Desk], forMs: number): void {
  const untilMs = one.nowMs + forMs;
  while (one.nowMs < untilMs) {
    for (const desk of [one, two]) desk.runUntil(desk.nowMs + 50);
    exchange(one, two);
    for (const {link, bytes} of takeSends(two))
      one.give({type: 'packet', link, bytes: asTooOld(bytes, one.engine.auth), from: '::1'});
  }
}

describe('a node of release 0.5', () => {
  it('is alive, blocks a start, and the status names the way', () => {
    const [one] = besideTooOld();
    const seen = view(one.engine, one.nowMs);
    expect(seen.nodes[1]).toMatchObject({state: 'alive', takesNoOrders: true});
    expect([one.state(), one.waiting()]).toEqual(['STOPPED', 'config-skew']);
    const way = naming(`${node2} to 0.6`);
    expect(seen.alarms).toContainEqual(expect.objectContaining({code: 'CONFIG_SKEW', text: way}));
    expect(abnormal(healthy({nodes: seen.nodes}))).toMatchObject([{sentences: [way]}]);
  });

  it('loses no service by its silence, also after a restart, until it is confirmed dead', () => {
    const [one] = besideTooOld();
    const next = new Desk(config, {nodeFacts: one.engine.facts, incarnation: 2});
    next.probe('down');
    for (const desk of [one, next]) {
      desk.runUntil(desk.nowMs + 60_000);
      expect([desk.state(), desk.waiting()]).toEqual(['STOPPED', 'config-skew']);
      desk.command({verb: 'confirm-dead', node: node2, on: '*'});
      desk.probe('down');
      expect(desk.state()).toBe('STARTING');
    }
  });

  it.each([
    ['*', exitCodes.unsafe],
    [node2, exitCodes.unsafe],
    [node1, exitCodes.done],
  ] as const)('lets an order for %s end with %i', (on, exit) => {
    const [one, two] = besideTooOld();
    const id = one.command({verb: 'freeze', scope: {kind: 'service', service: web}, freeze, on});
    // It keeps orders, so the answer waits until it has this one.
    runBeside([one, two], 1_000);

    expect(one.effects).toContainEqual({
      type: 'reply',
      id,
      answer: expect.objectContaining({exit}),
    });
  });

  it('is welcome after its upgrade', () => {
    const [one] = besideTooOld();
    const next = new Desk(config, {node: node2, incarnation: 2, nowMs: one.nowMs});
    next.probe('down');
    run([one, next], 5_000);
    one.probe('down');
    expect([one.state(), one.alarms().includes('CONFIG_SKEW')]).toEqual(['STARTING', false]);
  });
});
