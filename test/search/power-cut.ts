/**
 * Rule L14: if the status has said "takeover possible" for a full round of checks, a power cut of
 * the active node ends with the service running. A trial plays the first actions of a schedule,
 * repairs nothing, waits for that round, and cuts the power.
 */

import {view} from '../../src/engine/index.ts';
import type {ServiceConfig} from '../../src/config/types.ts';
import {Chance} from '../../src/base/common/chance.ts';
import type {NodeName} from '../../src/base/common/ids.ts';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {headline} from '../../src/operator/status/headline.ts';
import {unguarded} from '../../src/operator/status/unguarded.ts';
import type {Violation} from '../../src/tools/sim/checks/index.ts';
import {guarded} from '../../src/tools/sim/explore.ts';
import type {Schedule, TimedAction} from '../../src/tools/sim/schedule.ts';
import {World} from '../../src/tools/sim/world.ts';

/** Longer than the longest default interval of a check, which is that of a fence device. */
const roundMs = 330_000;
const lookMs = 10_000;
/** Allows for the starts themselves, and for services that wait for each other. */
const startsMs = 120_000;

export interface Trial {
  /** False if no takeover was promised, so that there was nothing to try. */
  readonly isTried: boolean;
  readonly violation: Violation | null;
  /** What was played, with the power cut. */
  readonly schedule: Schedule;
}

/**
 * Leaves out the faults that no check can see before the power goes (docs/reference/readiness.md):
 * a script that fails when it is run, a check that is wrong, and a fence device that depends on its
 * node or answers only sometimes.
 */
function isVisible({action}: TimedAction): boolean {
  if (action.verb === 'script') return action.mode === 'ok' || action.mode === 'refuse';
  if (action.verb === 'bmc') return !['fed', 'slow'].includes(action.mode);
  if (action.verb === 'probe-answers') return action.mode !== 'down';
  return action.verb !== 'repair-all';
}

export function tryPowerCut(whole: Schedule): Trial {
  const {shape, seed} = whole;
  const chance = new Chance(seed);
  const faults = whole.actions.filter(isVisible);
  const actions = faults.slice(0, chance.between(Math.min(faults.length, 3), faults.length));
  const world = new World({shape, seed, noise: true, observers: () => []});
  let isTried = false;
  let broken: Violation | null = null;
  const thrown = guarded(world, () => {
    for (const {atMs, action} of actions) {
      world.runUntil(atMs);
      world.apply(action);
    }
    const promised = promisesOfRound(world);
    if (promised.length === 0) return;
    const {node} = chance.pick(promised);
    const cut: TimedAction = {atMs: world.clock.nowMs(), action: {verb: 'crash', node}};
    actions.push(cut);
    world.apply(cut.action);
    isTried = true;
    broken = awaitTakeovers(
      world,
      promised.filter((one) => one.node === node),
    );
  });
  const endMs = world.clock.nowMs();
  return {
    isTried,
    violation: thrown ?? broken,
    schedule: {...whole, actions, quietFromMs: endMs, endMs},
  };
}

interface Promised {
  readonly service: ServiceConfig;
  /** The active node. */
  readonly node: NodeName;
  readonly worstMs: number;
}

/** What every daemon that hears the active node has promised at each look of a round. */
function promisesOfRound(world: World): readonly Promised[] {
  const look = (): readonly Promised[] => {
    world.runUntil(world.clock.nowMs() + lookMs);
    return promisesNow(world);
  };
  let kept = look();
  for (let passedMs = 0; passedMs < roundMs && kept.length > 0; passedMs += lookMs) {
    const before = new Set(kept.map(({service, node}) => `${service.name} ${node}`));
    kept = look().filter(({service, node}) => before.has(`${service.name} ${node}`));
  }
  return kept;
}

/** What the active nodes promise about their own services. */
function promisesNow(world: World): readonly Promised[] {
  return world.nodes.flatMap((node) => {
    const daemon = world.daemon(node);
    if (daemon === null || daemon.paused) return [];
    const seen = view(daemon.engine, daemon.nowMs()) as DaemonView;
    if (!headline(seen, null).text.includes('takeover possible')) return [];
    const excepted = [...unguarded(seen).names, ...(seen.takeover.except ?? [])];
    return seen.services
      .filter(({owner, frozen, orchestrate}) => owner === node && !frozen && orchestrate === 'ha')
      .filter(
        ({name, nodes, drpnodes = []}) =>
          !excepted.includes(name) &&
          !drpnodes.includes(node) &&
          nodes.length - drpnodes.length > 1,
      )
      .map(({name}) => ({
        service: daemon.engine.byName.get(name)!.config,
        node,
        worstMs: seen.takeover.worstMs ?? 0,
      }));
  });
}

function awaitTakeovers(world: World, promised: readonly Promised[]): Violation | null {
  const {dampingMs} = world.config.timing;
  const endMs = world.clock.nowMs() + promised[0]!.worstMs + dampingMs + startsMs;
  let down = promised;
  while (down.length > 0 && world.clock.nowMs() < endMs) {
    world.runUntil(world.clock.nowMs() + 1_000);
    down = down.filter(({service}) => !world.nodes.some((node) => runs(world, node, service)));
  }
  const [first] = down;
  if (first === undefined) return null;
  const {name, nodes} = first.service;
  const waits = nodes.flatMap((node) => {
    const own = world.daemon(node)?.engine.byName.get(name);
    return own === undefined ? [] : [`${node} ${own.state}: ${own.waiting?.detail ?? '-'}`];
  });
  const text = `the status promised a takeover, but the service runs nowhere: ${waits.join('; ')}`;
  return {rule: 'L14', atMs: world.clock.nowMs(), node: first.node, service: name, text};
}

function runs(world: World, node: NodeName, {name}: ServiceConfig): boolean {
  const isStarted = world.daemon(node)?.engine.byName.get(name)?.state === 'STARTED';
  return isStarted && world.machine(node).isActive(name);
}
