/** The runner tries the mildest remedy first: it waits for a slow start, and kills after a stop. */

import {afterEach, expect, test, vi} from 'vitest';
import type {ProbeOutcome, StepOutcome} from '../../../src/failover/types.ts';
import {appResource, serviceOf} from '../../drivers/scripts.ts';
import {driverOf, makeRig, type Rig} from './rig.ts';

let rig: Rig;
afterEach(async () => {
  vi.useRealTimers();
  await rig.runner.close();
});

const done: StepOutcome = {kind: 'done', detail: '', durationMs: 0};
const found = (state: ProbeOutcome['state']): ProbeOutcome => ({
  state,
  verifiable: true,
  detail: '',
});

test.each([
  {settleMs: 60_000, lives: true, kind: 'done'},
  {settleMs: 60_000, lives: false, kind: 'failed'},
  {settleMs: 10_000, lives: true, kind: 'failed'},
])('a server that answers after 75 s: %j', async ({settleMs, lives, kind}) => {
  vi.useFakeTimers();
  let answersMs = Infinity;
  const driver = driverOf({
    start: async () => ((answersMs = Date.now() + 75_000), done),
    stop: async () => ((answersMs = Infinity), done),
    async probe() {
      if (Date.now() >= answersMs) return found('up');
      return {...found('down'), ...(lives && answersMs !== Infinity && {ailing: true})};
    },
  });
  rig = makeRig({driverFor: () => driver});
  const {outcome} = rig.begin(serviceOf([appResource({settleMs, startMs: 300_000})]));
  await vi.advanceTimersByTimeAsync(400_000);
  expect((await outcome).kind).toBe(kind);
});

test.each([
  {survives: false, kind: 'done'},
  {survives: true, kind: 'failed'},
])('the processes are ended after the second failed stop: %j', async ({survives, kind}) => {
  const calls: string[] = [];
  const driver = driverOf({
    probe: async () => found(survives || !calls.includes('clear') ? 'up' : 'down'),
    stop: async () => (calls.push('stop'), {...done, kind: 'failed'}),
    clear: async () => (calls.push('clear'), done),
  });
  rig = makeRig({driverFor: () => driver});
  expect((await rig.run(serviceOf([appResource()]), 'stop')).kind).toBe(kind);
  expect(calls).toEqual(['stop', 'stop', 'clear']);
});
