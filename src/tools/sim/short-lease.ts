/**
 * Seeds for clusters with `lease = short`. Each kind of run has them, ten million above its own.
 */

import {Chance} from '../../base/common/chance.ts';
import type {Schedule} from './schedule.ts';

const offset = 10_000_000;

export const isShortSeed = (seed: number): boolean => seed >= offset && seed < 2 * offset;

/** `draw` makes the runs of a seed without the short lease. */
export function drawShort(
  seed: number,
  draw: (seed: number) => readonly Schedule[],
): readonly Schedule[] {
  const chance = new Chance(seed ^ 0x5407_0000);
  return draw(seed - offset).map((run) => {
    const deadMs = run.shape.profile === 'fast' ? 2_000 : chance.pick([2_750, 2_750, 5_000]);
    return {...run, seed, shape: {...run.shape, lease: 'short', deadMs}};
  });
}
