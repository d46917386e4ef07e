/**
 * The alarm for a service that should run, but does not run on any node. Without it, such an outage
 * could go unnoticed, because many of its causes raise no alarm, for example a frozen node or a
 * missing proof.
 */

import {alarmOf, type Alarm} from '../../base/common/problem-codes.ts';
import {ordersAbout} from '../../state/order-record.ts';
import {isAlive} from '../../state/peer.ts';
import {claimOf} from '../../state/state.ts';
import type {Engine} from '../../state/state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {activeStates, type Cause, type ServiceState} from '../../base/common/words.ts';

/**
 * The alarm comes when the service has been down for this many dead times. Before this, an
 * automatic takeover may still be in progress.
 */
const patienceDeads = 6;

/**
 * Returns the alarm if the service should run but is down. Must be called at every heartbeat,
 * because it also keeps track of how long the service has been down. `known` is true if the alarm
 * has already been raised.
 */
export function downAlarm(engine: Engine, service: ServiceRuntime, known: boolean): Alarm | null {
  const states = [service.state, ...statesElsewhere(engine, service)];
  if (!isMeant(engine, service) || states.some((state) => runs(state))) {
    service.downSinceMs = null;
    return null;
  }
  service.downSinceMs ??= engine.nowMs;
  const isOld = engine.nowMs - service.downSinceMs >= patienceDeads * engine.config.timing.deadMs;
  // While the service is being started, no new alarm begins. An alarm that already exists
  // continues.
  if (!isOld || (!known && states.includes('STARTING'))) return null;
  const {name} = service.config;
  const {detail} = whyDown(service);
  const text = `${name} is not running on any reachable node: ${detail}`;
  return {...alarmOf('DOWN', text, [`ha explain ${name}`]), service: name};
}

/** Why the service does not start. */
export function whyDown({waiting, cause}: ServiceRuntime): Cause {
  return waiting ?? cause;
}

/**
 * True if the service is expected to run, so that an outage deserves an alarm. False if an operator
 * has stopped or frozen the service, or has yet to start it. It is also false while the service's
 * node is in maintenance, because the service then runs there without a daemon.
 */
function isMeant({standing}: Engine, {freeze, waiting, config, epoch}: ServiceRuntime): boolean {
  if (config.flex?.target === 0 || config.removed === true) return false;
  if (freeze !== null || waiting?.reason === 'peer-maintenance') return false;
  if (config.orchestrate === 'ha') return true;
  return epoch > 0 && ordersAbout(standing.record, config.name).length === 0;
}

/**
 * True if a node in this state prevents the DOWN alarm, because the service is or could be running
 * there. That includes uncertain states such as UNKNOWN, which have their own alarms. It does not
 * include STARTING.
 */
function runs(state: ServiceState): boolean {
  return state !== 'STARTING' && (activeStates.includes(state) || state === 'UNKNOWN');
}

function statesElsewhere({peers}: Engine, service: ServiceRuntime): readonly ServiceState[] {
  return service.config.nodes.flatMap((node) => {
    const peer = peers.get(node);
    return peer !== undefined && isAlive(peer) ? [claimOf(service, peer)?.state ?? 'UNKNOWN'] : [];
  });
}
