/**
 * Implements `--dry-run`, by running the command on a copy of this engine and reporting what it
 * would do. In this simulation every action succeeds, and the other nodes answer at once.
 *
 * The engine does no I/O itself. It emits *effects*, such as a request to probe a service's
 * resources, or to run a *plan* (the steps of a start or stop). The simulation answers each effect
 * with a successful result, until the engine emits no more.
 */

import type {ResourceConfig} from '../config/types.ts';
import {mergeProbes} from '../failover/merge-probes.ts';
import type {ActionPlan, ResourceProbe} from '../failover/types.ts';
import type {NodeName, ServiceName} from '../base/common/ids.ts';
import {onCommand} from './commands/commands.ts';
import {continueMoves} from './service/companions.ts';
import {markForChanges, markForCommand, markNamed, takeEffects} from './turn/affected.ts';
import {haveNodeFactsChanged} from './turn/node-facts.ts';
import {copyEngine} from './copy-engine.ts';
import {TurnEvidence} from '../ownership/evidence.ts';
import {chooseTarget} from './service/hand-over.ts';
import {servicesMax} from '../base/common/limits.ts';
import {guardKeepRisk} from './guard/guard-at-exit.ts';
import {watchdogKeepRisk} from './guard/watchdog-at-exit.ts';
import {confirmProbes} from './service/probe-freshness.ts';
import {sendEvent} from './service/machine.ts';
import {reviewService} from './turn/decide-service.ts';
import {onPlanResult} from './turn/plan-results.ts';
import {onProbeResult} from './turn/probes.ts';
import {isUpState} from './placement/relations.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {markDirty, type Engine} from '../state/state.ts';
import type {Answer, Command, CommandSender} from '../state/commands.ts';
import type {Effect} from '../state/effects.ts';
import {activeStates, type ServiceState} from '../base/common/words.ts';

/** The result of a dry run. */
export interface Rehearsal {
  /** The response that the command would get. Null if this depends on other nodes. */
  readonly answer: Answer | null;
  /** The actions that would run on this node, in this order. */
  readonly plans: readonly ActionPlan[];
  /** The node to which each service would move. */
  readonly moves: ReadonlyMap<ServiceName, NodeName>;
  /** The services that run here and would continue to run. */
  readonly stays: ReadonlyMap<ServiceName, ServiceState>;
  /**
   * For each service that this node's shutdown would stop: the node that could take it over, or the
   * reason why no node can.
   */
  readonly successors: ReadonlyMap<ServiceName, NodeName | {readonly refusal: string}>;
  /** One message for each service that a drain leaves on this node, with the reason. */
  readonly staying: readonly string[];
  /** Why the services would not survive `ha daemon stop --keep`, or null if they would. */
  readonly keepRisk: string | null;
}

/**
 * The command to simulate. `handedBy` is the node that would hand the services `handed` over, if
 * any.
 */
export interface RehearsedCommand {
  readonly command: Command;
  /**
   * The services that another node would hand over to this one, in the order in which they are
   * started.
   */
  readonly handed: readonly ServiceName[];
  readonly handedBy: NodeName | null;
}

/**
 * The ids of the simulated command and of the auxiliary commands that prepare for it. They are
 * negative, so they cannot collide with a real command.
 */
const id = -1;
const auxiliaryId = -2;
const actor = 'a dry run';
/** The maximum number of simulation rounds. No command needs that many. */
const roundsMax = 3_000;

