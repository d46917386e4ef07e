/** Which of many services that may start at the same moment goes first. */

import {expect, it} from 'vitest';
import type {Effect} from '../../src/engine/index.ts';
import {serviceName} from '../../src/base/common/ids.ts';
import {clusterConfig, Desk, node1, serviceConfig} from './rig.ts';

/** Services alone on their node, all held back until the state directory can be written again. */
function startsOf(priorities: Readonly<Record<string, number | undefined>>): readonly string[] {
  const services = Object.entries(priorities).map(([name, priority]) =>
    serviceConfig({
      name: serviceName(name),
      nodes: [node1],
      ...(priority === undefined ? {} : {priority}),
    }),
  );
  const desk = new Desk(clusterConfig({change: {nodes: [node1], services}}));
  desk.give({type: 'storage-state', failed: true, detail: 'no space left'});
  const probe = {state: 'down', partial: false, verifiable: true, resources: []} as const;
  for (const {name} of services) desk.give({type: 'probe-result', service: name, probe});
  desk.runUntil(10_000);
  const plans = (effect: Effect) => (effect.type === 'run-plan' ? [effect.plan.service] : []);
  expect(desk.effects.flatMap(plans)).toEqual([]);
  desk.give({type: 'storage-state', failed: false, detail: ''});
  desk.runUntil(10_100);
  return desk.effects.flatMap(plans);
}

it('the lower priority goes first, and 50 is what counts where none is written', () => {
  expect(startsOf({a: 90, b: undefined, c: 10, d: 50})).toEqual(['c', 'b', 'd', 'a']);
});

it('without priorities the order of the configuration stays', () => {
  expect(startsOf({b: undefined, a: undefined, c: undefined})).toEqual(['b', 'a', 'c']);
});
