/** Selects the kinds of run that a seed produces (docs/internals/safety-evidence.md). */

import {drawCopies, isCopySeed} from './copy-faults.ts';
import {drawEdits, isEditSeed} from './edits/draw.ts';
import {drawHiccups, isHiccupSeed} from './hiccups.ts';
import {drawLosses} from './losses.ts';
import {drawMeddling, isMeddlingSeed} from './meddling.ts';
import {drawStoreRun, isStoreSeed} from './store-runs.ts';
import {drawParentFailure} from './parent-failure.ts';
import {isRelativesSeed} from './relatives.ts';
import type {Schedule} from './schedule.ts';
import {drawShort, isShortSeed} from './short-lease.ts';
import {drawSchedule, type SwarmOptions} from './swarm.ts';
import {drawWorkday} from './workday.ts';

export function runsOf(seed: number, options: SwarmOptions): readonly Schedule[] {
  if (isShortSeed(seed)) return drawShort(seed, (plain) => runsOf(plain, options));
  if (isEditSeed(seed)) return [drawEdits(seed, options)];
  if (isHiccupSeed(seed)) return [drawHiccups(seed, options)];
  if (isMeddlingSeed(seed)) return [drawMeddling(seed, options)];
  if (isStoreSeed(seed)) return [drawStoreRun(seed, options)];
  if (isCopySeed(seed)) return [drawCopies(seed, options)];
  const runs = [drawSchedule(seed, options), drawWorkday(seed, options), drawLosses(seed, options)];
  return isRelativesSeed(seed) ? [...runs, drawParentFailure(seed, options)] : runs;
}