/** Simulates a command, and returns what it would do. The real engine is not changed. */
export function rehearse(engine: Engine, command: RehearsedCommand): Rehearsal {
  const copy = copyEngine(engine);
  copy.isDryRun = true;
  // The simulated command must not carry out the moves that the real engine is preparing.
  copy.preparing = [];
  // `seen` holds the simulated states of each service's resources.
  const seen = new Map(copy.services.map((service) => [service.config.name, lastSeen(service)]));
  // First finish the probes that were running before the dry run. Their effects must not be
  // reported as effects of the command.
  for (const {probes, config} of copy.services) {
    if (probes.isRunning) simulateSuccess(copy, {type: 'probe', service: config.name}, seen);
  }
  runUntilIdle(copy, seen);
  // If services would be handed over to this node, start all but the last, which the command itself
  // starts.
  simulateHandOver(copy, command);
  for (const service of command.handed.slice(0, -1)) {
    giveCommand(copy, {verb: 'start', service}, {id: auxiliaryId, actor});
    runUntilIdle(copy, seen);
  }
  const unfreezeEffects = liftFreeze(copy, command.command) ? runUntilIdle(copy, seen) : [];
  giveCommand(copy, forThisNode(command.command), {id, actor});
  const effects = [...unfreezeEffects, ...runUntilIdle(copy, seen)];
  const plans = effects.flatMap((effect) => (effect.type === 'run-plan' ? [effect.plan] : []));
  const isLeaving = command.command.verb === 'shutdown';
  const reply = effects.find((effect) => effect.type === 'reply' && effect.id === id);
  // `handTo` is the position of the switchover's target in `nodes`, counted from 1, or 0 if there
  // is none.
  const moves = copy.services
    .filter(({handTo}) => handTo !== 0)
    .map(({config, handTo}) => [config.name, config.nodes[handTo - 1]!] as const);
  const stays = copy.services
    .filter(({state}) => activeStates.includes(state))
    .map(({config, state}) => [config.name, state] as const);
  return {
    answer: reply?.type === 'reply' ? reply.answer : null,
    plans,
    moves: new Map(moves),
    stays: new Map(stays),
    successors: new Map(
      (isLeaving ? plans : []).map(({service}) => [service, successorOf(engine, service)]),
    ),
    staying: copy.drains.find((drain) => drain.id === id)?.staying ?? [],
    keepRisk: watchdogKeepRisk(engine) ?? guardKeepRisk(engine),
  };
}

/** Handles a command as a step would. */
function giveCommand(copy: Engine, command: Command, sender: CommandSender): void {
  onCommand(copy, command, sender);
  markForCommand(copy, command);
}

/** Returns the node that could take the service over from this one, or the reason why none can. */
function successorOf(engine: Engine, name: ServiceName): NodeName | {readonly refusal: string} {
  const service = engine.byName.get(name)!;
  const target = chooseTarget(engine, service, null, 'not-ready');
  return typeof target === 'number' ? service.config.nodes[target]! : {refusal: target.text};
}

/**
 * Turns a stop on all nodes into a local stop. The effect on this node is the same, and a local
 * stop does not have to wait for the other nodes.
 */
function forThisNode(command: Command): Command {
  if (command.verb !== 'freeze-stop') return command;
  const {on: _, ...here} = command;
  return here;
}

/**
 * Unfreezes the service before a start, as the real `ha start` does. Returns true if it was frozen.
 */
function liftFreeze(copy: Engine, command: Command): boolean {
  if (command.verb !== 'start') return false;
  const {service} = command;
  if ((copy.byName.get(service)?.freeze ?? null) === null) return false;
  giveCommand(
    copy,
    {verb: 'unfreeze', scope: {kind: 'service', service}},
    {id: auxiliaryId, actor},
  );
  return true;
}

/** Simulates that the other node has stopped the services and handed them over to this node. */
function simulateHandOver(copy: Engine, {handed, handedBy}: RehearsedCommand): void {
  const peer = handedBy === null ? undefined : copy.peers.get(handedBy);
  if (peer === undefined) return;
  for (const name of handed) {
    const service = copy.byName.get(name);
    const report = peer.reports.get(name);
    if (service === undefined || report === undefined) continue;
    const handTo = service.config.nodes.indexOf(copy.node) + 1;
    peer.reports.set(name, {...report, state: 'STOPPED', handTo});
  }
}

/**
 * Returns the states of a service's resources, as far as they are known without a new probe.
 * Normally these are the last probe results. If the service has finished a start since that probe,
 * the resources are assumed to be up. If it has finished a stop, they are assumed to be down.
 */
function lastSeen(service: ServiceRuntime): readonly ResourceProbe[] {
  const {probe, probeAtMs, sinceMs, state, config} = service;
  if (state === 'UNKNOWN') return probe?.resources ?? [];
  const found = probe?.resources ?? config.resources.map(unseen);
  if ((probeAtMs ?? 0) >= sinceMs) return found;
  if (isUpState(state)) return found.map((one) => withState(one, 'up'));
  return activeStates.includes(state) ? found : found.map((one) => withState(one, 'down'));
}

