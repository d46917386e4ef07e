/**
 * Checks the cluster at the end of a run, some time after all faults were repaired.
 * - L2: no service runs twice.
 * - L4: all nodes report the same state, and that state matches what really runs. A link or
 *   disk that has been flapping may stay held down for as long as the manual allows.
 */

import {view} from '../../../engine/index.ts';
import type {EngineView} from '../../../state/view.ts';
import type {MediumPeerView} from '../../../state/view-nodes.ts';
import type {InstanceView} from '../../../state/view-services.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {Holdings} from '../holdings.ts';
import type {World} from '../world.ts';
import {noteJudged} from './coverage.ts';
import {flexService, isExcused, type Excuse, type Report} from './rule.ts';

type Views = ReadonlyMap<NodeName, EngineView>;

export const unheard: readonly Excuse<{readonly world: World; readonly node: NodeName}>[] = [
  {
    when:
      'A node is powered off in a cluster with fencing. The rule still applies to ' +
      'the other nodes.',
    covers: ({world, node}) => !world.machine(node).powered && world.config.fences.length > 0,
  },
];

export const untrue: readonly Excuse<{
  readonly service: ServiceConfig;
  readonly seen: EngineView;
  readonly isActive: boolean;
}>[] = [
  {
    when: 'A resource has no probe, so the node cannot know whether it is running.',
    covers: ({service}) =>
      service.resources.some((one) => one.type === 'script' && one.probe === 'none'),
  },
  {
    when: 'A resource has died on a frozen node, which still reports the service as STARTED.',
    covers: ({seen, isActive}) =>
      !isActive &&
      (seen.clusterFrozen !== null || seen.nodes.some(({local, frozen}) => local && frozen)),
  },
  {
    when: 'Only optional resources are down, and the last probe has detected that.',
    covers: ({service, seen, isActive}) => {
      const own = seen.services.find(({name}) => name === service.name)?.instances;
      const isFound = own?.some(({local}) => local?.probe?.state === 'down') === true;
      const wanted = service.resources.filter(({disabled, standby}) => !disabled && !standby);
      return !isActive && isFound && wanted.every(({optional}) => optional);
    },
  },
];

export function checkLiveness(world: World, report: Report): void {
  const views = new Map<NodeName, EngineView>();
  for (const node of world.config.nodes) {
    const daemon = world.daemon(node);
    if (isExcused(unheard, {world, node})) continue;
    noteJudged('L4');
    if (daemon === null) {
      report({
        rule: 'L4',
        node,
        service: null,
        text: "this node's daemon is not running at the end of the simulation",
      });
      return;
    }
    views.set(node, view(daemon.engine, daemon.nowMs()));
  }
  checkNodes(views, report);
  for (const service of world.config.services) {
    checkConverged(views, service, report);
    checkTrue(world, views, {service, report});
    if (!isExcused([flexService], {service})) checkOnce(views, service, report);
    checkMoves(views, service, report);
  }
}

/**
 * Checks rule L5: a start or stop must finish within about twice the total timeout of its scripts.
 */
function checkMoves(views: Views, service: ServiceConfig, report: Report): void {
  const mostMs =
    2 *
    service.resources.reduce(
      (sum, one) => sum + one.startMs + 2 * one.stopMs + 4 * one.probeMs,
      10_000,
    );
  for (const [node, seen] of views) {
    const own = instance(seen, service, node);
    const moves = own?.state === 'STARTING' || own?.state === 'STOPPING';
    if (own === undefined || !moves) continue;
    noteJudged('L5');
    if (own.stateAgeMs <= mostMs) continue;
    const text = `the service has been ${own.state} for ${Math.round(own.stateAgeMs)} ms`;
    report({rule: 'L5', node, service: service.name, text});
  }
}

/**
 * Every node must see every other running node as alive, unless it merely holds down a link or disk
 * that works again. `checkHoldDown` limits the time for that.
 */
function checkNodes(views: Views, report: Report): void {
  for (const [node, seen] of views) {
    for (const other of seen.nodes) {
      if (other.state === 'alive' || !views.has(other.name)) continue;
      const paths = pathsOf(seen).filter((one) => one.node === other.name && one.state !== 'up');
      if (other.state === 'degraded' && paths.length > 0 && paths.every(isHeldDown)) continue;
      const rest = 'though all faults have ended';
      const text = `${node} still sees ${other.name} as ${other.state}, ${rest}`;
      report({rule: 'L4', node, service: null, text});
    }
  }
}

