/**
 * Decides whether the daemon can exit without causing a reset by the hardware watchdog.
 *
 * Nothing feeds the watchdog after the daemon has exited, so it must be disarmed first. That is not
 * allowed while other nodes rely on it to end a service that would lose data if it ran on two nodes
 * (`needsP3`), and it is impossible if the device has the setting nowayout (`mayRelease` is false).
 *
 * For example, an operator runs `ha daemon stop --keep` on node1, to leave `db` running. The code
 * calls this state `keeping`.
 * 1. `watchdogKeepRisk` reports a risk if the watchdog could not be disarmed, for example because
 *    node1 has no contact with node2.
 * 2. node1 announces the shutdown. `watchdogDelaysExit` makes the daemon wait until node2 has
 *    acknowledged it (`isKeepKnown`), after which the watchdog is disarmed.
 * 3. If the watchdog has to stay armed, `watchdogExitWarning` says that it will reset the node.
 */

import {formatDuration} from '../../base/common/duration.ts';
import {isAlive} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';
import {needsP3} from '../../ownership/watchdog-rule.ts';
import {isWatchdogNeeded} from './watchdog.ts';
import {
  isActiveOrFrozenRunning,
  runsUnderKnownNodeFreeze,
  isKeepKnown,
  needsNoKeepNotice,
} from './takeover-risk.ts';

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
  const running = engine.services.filter(
    (service) => needsP3(service) && isActiveOrFrozenRunning(service),
  );
  if (running.length === 0) return false;
  if (engine.leaving === 'keeping') return !isKeepKnown(engine);
  // If all these services run under a freeze, the watchdog is disarmed as soon as the peers have
  // acknowledged that they cannot rely on it (watchdog.ts). Otherwise waiting would not help.
  return running.every((one) => one.state === 'FROZEN_START' || runsUnderKnownNodeFreeze(one));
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
    : `cannot be disarmed (nowayout) and will reset this node in ${formatDuration(timeoutMs)}`;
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
  if (!mayRelease) return 'the watchdog cannot be disarmed (nowayout)';
  if (!isWatchdogNeeded(engine)) return null;
  const outOfContact = [...engine.peers.values()].filter(
    (peer) => !needsNoKeepNotice(engine, peer) && !(isAlive(peer) && peer.proven),
  );
  if (outOfContact.length === 0) return null;
  const names = outOfContact.map(({name}) => name).join(', ');
  return `this node has no contact with ${names}`;
}
