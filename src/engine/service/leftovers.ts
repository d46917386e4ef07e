/**
 * Handles starts and stops that were still running when the previous daemon exited. The service is
 * not probed until such an action has ended, because its script could still change the result. If
 * the probe then finds only some resources up, the service is stopped. This rolls back an
 * interrupted start, or completes an interrupted stop.
 *
 * Two fields describe such an action, and either can be set without the other:
 * - `service.leftover` is about processes. It is set if the previous daemon has recorded a program
 *   that may still be running, which can also be a task. It blocks probes, and is cleared when
 *   those processes are gone.
 * - `service.interrupted` is about the service's state. It comes from the saved fact that a start
 *   or stop was under way, even if no process of it is found, and it remains until a probe shows
 *   what that action has left behind. Its `isCut` is true if this daemon has killed the action's
 *   scripts.
 */

import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {isPlainAddress, traitsOf} from '../../drivers/traits.ts';
import type {ServiceFacts} from '../../state/saved-state.ts';
import {isUnproven} from '../../failover/merge-probes.ts';
import type {ServiceProbe} from '../../failover/types.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {Cause} from '../../base/common/words.ts';
import {cause, notice, persistChanged, record} from '../../state/emit.ts';
import {sendEvent} from './machine.ts';
import {requestProbe} from './plans.ts';
import type {Engine} from '../../state/state.ts';
import type {LeftoverKind} from '../../state/ports.ts';
import type {LeftoverRuntime} from '../../state/running-plans.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Input} from '../../state/inputs.ts';

/**
 * Notes on each service of a new engine which action the previous daemon left running. The state of
 * these actions is `ending`, because this daemon is about to terminate them.
 */
export function enterLeftovers(
  engine: Engine,
  found: ReadonlyMap<ServiceName, LeftoverKind>,
): void {
  for (const [name, kind] of found) {
    const service = engine.byName.get(name);
    if (service !== undefined) service.leftover = {kind, state: 'ending', detail: ''};
  }
}

/**
 * How long a server may need to finish a request that it got just before the daemon exited, in ms.
 */
const settlesMs = 5_000;

/**
 * Returns the start or stop that was in progress when the daemon last exited. Its scripts may still
 * be running until `untilMs`, which normally allows for the timeouts of all resources. Returns null
 * if there was no such action, or if the machine has rebooted since.
 */
export function interruptedPlan(
  engine: Engine,
  service: ServiceConfig,
  facts: ServiceFacts,
): ServiceRuntime['interrupted'] {
  if (facts.underWay === null || facts.bootId !== engine.bootId) return null;
  // For a resource type with `endsWithDaemon`, the daemon itself drives each action and records
  // every program that it launches, so no unknown script of that resource can still be running. The
  // service's other resources still need their whole timeouts, except for plain addresses.
  const isDriven = (one: ResourceConfig): boolean => traitsOf(one).endsWithDaemon === true;
  const hasDriven = service.resources.some(isDriven);
  const awaited = service.resources.filter(
    (one) => !isDriven(one) && !(hasDriven && isPlainAddress(one)),
  );
  const limitMs = awaited.reduce(
    (sum, one) => sum + one.startMs + one.stopMs,
    hasDriven ? settlesMs : 0,
  );
  return {kind: facts.underWay, untilMs: engine.nowMs + limitMs, isCut: false};
}

/**
 * Handles the daemon's report on a leftover action. `input.state` is one of these:
 * - `ended`: the action was still running, and this daemon has killed it.
 * - `gone`: the action had finished by itself.
 * - `lingers`: the action could not be killed or checked, so it may still be running.
 */
export function onLeftover(engine: Engine, input: Input & {readonly type: 'leftover'}): void {
  const service = engine.byName.get(input.service);
  const known = service?.leftover ?? null;
  if (service === undefined || known === null) return;
  if (input.state === 'lingers') {
    noteLingering(engine, service, {...known, state: 'lingers', detail: input.detail});
    return;
  }
  service.leftover = null;
  const {kind} = known;
  // The kind `run` is a task, which does not change the state of its service.
  if (service.interrupted !== null && kind !== 'run') {
    const isCut = input.state === 'ended';
    service.interrupted = {kind, untilMs: engine.nowMs, isCut};
  }
  const how =
    input.state === 'ended' ? 'was still running and was terminated' : 'has finished by itself';
  warn(engine, service, {level: 'warning', what: `a ${kind} action of the previous daemon ${how}`});
  persistChanged(engine, service);
  requestProbe(engine, service);
}

/** Records that a leftover action cannot be terminated, and raises an alarm if that is new. */
function noteLingering(engine: Engine, service: ServiceRuntime, now: LeftoverRuntime): void {
  const isNews = service.leftover?.detail !== now.detail;
  service.leftover = now;
  if (!isNews) return;
  const why = warn(engine, service, {level: 'alarm', what: lingeringText(service, now)});
  // If the previous daemon recorded a failed stop, the service must go from UNKNOWN to STOP_FAILED.
  // The state machine makes that transition when it gets the first probe result. But no probe runs
  // while the previous daemon's script may still be running. So send a made-up result, `unknown`.
  if (service.state === 'UNKNOWN' && service.failed === 'stop') {
    sendEvent(engine, service, {type: 'probe.done', probed: 'unknown', cause: why});
  }
}

/** Returns the operator's message about a leftover action that cannot be terminated. */
function lingeringText(service: ServiceRuntime, {kind, detail}: LeftoverRuntime): string {
  const command = `ha clear ${service.config.name} --confirm-stopped`;
  return (
    `a ${kind} action of the previous daemon may still be running (${detail}); when that ` +
    `action has ended, run: ${command}`
  );
}

/** Logs a message about a leftover action and writes it to the journal. Returns it as a cause. */
function warn(
  engine: Engine,
  service: ServiceRuntime,
  news: {readonly level: 'warning' | 'alarm'; readonly what: string},
): Cause {
  const why = cause('left-running', news.what);
  notice(engine, news.level, service, why);
  const {name} = service.config;
  record(engine, {kind: 'alarm', service: name, cause: why, data: {state: service.state}});
  return why;
}

/**
 * Returns why the service is not probed yet: an action of the previous daemon may still run. Null
 * if there is no such action.
 */
export function whyLeftoverBlocksProbe(service: ServiceRuntime): Cause | null {
  const {leftover} = service;
  if (leftover === null) return null;
  const text =
    leftover.state === 'lingers'
      ? lingeringText(service, leftover)
      : `a ${leftover.kind} action of the previous daemon may still be running, ` +
        'and is being terminated';
  return cause('left-running', text);
}

/** Returns true if `probe` shows that the service must be stopped after an interrupted action. */
export function mustTakeDown(
  {kind, isCut}: NonNullable<ServiceRuntime['interrupted']>,
  probe: ServiceProbe,
): boolean {
  // Some of the resources are up, and others are down.
  if (probe.partial) return true;
  // The action was a stop, and nothing proves that the program has ended.
  if (kind === 'stop' && isUnproven(probe)) return true;
  if (!isCut) return false;
  // This daemon has killed the action's scripts. So stop the service if it cannot be probed, or if
  // the action was a stop and all resources are still up.
  return !probe.verifiable || (kind === 'stop' && probe.state === 'up');
}
