/** A stop tells each driver whether something that should have ended before may still run. */

import {afterEach, expect, test} from 'vitest';
import {resourceId} from '../../../src/base/common/ids.ts';
import {appResource, serviceOf} from '../../drivers/scripts.ts';
import {driverOf, makeRig, type Rig} from './rig.ts';

let rig: Rig;
afterEach(() => rig.runner.close());

const [data, program] = ['app#1', 'app#2'].map((name) => resourceId(name));
const web = serviceOf([appResource({rid: data!}), appResource({rid: program!})]);

/** What the stop of each resource was told. `fails`: the program does not end. */
function rigWith(fails: boolean, startFails = false): readonly string[] {
  const told: string[] = [];
  const driver = driverOf({
    start: async ({rid}) =>
      startFails && rid === program
        ? {kind: 'failed', detail: 'no', durationMs: 0}
        : {kind: 'done', detail: '', durationMs: 0},
    stop: async ({rid}, {stillRuns = false}) => {
      told.push(`${rid} ${stillRuns}`);
      const kind = fails && rid === program ? 'failed' : 'done';
      return {kind, detail: '', durationMs: 0};
    },
  });
  rig = makeRig({driverFor: () => driver});
  return told;
}

test.each([true, false])('at a stop (the program still runs: %s)', async (fails) => {
  const told = rigWith(fails);
  await rig.run(web, 'stop');
  expect(told[0]).toBe('app#2 false');
  expect(told.at(-1)).toBe(`app#1 ${fails}`);
});

test.each([true, false])('at the undo of a start (the program still runs: %s)', async (fails) => {
  const told = rigWith(fails, true);
  await rig.run(web, 'start');
  expect(told[0]).toBe('app#2 false');
  expect(told.at(-1)).toBe(`app#1 ${fails}`);
});
