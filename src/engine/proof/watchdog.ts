/**
 * Decides when the hardware watchdog is armed, fed and disarmed (docs/reference/rules.md).
 *
 * A service of class `data` may be taken over without fencing only if the old owner's watchdog must
 * have reset it. That is the proof P3, and `needsP3` is true for such a service. So the watchdog is
 * armed before the first start of such a service, is fed only while this node may run these
 * services, and is disarmed (released) only when all of them have stopped. If a service misses its
 * deadline for stopping, this node resets itself.
 *
 * The file also decides whether the daemon can exit without causing a reset. That matters for `ha
 * daemon stop --keep` (`engine.leaving` is `keeping`), which leaves the services running.
 */

import type {WatchdogReport} from '../../arbitration/watchdog.ts';
import {sharesMachine} from '../../config/times/guard.ts';
import {feedSlackMs, feedsPerTimeout} from '../../config/times/inequalities.ts';
import type {WatchdogConfig} from '../../config/types.ts';
import {formatDuration} from '../../base/common/duration.ts';
import type {Cause, ServiceState} from '../../base/common/words.ts';
import {hasReceivedStates} from '../../state/claims.ts';
import {cause, notice, record} from '../../state/emit.ts';
import type {WatchdogRuntime} from '../../state/own-leases.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {NodeLease} from '../../ownership/node-lease.ts';
import {markAllDirty, type Engine} from '../../state/state.ts';
import {isExcludedAsDead} from '../../ownership/quorum.ts';
import {needsP3, watchdogOf} from '../../ownership/watchdog-rule.ts';

/** The pause before the next attempt to open the watchdog device after a failure. */
const retryAfterMs = 10_000;

/** Returns the initial state, in which the watchdog is not armed. */
export function createWatchdog(): WatchdogRuntime {
  return {
    state: 'off',
    detail: '',
    timeoutMs: 0,
    proof: null,
    mayRelease: true,
    config: null,
    fedMs: null,
    nextFeedMs: Infinity,
    retryMs: 0,
    leaseEndsMs: Infinity,
    isLeft: false,
    withdrawnSequence: 0,
  };
}

/**
 * Returns the watchdog timeout to announce in our heartbeats, or 0 if the other nodes must not rely
 * on our watchdog.
 */
export function announcedWatchdogMs({watchdog, leaving}: Engine): number {
  if (leaving === 'keeping' || watchdog.withdrawnSequence > 0) return 0;
  return watchdog.state === 'armed' && watchdog.proof === 'P3' ? Math.ceil(watchdog.timeoutMs) : 0;
}

/**
 * Returns when the watchdog code must run next: to feed the watchdog, to retry opening it, or to
 * check that a service has stopped in time.
 */
export function watchdogDueMs({watchdog, nowMs}: Engine): number {
  // An overdue feed is waiting for the lease. It needs no timer, because only a new input can
  // restore the lease.
  const feedMs = watchdog.nextFeedMs > nowMs ? watchdog.nextFeedMs : Infinity;
  const dueMs = Math.min(feedMs, watchdog.leaseEndsMs);
  return watchdog.state === 'failed' ? Math.min(dueMs, watchdog.retryMs) : dueMs;
}

/**
 * Arms, feeds or disarms the watchdog. The engine calls this once per step, before the heartbeats
 * are sent.
 */
export function driveWatchdog(
  engine: Engine,
  reading: {readonly nodeLease: NodeLease},
  beat: boolean,
): void {
  const {watchdog, nowMs} = engine;
  const config = watchdogOf(engine);
  const resetsWithoutQuorum = engine.config.quorum?.policy === 'self-fence';
  if (config === null && watchdog.state === 'off' && !resetsWithoutQuorum) {
    // Clear any deadline that is left from before a reload, because it would stay due forever.
    watchdog.leaseEndsMs = Infinity;
    return;
  }
  // `isLeft` means that the previous daemon may have left the watchdog armed. This daemon must then
  // open the device, if only to disarm it.
  const isWanted = watchdog.isLeft || isWatchdogNeeded(engine);
  if (watchdog.state === 'off' || (watchdog.state === 'failed' && nowMs >= watchdog.retryMs)) {
    // Do not arm the watchdog during a shutdown: nothing would feed it after the daemon has exited.
    const mayArm = isWanted && engine.leaving === 'no' && mayOpenDevice(engine);
    if (config !== null && mayArm) arm(engine, config);
    else watchdog.state = 'off';
  }
  const isDue = nowMs >= Math.min(watchdog.nextFeedMs, watchdogDueMs(engine));
  if (beat || resetsWithoutQuorum || isDue) feedOrResetNode(engine, reading.nodeLease);
  // Disarm the watchdog once it is no longer needed, unless the device forbids that (nowayout).
  if (isWanted) watchdog.withdrawnSequence = 0;
  else if (watchdog.state === 'armed' && watchdog.mayRelease && prepareDisarming(engine)) {
    watchdog.state = 'releasing';
    watchdog.nextFeedMs = Infinity;
    engine.out.push({type: 'release-watchdog'});
  }
}

