/**
 * Handles a service that an operator has moved by hand, without the daemon. The daemons start
 * nothing in this case. The new node reports the service as running, and the old node reports it as
 * stopped. The old node may first run the service's stop commands, because a failed check alone
 * does not prove that a program has ended (owed-stop.ts).
 *
 * To find out where the service runs, the daemons probe it again, because an earlier report could
 * be from before the move. For example, an operator stops `web` on node1 and starts it on node2:
 * 1. node1 finds `web` down. Before it repairs `web`, it asks all nodes to probe the service, and
 *    waits for their results (`awaitOtherProbes`).
 * 2. node2's probe finds `web` up, so node2 reports it as running (`onFoundRunning`).
 * 3. node1 sees that report, and marks `web` as stopped (`handleMovedAway`).
 *
 * The file also handles a service that was stopped by hand during a freeze, and resources that a
 * move has left behind.
 *
 * A *probe* checks whether the service's resources are up. `service.reprobe` tracks the requests
 * for a new probe, and its field `owed` is set while this node has yet to run one. A service with
 * `flex` runs on several nodes at once, so the other nodes are not asked where it has gone.
 */

import type {ServiceProbe} from '../../failover/types.ts';
import type {Cause} from '../../base/common/words.ts';
import {traitsOf} from '../../drivers/traits.ts';
import {reportsRunning} from '../../state/reports.ts';
import {cause, notice} from '../../state/emit.ts';
import {isRunning} from './check-times.ts';
import {askAllToProbe} from './probe-freshness.ts';
import {sendEvent} from './machine.ts';
import {peerRunningService} from './whereabouts.ts';
import {owesStop, wasStartedHere} from './owed-stop.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import {refuseUntilPeerProbe, hasProbed} from '../../ownership/fresh-probe.ts';
import type {Refusal} from '../../ownership/refusal.ts';
import {livingPeers} from '../../ownership/start-request.ts';
import {takeOwnership} from '../../ownership/epoch.ts';

/** The probe interval while the other nodes are checking whether they run the service, in ms. */
const soughtMs = 1_000;

/**
 * Returns true if an operator has frozen the service, this node or the cluster. The daemon must not
 * change the service during a freeze.
 */
export function isUnderFreeze({facts}: Engine, {freeze}: ServiceRuntime): boolean {
  return freeze !== null || facts.frozen !== null || facts.clusterFrozen !== null;
}

/**
 * Adopts a service that a probe has found running although this daemon did not start it. If a peer
 * also reports that it runs the service, all nodes are asked to probe it again.
 */
export function onFoundRunning(engine: Engine, service: ServiceRuntime): void {
  const peers = [...engine.peers.values()];
  const other = peers.find((peer) => reportsRunning(service, peer));
  const elsewhere =
    other === undefined ? '' : `; asking ${other.name} whether the service also runs there`;
  const detail = `the service is running here, although this daemon did not start it${elsewhere}`;
  const why = cause('adopted', detail);
  notice(engine, 'warning', service, why);
  if (service.state === 'START_READY') sendEvent(engine, service, {type: 'yield', cause: why});
  // If no peer runs the service, this node becomes its owner. Otherwise all nodes must probe it.
  if (other === undefined) takeOwnership(service);
  else askAllToProbe(engine, service);
  sendEvent(engine, service, {type: 'probe.done', probed: 'up', cause: why});
}

/**
 * Marks the service as stopped here if it was moved to another node by hand. That is assumed if the
 * service's state says that it runs here, but our probe finds it down, and a reachable peer reports
 * that it runs the service. Both results must come from probes that began after the last probe
 * request (probe-freshness.ts).
 */
export function handleMovedAway(engine: Engine, service: ServiceRuntime): void {
  const {state, plan, probe, reprobe} = service;
  if (state !== 'STARTED' && state !== 'FROZEN_START') return;
  if (plan !== null || reprobe.owed !== null || probe === null || !isDownForSure(probe)) return;
  const owner = [...engine.peers.values()].find(
    (peer) => isAlive(peer) && reportsRunning(service, peer) && hasProbed(service, peer),
  );
  if (owner === undefined) return;
  const why = cause('found-stopped', `the service is down here, and runs on ${owner.name}`);
  notice(engine, 'info', service, why);
  // If the peer's daemon started the service, this was a takeover and not a manual move. The stop
  // then runs even if this node is frozen, as it would in a split brain (conflict.ts).
  const isTakenOver = state === 'STARTED' && reportOf(service, owner)?.owner === true;
  markStopped(engine, service, {why, mayStop: isTakenOver || !isUnderFreeze(engine, service)});
}

/**
 * Handles the first probe after a freeze has ended. An operator may have stopped the service by
 * hand during the freeze, while the daemon still counted it as running. If the probe shows for
 * certain that the service is down, this function runs its stop commands if necessary, lets it
 * become STOPPED, and returns true. It can then be started as usual if no other node runs it.
 */
