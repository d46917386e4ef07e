/**
 * Updates the engine's state from the daemon's reports about the hardware watchdog device.
 *
 * The engine only asks for the device to be opened, fed or closed (watchdog.ts). The daemon does
 * that, and normally reports `armed`, then `fed` for each write, and finally `released`, which
 * means disarmed. It reports `failed` if the device cannot be used, and `counting` if the previous
 * daemon may have left it armed.
 *
 * The report `armed` says what the device is worth as a `proof`. `P3` means that other nodes can
 * rely on it to reset this node. Only then may they take over a service of class `data`, the class
 * for which an expired lease is not enough, without fencing. For example, after node1's daemon has
 * reported `armed` with `P3`, node1's next heartbeat tells node2 the watchdog's timeout.
 */

import type {WatchdogReport} from '../../arbitration/watchdog.ts';
import {feedSlackMs} from '../../config/times/inequalities.ts';
import type {Cause} from '../../base/common/words.ts';
import {cause, notice, record} from '../../state/emit.ts';
import type {Engine} from '../../state/state.ts';
import {isWatchdogNeeded} from './watchdog.ts';

/** The pause before the next attempt to open the watchdog device after a failure. */
const retryAfterMs = 10_000;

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
}

/** Accepts a newly armed watchdog, or disarms it again if its timeout is dangerously short. */
function onArmed(engine: Engine, report: WatchdogReport & {readonly state: 'armed'}): void {
  const {watchdog, nowMs} = engine;
  const {stallMs} = engine.config.timing;
  const {timeoutMs, mayRelease} = report;
  // `stallMs` is the longest pause of this daemon that must be tolerated, and `earlyMs` is how much
  // earlier than its timeout the device may fire. `mayRelease` is false if it cannot be disarmed.
  const couldFireDuringStall = feedSlackMs(timeoutMs) - (report.earlyMs ?? 0) < stallMs;
  if (mayRelease && couldFireDuringStall) {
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
  const nowayout = report.mayRelease ? '' : '; it cannot be disarmed (nowayout)';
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
