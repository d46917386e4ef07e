/** A state that breaks an invariant ends the step, so that nothing is done on its grounds. */

import {describe, expect, it} from 'vitest';
import {AssertionError} from '../../src/base/common/assert.ts';
import {copyEngine} from '../../src/engine/copy-engine.ts';
import {TurnEvidence} from '../../src/ownership/evidence.ts';
import {StartRequest} from '../../src/ownership/start-request.ts';
import {storePeerReport} from '../../src/state/reports.ts';
import type {ServiceRuntime} from '../../src/state/service.ts';
import {markDirty, writable, type Engine} from '../../src/state/state.ts';
import {clusterConfig, Desk, node2} from '../engine/rig.ts';

function resting(): {desk: Desk; engine: Engine; service: ServiceRuntime} {
  const desk = new Desk(clusterConfig({service: {orchestrate: 'no'}}));
  desk.probe('down');
  desk.runUntil(1_000);
  return {desk, engine: desk.engine, service: desk.engine.services[0]!};
}

const plan = {
  id: '1',
  kind: 'start',
  startedMs: 0,
  budgetMs: 1,
  repair: false,
  aborted: false,
} as const;
const report = {
  state: 'STOPPED',
  epoch: 7,
  owner: true,
  handTo: 0,
  unable: false,
  sinceMs: 0,
} as const;

const defects: readonly [string, (service: ServiceRuntime, engine: Engine) => unknown][] = [
  ['a lease was lost in the future', ({lease}) => lease.noteStopped({nowMs: 9e9, deadMs: 1})],
  [
    'a state is told by no heartbeat',
    ({announcement}) => {
      announcement.begin();
      announcement.noteSent(9e9);
    },
  ],
  ['a state is not that of its machine', (service) => (writable(service).state = 'FROZEN_STOP')],
  ['a service starts, but is reported as down', (service) => (service.plan = plan)],
  [
    'the epoch of a peer is ignored',
    (service, {peers}) => storePeerReport(peers.get(node2)!, service, report),
  ],
  [
    'a stall has ended after a heartbeat that was not sent',
    (_, {stall}) => stall.noteDrained({graceEndsMs: 0, sequence: 9e9}),
  ],
  [
    'a confirmation has outlived the daemon that it is about',
    (_, {peers}) => {
      const confirmedDead = {node: node2, by: 'root', incarnation: 1, bootId: ''};
      Object.assign(peers.get(node2)!, {confirmedDead, latestIncarnation: 2});
    },
  ],
];

describe('the engine', () => {
  it.each(defects)('ends the step in which %s', (message, plant) => {
    const {desk, engine, service} = resting();
    plant(service, engine);
    markDirty(engine, service);
    expect(() => desk.give({type: 'tick'})).toThrow(new AssertionError(message));
  });

  it('checks a service that nothing has touched with the next heartbeat', () => {
    const {desk, service} = resting();
    service.plan = plan;
    desk.give({type: 'tick'});
    expect(() => desk.runUntil(1_000 + desk.engine.config.timing.beatMs)).toThrow(AssertionError);
  });
});

describe('the rule that needs a lease', () => {
  it('changes nothing when it refuses', () => {
    const {engine, service} = resting();
    for (const nowMs of [1, 2]) service.lease.noteStopped({nowMs, deadMs: 1});
    service.lease.noteLost(true);
    const steadyMs = service.lease.steadyAtMs(1);
    expect(new StartRequest(engine, service, new TurnEvidence(engine)).passes('entitled')).toBe(
      false,
    );
    expect(service.lease.steadyAtMs(1)).toBe(steadyMs);
  });
});

describe('the copy of an engine for a dry run', () => {
  const isInstance = (value: unknown): boolean =>
    typeof value === 'object' &&
    value !== null &&
    !Array.isArray(value) &&
    value.constructor !== Object;
  const shared = (one: object, other: object): readonly string[] =>
    Object.entries(one)
      .filter(([key, value]) => isInstance(value) && value === Reflect.get(other, key))
      .map(([key]) => key);

  it('shares no object of a class that a command could change', () => {
    const {engine, service} = resting();
    const copy = copyEngine(engine);
    expect(shared(service, copy.services[0]!)).toEqual([]);
    expect(shared(engine, copy)).toEqual(['peerView']);
  });
});
