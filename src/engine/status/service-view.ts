/**
 * Builds the status of one service on all its nodes.
 *
 * An *instance* is the service on one node, and a *clone* (`flex`) is a service that runs on
 * several nodes at once. A helper that returns a `Pick<...>` is spread into the larger view, and
 * returns `{}` if it has nothing to show.
 */

import {isUpState, needsOf, placementSummary} from '../placement/relations.ts';
import {strictNodesOf} from '../../config/times/strict-mode.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {unguardedOn} from '../../state/guard.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import {copyStates} from './copy-view.ts';
import {readinessView} from './readiness-view.ts';
import {noTakeoverView} from './takeover-view.ts';
import type {InstanceView, DirectiveView, ServiceView} from '../../state/view-services.ts';
import {lastOwner} from '../../ownership/epoch.ts';
import {directivesAbout} from '../../state/directive-record.ts';
import {countInstances} from '../../state/instances.ts';
import {roleView} from './role-view.ts';
import {preferredTo} from '../placement/preferred.ts';
import {isUnwell} from '../service/failing.ts';
import {isOut, mayHaveReturned} from './unheard.ts';
import {heldByView} from './inventory-view.ts';
import {localView} from './local-view.ts';

/**
 * Returns the status of one service on all its nodes. `inFull` adds the checks that have passed.
 */
export function serviceView(engine: Engine, service: ServiceRuntime, inFull = false): ServiceView {
  const plain = service.config.nodes.map((node) => instanceView(engine, service, node));
  const running = plain.find((instance) => isUpState(instance.state));
  const copies = copyStates(engine, service, running?.node ?? null);
  const instances = plain.map((instance) => {
    const {node} = instance;
    const copy = copies.get(node);
    const readiness = readinessView(engine, service, {node, inFull});
    return {...instance, ...readiness, ...roleView(engine, service, instance), ...(copy && {copy})};
  });
  const placement = placementSummary(engine, service);
  const directives = directiveViews(engine, service.config.name);
  const needs = needsOf(service.config);
  const strictNodes = strictNodesOf(service.config);
  return {
    name: service.config.name,
    ...(placement === null ? {} : {placement}),
    ...(service.config.placement.parents.length > 0 && {
      parentsDown: service.config.parentsDown ?? 'keep',
    }),
    ...(needs.length > 0 && {needs}),
    ...heldByView(engine, service),
    ...failbackView(engine, service, running?.node),
    ...(directives.length > 0 && {orders: directives}),
    serviceClass: service.config.serviceClass,
    ...(service.config.origin === 'openha' ? {openha: true} : {}),
    orchestrate: service.config.orchestrate,
    ...noTakeoverView(engine, service),
    nodes: service.config.nodes,
    ...(service.config.drpnodes.length === 0 ? {} : {drpnodes: service.config.drpnodes}),
    ...(strictNodes.length > 0 && {strictNodes}),
    owner: running?.node ?? null,
    epoch: service.epoch,
    frozen: service.freeze !== null || instances.some((entry) => entry.state.startsWith('FROZEN')),
    avail: availOf(instances),
    instances,
    ...cloneView(engine, service),
  };
}

/**
 * Returns the status fields of a clone. A clone has no owner, and is `up` only if it has the wanted
 * number of instances.
 */
function cloneView(engine: Engine, service: ServiceRuntime): Partial<ServiceView> {
  const {flex, nodes} = service.config;
  if (flex === undefined) return {};
  const found = countInstances(engine, service);
  const [up, starting, unknown] = [found.up.length, found.starting.length, found.unknown.length];
  const some = up >= flex.target && up <= flex.max ? 'up' : 'warn';
  const none = unknown === nodes.length ? 'n/a' : 'down';
  return {flex: {...flex, up, starting, unknown}, owner: null, avail: up > 0 ? some : none};
}

/**
 * Returns the overall availability of a service: `up` if it runs on one node, `warn` if it runs on
 * several or a stop has failed, `n/a` if nothing is known, and otherwise `down`.
 */
function availOf(instances: readonly InstanceView[]): ServiceView['avail'] {
  const running = instances.filter((instance) => isUpState(instance.state)).length;
  if (running > 1 || instances.some((instance) => instance.state === 'STOP_FAILED')) return 'warn';
  if (running === 1) return 'up';
  return instances.every((instance) => instance.state === 'UNKNOWN') ? 'n/a' : 'down';
}

/**
 * Returns the state of a service on one node. Only this node's entry has the details in `local`.
 */
function instanceView(engine: Engine, service: ServiceRuntime, node: NodeName): InstanceView {
  const peer = engine.peers.get(node);
  if (peer === undefined) {
    return {
      node,
      state: service.state,
      stateAgeMs: engine.nowMs - service.sinceMs,
      epoch: service.epoch,
      owner: lastOwner(engine, service) === engine.node,
      ...(engine.guard.unguarded.has(service.config.name) && {unguarded: true}),
      ...(isUnwell(service) && {isUnwell: true}),
      local: node === engine.node ? localView(engine, service) : null,
    };
  }
  const report = reportOf(service, peer);
  // If the peer's readiness report does not say whether the service is unhealthy, infer it from a
  // failure of a service that is still up.
  const reported = service.ready.heard.get(node)?.report;
  const saysUnwell =
    reported?.isUnwell ?? (reported?.hasFailed === true && isUpState(report?.state ?? 'UNKNOWN'));
  // If a node is unreachable, its last report may be outdated, so the state is shown as unknown.
  const current = peer.state === 'alive' || peer.state === 'degraded' || peer.state === 'left';
  return {
    node,
    state: current ? (report?.state ?? 'UNKNOWN') : 'UNKNOWN',
    stateAgeMs:
      engine.nowMs - (current ? (report?.sinceMs ?? peer.stateSinceMs) : peer.stateSinceMs),
    epoch: report?.epoch ?? 0,
    owner: lastOwner(engine, service) === node,
    ...(unguardedOn(peer, service.config.name) === 'service' && {unguarded: true}),
    ...(isOut(engine, service, peer) && {isOut: true}),
    ...(mayHaveReturned(engine, service, peer) && {mayHaveReturned: true}),
    ...(current && saysUnwell && {isUnwell: true}),
    local: null,
  };
}

/**
 * Returns the pending failback of a service to a node that it prefers. `runner` is the node that
 * runs the service.
 */
function failbackView(
  {node, nowMs}: Engine,
  service: ServiceRuntime,
  runner: NodeName | undefined,
): Pick<ServiceView, 'failback'> {
  if (runner === undefined) return {};
  // Only the node that runs the service knows why the failback waits, and for how long
  // (`failback.status`). Other nodes show only the target.
  if (runner !== node) {
    const [to] = preferredTo(service, runner);
    return to === undefined ? {} : {failback: {to, cause: null, leftMs: null}};
  }
  const {status} = service.failback;
  if (status === null) return {};
  const {to, dueMs} = status;
  const leftMs = dueMs === null ? null : Math.max(0, dueMs - nowMs);
  return {failback: {to, cause: status.cause, leftMs}};
}

/** Returns the stored directives, such as freezes, for a service or (with null) for the cluster. */
export function directiveViews(
  {standing, config}: Engine,
  service: ServiceName | null,
): readonly DirectiveView[] {
  return directivesAbout(standing.record, service)
    .filter(({node}) => node === undefined || config.nodes.includes(node))
    .map(({kind, node = null, except = [], version, info}) => ({
      kind,
      service,
      node,
      except,
      version,
      ...info,
    }));
}
