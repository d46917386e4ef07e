/** Runs imported files in our simulator, and looks where the resources really are. */

import {textOfBundle} from '../../../src/operator/import/plan.ts';
import type {Imported} from '../../../src/operator/import/types.ts';
import type {Action} from '../../../src/sim/actions.ts';
import {defaultShape} from '../../../src/sim/shape.ts';
import {World} from '../../../src/sim/world.ts';
import {accept} from '../../config/support.ts';
import {placesOf, type Places} from './compare.ts';

/** Longer than any wait for fencing, for a preferred node, or for the shortened failback. */
const calmMs = 22_000;
const runMsMax = 600_000;

const withShortFailback = (text: string): string =>
  text.replace('failback = auto\n', '$&failback_delay = 5s\n');

export function placeBySimulator(
  {cluster, services}: Imported,
  fault: Action,
): {readonly before: Places; readonly after: Places} {
  const texts = Object.fromEntries(
    services.map((one) => [`${one.service}.conf`, withShortFailback(textOfBundle(one))]),
  );
  const config = accept({...texts, 'cluster.conf': cluster});
  const shape = {...defaultShape, nodes: config.nodes.length, services: []};
  let changedMs = 0;
  const onTruth = (): void => {
    changedMs = world.clock.nowMs();
  };
  const world: World = new World({
    shape,
    config,
    seed: 0,
    noise: false,
    observers: () => [{onTruth}],
  });
  const resources = config.services.flatMap(({name, resources: own}) => {
    const sections = texts[`${name}.conf`]!.split('\n\n');
    // A simulated resource also starts if it is disabled: that is the work of its driver.
    return own
      .filter(({disabled}) => !disabled)
      .map(({rid, part}) => {
        const section = sections.find((text) => text.includes(`[${rid.split('.')[0]}]`))!;
        const id = section.split(' ')[1]!;
        return {name, rid, key: part === 'primary' ? `${id}:primary` : id};
      });
  });
  const settled = (): Places => {
    changedMs = world.clock.nowMs();
    while (world.clock.nowMs() < changedMs + calmMs) {
      if (changedMs > runMsMax) throw new Error('the services never come to rest');
      world.runUntil(changedMs + calmMs);
    }
    const found = resources.flatMap(({name, rid, key}) =>
      world.nodes
        .filter((node) => world.machine(node).resource(name, rid).active)
        .map((node) => [key, node] as const),
    );
    return placesOf(found);
  };
  for (const node of world.nodes) world.apply({verb: 'boot', node});
  const before = settled();
  world.apply(fault);
  return {before, after: settled()};
}