/**
 * True if this daemon is allowed to open the watchdog device. Opening the device restarts the
 * watchdog's timer, which can be dangerous: if the previous daemon was killed with the watchdog
 * armed, other nodes rely on this node being reset on time. So this daemon must first prove that
 * the services here are allowed to keep running, with a lease or with heartbeat acknowledgements
 * that it has obtained itself.
 */
function mayOpenDevice(engine: Engine): boolean {
  const proven = new NodeLease(engine, 'proven');
  return engine.services.every(
    (service) =>
      !needsP3(service) ||
      !mayRunAndBeTakenOver(engine, service) ||
      !proven.appliesTo(service) ||
      engine.nowMs < proven.mustBeStoppedMs(service),
  );
}

/**
 * True if the watchdog can be disarmed safely, because no other node relies on it to reset this
 * node.
 *
 * If services that need the watchdog are left running here, the other nodes must first be told not
 * to rely on it. This function then requests that heartbeat, and returns false until they have
 * acknowledged it.
 */
function prepareDisarming(engine: Engine): boolean {
  const {watchdog, leaving} = engine;
  const runs = engine.services.filter((service) => needsP3(service) && isLeftRunning(service));
  if (runs.length === 0) return true;
  if (leaving === 'keeping') return isKeepKnown(engine);
  // `withdrawnSequence` is the first heartbeat that no longer announces our watchdog.
  if (watchdog.withdrawnSequence === 0) {
    watchdog.withdrawnSequence = engine.sequence + 1;
    engine.announce = true;
  }
  return runs.every((service) => havePeersReceived(engine, service, watchdog.withdrawnSequence));
}

/** Handles a report from the daemon about the watchdog device. */
export function onWatchdog(engine: Engine, report: WatchdogReport): void {
  const {watchdog, nowMs} = engine;
  switch (report.state) {
    case 'fed':
      watchdog.fedMs = Math.max(watchdog.fedMs ?? 0, report.atMs);
      return;
    case 'armed':
      onArmed(engine, report);
      break;
    case 'counting':
      // The watchdog's timer may already be running, although this daemon has not armed it.
      watchdog.isLeft = watchdog.state === 'off';
      return;
    case 'released':
      // `released` reports that the device was closed. This also happens after the device has
      // turned out to be unusable. In that case the state must stay `failed`, and not become `off`.
      if (watchdog.state === 'failed') return;
      watchdog.state = 'off';
      watchdog.detail = 'disarmed: no service of class data runs here';
      logStateChange(engine, 'info', cause('watchdog-released', watchdog.detail));
      break;
    case 'failed': {
      // Decide whether this failure matters. `isLeft` means that the previous daemon may have left
      // the watchdog armed. If no service here needs the watchdog, that was our only reason to open
      // the device. The failure is then ignored: we take it to mean that another program has the
      // device open and feeds the watchdog.
      const failureMatters = !watchdog.isLeft || isWatchdogNeeded(engine);
      watchdog.isLeft = false;
      if (!failureMatters) {
        watchdog.state = 'off';
        return;
      }
      const isNewFault = watchdog.detail !== report.detail;
      watchdog.state = 'failed';
      watchdog.detail = report.detail;
      watchdog.nextFeedMs = Infinity;
      watchdog.retryMs = nowMs + retryAfterMs;
      if (isNewFault) logStateChange(engine, 'alarm', cause('watchdog-failed', report.detail));
    }
  }
  engine.announce = true;
  markAllDirty(engine);
}

/** Accepts a newly armed watchdog, or disarms it again if its timeout is dangerously short. */
function onArmed(engine: Engine, report: WatchdogReport & {readonly state: 'armed'}): void {
  const {watchdog, nowMs} = engine;
  const {stallMs} = engine.config.timing;
  const {timeoutMs, mayRelease} = report;
  if (mayRelease && feedSlackMs(timeoutMs) - (report.earlyMs ?? 0) < stallMs) {
    engine.out.push({type: 'release-watchdog'});
    const times =
      `the watchdog timeout of ${timeoutMs} ms is too short: this daemon might stall for ` +
      `up to ${stallMs} ms, and the node could then be reset by mistake`;
    onWatchdog(engine, {state: 'failed', detail: times});
    return;
  }
  watchdog.state = 'armed';
  watchdog.isLeft = false;
  watchdog.withdrawnSequence = 0;
  watchdog.detail = report.detail;
  watchdog.timeoutMs = timeoutMs;
  watchdog.proof = report.proof;
  watchdog.mayRelease = mayRelease;
  watchdog.fedMs = nowMs;
  watchdog.nextFeedMs = nowMs;
  logStateChange(engine, 'info', cause('watchdog-armed', armedMessage(report)));
}

