/**
 * Describes, for the status, the resources that run on this node with settings that differ from the
 * current configuration, and what the operator can do about them.
 *
 * Each node keeps an *inventory* of the resources that it has started, with the settings that it
 * used. A *hold* is a resource that is still up for one service (the `holder`) although the
 * configuration now gives it to another (the `successor` or `heir`).
 *
 * For example, an address is moved from web's file to api's while web is running. web is then the
 * holder, and api cannot start until web's resource has stopped. `engine.holds` lists the holds on
 * this node, and `facts.holds` those on other nodes. A resource's `older` field, if set, says how
 * it differs from the current configuration (see `details`).
 */

import {alarmOf, type Alarm} from '../../base/common/problem-codes.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {OlderView} from '../../state/view-local-instance.ts';
import type {ServiceView} from '../../state/view-services.ts';
import {commandsToRenew, differingRids} from '../inventory/differences.ts';

/**
 * Returns the service's resources that run with outdated settings. The list also includes new
 * resources that cannot start until such a resource has stopped.
 */
export function olderViews(engine: Engine, service: ServiceRuntime): readonly OlderView[] {
  return service.config.resources.flatMap(({rid, older}) => {
    if (older === undefined) return [];
    const successors = successorsOf(engine, service, rid);
    const waits =
      successors.length === 0 ? '' : `; ${successors.join(', ')} cannot start until it stops`;
    const wasStopAttempted = engine.holds.some(
      (one) => one.holder === service.config.name && one.rid === rid && one.stops !== undefined,
    );
    // `sidePlan` is a running action on individual resources. If there is none, the attempted stop
    // has ended without releasing the resource.
    const failed =
      wasStopAttempted && service.sidePlan === null
        ? '; that stop has failed, and is repeated'
        : '';
    return [{rid, why: older, detail: `${details[older]}${failed}${waits}`}];
  });
}

const details: Readonly<Record<OlderView['why'], string>> = {
  changed: 'runs with its old settings',
  renamed: 'runs under the old name of the service',
  removed: 'was removed from the file, and runs until its stop',
  disabled: 'was disabled, and runs until its stop',
  taken: 'waits for the stop of a resource with old settings, which has what it needs',
};

/**
 * Returns the services that are waiting for this one to release a resource, or the resource `rid`.
 */
export function successorsOf(
  {holds}: Engine,
  {config}: ServiceRuntime,
  rid?: string,
): readonly string[] {
  const own = holds.filter((one) => one.holder === config.name && (rid ?? one.rid) === one.rid);
  return [...new Set(own.map(({successor}) => successor))];
}

/**
 * Returns which node and service still hold a resource that this service needs. Two kinds of hold
 * are left out: one on an unreachable node, which may end with that node's lease, and one on a
 * port, which blocks only a single node.
 */
export function heldByView(
  {holds, facts, peers, node: here}: Engine,
  {config: {name}}: ServiceRuntime,
): Pick<ServiceView, 'heldBy'> {
  const own = holds.find(({successor, thing}) => successor === name && thing.scope !== 'node');
  if (own !== undefined) return {heldBy: {node: here, holder: own.holder}};
  const other = facts.holds?.find(
    ({heir, node}) => heir === name && peers.has(node) && isAlive(peers.get(node)!),
  );
  return other === undefined ? {} : {heldBy: {node: other.node, holder: other.holder ?? null}};
}

/**
 * Returns the alarm RESTART_PENDING if changed settings need a restart to take effect. Returns null
 * while a stop is running, because that stop may be part of the restart.
 */
export function restartAlarm(engine: Engine, service: ServiceRuntime): Alarm | null {
  // `plan` is a running start or stop of the whole service, and `sidePlan` one of individual
  // resources.
  const {config, probe, plan, sidePlan} = service;
  const rids = differingRids(service);
  if (rids.length === 0 || config.removed === true || (plan ?? sidePlan)?.kind === 'stop')
    return null;
  const {name} = config;
  const edited = olderViews(engine, service).filter(
    ({rid, why}) => rids.includes(rid) && why !== 'renamed',
  );
  const what = [
    ...edited.map(({rid, detail}) => `${rid} ${detail}`),
    ...(probe?.resources ?? []).flatMap(({rid, pendingRestart: why}) =>
      why ? `${rid}: ${why}` : [],
    ),
  ].join('; ');
  const remedies = commandsToRenew(engine, service, rids);
  const text = `${name} needs a restart on ${engine.node}: ${what}`;
  const alarm = {...alarmOf('RESTART_PENDING', text, remedies), service: name};
  // The alarm becomes critical if another service cannot start until this restart.
  if (successorsOf(engine, service).length === 0) return alarm;
  // If this service is also waiting for a resource, suggest a stop instead. Two services that wait
  // for each other cannot be restarted one after the other.
  const isWaiting = (engine.facts.holds ?? []).some(({heir}) => heir === name);
  const isStuck = isWaiting || engine.holds.some(({successor}) => successor === name);
  return {...alarm, severity: 'critical', ...(isStuck && {remedies: [`ha stop ${name}`]})};
}
