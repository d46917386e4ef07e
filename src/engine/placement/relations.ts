/**
 * Evaluates the constraints between services. A service's *parents* must be up before it starts,
 * like an order constraint in Pacemaker. Hard and soft affinity and anti-affinity correspond to
 * colocation constraints. A condition about a service whose state is unknown counts as not met.
 *
 * The file has four groups of functions:
 * - reading a service's state on a node;
 * - checking whether a constraint forbids a start, move or stop, which yields a message or null;
 * - ranking the nodes by the placement policy, and describing that order for the status;
 * - scheduling the re-evaluation of related services after a state change.
 */

import {tiesToChildren, tiesToParents} from '../../config/service/order.ts';
import {isClusterWide, rivalriesOf} from '../../config/service/rivals.ts';
import type {Placement} from '../../config/options/placement.ts';
import {
  isByOrder,
  isPlain,
  parentOf,
  standbySuffix,
  unwrittenText,
  type PlacementPolicy,
} from '../../config/options/placement.ts';
import type {ServiceConfig} from '../../config/types.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {cause} from '../../state/emit.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {placementOrder} from './placement.ts';
import {hasStandby, readerRank} from './standbys.ts';
import {reportOf, markDirty, type Engine} from '../../state/state.ts';
import {activeStates, plainStates, type Cause, type ServiceState} from '../../base/common/words.ts';
import {averageOf, type NodeLoad} from '../../base/common/node-load.ts';

const downStates: readonly ServiceState[] = ['STOPPED', 'START_FAILED', 'FROZEN_STOP'];

/** Returns true if a service in this state is running, whether or not it is frozen. */
export function isUpState(state: ServiceState): boolean {
  return state === 'STARTED' || state === 'FROZEN_START';
}

/** Returns the state of a service on a node, or `UNKNOWN` if that node has not reported it. */
export function stateOn(engine: Engine, name: ServiceName, node: NodeName): ServiceState {
  const service = engine.byName.get(name);
  if (service === undefined) return 'UNKNOWN';
  if (!service.config.nodes.includes(node)) return 'STOPPED';
  if (node === engine.node) return service.state;
  const peer = engine.peers.get(node);
  if (peer === undefined) return 'UNKNOWN';
  const report = reportOf(service, peer);
  return report?.state ?? 'UNKNOWN';
}

/** Returns a reachable node on which the service is up, or null if there is none. */
export function upNode(engine: Engine, name: ServiceName): NodeName | null {
  return upNodes(engine, name)[0] ?? null;
}

/** Returns all reachable nodes on which the service is up. */
function upNodes(engine: Engine, name: ServiceName): readonly NodeName[] {
  const nodes = engine.byName.get(name)?.config.nodes ?? [];
  return nodes.filter((node) => isUpState(stateIfReachable(engine, name, node)));
}

/** Like `stateOn`, but returns `UNKNOWN` for an unreachable node instead of its last report. */
export function stateIfReachable(engine: Engine, name: ServiceName, node: NodeName): ServiceState {
  const peer = engine.peers.get(node);
  return peer === undefined || isAlive(peer) ? stateOn(engine, name, node) : 'UNKNOWN';
}

/** Returns why relations to other services prevent a start on this node. Null if they do not. */
export function whyConstraintsBlockStart(engine: Engine, service: ServiceRuntime): Cause | null {
  const {placement} = service.config;
  // A plain placement is the default one, without any constraints.
  if (isPlain(placement)) return null;
  const missing = missingParent(engine, placement);
  if (missing !== null) return cause('parent-down', missing);
  const apart = whyAffinityForbids(engine, service.config, engine.node);
  return apart === null ? null : cause('affinity', apart);
}

/**
 * Returns a message about the first parent that is not up, or that is up on the wrong node. Null if
 * there is no such parent.
 */
function missingParent(engine: Engine, {parents}: Placement): string | null {
  for (const text of parents) {
    const {service, node} = parentOf(text);
    const up = upNodes(engine, service);
    if (up.length === 0)
      return `the parent service ${service} must be up first, but is not up on any node`;
    if (node !== null && !up.includes(node)) {
      const where = up.join(', ');
      return `the parent service ${service} must be up on ${node} first, but is up on ${where}`;
    }
  }
  return null;
}

/**
 * Checks whether the key `parents` forbids running the service on the node `to`. An entry such as
 * `db@node1` names a node, and so rules out every other node. Returns the reason if `to` is ruled
 * out, otherwise null.
 */
