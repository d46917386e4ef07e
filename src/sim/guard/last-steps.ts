/** The grips on simulated resources, and the timer of a guard. */

import {reachOf} from '../../config/check/guard.ts';
import type {ResourceConfig} from '../../config/types.ts';
import {noGrip, type Grip} from '../../base/common/grip.ts';
import {resourceId, serviceName, type ServiceName} from '../../base/common/ids.ts';
import type {Timers} from '../../base/common/work.ts';
import type {Machine} from '../machine.ts';

/** As with a real script, the processes are known to be the whole resource only once it is up. */
export function gripOf(machine: Machine, service: ServiceName, config: ResourceConfig): Grip {
  const resource = machine.resource(service, config.rid);
  const {nature} = resource.behaviour;
  const key = `${service}/${config.rid}`;
  const reach = reachOf(config);
  if (nature === 'address') return {addresses: [{address: key}], isWhole: true};
  if (reach === 'never') return noGrip;
  const isSeen = nature !== 'loose' && resource.up && resource.running('start') === 0;
  return {processes: [{group: key}], isWhole: reach === 'always' || isSeen};
}

/** See `GuardPorts.strike`. */
export function strike(machine: Machine, grip: Grip): () => string | null {
  const resources = [
    ...(grip.addresses ?? []).map(({address}) => address),
    ...(grip.processes ?? []).flatMap((set) => ('group' in set ? [set.group] : [])),
  ].map((key) => {
    const [service = '', rid = ''] = key.split('/');
    return machine.resource(serviceName(service), resourceId(rid));
  });
  const check = (): string | null =>
    resources.filter((one) => !one.strike()).length === 0 ? null : 'it has survived SIGKILL';
  check();
  return check;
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