/** Returns the log message for a newly armed watchdog. */
function armedMessage(report: WatchdogReport & {readonly state: 'armed'}): string {
  const nowayout = report.mayRelease ? '' : '; it can not be disarmed (nowayout)';
  const worth = report.proof === 'P3' ? 'enough' : 'not enough';
  return `armed, ${report.timeoutMs} ms, ${worth} for class data: ${report.detail}${nowayout}`;
}

/** Writes a change of the watchdog's state to the journal and the log. */
function logStateChange(engine: Engine, level: 'info' | 'alarm', why: Cause): void {
  const {state, timeoutMs, proof, detail} = engine.watchdog;
  const data = {watchdog: state, timeoutMs, proof, detail};
  record(engine, {kind: 'daemon', service: null, cause: why, data});
  notice(engine, level, null, why);
}

/** Asks the daemon to open the watchdog device. The result arrives in `onWatchdog`. */
function arm(engine: Engine, config: WatchdogConfig): void {
  engine.watchdog.state = 'arming';
  engine.watchdog.config = config;
  engine.out.push({type: 'arm-watchdog', config});
}

/**
 * Feeds the watchdog, or resets this node if a service has missed its deadline for stopping. The
 * request to feed carries a deadline (`untilMs`), which is checked again right before the
 * write to the device. Otherwise a delayed write would postpone a reset on which other nodes rely.
 */
