/** What `ha patch` waits for, and refuses, with a clone. */

import {expect, it} from 'vitest';
import {
  patchRefusal,
  whyNotBack,
  whyNotDrainable,
} from '../../../src/engine/directives/patch-obstacles.ts';
import type {ServiceView} from '../../../src/state/view-services.ts';
import {sceneOf, type Given} from '../directives/patch-scene.ts';

function scene(
  here: string,
  [min, target]: readonly number[],
  c: Given['services'][string][string],
) {
  const services = {web: {a: 'STARTED', b: 'STARTED', c}} as const;
  const service = {flex: {min, target, max: 3}} as ServiceView;
  return sceneOf({here, nodes: {a: {}, b: {}, c: {}}, services, service});
}

it.each([
  [[2, 3], 'STARTED', undefined],
  [[3, 3], 'STARTED', 'drain'],
  [[2, 2], 'ready', undefined],
  [[2, 2], 'FROZEN_STOP', 'drain'],
] as const)(
  'with flex_min and flex_target %j and a third node %s it refuses: %s',
  (numbers, c, reason) => {
    expect(patchRefusal(scene('a', numbers, c))?.reason).toBe(reason);
  },
);

it('waits for a spare that is not ready, and not for the other instances', () => {
  expect(whyNotDrainable(scene('b', [2, 2], 'not-ready'))).toContain('web');
  expect(whyNotDrainable(scene('b', [2, 3], 'STARTED'))).toBeNull();
});

it('takes a node as back when no instance is missing', () => {
  expect(whyNotBack(scene('c', [1, 3], 'ready'), () => true)).toContain('web');
  expect(whyNotBack(scene('c', [1, 3], 'STARTED'), () => false)).toBeNull();
  expect(whyNotBack(scene('c', [1, 2], 'ready'), () => true)).toBeNull();
});
