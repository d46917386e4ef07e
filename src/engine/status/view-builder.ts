/**
 * Builds the engine's status as plain data, for `ha status` and the other readers. The types are in
 * state/view.ts. If `about` names a service, only that service is included.
 *
 * A helper that returns a `Pick<...>` is spread into a larger view, and returns `{}` if it has
 * nothing to show. A peer's `claim` is what its heartbeats report about one service. A *medium* is
 * a network link or a heartbeat disk. The *guard* is the separate process that stops or suspends
 * services when this node's lease expires.
 */

import {repairViews} from './repair-view.ts';
import {isUpState, needsOf, placementSummary} from '../placement/relations.ts';
import {alarmViews} from './alarms.ts';
import {pingView} from '../proof/ping.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {Cause} from '../../base/common/words.ts';
import {cause} from '../../state/emit.ts';
import {fenceView} from '../proof/fence-view.ts';
import {guardKeepRisk} from '../proof/guard-at-exit.ts';
import {
  guardFlags,
  unkillableResources,
  whyGuardCannotReset,
  suspendMsOf,
  willSuspend,
} from '../proof/guard-abilities.ts';
import {leaseFlags} from '../proof/own-lease.ts';
import {unguardedOn} from '../../state/guard.ts';
import {watchdogKeepRisk} from '../proof/watchdog-at-exit.ts';
import {isAlive, type PeerRuntime, isTooOld} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {claimOf, heardAgeMs, type Engine, type MediumRuntime} from '../../state/state.ts';
import {copyStates} from './copy-view.ts';
import {isInDoubt, isOverdue, isToBlame} from './link-losses.ts';
import {readinessView} from './readiness-view.ts';
import {noTakeoverView, takeoverView} from './takeover-view.ts';
import {fencesFailedStops} from '../service/automatic-fencing.ts';
import {fencesOf} from '../../state/fences.ts';
import type {
  EngineView,
  InstanceView,
  LocalInstanceView,
  MediumView,
  NodeView,
  OrderView,
  ResourceFaultView,
  ServiceView,
  WatchdogView,
} from '../../state/view.ts';
import {lastOwner} from '../../ownership/epoch.ts';
import {pendingAlarms, proposalView, agreesOnFiles} from './change-view.ts';
import {isNodeFrozen, nodeOrders, ordersAbout} from '../../state/order-record.ts';
import {hasOrdersOf} from '../../state/standing.ts';
import {byAddition} from '../../base/common/proof.ts';
import {countInstances} from '../../state/instances.ts';
import {roleView} from './role-view.ts';
import type {ArbiterRow} from '../../arbitration/arbiter.ts';
import {holdsWitnessLease} from '../../ownership/arbiter.ts';
import type {ArbiterView} from '../../state/view.ts';
import {parentsDownOf} from '../placement/parents-down.ts';
import {preferredTo} from '../placement/preferred.ts';
import {workOf} from './work-view.ts';
import {isUnwell} from '../service/failing.ts';
import {isOut} from './unheard.ts';
import {heldByView, olderViews} from './inventory-view.ts';

/** Returns the status of the cluster as this node sees it. */
export function buildView(engine: Engine, about?: ServiceName): EngineView {
  const {nowMs} = engine;
  const asked = about === undefined ? engine.services : [engine.byName.get(about) ?? []].flat();
  const arbiter = arbiterView(engine);
  return {
    cluster: engine.config.name,
    node: engine.node,
    nowMs,
    incarnation: engine.incarnation,
    configDigest: engine.config.digest,
    ...proposalView(engine),
    takeover: takeoverView(engine),
    fencedIfStuck: engine.config.nodes.filter(
      (node) => fencesFailedStops(engine) && fencesOf(engine, node).length > 0,
    ),
    nodes: engine.config.nodes.map((name) => nodeView(engine, name)),
    media: engine.media.map((medium) => mediumView(engine, medium)),
    services: asked.map((service) => serviceView(engine, service, about !== undefined)),
    alarms: [...alarmViews(engine), ...pendingAlarms(engine)],
    drops: {...engine.peerView.drops},
    stalls: {
      count: engine.stall.history.count,
      lastAgeMs: engine.stall.history.lastMs === null ? null : nowMs - engine.stall.history.lastMs,
      worstMs: engine.stall.history.worstMs,
    },
    watchdog: watchdogView(engine),
    ...guardView(engine),
    ping: pingView(engine),
    ...(arbiter === null ? {} : {arbiter}),
    clusterFrozen: engine.facts.clusterFrozen,
    nodeFrozen: engine.facts.frozen,
    orders: orderViews(engine, null),
    joining: [...engine.peers.values()].some((peer) => peer.state === 'joining'),
    work: workOf(engine),
  };
}

