/** The kill targets of simulated resources, and the timer of a guard. */

import {reachOf} from '../../config/check/guard.ts';
import type {ResourceConfig} from '../../config/types.ts';
import {noKillTarget, type KillTarget} from '../../base/common/kill-target.ts';
import {resourceId, serviceName, type ServiceName} from '../../base/common/ids.ts';
import type {Timers} from '../../base/common/work.ts';
import type {ResourcePorts} from '../../guard/suspension.ts';
import type {GuardOrder} from '../../guard/types.ts';
import type {Machine} from '../machine.ts';
import type {Resource} from '../resource.ts';

/** As with a real script, the processes are known to be the whole resource only once it is up. */
export function killTargetOf(
  machine: Machine,
  service: ServiceName,
  config: ResourceConfig,
): KillTarget {
  const resource = machine.resource(service, config.rid);
  const {nature} = resource.behaviour;
  const key = `${service}/${config.rid}`;
  const reach = reachOf(config);
  if (nature === 'address') return {addresses: [{address: key}], isWhole: true, suspend: 'end'};
  if (reach === 'never') return noKillTarget;
  const isSeen = nature !== 'loose' && resource.up && resource.running('start') === 0;
  const isWhole = reach === 'always' || isSeen;
  return {processes: [{group: key}], isWhole, ...(isWhole && {suspend: 'freeze'})};
}

export function resourcePorts(machine: Machine): ResourcePorts {
  const resourcesOf = (keys: readonly string[]): readonly Resource[] =>
    keys.map((key) => {
      const [service = '', rid = ''] = key.split('/');
      return machine.resource(serviceName(service), resourceId(rid));
    });
  const groupsOf = ({processes = []}: KillTarget): readonly string[] =>
    processes.flatMap((set) => ('group' in set ? [set.group] : []));
  return {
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
      return () => (resources.some((one) => one.active) ? 'it is not frozen' : null);
    },
    thaw(killTarget) {
      for (const one of resourcesOf(groupsOf(killTarget))) one.freeze(false);
    },
  };
}

/** When a guard may have something to do for this order. The real one ticks after each. */
export function wakesOf(order: GuardOrder, time: 'stopMs' | 'endMs'): readonly number[] {
  const isUrgent = order.resumed !== undefined || order.terms.some(({isStopping}) => isStopping);
  return [...(isUrgent ? [order.atMs] : []), ...order.terms.map((term) => term[time])];
}

/** The smallest step that a timer takes, so that rounding can not make it fire early for ever. */
const stepMs = 1e-3;

/**
 * Returns a function that has `tick` called at a time or before it. As in the real process, that
 * happens after all waiting messages were read. `tick` returns when it is due again.
 */
export function ticker(timers: Timers, tick: () => number): (byMs: number) => void {
  let armedMs = Infinity;
  let cancel = (): void => undefined;
  const fire = (): void => {
    armedMs = Infinity;
    wake(tick());
  };
  const wake = (byMs: number): void => {
    if (byMs >= armedMs) return;
    cancel();
    armedMs = byMs;
    cancel = timers.later(Math.max(0, byMs - timers.nowMs()), () => {
      cancel = timers.later(stepMs, fire);
    });
  };
  return wake;
}
