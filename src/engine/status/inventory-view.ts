/** Says what runs here under an older definition, and what ends that. */

import {alarmOf, type Alarm} from '../../base/common/problem-codes.ts';
import {isRetired} from '../../config/service/as-started.ts';
import type {Item} from '../../state/inventory.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {OlderView} from '../../state/view.ts';
import {isFormerStandby} from '../inventory/items.ts';

/** Also lists the sections that can not be used before such a resource has ended. */
export function olderViews(engine: Engine, service: ServiceRuntime): readonly OlderView[] {
  return service.config.resources.flatMap(({rid, older}) => {
    if (older === undefined) return [];
    const heirs = heirsOf(engine, service, rid);
    const waits = heirs.length === 0 ? '' : `; ${heirs.join(', ')} can not start until it stops`;
    const isTried = engine.holds.some(
      (one) => one.holder === service.config.name && one.rid === rid && one.stops !== undefined,
    );
    const failed =
      isTried && service.side === null ? '; that stop has failed, and is repeated' : '';
    return [{rid, why: older, detail: `${details[older]}${failed}${waits}`}];
  });
}

const details: Readonly<Record<OlderView['why'], string>> = {
  changed: 'runs under an older definition',
  renamed: 'runs under the old name of the service',
  removed: 'was removed from the file, and runs until its stop',
  disabled: 'was disabled, and runs until its stop',
  taken: 'waits for the stop of an older definition, which has what it claims',
};

/** The services that wait for a thing of this one. */
export function heirsOf(
  {holds}: Engine,
  {config}: ServiceRuntime,
  rid?: string,
): readonly string[] {
  const own = holds.filter((one) => one.holder === config.name && (rid ?? one.rid) === one.rid);
  return [...new Set(own.map(({heir}) => heir))];
}

/** Null while a plan runs, because that may be the restart. */
export function olderAlarm(engine: Engine, service: ServiceRuntime): Alarm | null {
  const {config, inventory, plan, side} = service;
  if (config.resources === inventory.written || config.removed === true) return null;
  const isTold = ({resource: {older}}: Item): boolean => older !== undefined && older !== 'renamed';
  const items = inventory.items.filter(isTold).map(({resource}) => resource);
  if (items.length === 0 || (plan ?? side)?.kind === 'stop') return null;
  const {name} = config;
  const said = olderViews(engine, service).filter(({rid}) => items.some((one) => one.rid === rid));
  const what = said.map(({rid, detail}) => `${rid} ${detail}`).join('; ');
  const where = `--node ${engine.node}`;
  const remedies = items.map((one) => {
    if (!one.standby && !service.listed.includes(engine.node)) return `ha switch ${name}`;
    if (!one.standby) return `ha restart ${name}${config.flex === undefined ? '' : ` ${where}`}`;
    const verb = isRetired(one) || isFormerStandby(service, one) ? 'stop' : 'restart';
    return `ha ${verb} ${name} --rid ${one.rid} ${where} --force`;
  });
  const text = `${name} needs a restart on ${engine.node}: ${what}`;
  const alarm = {...alarmOf('RESTART_PENDING', text, [...new Set(remedies)]), service: name};
  if (heirsOf(engine, service).length === 0) return alarm;
  // Two services that wait for each other can not be restarted one after the other.
  const isWaiting = (engine.facts.holds ?? []).some(({heir}) => heir === name);
  const isStuck = isWaiting || engine.holds.some(({heir}) => heir === name);
  return {...alarm, severity: 'critical', ...(isStuck && {remedies: [`ha stop ${name}`]})};
}