/** Returns the stored directives, such as freezes, for a service or (with null) for the cluster. */
function orderViews({standing, config}: Engine, service: ServiceName | null): readonly OrderView[] {
  return ordersAbout(standing.record, service)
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

/** Returns the state of the guard process and its last report, unless the guard is off. */
function guardView(engine: Engine): Pick<EngineView, 'guard'> {
  const {state, detail, pid, replacedCount, resetFault, last: latest} = engine.guard;
  if (state === 'off') return {};
  const last = latest && {...latest.news, ageMs: Math.max(0, engine.nowMs - latest.atMs)};
  const risks = {noReset: whyGuardCannotReset(engine), keepRisk: guardKeepRisk(engine)};
  return {guard: {state, detail, pid, replacedCount, resetFault, ...risks, last}};
}

/**
 * Returns the deadline at which the guard process would suspend or end the service, if it has one.
 */
function holdView(engine: Engine, service: ServiceRuntime): Pick<LocalInstanceView, 'hold'> {
  const endMs = engine.guard.deadlines.get(service.config.name);
  if (endMs === undefined) return {};
  const hold = {
    leftMs: Math.max(0, endMs - engine.nowMs),
    loose: unkillableResources(engine, service),
  };
  const limit = willSuspend(engine, service) && {suspendMs: suspendMsOf(engine, service)};
  return {hold: {...hold, ...limit, ...(service.lease.suspension !== null && {suspended: true})}};
}

/** Returns the settings and the state of this node's watchdog. */
function watchdogView(engine: Engine): WatchdogView {
  const {watchdog, config, node, nowMs} = engine;
  const configured = config.watchdogs.get(node) ?? watchdog.config;
  return {
    mode: config.watchdogs.get(node)?.mode ?? 'off',
    state: watchdog.state,
    device: configured?.device ?? null,
    timeoutMs: watchdog.state === 'armed' ? watchdog.timeoutMs : null,
    proof: watchdog.proof,
    detail: watchdog.detail,
    fedAgeMs: watchdog.fedMs === null ? null : nowMs - watchdog.fedMs,
    selfFence: configured?.selfFence ?? null,
    keepRisk: watchdogKeepRisk(engine),
  };
}

/** Returns the status of a node, which may be this one. */
function nodeView(engine: Engine, name: NodeName): NodeView {
  const peer = engine.peers.get(name);
  return peer === undefined ? ownNodeView(engine) : peerNodeView(engine, peer);
}

/** Returns this node's entry in the list of nodes. */
function ownNodeView(engine: Engine): NodeView {
  const {facts, nowMs} = engine;
  return {
    name: engine.node,
    local: true,
    state: 'alive',
    stateAgeMs: nowMs - engine.startedMs,
    heardAgeMs: 0,
    incarnation: engine.incarnation,
    frozen: facts.frozen !== null || facts.clusterFrozen !== null,
    drained: facts.drained !== null,
    leaving: engine.leaving === 'stopping' || engine.leaving === 'gone',
    keeping: engine.leaving === 'keeping',
    configSkew: false,
    decisionAgeMs: 0,
    addresses: {},
    peerPort: engine.config.peerPort.get(engine.node) ?? 0,
    ...guardFlags(engine),
    ...leaseFlags(engine),
    ...(engine.ownLease.why !== '' && {leaseReason: engine.ownLease.why}),
  };
}

/** Returns a peer's entry in the list of nodes, mostly from its last heartbeat. */
function peerNodeView(engine: Engine, peer: PeerRuntime): NodeView {
  const {nowMs} = engine;
  return {
    name: peer.name,
    local: false,
    state: peer.state,
    stateAgeMs: nowMs - peer.stateSinceMs,
    heardAgeMs: heardAgeMs(engine, peer),
    incarnation: peer.incarnation,
    ...modesOf(engine, peer),
    leaving: peer.leaving,
    keeping: peer.keepingUntilMs !== null,
    ...(peer.confirmedDead?.by === byAddition && {isNew: true}),
    configSkew: peer.configDigest !== '' && !agreesOnFiles(engine, peer),
    decisionAgeMs: peer.decisionAgeMs,
    addresses: Object.fromEntries(peer.addresses),
    peerPort: peer.peerPort,
    fence: fenceView(engine, peer),
    ...(isOverdue(engine, peer) && {isOverdue: true}),
    ...(isTooOld(peer) && {takesNoOrders: true}),
    ...(peer.guard !== null && {guard: peer.guard}),
    ...(peer.lease !== null && {lease: peer.lease}),
  };
}

/**
 * Returns whether a peer is frozen or drained. For an unreachable peer the stored directives are
 * used, because a freeze or drain that it last reported may have been lifted since.
 */
function modesOf(engine: Engine, peer: PeerRuntime): Pick<NodeView, 'frozen' | 'drained'> {
  const {standing} = engine;
  const isKnown = peer.incarnation !== 0 && hasOrdersOf(standing, peer.name);
  if (isAlive(peer) || !isKnown) return {frozen: peer.frozen, drained: peer.drained};
  const drained = nodeOrders(standing.record, 'drain', peer.name).length > 0;
  return {frozen: isNodeFrozen(standing.record, peer.name), drained};
}

/** Returns the state of one link or heartbeat disk, with its health towards each peer. */
function mediumView(engine: Engine, medium: MediumRuntime): MediumView {
  const {nowMs} = engine;
  return {
    id: medium.id,
    kind: kindOf(engine, medium),
    label: labelOf(engine, medium),
    fault: medium.fault,
    sentAgeMs: medium.sentMs === null ? null : nowMs - medium.sentMs,
    peers: [...engine.peers.values()].map((peer) => {
      const health = engine.peerView.health(peer.name, medium.id, nowMs);
      const {rx, tx, state, ageMs, deadMs} = health;
      const link = {node: peer.name, rx, tx, state, ageMs, deadMs};
      // Show a link as working in only one direction only if a later heartbeat has arrived on this
      // very link. Until then its state is unknown, because the peer may simply have died.
      if (state !== 'degraded' || isToBlame(health, [health])) return link;
      return {...link, tx: tx === 'down' ? 'unknown' : tx, state: 'unknown'};
    }),
  };
}

/** Returns `disk` for a heartbeat disk, and otherwise the link's configured type. */
function kindOf(engine: Engine, medium: MediumRuntime): MediumView['kind'] {
  if (medium.kind === 'disk') return 'disk';
  return engine.config.links.find((link) => link.id === medium.id)?.kind ?? 'unicast';
}

/**
 * Returns the name of a link or disk in OpenHA's format: INTERFACE:ADDRESS:PORT for a link
 * (`eth0:239.131.50.10:1234`), and DEVICE:BLOCK for a disk (`/dev/sdb:0`).
 */
function labelOf(engine: Engine, medium: MediumRuntime): string {
  const link = engine.config.links.find((entry) => entry.id === medium.id);
  if (link !== undefined) {
    const end = link.ends.get(engine.node);
    const to = end?.sendTo[0];
    return `${end?.iface ?? 'any'}:${to?.address ?? '-'}:${to?.port ?? 0}`;
  }
  const disk = engine.config.disks.find((entry) => entry.id === medium.id);
  if (disk?.bucket !== undefined) return disk.device.get(engine.node) ?? '-';
  return `${disk?.device.get(engine.node) ?? '-'}:${disk?.slotBlock.get(engine.node) ?? 0}`;
}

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
  const orders = orderViews(engine, service.config.name);
  const needs = needsOf(service.config);
  return {
    name: service.config.name,
    ...(placement === null ? {} : {placement}),
    ...(service.config.placement.parents.length > 0 && {parentsDown: parentsDownOf(service)}),
    ...(needs.length > 0 && {needs}),
    ...heldByView(engine, service),
    ...failbackView(engine, service, running?.node),
    ...(orders.length > 0 && {orders}),
    serviceClass: service.config.serviceClass,
    ...(service.config.origin === 'openha' ? {openha: true} : {}),
    orchestrate: service.config.orchestrate,
    ...noTakeoverView(engine, service),
    nodes: service.config.nodes,
    ...(service.config.drpnodes.length === 0 ? {} : {drpnodes: service.config.drpnodes}),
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
  const claim = claimOf(service, peer);
  // If the peer's readiness report does not say whether the service is unhealthy, infer it from a
  // failure of a service that is still up.
  const reported = service.ready.heard.get(node)?.claim;
  const saysUnwell =
    reported?.isUnwell ?? (reported?.hasFailed === true && isUpState(claim?.state ?? 'UNKNOWN'));
  // If a node is unreachable, its last report may be outdated, so the state is shown as unknown.
  const current = peer.state === 'alive' || peer.state === 'degraded' || peer.state === 'left';
  return {
    node,
    state: current ? (claim?.state ?? 'UNKNOWN') : 'UNKNOWN',
    stateAgeMs:
      engine.nowMs - (current ? (claim?.sinceMs ?? peer.stateSinceMs) : peer.stateSinceMs),
    epoch: claim?.epoch ?? 0,
    owner: lastOwner(engine, service) === node,
    ...(unguardedOn(peer, service.config.name) === 'service' && {unguarded: true}),
    ...(isOut(engine, service, peer) && {isOut: true}),
    ...(current && saysUnwell && {isUnwell: true}),
    local: null,
  };
}

/**
 * Returns the details that only this node knows about its instance of the service: why it waits,
 * its last probe, its faults, and the running action.
 */
function localView(engine: Engine, service: ServiceRuntime): LocalInstanceView {
  const {nowMs} = engine;
  const {probe} = service;
  // The running action is for the whole service (`plan`) or for individual resources (`sidePlan`).
  // `older` lists the resources that run with outdated settings.
  const plan = service.plan ?? service.sidePlan;
  const older = olderViews(engine, service);
  const repairs = repairViews(engine, service);
  const untilMs = service.waiting === null ? service.reach.dueMs : service.waitUntilMs;
  return {
    cause: service.cause,
    waiting:
      knownWait(engine, service) ?? service.reach.waiting ?? pendingSwitchover(engine, service),
    waitMs: untilMs === null ? null : Math.max(0, untilMs - nowMs),
    verdicts: [...service.verdicts].map(([node, {verdict, atMs}]) => ({
      node,
      verdict,
      ageMs: nowMs - atMs,
    })),
    freeze: service.freeze,
    probe,
    probeAgeMs: service.probeAtMs === null ? null : nowMs - service.probeAtMs,
    verified: probe?.verifiable ?? false,
    progress: service.progress,
    ...(service.faults.length === 0 ? {} : {faults: faultViews(engine, service)}),
    ...(repairs.length > 0 && {repairs}),
    ...triesView(service),
    held: [...service.stoppedByOperator],
    ...(older.length > 0 && {older}),
    ...holdView(engine, service),
    planAgeMs: plan === null ? null : nowMs - plan.startedMs,
    planBudgetMs: plan?.budgetMs ?? null,
    ...stepLimit(service),
  };
}

/** Returns the timeout of the resource start or stop that is currently running. */
function stepLimit({progress, config}: ServiceRuntime): Pick<LocalInstanceView, 'stepLimitMs'> {
  const resource = progress && config.resources.find(({rid}) => rid === progress.rid);
  if (!progress || !resource) return {};
  return {stepLimitMs: progress.action === 'start' ? resource.startMs : resource.stopMs};
}

/**
 * Returns why the service is waiting. If a peer has stopped acknowledging our heartbeats, it may
 * have a one-way link or be dead, so no link is blamed until its next heartbeat decides that.
 */
function knownWait(engine: Engine, {waiting, config}: ServiceRuntime): Cause | null {
  if (waiting?.reason !== 'one-way') return waiting;
  const peer = config.nodes
    .flatMap((node) => engine.peers.get(node) ?? [])
    .find((one) => isAlive(one) && !one.proven);
  if (peer === undefined || !isInDoubt(engine, peer)) return waiting;
  return cause('peer-silent-briefly', `waiting for the next heartbeat of ${peer.name}`);
}

/**
 * Returns the reason if a switchover is still waiting for its target to become ready. It is shown
 * in the status because the switchover continues even after the operator's command has returned.
 */
function pendingSwitchover({preparing}: Engine, {ready}: ServiceRuntime): Cause | null {
  // `asks` is true while a switchover of this service waits for fresh readiness checks. `shown` is
  // the last progress message that the operator was sent.
  const move = ready.asks ? preparing?.find(({shown}) => shown !== '') : undefined;
  if (move === undefined) return null;
  return cause('move-waits', `${move.command.verb} by ${move.actor} is pending: ${move.shown}`);
}

/** Returns how often the start has failed, unless a known `obstacle` prevented it. */
function triesView({state, retry}: ServiceRuntime): Pick<LocalInstanceView, 'tries'> {
  const isFailure = state === 'START_FAILED' && retry.obstacle === null;
  return isFailure && retry.failures !== null ? {tries: retry.failures.count} : {};
}

/** Returns the faults of the service's resources, each with its age. */
function faultViews({nowMs}: Engine, {faults}: ServiceRuntime): readonly ResourceFaultView[] {
  return faults.map(({rid, kind, detail, severity, sinceMs}) => ({
    rid,
    kind,
    detail,
    severity,
    ageMs: nowMs - sinceMs,
  }));
}

/** Returns the state of the witness (`arbiter`) as plain data, or null if none is configured. */
function arbiterView(engine: Engine): ArbiterView | null {
  const {arbiter, config, nowMs} = engine;
  if (config.arbiter === null) return null;
  const {fault, answeredMs, lease, revision} = arbiter;
  const holds = holdsWitnessLease(engine);
  return {
    id: config.arbiter.id,
    state: fault !== null ? 'failed' : holds ? 'held' : 'none',
    detail: fault === null ? '' : `${fault.kind}: ${fault.detail}`,
    ...(arbiter.write.fault !== null && {writeFault: arbiter.write.fault.detail}),
    leftMs: holds ? lease.untilMs - nowMs : null,
    ttlMs: config.arbiter.ttlMs,
    answeredAgeMs: answeredMs === null ? null : nowMs - answeredMs,
    revision,
    nodes: config.nodes.map((node) => ({node, lease: leaseOf(arbiter.rows.get(node))})),
  };
}

/**
 * Returns the state of a node's lease from its entries on the witness: `present` exists while it
 * holds a lease, `member` once it has ever joined, and `mark` is another node's takeover claim
 * against it.
 */
function leaseOf(row: ArbiterRow | undefined): ArbiterView['nodes'][number]['lease'] {
  if (row === undefined || (row.present === null && row.member === null)) return 'never-seen';
  if (row.present !== null) return 'held';
  return row.mark === null ? 'none' : 'marked-out';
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
