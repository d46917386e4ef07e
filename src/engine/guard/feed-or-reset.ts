/**
 * Feeds the hardware watchdog while this node may run its services, and resets the node if a
 * service is still active when it should have stopped (docs/reference/rules.md).
 *
 * For a service of class `data`, an expired lease alone does not permit a takeover. Another node
 * may take it over once our lease has expired and our watchdog must have fired. The code calls that
 * proof P3, and `needsP3` is true for such a service.
 *
 * The two jobs use two views of the lease, which differ only while a new daemon has not obtained a
 * lease yet. The `presumed` view assumes that the daemon obtained one when it started. It decides
 * on a reset, so that a restart of the daemon does not cause one. The `proven` view counts only
 * what the daemon has really obtained. It limits the feeding, because the other nodes do not wait
 * for a lease that is merely presumed.
 *
 * `feedOrResetNode` examines each service that depends on the lease:
 * 1. With `no_quorum = self-fence`, it resets the node when the stop of an active service is due.
 * 2. If the service is still active at the end of the lease, it resets the node. The exception is a
 *    service that the guard, the separate process that enforces the lease, will end in time.
 * 3. If other nodes rely on the watchdog for this service, it allows feeding only until the end of
 *    the `proven` lease.
 *
 * Finally it feeds the watchdog, if a feed is due and still allowed.
 *
 * For example, node1 loses its lease and the stop of `db` hangs. node1 resets itself at the end of
 * the lease. If its daemon hangs too, the unfed watchdog resets it before node2 starts `db`.
 */

import {sharesMachine} from '../../config/times/guard.ts';
import {feedsPerTimeout} from '../../config/times/inequalities.ts';
import type {WatchdogConfig} from '../../config/types.ts';
import type {Cause} from '../../base/common/words.ts';
import {cause, record} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {NodeLease} from '../../ownership/node-lease.ts';
import type {Engine} from '../../state/state.ts';
import {needsP3, watchdogOf} from '../../ownership/watchdog-rule.ts';
import {runsUnderKnownNodeFreeze, isActiveState, mayRunAndBeTakenOver} from './takeover-risk.ts';

/**
 * Feeds the watchdog, or resets this node if a service has missed its deadline for stopping. The
 * request to feed carries a deadline (`untilMs`), which is checked again right before the
 * write to the device. Otherwise a delayed write would postpone a reset on which other nodes rely.
 */
export function feedOrResetNode(engine: Engine, presumed: NodeLease): void {
  const {watchdog, nowMs} = engine;
  const proven = new NodeLease(engine, 'proven');
  let untilMs = nowMs + watchdog.timeoutMs;
  watchdog.leaseEndsMs = Infinity;
  for (const service of engine.services) {
    if (!presumed.appliesTo(service) || runsUnderKnownNodeFreeze(service)) continue;
    // If other nodes rely on the watchdog to end this service, the watchdog may be fed only until
    // the service's lease expires.
    const peersRelyOnWatchdog = needsP3(service) && mayRunAndBeTakenOver(engine, service);
    if (!peersRelyOnWatchdog && !isActiveState(service.state)) continue;
    const endMs = presumed.mustBeStoppedMs(service);
    if (mustResetForNoQuorum(engine, service, presumed))
      return resetForLateStop(engine, service, nowMs);
    const resetsIfLate = isActiveState(service.state) && !willGuardEndInTime(engine, service);
    if (nowMs >= endMs && resetsIfLate) return resetForLateStop(engine, service, endMs);
    // Remember the earliest time at which a reset may be due.
    if (resetsIfLate) watchdog.leaseEndsMs = Math.min(watchdog.leaseEndsMs, endMs);
    if (peersRelyOnWatchdog) untilMs = Math.min(untilMs, proven.mustBeStoppedMs(service));
  }
  if (watchdog.state !== 'armed' || nowMs < watchdog.nextFeedMs || nowMs >= untilMs) return;
  watchdog.nextFeedMs = nowMs + watchdog.timeoutMs / feedsPerTimeout;
  engine.out.push({type: 'feed-watchdog', untilMs});
}

/**
 * Returns true if the guard, the process that enforces the lease, will end the service in time, so
 * that no reset is needed. That is never enough for a service that needs the proof P3.
 */
function willGuardEndInTime({guard, config}: Engine, service: ServiceRuntime): boolean {
  const {name} = service.config;
  const hasDeadline = guard.deadlines.has(name) || guard.expiredDeadlines.has(name);
  // An `unguarded` service is one that the guard cannot end completely. If all nodes share one
  // machine, as in a demo, the guard promises no more than the normal stop.
  return hasDeadline && !guard.unguarded.has(name) && !needsP3(service) && !sharesMachine(config);
}

/**
 * True if this node must now reset itself instead of stopping the service. This is the policy
 * `no_quorum = self-fence`: the reset happens at the time when the stop would otherwise begin.
 */
function mustResetForNoQuorum(
  {config, nowMs}: Engine,
  service: ServiceRuntime,
  presumed: NodeLease,
): boolean {
  if (config.quorum?.policy !== 'self-fence' || !isActiveState(service.state)) return false;
  return nowMs >= presumed.stopBeginsMs(service);
}

/** Resets this node because `service` should have stopped at `endMs`. */
function resetForLateStop(engine: Engine, service: ServiceRuntime, endMs: number): void {
  const overMs = Math.round(engine.nowMs - endMs);
  const why = cause(
    'self-fenced',
    `${service.config.name} is still ${service.state}, but this node should have stopped it ` +
      `${overMs} ms ago`,
  );
  const method = (engine.watchdog.config ?? watchdogOf(engine))?.selfFence ?? 'watchdog';
  resetThisNode(engine, service, {why, method, data: {overMs}});
}

/** Resets this node. From now on it sends no heartbeats and does not feed the watchdog. */
export function resetThisNode(
  engine: Engine,
  service: ServiceRuntime,
  end: {
    readonly why: Cause;
    readonly method: WatchdogConfig['selfFence'];
    readonly data: Readonly<Record<string, unknown>>;
  },
): void {
  const {why, method, data} = end;
  engine.selfFenceCause = why;
  engine.watchdog.nextFeedMs = Infinity;
  // Reset first and write the journal record afterwards, so that a failing disk cannot prevent the
  // reset.
  engine.out.push({type: 'self-fence', cause: why, method});
  record(engine, {
    kind: 'daemon',
    service: service.config.name,
    cause: why,
    data: {method, ...data},
  });
}
