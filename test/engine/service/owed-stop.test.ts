/** What this node started or adopted gets its stop, whatever a probe says. */

import {describe, expect, it} from 'vitest';
import type {Command, ServiceFacts} from '../../../src/engine/index.ts';
import {resourceId} from '../../../src/base/common/ids.ts';
import {clusterConfig, Desk, freeze, startedHere, web} from '../rig.ts';

function deskWith(facts: ServiceFacts | null, restarts = 0): Desk {
  const config = clusterConfig({service: {restarts}});
  return new Desk(config, {facts: new Map(facts === null ? [] : [[web, facts]])});
}

/** The steps that were asked for, each with whether it owes a stop. */
function steps({effects}: Desk): readonly (readonly [string, boolean])[] {
  const plans = effects.flatMap((one) => (one.type === 'run-plan' ? [one.plan] : []));
  return plans.flatMap((plan) => plan.steps.map((step) => [step.action, step.owesStop] as const));
}

const stop: Command = {verb: 'stop', service: web};

describe('a stop is owed', () => {
  it.each([
    ['started', startedHere],
    ['adopted', null],
  ])('to what was %s', (_how, facts) => {
    const desk = deskWith(facts);
    desk.probe('up');
    desk.command(stop);
    expect(steps(desk)).toEqual([['stop', true]]);
  });

  it.each([
    [0, 'stop'],
    [1, 'start'],
  ])('after a failed monitor, with %d restarts in the %s', (restarts, action) => {
    const desk = deskWith(startedHere, restarts);
    desk.probe('up');
    desk.runUntil(60_000);
    desk.probe('down');
    expect(steps(desk)).toEqual([[action, true]]);
  });

  it('after a restart of the daemon, before the service counts as stopped', () => {
    const desk = deskWith(startedHere);
    desk.probe('down');
    expect([desk.state(), steps(desk)]).toEqual(['STOPPING', [['stop', true]]]);
    desk.finish('done');
    expect(desk.state()).toBe('STOPPED');
  });

  it('when the freeze of the service ends, and not before', () => {
    const desk = deskWith({...startedHere, frozen: 'start', freeze});
    desk.probe('down');
    expect(steps(desk)).toEqual([]);
    desk.command({verb: 'unfreeze', scope: {kind: 'service', service: web}});
    desk.probe('down');
    desk.probe('down');
    expect(steps(desk)).toEqual([['stop', true]]);
  });

  it.each([
    ['unknown', 'STOP_FAILED'],
    ['failed', 'STOPPED'],
  ] as const)('and if that ends as %s, a probe that says down leaves %s', (kind, state) => {
    const desk = deskWith(startedHere);
    desk.probe('down');
    desk.finish(kind, false);
    desk.probe('down');
    expect(desk.state()).toBe(state);
  });

  it('but waits while the node is frozen', () => {
    const facts = new Map([[web, startedHere]]);
    const nodeFacts = {frozen: freeze, drained: null, clusterFrozen: null, fences: [], peers: []};
    const desk = new Desk(clusterConfig({}), {facts, nodeFacts});
    desk.probe('down');
    expect([desk.state(), steps(desk)]).toEqual(['STARTED', []]);
  });
});

describe('a "down" that is unproven', () => {
  const hidden = (desk: Desk): void => {
    const seen = {state: 'down', verifiable: true} as const;
    const resources = [{...seen, rid: resourceId('script'), detail: '', unproven: true} as const];
    desk.give({type: 'probe-result', service: web, probe: {...seen, partial: false, resources}});
  };

  it('does not end STOP_FAILED', () => {
    const desk = deskWith(startedHere);
    desk.probe('up');
    desk.command(stop);
    desk.finish('failed', false);
    hidden(desk);
    hidden(desk);
    expect(desk.state()).toBe('STOP_FAILED');
    desk.probe('down');
    expect(desk.state()).not.toBe('STOP_FAILED');
  });

  it('does not end it in the next daemon, which may not repeat the stop', () => {
    const desk = deskWith({...startedHere, failed: 'stop', frozen: 'stop', freeze});
    hidden(desk);
    expect([desk.state(), steps(desk)]).toEqual(['STOP_FAILED', []]);
  });
});

describe.each([
  ['never ran it', null],
  ['has stopped it', {...startedHere, lastAction: 'stopped'} as const],
  ['was rebooted', {...startedHere, bootId: 'boot-0'}],
])('a node that %s', (_what, facts) => {
  it('believes a probe that says down', () => {
    const desk = deskWith(facts);
    desk.probe('down');
    expect(steps(desk).filter(([action]) => action === 'stop')).toEqual([]);
  });

  it('owes nothing when it is told to stop', () => {
    const desk = deskWith(facts);
    desk.command(stop);
    expect(steps(desk)).toEqual([['stop', false]]);
  });
});
