/**
 * Random faults of the networks that clients use. This file uses a separate random generator, so
 * that editing it does not change the runs that have no such faults.
 */

import {Chance} from '../../base/common/chance.ts';
import {during, someTime, type Draw, type FaultKind} from './faults.ts';
import type {TimedAction} from './schedule.ts';
import type {ClusterShape} from './shape.ts';

/** Enables monitoring of the client networks in 25% of the random clusters. */
export function withClientNetworks(seed: number, shape: ClusterShape): ClusterShape {
  const chance = new Chance(seed ^ 0xc11e);
  if (!chance.percent(25)) return shape;
  const ping = chance.percent(40) ? {ping: true as const} : {};
  const services = shape.services.map((service) => {
    const trackMs = chance.pick([5_000, 10_000, 10_000, 30_000]);
    return chance.percent(80) ? {...service, trackMs} : service;
  });
  return {...shape, ...ping, services};
}

/** Cuts one node, or all nodes at once, off from their clients. */
const cut: FaultKind = (draw) => {
  const node = draw.chance.percent(75) ? draw.chance.pick(draw.nodes) : '*';
  return during(draw, someTime(draw) * 4, [
    {verb: 'clients', node, mode: 'cut'},
    {verb: 'clients', node, mode: 'ok'},
  ]);
};

const flap: FaultKind = (draw) => {
  const node = draw.chance.pick(draw.nodes);
  const periodMs = draw.chance.pick([1_500, 4_000, 15_000]);
  const times = draw.chance.between(2, 12);
  return Array.from({length: times}, (_, index) =>
    during({...draw, atMs: draw.atMs + index * periodMs}, periodMs / 2, [
      {verb: 'clients', node, mode: 'cut'},
      {verb: 'clients', node, mode: 'ok'},
    ]),
  ).flat();
};

/** The gateway stops answering one node or all nodes. */
const gateway: FaultKind = (draw) => {
  if (draw.shape.ping !== true) return cut(draw);
  const node = draw.chance.percent(60) ? draw.chance.pick(draw.nodes) : '*';
  return during(draw, someTime(draw) * 4, [
    {verb: 'ping', node, mode: 'none'},
    {verb: 'ping', node, mode: 'ok'},
  ]);
};

export function drawClientFaults(
  seed: number,
  shape: ClusterShape,
  untilMs: number,
): readonly TimedAction[] {
  if (shape.services.every(({trackMs}) => trackMs === undefined)) return [];
  const chance = new Chance(seed ^ 0xc11f);
  const nodes = Array.from({length: shape.nodes}, (_, index) => `node${index + 1}`);
  const deadMs = shape.profile === 'fast' ? 1_000 : 5_000;
  return Array.from({length: chance.between(1, 5)}, () => {
    const draw: Draw = {
      chance: chance.fork(),
      shape,
      nodes,
      atMs: chance.between(20_000, untilMs),
      deadMs,
    };
    return chance.pick([cut, cut, flap, gateway])(draw);
  }).flat();
}
