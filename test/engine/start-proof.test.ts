/** What a plan tells its drivers of the proof that it rests on. */

import {describe, expect, it} from 'vitest';
import type {ActionPlan} from '../../src/failover/types.ts';
import {serviceName} from '../../src/base/common/ids.ts';
import {Desk, clusterConfig, exchange, node1, node2} from './rig.ts';

function plansOf(desk: Desk): readonly ActionPlan[] {
  return desk.effects.flatMap((one) => (one.type === 'run-plan' ? [one.plan] : []));
}

describe('the plan of a start', () => {
  it('carries what silence proved, or a person said', () => {
    const silent = new Desk(clusterConfig({}));
    silent.probe('down');
    silent.runUntil(6_000);
    expect(plansOf(silent)).toMatchObject([{kind: 'start', proof: 'P1', gone: [node2]}]);
    const confirmed = new Desk(clusterConfig({serviceClass: 'data'}));
    confirmed.probe('down');
    confirmed.runUntil(6_000);
    confirmed.command({verb: 'confirm-dead', node: node2});
    expect(plansOf(confirmed)).toMatchObject([{kind: 'start', proof: 'P4'}]);
    const entry = confirmed.effects.find(
      (one) => one.type === 'record' && one.entry.kind === 'plan',
    );
    expect(entry).toMatchObject({entry: {data: {proof: 'P4'}}});
  });

  it('has proof P4 if a living peer reports that the service does not run there', () => {
    const config = clusterConfig({serviceClass: 'data'});
    const one = new Desk(config, {node: node1});
    const two = new Desk(config, {node: node2});
    for (const desk of [one, two]) desk.probe('down');
    for (let nowMs = 10; nowMs <= 8_000 && plansOf(one).length === 0; nowMs += 10) {
      for (const desk of [one, two]) desk.runUntil(nowMs);
      exchange(one, two);
      exchange(two, one);
    }
    expect(plansOf(one)).toMatchObject([{kind: 'start', proof: 'P4'}]);
    expect(plansOf(one)[0]).not.toHaveProperty('gone');
    expect(plansOf(two)).toEqual([]);
  });

  it('carries the order to lose data of that start alone, and not of a later one', () => {
    const desk = new Desk(clusterConfig({serviceClass: 'data'}));
    const web = serviceName('web');
    desk.probe('down');
    desk.runUntil(6_000);
    // Refused for want of a proof, and forgotten with it.
    desk.command({verb: 'start', service: web, force: true});
    desk.command({verb: 'confirm-dead', node: node2});
    desk.finish('failed', true);
    desk.probe('down');
    desk.command({verb: 'start', service: web, force: true});
    desk.runUntil(10_000);
    desk.finish('failed', true);
    desk.probe('down');
    desk.command({verb: 'start', service: web});
    desk.runUntil(20_000);
    const starts = plansOf(desk).filter(({kind}) => kind === 'start');
    expect(starts.map(({proof, forced = false}) => [proof, forced])).toEqual([
      ['P4', false],
      ['P4', true],
      ['P4', false],
    ]);
  });

  it('has no order to lose data where that order was refused', () => {
    const desk = new Desk(clusterConfig({serviceClass: 'data'}));
    const scope = {kind: 'service', service: serviceName('web')} as const;
    const freeze = {by: 'root', why: '', since: '', untilMs: null, until: null};
    desk.probe('down');
    desk.runUntil(6_000);
    desk.command({verb: 'freeze', scope, freeze});
    desk.command({verb: 'start', service: scope.service, force: true});
    desk.command({verb: 'confirm-dead', node: node2});
    desk.command({verb: 'unfreeze', scope});
    desk.probe('down');
    desk.runUntil(12_000);
    const starts = plansOf(desk).filter(({kind}) => kind === 'start');
    expect(starts).toHaveLength(1);
    expect(starts[0]).not.toHaveProperty('forced');
  });

  it('in place, of what died, carries none, and nor does a stop', () => {
    const desk = new Desk(clusterConfig({service: {restarts: 1}}));
    desk.probe('down');
    desk.runUntil(6_000);
    desk.finish('done');
    desk.probe('down');
    desk.runUntil(30_000);
    const [first, second] = plansOf(desk);
    expect(first?.proof).toBe('P1');
    expect(second?.kind).toBe('start');
    expect(second).not.toHaveProperty('proof');
    desk.finish('failed', false);
    desk.runUntil(60_000);
    for (const plan of plansOf(desk).slice(1)) expect(plan).not.toHaveProperty('proof');
  });
});
