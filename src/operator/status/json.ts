/**
 * The output of `ha status --json`. It is the stable interface for programs, while the text output
 * is for people and may change. web/status-schema/ describes the keys. Names of ages end in `Ms`,
 * times are in RFC 3339, and an unknown value is null, never "".
 */

import type {DaemonView} from '../control/daemon-view.ts';
import type {InstanceView, ServiceView} from '../../state/view-services.ts';
import type {NodeView} from '../../state/view-nodes.ts';
import {abnormal, type Shown} from './abnormal.ts';
import {clientAddresses} from './addresses.ts';
import {conditionOf} from './condition.ts';
import {nextTryAt} from './failed-start.ts';
import {headline} from './headline.ts';
import {withoutRepeats} from './item.ts';
import {instantBefore, isRunning, type Stale} from './model.ts';
import {servingOf} from './serving.ts';
import {treeJson} from './tree-model.ts';
import {measuredTakeover} from './unguarded.ts';

export type StatusJson = ReturnType<typeof statusJson>;

export function statusJson(view: DaemonView, stale: Stale | null) {
  const line = headline(view, stale);
  return {
    cluster: view.cluster,
    node: view.node,
    grade: view.grade,
    at: view.at,
    level: line.level,
    summary: line.text,
    stale: stale === null ? null : {ageMs: Math.round(stale.ageMs), why: stale.why},
    takeover: measuredTakeover(view),
    watchdog: view.watchdog ?? null,
    guard: view.guard ?? null,
    ping: view.ping ?? null,
    arbiter: view.arbiter ?? null,
    joining: view.joining,
    frozen: view.clusterFrozen,
    orders: [
      ...(view.orders ?? []),
      ...view.services.flatMap(({orders: directives = []}) => directives),
    ],
    nodes: Object.fromEntries(view.nodes.map((node) => [node.name, nodeJson(view, node)])),
    links: view.media,
    services: Object.fromEntries(
      view.services.map((service) => [service.name, serviceJson(view, service)]),
    ),
    alarms: view.alarms,
    problems: withoutRepeats(abnormal(view)).map(problemJson),
    copies: view.copies ?? [],
    drops: view.drops,
    stalls: view.stalls,
    daemon: {
      reachable: stale === null,
      version: view.version,
      pid: view.pid,
      startedAt: view.startedAt,
      loopLag: view.loopLag,
      configDigest: view.configDigest,
      configDirectory: view.configDirectory,
    },
  };
}

function nodeJson(view: DaemonView, node: NodeView) {
  return {
    state: node.state,
    local: node.local,
    frozen: node.frozen,
    drained: node.drained,
    incarnation: node.incarnation,
    since: instantBefore(view, node.stateAgeMs),
    heardAgeMs: node.heardAgeMs,
    configSkew: node.configSkew,
    guard: node.guard ?? null,
    ...(node.lease !== undefined && {lease: node.lease}),
    ...(node.leaseReason !== undefined && {leaseReason: node.leaseReason}),
    ...(node.local ? {} : {differences: view.differences?.[node.name] ?? null}),
    ...(node.local ? {} : {fence: node.fence ?? null}),
    ...(node.local ? {} : {links: nodeLinks(view, node.name), addresses: node.addresses}),
  };
}

/** Converts one problem to JSON. These are the problems that `ha status` lists below the links. */
function problemJson(shown: Shown) {
  const {id, ids, code, service, node, severity, subject, title, ageMs, sentences, commands} =
    shown;
  return {
    id,
    ids,
    kind: code,
    service,
    node,
    severity,
    subject: subject === '' ? null : subject,
    title,
    ageMs,
    sentences,
    commands: commands.map((command) => ({command, onlyIf: conditionOf(command)})),
  };
}

function nodeLinks(view: DaemonView, name: string) {
  const entries = view.media.flatMap((medium) =>
    medium.peers
      .filter((peer) => peer.node === name)
      .map(({rx, tx, state, ageMs}) => [medium.id, {rx, tx, state, ageMs}] as const),
  );
  return Object.fromEntries(entries);
}

function serviceJson(view: DaemonView, service: ServiceView) {
  return {
    class: service.serviceClass,
    owner: service.owner,
    frozen: service.frozen,
    avail: service.avail,
    serves: servingOf(view, service).word,
    epoch: service.epoch,
    ...(service.forecast === undefined ? {} : {forecast: service.forecast}),
    orchestrate: service.orchestrate,
    nodes: service.nodes,
    addresses: clientAddresses(view, service.name),
    ...(service.drpnodes === undefined ? {} : {drpnodes: service.drpnodes}),
    ...(service.failback === undefined ? {} : {failback: service.failback}),
    ...(service.flex === undefined ? {} : {flex: service.flex}),
    instances: Object.fromEntries(
      service.instances.map((instance) => [instance.node, instanceJson(view, instance)]),
    ),
    tree: treeJson(view, service),
  };
}

type InstanceJson = Pick<InstanceView, 'state' | 'copy'> &
  Partial<ReturnType<typeof knownInstanceJson>>;

function instanceJson(view: DaemonView, instance: InstanceView): InstanceJson {
  const {state, local, copy} = instance;
  const isSilent = state === 'UNKNOWN' && local === null;
  return {...(isSilent ? {state} : knownInstanceJson(view, instance)), ...(copy && {copy})};
}

function knownInstanceJson(view: DaemonView, instance: InstanceView) {
  const {local} = instance;
  return {
    state: instance.state,
    epoch: instance.epoch,
    avail: instanceAvail(instance),
    since: instantBefore(view, instance.stateAgeMs),
    unguarded: instance.unguarded === true,
    readiness: instance.readiness ?? null,
    ...(instance.role === undefined ? {} : {role: instance.role}),
    ...(local === null
      ? {}
      : {
          reason: local.cause.reason,
          detail: local.cause.detail,
          waiting: local.waiting,
          waitMs: local.waitMs,
          tries: local.tries ?? 0,
          nextTryAt: nextTryAt(view, local),
          verified: local.verified,
          freeze: local.freeze,
          progress: local.progress,
          planAgeMs: local.planAgeMs,
          planBudgetMs: local.planBudgetMs,
          resources: local.probe?.resources ?? null,
          faults: local.faults ?? [],
          ...(local.repairs && {repairs: local.repairs}),
          hold: local.hold ?? null,
          older: local.older ?? [],
        }),
  };
}

/**
 * Returns whether the service is up on a node. Uses the last probe result if there is a clear one.
 * Otherwise the answer is derived from the service state, such as `STARTED`.
 */
export function instanceAvail(instance: InstanceView): 'up' | 'down' | 'warn' | 'n/a' {
  const probe = instance.local?.probe ?? null;
  if (probe?.partial === true) return 'warn';
  if (probe !== null && probe.state !== 'unknown') return probe.state;
  if (isRunning(instance)) return 'up';
  return instance.state === 'STOPPED' || instance.state === 'FROZEN_STOP' ? 'down' : 'n/a';
}
