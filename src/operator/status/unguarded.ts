/** Finds services that would stay down if the node on which they run failed now. */

import type {DaemonView} from '../control/daemon-view.ts';
import type {ServiceView} from '../../state/view-services.ts';
import type {TakeoverView} from '../../state/view.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {commitsNeedNode} from '../../config/times/strict-mode.ts';
import {formatWait, isFrozenInstance, isPresent, isRunning} from './model.ts';
import {mainInstances, movesByItself} from './model.ts';
import {ableNodes, isReadyThere, unreadyNodes} from './readiness.ts';

/**
 * True if the service runs, and another node should take it over when its node fails. Frozen
 * services are left out, because the status reports a freeze separately.
 */
function isWatched(service: ServiceView): boolean {
  const instances = mainInstances(service);
  if (service.orchestrate !== 'ha' || instances.length < 2) return false;
  if ((service.flex?.max ?? 1) > 1) return false;
  return instances.some(isRunning) && !instances.some(isFrozenInstance);
}

/**
 * Finds the services that no node would take over, either for lack of proof or because no other
 * node is known to be ready for them.
 */
export function unguarded(view: DaemonView): {
  readonly names: readonly ServiceName[];
  /** True if `names` includes every service that should fail over automatically. */
  readonly isAll: boolean;
} {
  const able = ableNodes(view);
  const watched = view.services.filter(isWatched);
  const left = watched.filter(
    (service) =>
      view.takeover.except?.includes(service.name) === true ||
      !mainInstances(service).some(
        (one) => !isRunning(one) && isReadyThere(one) && able.has(one.node),
      ),
  );
  return {
    names: left.map(({name}) => name),
    isAll: left.length > 0 && left.length === watched.length,
  };
}

/**
 * The takeover for programs: without the services for which every other node has found that it is
 * not ready. `unknown` does not count, because it holds back no takeover.
 */
export function measuredTakeover(view: DaemonView): TakeoverView {
  const {takeover} = view;
  const decisive = unreadyNodes(view).filter(({isDecisive}) => isDecisive);
  const open = new Set(decisive.filter(({word}) => word === 'unknown').map(({service}) => service));
  const stuck = decisive.filter(({service}) => !open.has(service)).map(({service}) => service.name);
  if (!takeover.possible || stuck.length === 0) return takeover;
  const except = new Set([...(takeover.except ?? []), ...stuck]);
  const isAll = view.services.filter(isWatched).every(({name}) => except.has(name));
  if (!isAll) return {...takeover, except: [...except]};
  const {usualMs: _, ...rest} = takeover;
  return {...rest, except: [...except], possible: false, worstMs: null};
}

/**
 * True if every service would be taken over if its node failed now, without waiting for damping.
 * Also true if the cluster has only one node, or has no services that fail over automatically.
 */
export function isProtected(view: DaemonView): boolean {
  if (view.nodes.length < 2 || !view.services.some(movesByItself)) return true;
  const {possible, damping} = view.takeover;
  return possible && damping === undefined && unguarded(view).names.length === 0;
}

function timesText(usualMs: number | undefined, worstMs: number): string {
  const usual = usualMs === undefined ? '' : `usually ${formatWait(usualMs)}, `;
  return `${usual}worst case ${formatWait(worstMs)}`;
}

/** Says how long it would take until the slowest service has started on another node. */
export function slowestText({takeover, services}: DaemonView): string | null {
  const forecasts = services.flatMap(({forecast}) => forecast ?? []);
  const longest = (key: 'usualMs' | 'worstMs', leastMs: number): number =>
    Math.max(leastMs, ...forecasts.map((one) => one[key] + one.startMs));
  const {usualMs, worstMs} = takeover;
  if (worstMs === null) return null;
  return timesText(usualMs && longest('usualMs', usualMs), longest('worstMs', worstMs));
}

/** Returns true if strict mode would stop the writes of this running service without `node`. */
export function stopsWritingWithout(
  {nodes}: Pick<DaemonView, 'nodes'>,
  {owner, strictNodes = []}: ServiceView,
  node: NodeName | null = owner,
): boolean {
  const up = nodes.filter(isPresent).map(({name}) => name);
  return owner !== null && commitsNeedNode(strictNodes, up, node!);
}

/** Says how long the takeover of a running service would take. Null if there is no forecast. */
export function forecastText(view: DaemonView, service: ServiceView): string | null {
  const {name, owner, forecast} = service;
  if (forecast === undefined || owner === null) return null;
  const {by, usualMs, worstMs, dampedMs, startMs} = forecast;
  // A frozen node takes nothing over, whatever time that would need.
  if (service.instances.some((one) => one.node === by && isFrozenInstance(one))) return null;
  const damped = dampedMs > 0 ? `, because damping applies for ${formatWait(dampedMs)}` : '';
  const times = timesText(usualMs + startMs, worstMs + startMs);
  const strict = stopsWritingWithout(view, service)
    ? ` Because of synchronous_strict, clients then cannot write until ${owner} is back.`
    : '';
  return `If ${owner} fails, ${by} takes ${name} over (${times}${damped}).${strict}`;
}

/** True if all services are clones that go on without a takeover. */
export function needsNoTakeover({services}: DaemonView): boolean {
  return services.length > 0 && services.every(({flex}) => flex !== undefined && flex.max > 1);
}
