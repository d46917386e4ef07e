/** An exception that no scenario needs excuses nothing that is known to happen, and must go. */

import {expect, it} from 'vitest';
import {allExceptions, textOf} from '../../../src/tools/sim/coverage-report.ts';
import {afterRepair} from './after-repair.ts';
import {duties} from './duties.ts';
import {freezes} from './freezes.ts';
import {lostWrites} from './lost-writes.ts';
import {exceptionOf} from './need.ts';
import {needlessHarm} from './needless-harm.ts';
import {permission} from './permission.ts';
import {splitBrain} from './split-brain.ts';
import {starts} from './starts.ts';
import {transientFaults} from './transient-faults.ts';

const needs = [
  afterRepair,
  duties,
  freezes,
  lostWrites,
  needlessHarm,
  permission,
  splitBrain,
  starts,
  transientFaults,
].flat();

it('every exception has a scenario that needs it', () => {
  const needed = new Set(needs.map(exceptionOf));
  expect(allExceptions.filter((one) => !needed.has(one)).map(textOf)).toEqual([]);
});
