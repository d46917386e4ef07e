/**
 * Ends the state UNKNOWN of a service that runs nowhere, because a program on this node gives no
 * clear answer. It is stopped. That either shows it down, or fails like any stop, and this node may
 * then be fenced.
 */

import {formatDuration} from '../../base/common/duration.ts';
import {countsAtAll} from '../../failover/merge-probes.ts';
import {mayLiveUnseen} from '../../failover/plan.ts';
import type {ResourceProbe, ServiceProbe} from '../../failover/types.ts';
import {cause, notice} from '../../state/emit.ts';
import {isAlive, isShut} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {claimOf, type Engine} from '../../state/state.ts';
import {ranHere, sendEvent} from './machine.ts';
import {isHandsOff} from './moved-by-hand.ts';
import {runnerOf} from './orders.ts';

/** A manager of programs has started by then, also on a node that boots. */
const unclearMsMax = 120_000;

/** Call this with each probe in the state UNKNOWN. True if the stop has begun. */
export function stopUnclear(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): boolean {
  const {config, faults, failed} = service;
  const sinceMs = Math.min(...faults.map((one) => one.sinceMs));
  if (engine.nowMs - sinceMs < unclearMsMax || failed !== null) return false;
  // What was started here may still serve.
  if (ranHere(engine, service) || isHandsOff(engine, service)) return false;
  const open = probe.resources.filter(
    (one) =>
      countsAtAll(one) &&
      one.state !== 'down' &&
      config.resources.some(({rid, standby}) => rid === one.rid && !standby),
  );
  const isUnclear = ({rid, state, verifiable, missing}: ResourceProbe): boolean =>
    state === 'unknown' &&
    verifiable &&
    missing !== true &&
    config.resources.some((one) => one.rid === rid && mayLiveUnseen(one));
  if (open.length === 0 || !open.every(isUnclear) || !isAwaited(engine, service)) return false;
  const details = open.map(({rid, detail}) => `${rid}: ${detail}`).join('; ');
  const waited = `no other node could start the service for ${formatDuration(unclearMsMax)}`;
  const why = cause('resource-failed', `${details}; ${waited}, so it is stopped here`);
  notice(engine, 'warning', service, why);
  return sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
}

/** True if another node has found the service down, and would start it. */
function isAwaited(engine: Engine, service: ServiceRuntime): boolean {
  const {orchestrate, flex} = service.config;
  if (orchestrate !== 'ha' || flex !== undefined || engine.config.takeover === 'manual')
    return false;
  return (
    runnerOf(engine, service) === null &&
    [...engine.peers.values()].some(
      (peer) => isAlive(peer) && !isShut(peer) && claimOf(service, peer)?.state === 'STOPPED',
    )
  );
}
