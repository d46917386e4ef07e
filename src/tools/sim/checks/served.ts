/** Decides from the simulated machines, and not from any daemon, where a service serves. */

import type {ServiceConfig} from '../../../config/types.ts';
import type {Machine} from '../machine.ts';
import type {World} from '../world.ts';

/** Returns the machines on which all resources that a client needs are up. */
export function servers(world: World, service: ServiceConfig): readonly Machine[] {
  return world.machines.filter((machine) => servesOn(machine, service));
}

function servesOn(machine: Machine, {name, resources}: ServiceConfig): boolean {
  const actual = machine.resourcesOf(name);
  const isNeeded = (index: number): boolean =>
    resources[index]?.optional !== true && resources[index]?.disabled !== true;
  return (
    machine.isActive(name) &&
    actual.every(
      ({up, isFrozen, behaviour}, at) => (up && !isFrozen) || behaviour.isStandby || !isNeeded(at),
    )
  );
}
