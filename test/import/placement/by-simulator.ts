/** Runs imported files in our simulator, and looks where the resources really are. */

import {nodeName} from '../../../src/base/common/ids.ts';
import {textOfBundle} from '../../../src/tools/import/plan.ts';
import type {Imported} from '../../../src/tools/import/types.ts';
import type {Action} from '../../../src/tools/sim/actions.ts';
import {defaultShape} from '../../../src/tools/sim/shape.ts';
import {World} from '../../../src/tools/sim/world.ts';
import {accept} from '../../config/support.ts';
import {placesOf, resourceOf, type Aftermath, type Failure, type Places} from './compare.ts';

/** Longer than any wait for fencing, for a preferred node, or for the shortened failback. */
const calmMs = 22_000;
const runMsMax = 600_000;

const withShortFailback = (text: string): string =>
  text.replace('failback = auto\n', '$&failback_delay = 5s\n');

export function placeBySimulator(
  imported: Imported,
  fault: Action,
): {readonly before: Places; readonly after: Places} {
  const {world, settled} = booted(imported);
  const before = settled();
  world.apply(fault);
  return {before, after: settled()};
}

/** Longer than an interval and a timeout of the generated monitors. */
const noticeMs = 20_000;
/** Long enough for a move of several services, but too short for a retry on the same node. */
const answerMs = 8_000;
const lateMs = 2_000;

/** A resource fails until it is stopped. */
export function failBySimulator(
  imported: Imported,
  {id, node, kind}: Failure,
): Aftermath & {readonly before: Places} {
  const stopped = new Set<string>();
  const {world, resources, settled, places} = booted(imported, (service, rid, on) => {
    const {key} = resources.find((one) => one.name === service && one.rid === rid)!;
    stopped.add(resourceOf(key));
    if (resourceOf(key) === id && on === node) for (const one of failing()) one.setProbe('ok');
  });
  const failing = () =>
    resources
      .filter(({key}) => resourceOf(key) === id)
      .map(({name, rid}) => world.machine(nodeName(node)).resource(name, rid));
  // What needs an instance starts beside the first one. Both managers must begin on `node`.
  for (const {name, rid} of resources.filter(({isClone}) => isClone)) {
    for (const other of world.nodes.filter((one) => one !== node))
      world.machine(other).resource(name, rid).behaviour.startMs += lateMs;
  }
  const before = settled();
  stopped.clear();
  for (const one of failing()) {
    if (kind === 'timeout') one.setProbe('hang');
    else one.set(false);
  }
  const untilMs = world.clock.nowMs() + noticeMs;
  while (stopped.size === 0 && world.clock.nowMs() < untilMs)
    world.runUntil(world.clock.nowMs() + 500);
  if (stopped.size > 0) world.runUntil(world.clock.nowMs() + answerMs);
  // Pacemaker also shows a resource as started whose failure it ignores.
  else for (const one of failing()) if (kind !== 'timeout') one.set(true);
  return {before, places: places(), stopped};
}

function booted(
  {cluster, services}: Imported,
  onStop: (service: string, rid: string, node: string) => void = () => undefined,
) {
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
    observers: () => [
      {
        onTruth,
        onScript: ({plan, action, rid, node}) => {
          if (action === 'stop') onStop(plan.service, rid, node);
        },
      },
    ],
  });
  const resources = config.services.flatMap(({name, flex, resources: own}) => {
    const sections = texts[`${name}.conf`]!.split('\n\n');
    // A simulated resource also starts if it is disabled: that is the work of its driver.
    return own
      .filter(({disabled}) => !disabled)
      .map(({rid, part}) => {
        const section = sections.find((text) => text.includes(`[${rid.split('.')[0]}]`))!;
        const id = section.split(' ')[1]!;
        const key = part === 'primary' ? `${id}:primary` : id;
        return {name, rid, key, isClone: flex !== undefined};
      });
  });
  const settled = (): Places => {
    changedMs = world.clock.nowMs();
    while (world.clock.nowMs() < changedMs + calmMs) {
      if (changedMs > runMsMax) throw new Error('the services never come to rest');
      world.runUntil(changedMs + calmMs);
    }
    return places();
  };
  const places = (): Places => {
    const found = resources.flatMap(({name, rid, key}) =>
      world.nodes
        .filter((node) => world.machine(node).resource(name, rid).active)
        .map((node) => [key, node] as const),
    );
    return placesOf(found);
  };
  for (const node of world.nodes) world.apply({verb: 'boot', node});
  return {world, resources, settled, places};
}
