/** A copy that is down, and not yet what it must be on a passive node. */

import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {buildPlan, type PlanIntent} from '../../../src/failover/plan.ts';
import type {PlanOutcome, ProbeOutcome} from '../../../src/failover/types.ts';
import {appResource, serviceOf} from '../../drivers/scripts.ts';
import {driverOf, makeRig, type Rig} from './rig.ts';

type Flags = Pick<ProbeOutcome, 'adrift' | 'severed'>;

let rig: Rig;
let seen: Flags;
/** What a look shows after the stop. */
let after: Flags;
const stops: boolean[] = [];

const driver = driverOf({
  probe: async () => ({state: 'down', verifiable: true, detail: 'no role', ...seen}),
  stop: async (_, {stale = false}) => {
    stops.push(stale);
    seen = after;
    return {kind: 'done', detail: 'told to follow', durationMs: 0};
  },
});

beforeEach(() => {
  stops.length = 0;
  [seen, after] = [{}, {}];
  rig = makeRig({driverFor: () => driver});
});
afterEach(() => rig.runner.close());

const service = serviceOf([appResource()]);

function stop(intent: Partial<PlanIntent>): Promise<PlanOutcome> {
  const plan = buildPlan(service, {kind: 'stop', epoch: 1, count: 1, ...intent});
  if (!plan.ok) throw new Error(plan.error.message);
  return rig.give(plan.value, service);
}

describe('a copy that follows nobody', () => {
  test('is put into its place by a plan beside the service, and seen there', async () => {
    seen = {adrift: true};
    expect(await stop({within: true})).toMatchObject({kind: 'done'});
    expect(stops).toEqual([false]);
    expect((await rig.runner.probe(service)).resources[0]).not.toHaveProperty('adrift');
  });

  test('is told of where it still follows nobody afterwards', async () => {
    [seen, after] = [{adrift: true}, {adrift: true}];
    const outcome = await stop({within: true});
    expect(outcome).toMatchObject({kind: 'failed'});
    expect(outcome.detail).toContain('told to follow; found down: no role');
  });

  test('does not hold up a stop of the service, of which nothing runs', async () => {
    seen = {adrift: true};
    expect(await stop({})).toMatchObject({kind: 'done', clean: true});
    expect(stops).toEqual([]);
  });
});

describe('a copy that is cut off', () => {
  test('is marked as old only where the plan says that another node writes', async () => {
    seen = {severed: true};
    expect(await stop({within: true})).toMatchObject({kind: 'done'});
    expect(stops).toEqual([]);
    expect(await stop({within: true, stale: true})).toMatchObject({kind: 'done'});
    expect(stops).toEqual([true]);
  });
});