const pathsOf = ({media}: EngineView): readonly MediumPeerView[] =>
  media.flatMap(({peers}) => peers);

const isHeldDown = ({state}: MediumPeerView): boolean => state === 'held-down';

/**
 * Lets time pass until no link or disk is held down. Its first heartbeat arrives within its dead
 * time after the repair, and it then has to stay up for at most `hold_down`.
 */
export function checkHoldDown(world: World, repairedMs: number, report: Report): void {
  for (;;) {
    const held = world.config.nodes.flatMap((node) => {
      const daemon = world.daemon(node);
      const paths = daemon === null ? [] : pathsOf(view(daemon.engine, daemon.nowMs()));
      return paths.filter(isHeldDown).map((path) => ({node, path}));
    });
    if (held.length === 0) return;
    const quietMs = world.clock.nowMs() - repairedMs;
    const late = held.find(({path}) => quietMs > path.deadMs + world.config.timing.holdDownMsMax);
    if (late !== undefined) {
      const {node, path} = late;
      const text = `${node} holds a link or disk to ${path.node} down for longer than hold_down`;
      return report({rule: 'L4', node, service: null, text});
    }
    world.runUntil(world.clock.nowMs() + 1_000);
  }
}

function checkConverged(views: Views, service: ServiceConfig, report: Report): void {
  for (const [node, seen] of views) {
    for (const [other, own] of views) {
      const believed = instance(seen, service, other);
      const true_ = instance(own, service, other);
      if (believed === undefined || true_ === undefined) continue;
      const same =
        believed.state === true_.state &&
        believed.epoch === true_.epoch &&
        believed.owner === true_.owner;
      if (same) continue;
      const text =
        `this node sees the service on ${other} as ${describe(believed)}, ` +
        `but ${other} reports ${describe(true_)}`;
      report({rule: 'L4', node, service: service.name, text});
    }
  }
}

/** The reported state must match what really runs, if the resources can be probed. */
function checkTrue(
  world: World,
  views: Views,
  asked: {readonly service: ServiceConfig; readonly report: Report},
): void {
  const {service, report} = asked;
  for (const [node, seen] of views) {
    const state = instance(seen, service, node)?.state;
    const onHost = world.daemon(node)!.service(service.name) ?? service;
    const active = world.machine(node).isActive(onHost.name);
    const wrong =
      (state === 'STARTED' && !active && !hasAllUp(world.machine(node).holdings, onHost)) ||
      ((state === 'STOPPED' || state === 'START_FAILED' || state === 'START_READY') && active);
    if (!wrong || isExcused(untrue, {service, seen, isActive: active})) continue;
    const text =
      `the daemon reports the service as ${state}, ` +
      `but its resources are ${active ? 'active' : 'down'}`;
    report({rule: 'L4', node, service: service.name, text});
  }
}

/** A resource that was started as a standby, and is none after an edit, needs no new start. */
function hasAllUp(holdings: Holdings, {name, resources}: ServiceConfig): boolean {
  const own = resources.filter((one) => !one.standby && !one.disabled && !one.neutral);
  return own.length > 0 && own.every((one) => holdings.at(holdings.keyOf(name, one))?.up === true);
}

function checkOnce(views: Views, service: ServiceConfig, report: Report): void {
  noteJudged('L2');
  const running = [...views].filter(
    ([node, seen]) => instance(seen, service, node)?.state === 'STARTED',
  );
  if (running.length < 2) return;
  const text = `runs twice: ${running.map(([node]) => node).join(', ')}`;
  report({rule: 'L2', node: null, service: service.name, text});
}

function instance(
  seen: EngineView,
  service: Pick<ServiceConfig, 'name'>,
  node: NodeName,
): InstanceView | undefined {
  return seen.services
    .find((one) => one.name === service.name)
    ?.instances.find((one) => one.node === node);
}

function describe({state, epoch, owner}: InstanceView): string {
  return `${state} epoch ${epoch}${owner ? ' owner' : ''}`;
}
