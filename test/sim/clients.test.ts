/** The checkers of what is done for clients can fail: each defect is planted from outside. */

import {describe, expect, it} from 'vitest';
import {step as engineStep} from '../../src/engine/index.ts';
import type {ServiceRuntime} from '../../src/state/service.ts';
import type {StepFunction} from '../../src/tools/sim/daemon-ports.ts';
import {runSchedule} from '../../src/tools/sim/explore.ts';
import type {Schedule, TimedAction} from '../../src/tools/sim/schedule.ts';
import {defaultService, defaultShape} from '../../src/tools/sim/shape.ts';
import {writable} from '../../src/state/state.ts';
import {misconfigure} from './misconfigure.ts';

const boot: readonly TimedAction[] = [1, 2].map((number) => ({
  atMs: 0,
  action: {verb: 'boot', node: `node${number}`},
}));
const clients = (atS: number, node: string, mode: 'ok' | 'cut'): TimedAction => ({
  atMs: atS * 1_000,
  action: {verb: 'clients', node, mode},
});

function scheduleOf(...actions: readonly TimedAction[]): Schedule {
  const shape = {...defaultShape, services: [{...defaultService, trackMs: 30_000}]};
  const endMs = 400_000;
  return {seed: 1, shape, actions: [...boot, ...actions], quietFromMs: endMs, endMs};
}

const oneCut = scheduleOf(clients(30, 'node1', 'cut'));
const bothCut = scheduleOf(clients(30, 'node2', 'cut'), clients(60, 'node1', 'cut'));
const inTurn = scheduleOf(
  clients(30, 'node1', 'cut'),
  clients(38, 'node1', 'ok'),
  clients(38, 'node2', 'cut'),
);

/** Changes what each daemon believes of a service before it decides. */
const believing =
  (change: (service: ServiceRuntime) => void): StepFunction =>
  (engine, input, nowMs) => {
    for (const service of engine.services) change(service);
    return engineStep(engine, input, nowMs);
  };

const trusting = believing(({reach}) => {
  for (const word of reach.heard.values()) Object.assign(word, {word: 'reachable', sinceMs: 0});
});
const hasty: StepFunction = (engine, input, nowMs) => {
  misconfigure(engine, {track: {devices: ['eth1'], usesPing: true, delayMs: 0}});
  for (const {reach} of engine.services) writable(reach).moves = 0;
  return engineStep(engine, input, nowMs);
};
const deaf = believing(({reach}) => {
  writable(reach).sinceMs = null;
  writable(reach).reported = 'reachable';
});

describe('the checkers notice', () => {
  it.each([
    ['S13: a move to a node that serves clients no better', bothCut, trusting],
    ['L10: a move that comes too soon after the last one', inTurn, hasty],
    ['L11: clients that are out though another node would serve them', oneCut, deaf],
  ])('%s', (title, schedule, step) => {
    expect(runSchedule(schedule)).toBeNull();
    expect(runSchedule(schedule, {step})?.rule).toBe(title.split(':')[0]);
  });
});
