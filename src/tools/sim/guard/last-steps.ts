/** The kill targets of simulated resources, and what a guard does to them. */

import {reachOf} from '../../../config/times/guard.ts';
import type {ResourceConfig} from '../../../config/types.ts';
import {noKillTarget, type KillTarget} from '../../../base/common/kill-target.ts';
import type {ServiceName} from '../../../base/common/ids.ts';
import type {ResourcePorts} from '../../../guard/suspension.ts';
import type {Machine} from '../machine.ts';
import type {Resource} from '../resource.ts';

/** As with a real script, the processes are known to be the whole resource only once it is up. */
export function killTargetOf(
  machine: Machine,
  service: ServiceName,
  config: ResourceConfig,
): KillTarget {
  const resource = machine.holdings.find(service, config);
  const {nature} = resource.behaviour;
  const key = machine.holdings.keyOf(service, config);
  const reach = reachOf(config);
  if (nature === 'address') return {addresses: [{address: key}], isWhole: true, suspend: 'end'};
  if (reach === 'never') return noKillTarget;
  const isSeen =
    nature !== 'loose' && !resource.isStray && resource.up && resource.running('start') === 0;
  const isWhole = reach === 'always' || isSeen;
  const mains = isSeen && reach !== 'always' && {mains: [{pid: 1, started: resource.startedMs}]};
  return {processes: [{group: key}], isWhole, ...mains, ...(isWhole && {suspend: 'freeze'})};
}

export function resourcePorts(machine: Machine): ResourcePorts {
  const resourcesOf = (keys: readonly string[]): readonly Resource[] =>
    keys.map((key) => machine.holdings.at(key)!);
  const groupsOf = ({processes = []}: KillTarget): readonly string[] =>
    processes.flatMap((set) => ('group' in set ? [set.group] : []));
  return {
    holds: (killTarget) => resourcesOf(groupsOf(killTarget)).every((one) => one.up && !one.isStray),
    kill(killTarget) {
      const addresses = (killTarget.addresses ?? []).map(({address}) => address);
      const resources = resourcesOf([...addresses, ...groupsOf(killTarget)]);
      // As the real check, this one kills again, but does not remove an address again.
      const isLeft = (one: Resource): boolean =>
        one.behaviour.nature === 'address' ? one.up : !one.kill();
      for (const one of resources) one.kill();
      return () => (resources.filter(isLeft).length === 0 ? null : 'it has survived SIGKILL');
    },
    freeze(killTarget) {
      const resources = resourcesOf(groupsOf(killTarget));
      for (const one of resources) one.freeze(true);
      return () =>
        resources.some((one) => one.active && !one.isStray) ? 'it is not frozen' : null;
    },
    thaw(killTarget) {
      for (const one of resourcesOf(groupsOf(killTarget))) one.freeze(false);
    },
  };
}