function feedOrResetNode(engine: Engine, nodeLease: NodeLease): void {
  const {watchdog, nowMs} = engine;
  const proven = new NodeLease(engine, 'proven');
  let untilMs = nowMs + watchdog.timeoutMs;
  watchdog.leaseEndsMs = Infinity;
  for (const service of engine.services) {
    if (!nodeLease.appliesTo(service) || isExemptFromLease(service)) continue;
    // If other nodes rely on the watchdog to end this service, the watchdog may be fed only until
    // the service's lease expires.
    const peersRelyOnWatchdog = needsP3(service) && mayRunAndBeTakenOver(engine, service);
    if (!peersRelyOnWatchdog && !isActiveState(service.state)) continue;
    const endMs = nodeLease.mustBeStoppedMs(service);
    if (mustResetForNoQuorum(engine, service, nodeLease))
      return resetForLateStop(engine, service, nowMs);
    const resetsIfLate = isActiveState(service.state) && !willGuardEndInTime(engine, service);
    if (nowMs >= endMs && resetsIfLate) return resetForLateStop(engine, service, endMs);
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
  const isHeld = guard.deadlines.has(name) || guard.expiredDeadlines.has(name);
  return isHeld && !guard.unguarded.has(name) && !needsP3(service) && !sharesMachine(config);
}

/**
 * True if this node must now reset itself instead of stopping the service. This is the policy
 * `no_quorum = self-fence`: the reset happens at the time when the stop would otherwise begin.
 */
function mustResetForNoQuorum(
  {config, nowMs}: Engine,
  service: ServiceRuntime,
  nodeLease: NodeLease,
): boolean {
  if (config.quorum?.policy !== 'self-fence' || !isActiveState(service.state)) return false;
  return nowMs >= nodeLease.stopBeginsMs(service);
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

/** True if a service that needs the watchdog runs, may run, or is about to start. */
function isWatchdogNeeded(engine: Engine): boolean {
  if (engine.leaving === 'keeping' && isKeepKnown(engine)) return false;
  return engine.services.some(
    (service) =>
      needsP3(service) &&
      (service.state === 'START_READY' || mayRunAndBeTakenOver(engine, service)),
  );
}

/**
 * Returns true if the daemon must delay its exit because the watchdog cannot be disarmed yet. The
 * caller limits the delay with a timeout.
 */
export function watchdogDelaysExit(engine: Engine): boolean {
  const {state, mayRelease} = engine.watchdog;
  // Delay the exit until the watchdog device has been opened. Opening it arms the watchdog, and a
  // daemon that exited now could not disarm it.
  if (state === 'arming') return true;
  if (state !== 'armed' || !mayRelease) return false;
  const left = engine.services.filter((service) => needsP3(service) && isLeftRunning(service));
  if (engine.leaving === 'keeping') return left.length > 0 && !isKeepKnown(engine);
  return (
    left.length > 0 && left.every((one) => one.state === 'FROZEN_START' || isExemptFromLease(one))
  );
}

/**
 * Returns a suffix for the shutdown message that says what the watchdog will do if the daemon exits
 * now. Empty if it will do nothing.
 */
export function watchdogExitWarning(engine: Engine): string {
  const {state, mayRelease, timeoutMs} = engine.watchdog;
  if (state !== 'armed' || (mayRelease && !isWatchdogNeeded(engine))) return '';
  const why = mayRelease
    ? engine.leaving === 'keeping'
      ? 'stays armed and will reset this node, because not all other nodes have acknowledged ' +
        'that the services keep running here'
      : 'stays armed and will reset this node'
    : `can not be disarmed (nowayout) and will reset this node in ${formatDuration(timeoutMs)}`;
  return `; its watchdog ${why}`;
}

/**
 * Checks whether `ha daemon stop --keep` would leave the watchdog armed, which would reset this
 * node. Returns the reason, or null if the watchdog would be disarmed. It can only be disarmed
 * after every other node has acknowledged that the services keep running.
 */
export function watchdogKeepRisk(engine: Engine): string | null {
  const {state, mayRelease} = engine.watchdog;
  if (state !== 'armed' && state !== 'arming') return null;
  if (!mayRelease) return 'the watchdog can not be disarmed (nowayout)';
  if (!isWatchdogNeeded(engine)) return null;
  const outOfContact = [...engine.peers.values()].filter(
    (peer) => !needsNoKeepNotice(engine, peer) && !(isAlive(peer) && peer.proven),
  );
  if (outOfContact.length === 0) return null;
  const names = outOfContact.map(({name}) => name).join(', ');
  return `this node has no contact with ${names}`;
}

/** Returns true if resources of the service may be up, whether or not it is frozen. */
function isLeftRunning({state}: ServiceRuntime): boolean {
  return state === 'FROZEN_START' || isActiveState(state);
}

/** Returns true if the service runs under a freeze of this node that the other nodes know of. */
function isExemptFromLease(service: ServiceRuntime): boolean {
  return service.lease.isSpared && (service.state === 'STARTED' || service.state === 'UNKNOWN');
}

/**
 * Returns true if resources may be up in this state, not counting the frozen and unknown states.
 */
function isActiveState(state: ServiceState): boolean {
  return (
    state === 'STARTING' || state === 'STARTED' || state === 'STOPPING' || state === 'STOP_FAILED'
  );
}

/**
 * Returns true if the service may be running here while other nodes could still take it over. A
 * frozen service no longer counts once they know of the freeze.
 */
export function mayRunAndBeTakenOver(engine: Engine, service: ServiceRuntime): boolean {
  const {state} = service;
  if (state === 'FROZEN_START') return !isFreezeKnown(engine, service);
  if (isExemptFromLease(service)) return false;
  // A service in the state UNKNOWN counts as running only if a daemon has started it here since the
  // last boot.
  if (state === 'UNKNOWN') {
    return service.lastAction === 'started' && service.bootId === engine.bootId;
  }
  return isActiveState(state);
}

/**
 * True if the other nodes know that the service runs here and is frozen. They never take over such
 * a service.
 */
function isFreezeKnown(engine: Engine, service: ServiceRuntime): boolean {
  return havePeersReceived(engine, service, service.announcement.sequence);
}

/** True if all other nodes of the service have received our heartbeat number `sequence`. */
function havePeersReceived(engine: Engine, service: ServiceRuntime, sequence: number): boolean {
  const others = [...engine.peers.values()].filter(({name}) => service.config.nodes.includes(name));
  return others.every(
    (peer) => hasReceivedStates(engine, peer, sequence) || isExcludedAsDead(engine, peer),
  );
}

/**
 * For `ha daemon stop --keep`: true if every peer has shut down, or has acknowledged that our
 * services keep running without a daemon. The peers then do not take these services over.
 */
export function isKeepKnown(engine: Engine): boolean {
  const sequence = engine.keepSequence;
  return (
    sequence > 0 &&
    [...engine.peers.values()].every(
      (peer) => needsNoKeepNotice(engine, peer) || peer.ackSequence >= sequence,
    )
  );
}

/** Returns true if the peer need not be told that our services keep running without a daemon. */
function needsNoKeepNotice(engine: Engine, peer: PeerRuntime): boolean {
  return peer.left || isExcludedAsDead(engine, peer);
}
