/**
 * Computes the alarm for a service that should run but is not seen running.
 *
 * A service is also down during every normal takeover, which must not cause an alarm. `downAlarm`
 * therefore takes these steps at each heartbeat:
 * 1. It checks whether the service is *missing*: it is expected to run, and no reachable node may
 *    be running it.
 * 2. It waits until that has lasted for `downAlarmDeadTimes` dead times. The wait begins again
 *    while a service that this one needs is being started, and continues while this one is being
 *    started.
 * 3. It returns NOT_KNOWN if an unreachable node may be running the service (an *unheard runner*),
 *    and otherwise DOWN. The code calls these two alarms *absences*.
 *
 * For example, node1 runs `db` and becomes unreachable, and node2 cannot fence it. After six dead
 * times node2 raises NOT_KNOWN, with the reason why it does not start `db`.
 *
 * The *dead time* is the time without heartbeats after which a node counts as unreachable.
 */

import {alarmOf, type Alarm} from '../../base/common/problem-codes.ts';
import {activeStates, type Cause, type ServiceState} from '../../base/common/words.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import {needsOf} from '../placement/relations.ts';
import {directivesAbout} from '../../state/directive-record.ts';
import {absences} from '../../base/common/outage.ts';
import {mayHaveReturned, unheardRunners} from './unheard.ts';

/**
 * The alarm DOWN is raised after this many dead times, when no takeover can still be in progress.
 * It is needed because many causes of an outage, such as a frozen node, raise no other alarm.
 */
const downAlarmDeadTimes = 6;

/**
 * Returns the alarm if the service should run but is down. Must be called at every heartbeat,
 * because it also keeps track of how long the service has been down.
 */
export function downAlarm(engine: Engine, service: ServiceRuntime): Alarm | null {
  if (!isMissing(engine, service)) {
    service.downSinceMs = null;
    return null;
  }
  service.downSinceMs ??= engine.nowMs;
  // Do not raise a new alarm while the service, or one that it needs, is being started. An alarm
  // that already exists continues.
  if (!absences.some((code) => engine.alarms.has(downKey(service, code)))) {
    if (dependenciesOf(engine, service).some((one) => isBeingStarted(engine, one)))
      service.downSinceMs = engine.nowMs;
    const isOld =
      engine.nowMs - service.downSinceMs >= downAlarmDeadTimes * engine.config.timing.deadMs;
    if (!isOld || isBeingStarted(engine, service)) return null;
  }
  const {name} = service.config;
  const {detail} = whyDown(service);
  const text = `${name} is not running on any reachable node: ${detail}`;
  return {...alarmOf(absenceCodeOf(engine, service), text, [`ha explain ${name}`]), service: name};
}

/** Returns true if the service should be running, but no reachable node may be running it. */
export function isMissing(engine: Engine, service: ServiceRuntime): boolean {
  if (
    mayBeRunning(service.state) ||
    !isExpectedToRun(engine, service) ||
    isStateOnSomePeer(engine, service, mayBeRunning)
  )
    return false;
  // A service is not missing during its node's announced maintenance, because it keeps running
  // there without a daemon.
  const keepers = unheardRunners(engine, service).filter(
    (peer) => !mayHaveReturned(engine, service, peer),
  );
  return !keepers.some(({keepingUntilMs}) => engine.nowMs < (keepingUntilMs ?? -Infinity));
}

/**
 * True if the service is expected to run, so that an outage deserves an alarm. False if an operator
 * has stopped or frozen the service, or has yet to start it.
 */
function isExpectedToRun({standing}: Engine, {freeze, config, epoch}: ServiceRuntime): boolean {
  // `flex.target` is the wanted number of instances of a service that runs on several nodes.
  if (config.flex?.target === 0 || config.removed === true) return false;
  if (freeze !== null) return false;
  // With `orchestrate = ha`, the cluster starts the service by itself. Any other service must have
  // been started before (its epoch counts the starts), and no directive may exist for it.
  if (config.orchestrate === 'ha') return true;
  return epoch > 0 && directivesAbout(standing.record, config.name).length === 0;
}

/**
 * True if a node in this state prevents the DOWN alarm, because the service is or could be running
 * there. That includes uncertain states such as UNKNOWN, which have their own alarms. It does not
 * include STARTING.
 */
function mayBeRunning(state: ServiceState): boolean {
  return state !== 'STARTING' && (activeStates.includes(state) || state === 'UNKNOWN');
}

/**
 * Returns true if the service is being started on some node. That includes the wait before a
 * promotion, during which an instance may first have to be started as a standby.
 */
function isBeingStarted(engine: Engine, service: ServiceRuntime): boolean {
  const {state, ready, waiting} = service;
  if (ready.election !== undefined && waiting?.reason === 'waiting-for-probe') return true;
  return isStarting(state) || isStateOnSomePeer(engine, service, isStarting);
}

const isStarting = (state: ServiceState): boolean => state === 'STARTING';

/**
 * Returns the services that this one needs, directly or indirectly, through `parents` or
 * `hard_affinity`.
 */
function dependenciesOf({byName}: Engine, service: ServiceRuntime): readonly ServiceRuntime[] {
  const all = new Set([service]);
  for (const {config} of all) {
    for (const one of needsOf(config).flatMap((name) => byName.get(name) ?? [])) all.add(one);
  }
  return [...all].slice(1);
}

/** Returns true if some reachable peer reports a state of the service that satisfies `matches`. */
function isStateOnSomePeer(
  {peers}: Engine,
  service: ServiceRuntime,
  matches: (state: ServiceState) => boolean,
): boolean {
  return service.config.nodes.some((node) => {
    const peer = peers.get(node);
    return (
      peer !== undefined && isAlive(peer) && matches(reportOf(service, peer)?.state ?? 'UNKNOWN')
    );
  });
}

/** Returns NOT_KNOWN if an unreachable node may be running the service, and otherwise DOWN. */
export function absenceCodeOf(engine: Engine, service: ServiceRuntime): (typeof absences)[number] {
  return unheardRunners(engine, service).length > 0 ? 'NOT_KNOWN' : 'DOWN';
}

export const downKey = ({config}: ServiceRuntime, code: string): string => `${code}/${config.name}`;

/** Returns why the service does not start. */
export function whyDown(service: ServiceRuntime): Cause {
  return service.waiting ?? service.cause;
}