export function handleStopDuringFreeze(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): boolean {
  // `isAfterLift` is true from the end of a freeze until the probe that follows it.
  if (!service.reprobe.isAfterLift || isUnderFreeze(engine, service) || !isDownForSure(probe))
    return false;
  const why = cause('found-stopped', 'the service was found stopped here after the freeze ended');
  return markStopped(engine, service, {why, mayStop: true});
}

/**
 * Asks the other nodes to probe a service that is completely down here, because somebody may have
 * moved it by hand. Call this before the service is repaired or moved. Returns the reason to wait
 * for their results, or null if there is nothing to wait for.
 */
export function awaitOtherProbes(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): Refusal | null {
  const others = livingPeers(engine, service);
  if (!isDownForSure(probe) || service.config.flex !== undefined || others.length === 0)
    return null;
  askWhereItIs(engine, service);
  // Only peers whose answer is not yet overdue are waited for. After that timeout a move may
  // proceed, but the start rules still require the answers for a restart on this node.
  const awaited = others.map((peer) => refuseUntilPeerProbe(engine, service, peer));
  return awaited.find((one) => one?.waitMs != null) ?? null;
}

/**
 * Asks the other nodes whether they run a frozen service that is completely down here, and
 * schedules an early probe on this node. Returns true while their answers are awaited. Such a
 * service has probably been moved by hand, so the caller raises no alarm until then.
 */
export function locateFrozenService(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): boolean {
  if (!isRunning(service) || !isUnderFreeze(engine, service)) return false;
  if (probe.state === 'up') service.reprobe.noteUp();
  const waitMs = awaitOtherProbes(engine, service, probe)?.waitMs;
  if (waitMs == null) return false;
  const againMs = engine.nowMs + Math.min(waitMs, soughtMs);
  service.probes.planBy(againMs);
  return true;
}

/**
 * Asks all nodes to probe a service that has stopped unexpectedly, unless they were already asked.
 * The service is not started again until they have answered.
 */
export function askWhereItIs(engine: Engine, service: ServiceRuntime): void {
  if (service.config.flex === undefined && !service.reprobe.isAskedSinceUp)
    askAllToProbe(engine, service);
}

/**
 * Stops the resources that a manual move has left running here, or reports them as a split brain if
 * the service has class `data`. Returns true if it has done either.
 */
export function stopRemainingResources(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): boolean {
  if (!probe.partial || isUnderFreeze(engine, service) || service.failed !== null) return false;
  const runner = peerRunningService(engine, service, ['STARTED', 'FROZEN_START']);
  if (runner === null || !wasStartedHere(engine, service)) return false;
  // If the service has data, only an operator can decide which node keeps it. It therefore counts
  // as running here, so that conflict.ts freezes it on both nodes and raises the alarm.
  if (service.config.serviceClass === 'data') {
    const found = cause(
      'adopted',
      `a part of the service is still up here, and it runs on ${runner}`,
    );
    return sendEvent(engine, service, {type: 'probe.done', probed: 'up', cause: found});
  }
  const why = cause('dual-active', `the service runs on ${runner}; stopping what is left here`);
  notice(engine, 'alarm', service, why);
  return sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
}

/**
 * Stops a service of which only systemd units are up, although this node has not started it. That
 * happens when an enabled unit starts at boot, or when a package upgrade starts it. Returns true if
 * a stop was requested. A service that no daemon has ever started is left to the operator, who may
 * be handing it over.
 */
export function stopStrayUnits(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): boolean {
  const {config, failed, reprobe} = service;
  // A node that is about to start the service takes the running unit as it is.
  const isLeftAlone =
    service.state === 'START_READY' || isUnderFreeze(engine, service) || reprobe.isAfterLift;
  if (!probe.partial || isLeftAlone || failed === 'stop' || wasStartedHere(engine, service))
    return false;
  if (service.epoch === 0 && peerRunningService(engine, service) === null) return false;
  const up = config.resources.filter(
    ({rid, standby, neutral}) =>
      !standby && !neutral && probe.resources.some((one) => one.rid === rid && one.state === 'up'),
  );
  if (!up.every((one) => traitsOf(one).startsAtBoot === true)) return false;
  const rids = up.map(({rid}) => rid).join(', ');
  const detail = `systemd has started ${rids}, although the service does not run here; stopping it`;
  const why = cause('dual-active', detail);
  notice(engine, 'warning', service, why);
  if (service.state !== 'UNKNOWN')
    return sendEvent(engine, service, {type: 'stop.again', cause: why});
  return sendEvent(engine, service, {type: 'stop', failed: failed !== null, cause: why});
}

/**
 * Takes a service that was found down to a stopped state. If `mayStop` is true and the probe alone
 * is not conclusive (`owesStop`), its stop commands are run first.
 */
function markStopped(
  engine: Engine,
  service: ServiceRuntime,
  {why, mayStop}: {readonly why: Cause; readonly mayStop: boolean},
): boolean {
  if (mayStop && owesStop(engine, service)) {
    return sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
  }
  return sendEvent(engine, service, {type: 'probe.done', probed: 'down', cause: why});
}

/** Returns true if the probe found the service down, and the service can really be probed. */
function isDownForSure({state, verifiable}: ServiceProbe): boolean {
  return state === 'down' && verifiable;
}