export function whyParentForbidsNode({parents}: Placement, to: NodeName): string | null {
  const bound = parents.find((text) => (parentOf(text).node ?? to) !== to);
  return bound === undefined
    ? null
    : `the service cannot move to ${to}, because its "parents" entry ${bound} ties it to ` +
        'a different node';
}

/**
 * Returns an error message if `hard_affinity` or `hard_anti_affinity` forbids the service on
 * `node`, or null. `coming` lists services that are about to move to `node` too. They count as up
 * there.
 */
export function whyAffinityForbids(
  engine: Engine,
  config: ServiceConfig,
  node: NodeName,
  coming: readonly ServiceName[] = [],
): string | null {
  const {placement} = config;
  // Look for a violation of each hard constraint in turn: a required service that is not up on the
  // node, a required standby (`NAME:standby`) that is missing, and a forbidden service that may be
  // running there.
  const needed = placement.hardAffinity.find(
    (name) => !coming.includes(name) && !isUpState(stateOn(engine, name, node)),
  );
  if (needed !== undefined)
    return `hard_affinity requires ${needed} on the same node, but ${needed} is not up on ${node}`;
  const absent = placement.hardStandby?.find(
    (name) => !coming.includes(name) && !hasStandby(engine, name, node),
  );
  if (absent !== undefined)
    return `hard_affinity requires a standby of ${absent} that has caught up, but ${node} has none`;
  const beside = placement.hardAntiAffinity.find(
    (name) => !downStates.includes(stateOn(engine, name, node)),
  );
  if (beside === undefined) return whyEvictionsWouldCycle(engine, config, node);
  return (
    `hard_anti_affinity forbids ${beside} on the same node, ` +
    `but ${beside} is ${stateOn(engine, beside, node)} on ${node}`
  );
}

/**
 * Returns why a start on `node` would be blocked by a *rival*, which is another service that is
 * configured with the same resource, such as the same IP address. Returns null if none blocks it.
 */
export function whyRivalBlocksStart(
  engine: Engine,
  name: ServiceName,
  node: NodeName,
): string | null {
  for (const rivalry of rivalriesOf(engine.contests, name)) {
    // `own` and `theirs` are the two services' uses of the resource (`thing`). If it must be unique
    // in the cluster, the rival blocks the start from any node. Otherwise it does so only from
    // `node`.
    const {own, theirs} = rivalry;
    const meets = own.nodes.includes(node) && theirs.nodes.includes(node);
    const nodes = isClusterWide(rivalry) ? theirs.service.nodes : meets ? [node] : [];
    const rival = theirs.service.name;
    const at = nodes.find((one) => activeStates.includes(stateIfReachable(engine, rival, one)));
    if (at === undefined) continue;
    const state = `is ${stateOn(engine, rival, at)} on ${at}`;
    return `${rival} also claims ${own.thing.text}, and ${state}. To see the lines: ha check`;
  }
  return null;
}

/**
 * Returns an error message if starting the service on `node` would begin an endless cycle of
 * evictions, and otherwise null. A start evicts the services whose `hard_anti_affinity` names the
 * starting service. For example, if a and b forbid each other, each start would evict the other
 * one. So the start is refused if the service's own hard constraints lead, directly or through
 * other services, to a service on `node` that it would evict.
 */
function whyEvictionsWouldCycle(
  engine: Engine,
  config: ServiceConfig,
  node: NodeName,
): string | null {
  // The loop also visits the services that it adds to the set, so it follows all chains.
  const reached = new Set([config]);
  for (const {name, placement} of reached) {
    const {hardAffinity, hardAntiAffinity} = placement;
    const state = stateOn(engine, name, node);
    if (hardAntiAffinity.includes(config.name) && !downStates.includes(state)) {
      const where = `it is ${plainStates(state)} on ${node}`;
      return `hard_anti_affinity of ${name} forbids ${config.name}; ${where}`;
    }
    for (const next of [...hardAffinity, ...hardAntiAffinity]) {
      const other = engine.byName.get(next);
      if (other !== undefined && next !== config.name) reached.add(other.config);
    }
  }
  return null;
}

/**
 * Returns the services running on this node that have a `hard_affinity` to `service`, directly or
 * through another service, and so must move with it. A clone (`config.flex`), which may run on
 * several nodes at once, is never part of such a group.
 */
