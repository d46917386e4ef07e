/**
 * Decides when the hardware watchdog is armed and disarmed (docs/reference/rules.md).
 *
 * A service of class `data` may be taken over without fencing only if the old owner's watchdog must
 * have reset it. The code calls that proof P3, and `needsP3` is true for such a service. The
 * watchdog goes through these states:
 * 1. `off`: the device is closed, because no such service runs here.
 * 2. `arming`: such a service is about to start or may be running, so the daemon opens the device.
 *    If that fails, the state is `failed` until the next attempt.
 * 3. `armed`: our heartbeats announce the timeout, and the watchdog is fed for as long as this node
 *    may run these services (feed-or-reset.ts).
 * 4. `releasing`: no other node relies on the watchdog any more, so the daemon disarms (releases)
 *    it. If such a service is left running, for example because it is frozen, the other nodes must
 *    first acknowledge a heartbeat that no longer announces the watchdog.
 *
 * For example, node1 runs `db` and is cut off. Its lease expires, so it stops feeding the watchdog.
 * node2 waits for the end of the lease and for the announced timeout, and then starts `db`.
 *
 * `engine.leaving` is `keeping` during `ha daemon stop --keep`, which leaves the services running.
 * `beat` is true if a regular heartbeat is due.
 *
 * A `NodeLease` tells until when this node may run each service. If it is created with `'proven'`,
 * it counts only what this daemon has really obtained, and presumes no lease for a new daemon.
 */

import type {WatchdogConfig} from '../../config/types.ts';
import type {WatchdogRuntime} from '../../state/own-leases.ts';
import {NodeLease} from '../../ownership/node-lease.ts';
import type {Engine} from '../../state/state.ts';
import {needsP3, watchdogOf} from '../../ownership/watchdog-rule.ts';
import {feedOrResetNode} from './feed-or-reset.ts';
import {
  isActiveOrFrozenRunning,
  mayRunAndBeTakenOver,
  havePeersReceived,
  isKeepKnown,
} from './takeover-risk.ts';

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
  // With `no_quorum = self-fence`, `feedOrResetNode` must run even if there is no watchdog.
  const resetsWithoutQuorum = engine.config.quorum?.policy === 'self-fence';
  if (config === null && watchdog.state === 'off' && !resetsWithoutQuorum) {
    // Clear any deadline that is left from before a reload, because it would stay due forever.
    watchdog.leaseEndsMs = Infinity;
    return;
  }
  // `isLeft` means that the previous daemon may have left the watchdog armed. This daemon must then
  // open the device, if only to disarm it.
  const isWanted = watchdog.isLeft || isWatchdogNeeded(engine);
  const isRetryDue = watchdog.state === 'failed' && nowMs >= watchdog.retryMs;
  if (watchdog.state === 'off' || isRetryDue) {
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
  const runs = engine.services.filter(
    (service) => needsP3(service) && isActiveOrFrozenRunning(service),
  );
  if (runs.length === 0) return true;
  if (leaving === 'keeping') return isKeepKnown(engine);
  // `withdrawnSequence` is the first heartbeat that no longer announces our watchdog.
  if (watchdog.withdrawnSequence === 0) {
    watchdog.withdrawnSequence = engine.sequence + 1;
    engine.announce = true;
  }
  return runs.every((service) => havePeersReceived(engine, service, watchdog.withdrawnSequence));
}

/** Asks the daemon to open the watchdog device. The result arrives in `onWatchdog`. */
function arm(engine: Engine, config: WatchdogConfig): void {
  engine.watchdog.state = 'arming';
  engine.watchdog.config = config;
  engine.out.push({type: 'arm-watchdog', config});
}

/** True if a service that needs the watchdog runs, may run, or is about to start. */
export function isWatchdogNeeded(engine: Engine): boolean {
  if (engine.leaving === 'keeping' && isKeepKnown(engine)) return false;
  return engine.services.some(
    (service) =>
      needsP3(service) &&
      (service.state === 'START_READY' || mayRunAndBeTakenOver(engine, service)),
  );
}
