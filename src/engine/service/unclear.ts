/**
 * Resolves a deadlock in which a service runs nowhere because its state on this node is UNKNOWN. If
 * a program's check keeps giving no clear answer here, no other node may start the service. So
 * after a while this node stops the service. The stop either confirms that the service is down, or
 * fails like any other stop, in which case this node may be fenced.
 */

import {formatDuration} from '../../base/common/duration.ts';
import {countsAtAll} from '../../failover/merge-probes.ts';
import {mayLiveUnseen} from '../../failover/plan.ts';
import type {ResourceProbe, ServiceProbe} from '../../failover/types.ts';
import {cause, notice} from '../../state/emit.ts';
import {isAlive, acceptsNoServices} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import {ranHere, sendEvent} from './machine.ts';
import {isUnderFreeze} from './moved-by-hand.ts';
import {peerRunningService} from './whereabouts.ts';

/**
 * How long a check may stay inconclusive, in ms. This is long enough for a service manager such as
 * systemd to come up, even on a node that is booting.
 */
const unclearMsMax = 120_000;

/**
 * Stops a service whose checks have been inconclusive for too long. Call this with each probe
 * result in the state UNKNOWN. Returns true if the stop has begun.
 */
export function stopUnclear(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): boolean {
  const {config, faults, failed} = service;
  // `faults` holds what the last probes found wrong. The wait counts from the oldest of them.
  const sinceMs = Math.min(...faults.map((one) => one.sinceMs));
  if (engine.nowMs - sinceMs < unclearMsMax || failed !== null) return false;
  // Do not stop a service that this node started, because it may still be serving clients.
  if (ranHere(engine, service) || isUnderFreeze(engine, service)) return false;
  // Stop the service only if every resource that is not down is a program whose check ran but gave
  // no clear result. Standby resources are ignored, because they also run on passive nodes.
  const notDown = probe.resources.filter(
    (one) =>
      countsAtAll(one) &&
      one.state !== 'down' &&
      config.resources.some(({rid, standby}) => rid === one.rid && !standby),
  );
  // A resource is `verifiable` if it has a check at all, and `missing` if the program for that
  // check is not installed. `mayLiveUnseen` is true for scripts, applications and containers.
  const isUnclear = ({rid, state, verifiable, missing}: ResourceProbe): boolean =>
    state === 'unknown' &&
    verifiable &&
    missing !== true &&
    config.resources.some((one) => one.rid === rid && mayLiveUnseen(one));
  if (notDown.length === 0 || !notDown.every(isUnclear) || !isPeerWaitingToStart(engine, service))
    return false;
  const details = notDown.map(({rid, detail}) => `${rid}: ${detail}`).join('; ');
  const waited = `no other node could start the service for ${formatDuration(unclearMsMax)}`;
  const why = cause('resource-failed', `${details}; ${waited}, so it is stopped here`);
  notice(engine, 'warning', service, why);
  return sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
}

/** Returns true if a reachable peer reports the service as stopped and would start it. */
function isPeerWaitingToStart(engine: Engine, service: ServiceRuntime): boolean {
  const {orchestrate, flex} = service.config;
  if (orchestrate !== 'ha' || flex !== undefined || engine.config.takeover === 'manual')
    return false;
  return (
    peerRunningService(engine, service) === null &&
    [...engine.peers.values()].some(
      (peer) =>
        isAlive(peer) && !acceptsNoServices(peer) && reportOf(service, peer)?.state === 'STOPPED',
    )
  );
}
