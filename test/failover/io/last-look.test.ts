/** The look that ends a start gives way to the starts that wait, and not for ever. */

import {expect, test} from 'vitest';
import type {ServiceConfig} from '../../../src/config/types.ts';
import {resourceId, serviceName} from '../../../src/base/common/ids.ts';
import {appResource, serviceOf} from '../../drivers/scripts.ts';
import {driverOf, makeRig, type Rig, type RigOptions} from './rig.ts';

const named = (name: string, resources = 1): ServiceConfig =>
  serviceOf(
    Array.from({length: resources}, (_, index) => appResource({rid: resourceId(`app#${index}`)})),
    {name: serviceName(name)},
  );

/** One place for a start; what is asked of the resources, in order. */
function makeDiary(options: RigOptions = {}): {rig: Rig; diary: string[]} {
  const diary: string[] = [];
  const up = new Set<string>();
  const rig = makeRig({
    ...options,
    parallelMax: 2,
    driverFor: ({rid}) =>
      driverOf({
        start: async (_resource, {service}) => {
          diary.push(`start ${service.name} ${rid}`);
          up.add(`${service.name} ${rid}`);
          return {kind: 'done', detail: 'done', durationMs: 0};
        },
        stop: async (_resource, {service}) => {
          diary.push(`stop ${service.name} ${rid}`);
          up.delete(`${service.name} ${rid}`);
          return {kind: 'done', detail: 'done', durationMs: 0};
        },
        probe: async (_resource, {service}) => {
          const isUp = up.has(`${service.name} ${rid}`);
          if (isUp) diary.push(`look ${service.name} ${rid}`);
          return {state: isUp ? 'up' : 'down', verifiable: true, detail: 'asked'};
        },
      }),
  });
  return {rig, diary};
}

test('starts that wait go before looks at what was started', async () => {
  const {rig, diary} = makeDiary();
  const outcomes = await Promise.all(['a', 'b', 'c'].map((name) => rig.run(named(name))));
  expect(outcomes.map(({kind}) => kind)).toEqual(['done', 'done', 'done']);
  expect(diary).toEqual([
    'start a app#0',
    'start b app#0',
    'start c app#0',
    'look c app#0',
    'look a app#0',
    'look b app#0',
  ]);
  expect(rig.runningMax()).toBe(1);
});

test('only the last look of a plan waits', async () => {
  const {rig, diary} = makeDiary();
  await Promise.all([rig.run(named('a', 2)), rig.run(named('b'))]);
  expect(diary).toEqual([
    'start a app#0',
    'look a app#0',
    'start a app#1',
    'start b app#0',
    'look b app#0',
    'look a app#1',
  ]);
});

test('a look that has waited for long goes first', async () => {
  const {rig, diary} = makeDiary({lookWaitsMsMax: 0});
  await Promise.all(['a', 'b'].map((name) => rig.run(named(name))));
  expect(diary).toEqual(['start a app#0', 'look a app#0', 'start b app#0', 'look b app#0']);
});

test('a plan that is cancelled while its look waits is undone, and holds no place', async () => {
  let isCancelled = false;
  const {rig, diary} = makeDiary({
    onProgress({service, phase}) {
      // The first one has been called by now, and waits.
      if (service !== 'b' || phase !== 'begin' || isCancelled) return;
      isCancelled = rig.runner.abort(plans[0]!.plan.id);
    },
  });
  const plans = ['a', 'b', 'c', 'd'].map((name) => rig.begin(named(name)));
  const outcomes = await Promise.all(plans.map(({outcome}) => outcome));
  expect(outcomes.map(({kind, clean}) => [kind, clean])).toEqual([
    ['failed', true],
    ['done', true],
    ['done', true],
    ['done', true],
  ]);
  expect(isCancelled).toBe(true);
  // At once, and not behind the starts that wait.
  expect(diary.indexOf('stop a app#0')).toBeGreaterThan(0);
  expect(diary.indexOf('stop a app#0')).toBeLessThan(diary.indexOf('start d app#0'));
  expect(rig.runner.counts()).toEqual({running: 0, waiting: 0});
});