export function companionsOf(engine: Engine, service: ServiceRuntime): readonly ServiceRuntime[] {
  if (service.config.flex !== undefined) return [];
  const group = [service];
  for (const {config} of group) {
    for (const one of engine.services) {
      const needs =
        one.config.flex === undefined && one.config.placement.hardAffinity.includes(config.name);
      if (needs && activeStates.includes(one.state) && !group.includes(one)) group.push(one);
    }
  }
  return group.slice(1);
}

/**
 * Returns a penalty for running the service on `node`, where lower is better. Each violated
 * `soft_affinity` or `soft_anti_affinity` adds 1, and a wish for a standby adds up to 2
 * (`readerRank`).
 */
export function softAffinityPenalty(engine: Engine, placement: Placement, node: NodeName): number {
  const missing = placement.softAffinity.filter((name) => !isUpState(stateOn(engine, name, node)));
  const beside = placement.softAntiAffinity.filter(
    (name) => !downStates.includes(stateOn(engine, name, node)),
  );
  const ranks = (placement.softStandby ?? []).map((name) => readerRank(engine, name, node));
  return ranks.reduce((sum, rank) => sum + rank, missing.length + beside.length);
}

/**
 * Returns an error message if stopping `service` would take a parent away from a running service.
 * Returns null if the stop may proceed.
 *
 * A dependent service names its parent either as `db` (up on any node) or as `db@node1` (up on that
 * node). Which entries a stop of db on node1 violates depends on the kind of stop:
 * - A plain stop violates both. For a clone it stops all instances, so it also violates `db@node2`.
 * - A stop that is part of a move (`moves`) violates only `db@node1`, because db will soon be up
 *   elsewhere.
 * - A stop of only this node's instance of a clone (`instance`) violates `db@node1`. It violates
 *   `db` only if no other instance is up.
 */
export function whyDependentBlocksStop(
  engine: Engine,
  service: ServiceRuntime,
  {moves, instance = false}: {readonly moves: boolean; readonly instance?: boolean},
): string | null {
  const {name} = service.config;
  const isClone = service.config.flex !== undefined;
  const isUpElsewhere =
    isClone && instance && upNodes(engine, name).some((node) => node !== engine.node);
  const nodes = isClone && !instance && !moves ? service.config.nodes : [engine.node];
  const violatedEntries = [
    ...(moves || isUpElsewhere ? [] : [name]),
    ...nodes.map((node) => `${name}@${node}`),
  ];
  for (const {config} of engine.services) {
    if (!config.placement.parents.some((parent) => violatedEntries.includes(parent))) continue;
    const node = upNode(engine, config.name);
    if (node === null) continue;
    const first = `stop ${config.name} first: ha stop ${config.name}`;
    return `${config.name} depends on ${name} and is running on ${node}; ${first}`;
  }
  return null;
}

/** Sorts the nodes `able` by the service's placement policy, the best one first. */
export function placedAmong(
  engine: Engine,
  service: ServiceRuntime,
  {able, lastOwner}: {readonly able: readonly NodeName[]; readonly lastOwner: NodeName | null},
): readonly NodeName[] {
  const {nodes, placement, name} = service.config;
  return placementOrder({
    policy: placement.policy,
    service: name,
    nodes,
    lastOwner,
    able: new Map(able.map((node) => [node, softAffinityPenalty(engine, placement, node)])),
    loads: loadsOf(engine),
  });
}

/**
 * Returns all of the service's nodes in placement order, including those that cannot run it now.
 */
export function placedNodes(engine: Engine, service: ServiceRuntime): readonly NodeName[] {
  const {nodes, placement} = service.config;
  if (isByOrder(placement)) return nodes;
  return placedAmong(engine, service, {able: nodes, lastOwner: null});
}

/** The placement settings that differ from the default, as text. Null if there are none. */
export function placementSummary(engine: Engine, service: ServiceRuntime): string | null {
  const {placement} = service.config;
  if (isPlain(placement)) return null;
  const {policy: _policy, ...relations} = placement;
  // Turn each field back into its configuration syntax. For example, `softStandby: ['db']` becomes
  // "soft_affinity db:standby".
  const constraints = Object.entries(relations).flatMap(([name, services]) => {
    const key = name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
    const words = key.endsWith('_standby') ? services.map((one) => one + standbySuffix) : services;
    return words.length === 0 ? [] : [`${key.replace('standby', 'affinity')} ${words.join(' ')}`];
  });
  const usesDefaultParentsDown =
    placement.parents.length > 0 && service.config.parentsDown === undefined;
  const order = placementText(engine, placement, placedNodes(engine, service));
  return [order, ...constraints, ...(usesDefaultParentsDown ? [unwrittenText] : [])].join('; ');
}

