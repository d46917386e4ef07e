/**
 * Handles a service that runs on two nodes (docs/safety.md, D20). The older instance is stopped,
 * and the newer one keeps running. A service of class `data` is frozen on both nodes instead,
 * because the copies of the data may differ and only an operator can choose one.
 */

import {announceService} from '../state/claims.ts';
import {cause, notice, persistChanged, record} from '../state/emit.ts';
import type {PeerClaim, PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {hasLooked, patienceMs} from './probe-freshness.ts';
import {sendEvent} from './machine.ts';
import {isHandsOff} from './moved-by-hand.ts';
import {abortPlan} from './plans.ts';
import {claimOf, dateOf} from '../state/state.ts';
import type {Engine} from '../state/state.ts';

/**
 * Handles the case that another node also runs the service. Returns true if this node gives way, by
 * freezing or stopping the service here.
 */
export function resolveConflict(engine: Engine, service: ServiceRuntime): boolean {
  if (service.state !== 'STARTED' && service.state !== 'STARTING') return false;
  // After a freeze, the reported states may be outdated, because somebody may have moved the
  // service by hand. Wait a limited time for our own probe before deciding on a conflict.
  if (service.look.isOwed && patienceMs(engine, service) > 0) return false;
  const rival = findRival(engine, service);
  if (rival === null) {
    service.dual = false;
    return false;
  }
  const {peer, claim} = rival;
  // During a freeze, an operator may be moving the service by hand. So if one of the two instances
  // was started by hand, leave both running until the freeze ends.
  const isByHand = service.byHand || !claim.owner;
  if (isByHand && isHandsOff(engine, service)) return false;
  // A service of class `data` that runs twice is frozen on both nodes. The peer may have frozen its
  // instance already (FROZEN_START), so the test is "not STARTING" rather than "STARTED".
  if (
    service.config.serviceClass === 'data' &&
    service.state === 'STARTED' &&
    claim.state !== 'STARTING'
  ) {
    freezeDual(engine, service, peer);
    return true;
  }
  if (outranks(engine, service, rival)) {
    announceOnce(engine, service, peer);
    return false;
  }
  // The start on this node is already being undone, so nothing more is done.
  if (service.plan?.aborted === true) return false;
  const why = cause(
    'higher-epoch',
    `the service is also ${claim.state} on ${peer.name}, and that instance has priority ` +
      `(epoch ${claim.epoch}; a later start has a higher epoch). This node stops its own instance`,
  );
  notice(engine, 'alarm', service, why);
  service.epoch = Math.max(service.epoch, claim.epoch);
  service.owner = false;
  announceService(engine, service);
  abortPlan(engine, service);
  sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
  return true;
}

interface Rival {
  readonly peer: PeerRuntime;
  readonly claim: PeerClaim;
}

/**
 * Finds another node that also runs the service. If there are several, returns the one with the
 * highest epoch. In a tie, the order of `nodes` decides.
 */
function findRival(engine: Engine, service: ServiceRuntime): Rival | null {
  let strongest: Rival | null = null;
  for (const peer of engine.peers.values()) {
    if (peer.state !== 'alive' && peer.state !== 'degraded') continue;
    const claim = claimOf(service, peer);
    // FROZEN_START also counts as active: the service was running when it was frozen, and a freeze
    // does not stop it.
    const active =
      claim?.state === 'STARTED' || claim?.state === 'STARTING' || claim?.state === 'FROZEN_START';
    if (claim === undefined || !active || mayBeOld(engine, service, peer)) continue;
    const rival = {peer, claim};
    if (strongest === null || isStronger(service, rival, strongest)) strongest = rival;
  }
  return strongest;
}

/**
 * True if the peer's report may be outdated, because a freeze has just ended and the peer has not
 * probed the service since. A report of STARTING is never outdated.
 */
function mayBeOld(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  if (claimOf(service, peer)?.state === 'STARTING' || hasLooked(service, peer)) return false;
  return patienceMs(engine, service) > 0;
}

function isStronger(service: ServiceRuntime, left: Rival, right: Rival): boolean {
  const [leftEpoch, rightEpoch] = [epochMade(left), epochMade(right)];
  if (leftEpoch !== rightEpoch) return leftEpoch > rightEpoch;
  const {nodes} = service.config;
  return nodes.indexOf(left.peer.name) < nodes.indexOf(right.peer.name);
}

/**
 * Returns the epoch of the other node's instance of the service. An instance that was started by
 * hand gets epoch 0, so it loses the conflict against an instance that a daemon has started.
 */
function epochMade({claim}: Rival): number {
  return claim.owner ? claim.epoch : 0;
}

/**
 * True if this node keeps the service, and the other node must stop it. The higher epoch wins. Two
 * nodes that were disconnected may have used the same epoch. Then the order of `nodes` decides,
 * because it is the same on both.
 */
function outranks(engine: Engine, service: ServiceRuntime, rival: Rival): boolean {
  const ownEpoch = service.owner ? service.epoch : 0;
  const rivalEpoch = epochMade(rival);
  if (ownEpoch !== rivalEpoch) return ownEpoch > rivalEpoch;
  // If the two configurations differ, the order of `nodes` may differ too, and both nodes could
  // think that they win. In that case, the node whose name sorts first wins.
  if (rival.peer.configDigest !== engine.config.digest) return engine.node < rival.peer.name;
  const {nodes} = service.config;
  return nodes.indexOf(engine.node) < nodes.indexOf(rival.peer.name);
}

function announceOnce(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): void {
  if (service.dual) return;
  service.dual = true;
  const why = cause(
    'dual-active',
    `the service also runs on ${peer.name}. This node keeps running the service. ` +
      `${peer.name} stops the service automatically, unless the service is frozen on ${peer.name}`,
  );
  record(engine, {
    kind: 'alarm',
    service: service.config.name,
    cause: why,
    data: {peer: peer.name},
  });
  notice(engine, 'alarm', service, why);
  announceService(engine, service);
}

function freezeDual(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): void {
  const why = cause(
    'dual-active',
    `the service runs both here and on ${peer.name}; it is now frozen on this node, ` +
      'and an operator must choose which node keeps it',
  );
  service.dual = true;
  service.freeze = {
    by: 'understudy',
    why: `DUAL_ACTIVE with ${peer.name}`,
    since: dateOf(engine, engine.nowMs),
    untilMs: null,
    until: null,
  };
  notice(engine, 'alarm', service, why);
  sendEvent(engine, service, {type: 'freeze', cause: why});
  persistChanged(engine, service);
}