/** The result that is assumed for a resource that was never probed. */
function unseen({rid, neutral}: ResourceConfig): ResourceProbe {
  const base = {rid, state: 'down', verifiable: true, detail: ''} as const;
  return neutral ? {...base, neutral} : base;
}

/**
 * Returns a resource's probe result with its state replaced by `state`. If the resource has no up
 * or down state, or cannot be probed, the result is returned unchanged.
 */
function withState(probe: ResourceProbe, state: 'up' | 'down'): ResourceProbe {
  const hasUpOrDownState = probe.verifiable && probe.neutral !== true && probe.state !== 'n/a';
  return hasUpOrDownState ? {rid: probe.rid, state, verifiable: true, detail: ''} : probe;
}

/** Runs the copied engine until it has nothing left to do, and returns all its effects. */
function runUntilIdle(
  copy: Engine,
  seen: Map<ServiceName, readonly ResourceProbe[]>,
): readonly Effect[] {
  const effects = [...takeEffects(copy)];
  let next = 0;
  for (let round = 0; round < roundsMax; round += 1) {
    markForChanges(copy);
    assumeHeard(copy);
    // The assumptions must not wake services that the command does not concern.
    haveNodeFactsChanged(copy);
    settle(copy);
    effects.push(...takeEffects(copy));
    const waiting = effects.slice(next);
    next = effects.length;
    if (waiting.length === 0) break;
    for (const effect of waiting) simulateSuccess(copy, effect, seen);
  }
  return effects;
}

/**
 * Runs the decision logic for every service that is marked dirty. A decision can mark further
 * services, so this repeats until none is left.
 */
function settle(copy: Engine): void {
  for (let turn = 0; turn < servicesMax && copy.dirty.length > 0; turn += 1) {
    const reading = new TurnEvidence(copy);
    for (const service of copy.dirty.splice(0)) {
      service.dirty = false;
      reviewService(copy, service, reading);
      for (const {service: of, event} of copy.internal.splice(0)) sendEvent(copy, of, event);
    }
    continueMoves(copy);
    markForChanges(copy);
  }
}

/**
 * Simulates that every reachable node has received our heartbeats, and has probed its services if
 * it was asked to. The watchdog is also assumed to be armed, so that no start waits for it.
 */
function assumeHeard(copy: Engine): void {
  if (copy.watchdog.state === 'off' || copy.watchdog.state === 'arming') {
    copy.watchdog.state = 'armed';
  }
  for (const peer of copy.peers.values()) {
    peer.ackSequence = Number.MAX_SAFE_INTEGER;
    peer.lacksReports = false;
  }
  for (const service of copy.services) {
    if (service.reprobe.request.isOpen && !service.probes.isRunning) {
      confirmProbes(copy, service);
      markDirty(copy, service);
    }
    // START_READY waits until the peers have acknowledged the heartbeat that announces the start.
    // Pretend that it was heartbeat number 1, which the `ackSequence` above covers.
    if (service.state !== 'START_READY') continue;
    service.announcement.noteSent(1);
    markDirty(copy, service);
  }
}

/**
 * Simulates the successful completion of an action or a probe. `seen` holds the simulated states of
 * each service's resources.
 */
function simulateSuccess(
  copy: Engine,
  effect: Effect,
  seen: Map<ServiceName, readonly ResourceProbe[]>,
): void {
  if (effect.type === 'run-plan') {
    const {plan} = effect;
    const done = new Set(plan.steps.map(({rid}) => rid));
    const state = plan.kind === 'start' ? 'up' : 'down';
    const found = seen.get(plan.service) ?? [];
    seen.set(
      plan.service,
      found.map((one) => (done.has(one.rid) ? withState(one, state) : one)),
    );
    const outcome = {kind: 'done', clean: true, detail: '', durationMs: 0} as const;
    onPlanResult(copy, {plan: plan.id, service: plan.service, outcome});
    markNamed(copy, plan.service);
  }
  if (effect.type === 'probe') {
    const service = copy.byName.get(effect.service)!;
    const probe = mergeProbes(seen.get(effect.service) ?? [], service.config.resources);
    if (probe.resources.length === 0) return;
    onProbeResult(copy, {service: effect.service, probe});
    markDirty(copy, service);
  }
}