/**
 * Re-evaluates the services that have a relation to the service `name`. Called
 * when the state of `name` has changed on any node.
 */
export function wakeRelated(engine: Engine, name: ServiceName): void {
  const {services} = engine.config;
  // Marking a service queues it for evaluation. First mark the parents and dependents of `name` (a
  // *tie* is one such pair), then its rivals, which are configured with one of its resources.
  for (const {parent, child} of [
    ...tiesToParents(services, name),
    ...tiesToChildren(services, name),
  ]) {
    const relative = engine.byName.get(parent.name === name ? child.name : parent.name);
    if (relative !== undefined) markDirty(engine, relative);
  }
  for (const {theirs} of rivalriesOf(engine.contests, name)) {
    const rival = engine.byName.get(theirs.service.name);
    if (rival !== undefined) markDirty(engine, rival);
  }
  wakeFailbacksWith(engine, name);
  // Mark the services that it forbids on its node and that are about to start.
  const forbids = engine.byName.get(name)?.config.placement.hardAntiAffinity ?? [];
  for (const service of forbids.flatMap((other) => engine.byName.get(other) ?? [])) {
    if (service.state === 'START_READY') markDirty(engine, service);
  }
  // Mark the services that name it in a constraint, or that it forbids. Their readiness depends on
  // it in any state.
  for (const {name: other, placement} of withRelations(services)) {
    const service = engine.byName.get(other);
    if (service === undefined) continue;
    const {policy: _policy, ...relations} = placement;
    const names = Object.values(relations).flat();
    const isNamed = names.some((text) => text === name || text.startsWith(`${name}@`));
    if (isNamed || forbids.includes(other)) markDirty(engine, service);
  }
}

/**
 * Re-evaluates the services whose failback would take the service `name` along, because it follows
 * them through `hard_affinity`, directly or indirectly.
 */
export function wakeFailbacksWith(engine: Engine, name: ServiceName): void {
  const {byName} = engine;
  const follower = byName.get(name);
  if (follower === undefined || follower.config.placement.hardAffinity.length === 0) return;
  const group = new Set([follower]);
  for (const {config} of group) {
    for (const one of config.placement.hardAffinity.flatMap((other) => byName.get(other) ?? []))
      group.add(one);
  }
  for (const one of group) if (one.failback.status !== null) markDirty(engine, one);
}

const related = new WeakMap<readonly ServiceConfig[], readonly ServiceConfig[]>();

/**
 * Returns the services that have constraints or a special placement. The result is cached, because
 * otherwise every state change would scan all services.
 */
function withRelations(services: readonly ServiceConfig[]): readonly ServiceConfig[] {
  const found = related.get(services) ?? services.filter((one) => !isPlain(one.placement));
  related.set(services, found);
  return found;
}

/** The placement policy and the resulting order of the nodes, as text. */
export function placementText(
  engine: Engine,
  {policy}: Placement,
  order: readonly NodeName[],
): string {
  return `placement = ${policy}: ${order.map((one) => rankedName(engine, policy, one)).join(', ')}`;
}

/** True if the other node has announced that it is about to start the service. */
export function hasPeerAnnouncedStart(service: ServiceRuntime, peer: PeerRuntime): boolean {
  return reportOf(service, peer)?.state === 'START_READY';
}

/**
 * Returns the load that each node reports. A placement policy can use it to choose which node
 * starts a service that is down. A running service is never moved because of load.
 */
function loadsOf(engine: Engine): ReadonlyMap<NodeName, NodeLoad> {
  const loads = new Map<NodeName, NodeLoad>();
  if (engine.load !== null) loads.set(engine.node, engine.load);
  for (const {name, load} of engine.peers.values()) if (load !== null) loads.set(name, load);
  return loads;
}

/** Formats a node's name, with its load or score if the placement policy uses that value. */
function rankedName(engine: Engine, policy: PlacementPolicy, node: NodeName): string {
  if (policy !== 'load avg' && policy !== 'score') return node;
  const load = loadsOf(engine).get(node);
  if (load === undefined) return `${node} (not reported)`;
  return `${node} (${policy === 'score' ? load.score : averageOf(load)})`;
}

/** Returns the services that must be up before this one can start. */
export function needsOf({placement}: ServiceConfig): readonly ServiceName[] {
  return [...placement.parents.map((one) => parentOf(one).service), ...placement.hardAffinity];
}
