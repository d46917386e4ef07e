/** What runs inside of a container: after it, and gone with it. */

import {afterEach, expect, test} from 'vitest';
import {buildPlan} from '../../../src/failover/plan.ts';
import type {ResourceConfig} from '../../../src/config/types.ts';
import {resourceId} from '../../../src/base/common/ids.ts';
import {appResource, lxcResource, serviceOf} from '../../drivers/scripts.ts';
import {driverOf, makeRig, type Rig} from './rig.ts';

let rig: Rig | null = null;
afterEach(async () => rig?.runner.close());

const outer = appResource({rid: resourceId('app#1')});
const inner = appResource({rid: resourceId('app#2'), encap: true});
const service = serviceOf([lxcResource(), outer, inner]);

const plan = (kind: 'start' | 'stop', count: number) => {
  const built = buildPlan(service, {kind, epoch: 1, count});
  if (!built.ok) throw new Error(built.error.message);
  return built.value;
};

test('it starts last and stops first', () => {
  const rids = (kind: 'start' | 'stop') => plan(kind, 1).steps.map(({rid}) => rid);
  expect(rids('start')).toEqual(['container#0', 'app#1', 'app#2']);
  expect(rids('stop')).toEqual(['app#2', 'app#1', 'container#0']);
});

/** The application inside can not be stopped; the container is stopped unless it hangs as well. */
function rigOf(up: Set<string>, hangs: boolean): Rig {
  const driver = driverOf({
    start: async ({rid}) => {
      up.add(rid);
      return {kind: 'done', detail: 'started', durationMs: 0};
    },
    stop: async ({rid}: ResourceConfig) => {
      const fails = rid === 'app#2' || (rid === 'container#0' && hangs);
      if (fails) return {kind: 'failed', detail: 'it hangs', durationMs: 0};
      up.delete(rid);
      if (rid === 'container#0') up.delete('app#2');
      return {kind: 'done', detail: 'stopped', durationMs: 0};
    },
    probe: async ({rid}) => ({state: up.has(rid) ? 'up' : 'down', verifiable: true, detail: ''}),
  });
  return makeRig({driverFor: () => driver});
}

test('it has ended with its container, though its own stop failed', async () => {
  const up = new Set(['container#0', 'app#1', 'app#2']);
  rig = rigOf(up, false);
  expect(await rig.run(service, 'stop')).toMatchObject({kind: 'done', clean: true});
  expect([...up]).toEqual([]);
});

test('it is told where its container could not be stopped either', async () => {
  rig = rigOf(new Set(['container#0', 'app#1', 'app#2']), true);
  const outcome = await rig.run(service, 'stop');
  expect(outcome.kind).toBe('failed');
  expect(outcome.detail).toMatch(/app#2: .*; container#0: /);
});
