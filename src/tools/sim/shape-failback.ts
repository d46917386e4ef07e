/** Lets the services of some random clusters fail back. */

import {Chance} from '../../base/common/chance.ts';
import type {ClusterShape} from './shape.ts';

/** Tests and planted defects rely on the runs of lower seeds, which stay as they are. */
export const failbackSeedMin = 601;

/** Draws from a generator of its own, so the faults of a seed are the same with and without it. */
export function withFailback(seed: number, shape: ClusterShape): ClusterShape {
  const chance = new Chance(seed ^ 0xfbac);
  if (seed < failbackSeedMin || !chance.percent(40)) return shape;
  const services = shape.services.map((service) => {
    const failbackMs = chance.pick([0, 5_000, 10_000]);
    return service.orchestrate === 'ha' && chance.percent(80) ? {...service, failbackMs} : service;
  });
  return {...shape, services};
}
