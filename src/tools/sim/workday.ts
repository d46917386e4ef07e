/**
 * Generates random runs in which an operator works amid lasting faults. A run is a story: one event
 * follows the other, and a fault lasts until a later event repairs it. The clusters are small, and
 * each run uses only a few kinds of events, so that long chains of the same few things are likely.
 */

import {Chance} from '../../base/common/chance.ts';
import type {Action} from './actions.ts';
import {withGuardTroubles} from './faults-guard.ts';
import {chores, notePresence, troubles, type Day, type Event} from './workday-events.ts';
import {withRelatives} from './relatives.ts';
import type {Schedule, TimedAction} from './schedule.ts';
import {withFailback} from './shape-failback.ts';
import {defaultService, defaultShape, type ClusterShape, type ServiceShape} from './shape.ts';
import {calmOf, nodesOf, quietMs} from './swarm.ts';

/** By this time the services run. */
const morningMs = 20_000;
/** The pauses between two events, ms. Most are long enough for a takeover. */
const pausesMs = [200, 2_000, 8_000, 15_000, 25_000, 40_000];
/** How long a stop takes, and how long it may take. */
const stops = [
  {stopMs: 300, stopLimitMs: 3_000},
  {stopMs: 2_500, stopLimitMs: 3_000},
  {stopMs: 2_500, stopLimitMs: 30_000},
  {stopMs: 12_000, stopLimitMs: 30_000},
];
/** The last faults last at least this long. */
const eveningMs = 45_000;

export function drawWorkday(seed: number, options: {readonly nodes: number | null}): Schedule {
  const chance = new Chance(seed ^ 0x0da7_0000);
  const shape = withRelatives(seed, withFailback(seed, drawShape(chance.fork(), options.nodes)));
  const nodes = nodesOf(shape);
  const services = shape.services.map(({name}) => name);
  const day: Day = {chance, shape, nodes, away: new Set(), services, timesFactor: 1};
  const some = (kinds: readonly Event[], most: number): Event[] =>
    Array.from({length: chance.between(1, most)}, () => chance.pick(kinds));
  const kinds = [...some(troubles(shape), 3), ...some(chores, 3)];
  const actions: TimedAction[] = nodes.map((node) => ({atMs: 0, action: {verb: 'boot', node}}));
  const repairs: (readonly Action[])[] = [];
  let atMs = morningMs;
  for (let left = chance.between(3, 9); left > 0; left -= 1) {
    const isRepair = repairs.length > 0 && chance.percent(25);
    const {now, repair} = isRepair
      ? {now: repairs.splice(chance.between(0, repairs.length - 1), 1)[0]!}
      : chance.pick(kinds)(day);
    if (repair !== undefined) repairs.push(repair);
    notePresence(day, now);
    for (const step of now) {
      if (typeof step === 'number') atMs += step;
      else actions.push({atMs, action: step});
    }
    atMs += chance.pick(pausesMs) + chance.between(0, 2_000);
  }
  const quietFromMs = atMs + eveningMs;
  const names = chance.percent(60) ? day.services : null;
  const calm = calmOf(quietFromMs, nodes, names);
  const endMs = quietFromMs + quietMs;
  return withGuardTroubles({seed, shape, actions: [...actions, ...calm], quietFromMs, endMs});
}

function drawShape(chance: Chance, count: number | null): ClusterShape {
  const nodes = count ?? (chance.percent(20) ? 3 : 2);
  const proofs: readonly Partial<ClusterShape>[] = [
    {disks: 1},
    {disks: 1},
    {disks: 1, watchdogMs: 5_000},
    {disks: 1, watchdogMs: 5_000, virtual: true},
    {disks: 1, fence: 'off'},
    {etcd: true},
    {etcd: true, watchdogMs: 5_000, fence: 'reboot'},
    {fence: chance.pick(['off', 'reboot'])},
    nodes > 2 ? {quorum: 'stop'} : {},
  ];
  const first = drawService(chance, 's1');
  const relation = chance.pick([
    {},
    {affinity: ['s1']},
    {affinity: ['s1']},
    {antiAffinity: ['s1']},
  ]);
  const services = chance.percent(25)
    ? [first, {...drawService(chance, 's2'), ...relation}]
    : [first];
  return {...defaultShape, nodes, links: 1, disks: 0, ...chance.pick(proofs), services};
}

function drawService(chance: Chance, name: string): ServiceShape {
  return {
    ...defaultService,
    name,
    serviceClass: chance.pick(['data', 'data', 'exclusive', 'exclusive', 'exclusive', 'address']),
    ...chance.pick(stops),
    restarts: chance.pick([0, 1]),
  };
}
