/** Rule L14. `SEEDS=1000` tries more seeds. */

import {expect, it} from 'vitest';
import {formatSchedule} from '../../src/tools/sim/schedule.ts';
import {drawSchedule} from '../../src/tools/sim/swarm.ts';
import {drawWorkday} from '../../src/tools/sim/workday.ts';
import {tryPowerCut} from './power-cut.ts';
import {seedCount} from './play-seeds.ts';

const seeds = seedCount(15);

it('a takeover that the status has promised happens', {timeout: 20_000 * seeds}, () => {
  const trials = Array.from({length: seeds}, (_, index) => index + 1)
    .flatMap((seed) =>
      [drawSchedule, drawWorkday].map((draw) => draw(seed, {nodes: null, density: 1})),
    )
    .map(tryPowerCut);
  const broken = trials.flatMap(({violation, schedule}) =>
    violation === null ? [] : [`# ${violation.text}\n${formatSchedule(schedule)}`],
  );
  expect(broken).toEqual([]);
  expect(trials.filter(({isTried}) => isTried).length).toBeGreaterThan(seeds / 5);
});
