/**
 * Adds to random runs what concerns the guard: resources that it can not end, nodes that it may not
 * reset, and faults of its own process. This file has its own random
 * generators, so that the rest of a seed does not depend on it.
 */

import {Chance} from '../../base/common/chance.ts';
import type {Action} from './actions.ts';
import type {Schedule, TimedAction} from './schedule.ts';
import type {ClusterShape, ServiceShape} from './shape.ts';

export function withGuardTroubles(schedule: Schedule): Schedule {
  const chance = new Chance(schedule.seed ^ 0x6a2d);
  const shape = drawShape(chance.fork(), schedule.shape);
  const {quietFromMs} = schedule;
  // A fault of the guard matters only beside another one.
  const others = schedule.actions.filter(({atMs}) => atMs > 5_000 && atMs < quietFromMs);
  const count = others.length > 0 && chance.percent(40) ? chance.between(1, 4) : 0;
  const faults = Array.from({length: count}, () => drawFault(chance, shape, chance.pick(others)));
  const added = faults.flat().filter(({atMs}) => atMs < quietFromMs);
  const actions = [...schedule.actions, ...added].toSorted((one, two) => one.atMs - two.atMs);
  return {...schedule, shape, actions};
}

function drawShape(chance: Chance, shape: ClusterShape): ClusterShape {
  const reset = chance.percent(20) ? ({reset: 'no'} as const) : {};
  chance.fraction(); // Without this draw, each seed that is on record would play another run.
  return {
    ...shape,
    ...reset,
    services: shape.services
      .map((service) => drawService(chance, service))
      .map((service) => ({
        ...service,
        ...chance.pick([{}, {}, {suspendMs: 0}, {suspendMs: 20_000}]),
      })),
  };
}

function drawService(chance: Chance, service: ServiceShape): ServiceShape {
  if (service.promotable === true) return service;
  const last = [service.resources];
  // A real address is always probed.
  const isProbed = service.probe && service.monitorMs > 0;
  const hasAddress = chance.percent(service.serviceClass === 'address' ? 70 : 20) && isProbed;
  return {
    ...service,
    ...(hasAddress ? {addresses: [1]} : {}),
    ...chance.pick([{}, {}, {}, {}, {}, {loose: last}, {loose: last}, {unkillable: last}]),
  };
}

function drawFault(chance: Chance, shape: ClusterShape, beside: TimedAction): TimedAction[] {
  const named = 'node' in beside.action && beside.action.node !== '*' ? beside.action.node : null;
  const node = named ?? `node${chance.between(1, shape.nodes)}`;
  const atMs = Math.max(0, beside.atMs + chance.between(-4_000, 8_000));
  const endMs = atMs + chance.pick([200, 1_500, 6_000, 40_000]);
  const guard = (fault: (Action & {verb: 'guard'})['fault'], whenMs: number): TimedAction => ({
    atMs: whenMs,
    action: {verb: 'guard', node, fault},
  });
  return chance.pick([
    [guard('kill', atMs)],
    [guard('pause', atMs), guard('resume', endMs)],
    [guard('broken', atMs), guard('kill', atMs), guard('ok', endMs)],
  ]);
}
