/**
 * When a suspended service may run again (docs/reference/rules.md). Its processes know nothing of
 * the time in between, so it is not enough that no other node runs it now: none may have run it
 * since.
 */

import {isLeasedByMajority, promiseMs} from '../config/times/inequalities.ts';
import {claimsToRun, hasHeard} from '../state/claims.ts';
import {isAlive, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {claimOf, type Engine} from '../state/state.ts';
import {isHeld} from './arbiter.ts';
import {hasForgotten} from './doubts.ts';
import {endsWithGoodbye} from './endings.ts';
import type {Reading} from './evidence.ts';
import {peersOf} from './instance.ts';
import {passPeer} from './pass-peers.ts';
import {no, type Refusal} from './refusal.ts';
import {contenders, NodeLease} from './node-lease.ts';
import {slotDoubt} from './slot-trust.ts';

interface Question {
  readonly engine: Engine;
  readonly service: ServiceRuntime;
  readonly reading: Reading;
}

/** Refuses for good if another node is known to have started the service. */
export function takenOver({engine, service}: Question): Refusal | null {
  const taken = takenBy(engine, service);
  return taken === null ? null : no('higher-epoch', taken);
}

/** Refuses unless this node has really obtained a new lease, or all acknowledgements. */
export function unrenewed({engine, service}: Question): Refusal | null {
  if (engine.duplicateNode) return no('duplicate-node', `another machine is called ${engine.node}`);
  if (!new NodeLease(engine, 'proven').isOver(service)) return null;
  return no('no-right', `${engine.node} has no lease, and not all other nodes acknowledge it`);
}

/**
 * Refuses unless no other node can have started the service since it was suspended. The reason
 * `outcome-unknown` is final: waiting will not change it.
 */
export function mayHaveRun(question: Question): Refusal | null {
  const {engine, service} = question;
  const rivals = contenders(engine, service);
  const doubts = peersOf(engine, service)
    .filter((peer) => isAlive(peer) || rivals.includes(peer.name))
    .flatMap((peer) => doubtAbout(question, peer) ?? []);
  // Each doubt counts as an instance of a clone.
  if (doubts.length < (service.config.flex?.max ?? 1)) return null;
  return doubts.find(({cause}) => cause.reason === 'outcome-unknown') ?? doubts[0]!;
}

/** Says which evidence shows that the service was taken over. Null if none does. */
function takenBy(engine: Engine, service: ServiceRuntime): string | null {
  const {flex} = service.config;
  const peers = peersOf(engine, service);
  if (flex !== undefined) {
    const ahead = peers.filter((one) => isAlive(one) && keepsInstance(engine, service, one));
    return ahead.length < flex.max ? null : `other nodes fill flex_max = ${flex.max}`;
  }
  const rival = peers.find((peer) => {
    const claim = claimOf(service, peer);
    // A node that has not heard of our epoch may have used the same one.
    const hasStarted = claim?.owner === true && claim.epoch >= service.epoch;
    return hasStarted || (isAlive(peer) && claimsToRun(service, peer));
  });
  if (rival !== undefined) return `${rival.name} has taken the service over`;
  if (!service.owner) return 'another node has started the service later than this one';
  const isClaimed = engine.arbiter.markedUs !== null && !peers.some(isAlive);
  return isClaimed ? 'etcd has a takeover claim against this node' : null;
}

/**
 * True if the peer's instance of a clone runs, or is suspended and comes first in `nodes`. Without
 * that order suspended instances would wait for each other. A new daemon says UNKNOWN too, but only
 * until its first probe.
 */
function keepsInstance(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  const claim = claimOf(service, peer);
  if (claim?.state === 'STARTED' || claim?.state === 'FROZEN_START') return true;
  if (claim?.state !== 'UNKNOWN' || !claim.owner) return false;
  const {nodes} = service.config;
  const isLasting = engine.nowMs - claim.sinceMs >= engine.config.timing.deadMs;
  return isLasting && nodes.indexOf(peer.name) < nodes.indexOf(engine.node);
}

function doubtAbout(question: Question, peer: PeerRuntime): Refusal | null {
  const {engine, service} = question;
  // Each takeover by a lease leaves a claim in etcd, and no new lease is granted beside one.
  const isUnclaimed = isHeld(engine) && engine.arbiter.markedUs === null;
  if (!isAlive(peer) && (isUnclaimed || wasAway(engine, peer, service))) return null;
  if (
    service.replica.copyingOf(service.config) !== null &&
    hasForgotten(engine, service, peer.name)
  ) {
    return no('outcome-unknown', `${peer.name} has lost its saved state, and may have run it`);
  }
  if (hasLeftOnDisks(engine, peer, service)) return null;
  const passed = passPeer({...question, peer});
  if (!passed.ok) return passed;
  if (isAlive(peer) ? hasPromised(engine, peer, service) : peer.left && peer.complete) return null;
  return isAlive(peer)
    ? no('unacknowledged', `${peer.name} has not yet acknowledged the suspension`)
    : no('outcome-unknown', `${peer.name} is out now, but may have run the service meanwhile`);
}

/** True if the peer has told its state after it heard of the suspension, and its promise holds. */
function hasPromised(engine: Engine, peer: PeerRuntime, service: ServiceRuntime): boolean {
  const echoMs = engine.peerView.echoSentMs(peer.name) ?? -Infinity;
  const isRecent = engine.nowMs < echoMs + promiseMs(engine.config) / 2;
  return isRecent && peer.complete && hasHeard(engine, peer, service.announcement.sequence);
}

/**
 * True if the peer was silent before the deadline, and has left no trace since on what a takeover
 * needs: it must have written to the disks within their dead time, or be heard by a majority.
 */
function wasAway(engine: Engine, peer: PeerRuntime, {lease}: ServiceRuntime): boolean {
  const {config, peerView, peers} = engine;
  const endMs = lease.suspension!.endMs;
  const others = [...peers.values()].filter(isAlive);
  const heardMs = others.map(({witness}) => witness.get(peer.name)?.advancedMs ?? -Infinity);
  const deadMs = Math.max(config.timing.deadMs, ...config.disks.map((disk) => disk.deadMs));
  if (Math.max(peer.signMs, ...heardMs) + deadMs >= endMs) return false;
  if (config.quorum?.leaseMs != null) {
    const sent = others.filter(
      ({name, daemonSinceMs}) => daemonSinceMs < endMs && (peerView.echoSentMs(name) ?? 0) > endMs,
    );
    return 2 * (sent.length + 1) > config.nodes.length;
  }
  return isReadSince(engine, peer, endMs);
}

/**
 * True if the peer's slots end with a goodbye, and with its last report of the service. It does not
 * matter when that was written: a later daemon takes nothing over before it has written there too.
 */
function hasLeftOnDisks(engine: Engine, peer: PeerRuntime, service: ServiceRuntime): boolean {
  if (isAlive(peer) || peer.isSkewed || isLeasedByMajority(engine.config)) return false;
  const isLastReport =
    peer.complete && claimOf(service, peer) !== undefined && endsWithGoodbye(engine, peer);
  return isLastReport && isReadSince(engine, peer, service.lease.suspension!.endMs);
}

/** True if the peer's slot was read on a majority of the disks, lately and after the deadline. */
function isReadSince(engine: Engine, peer: PeerRuntime, endMs: number): boolean {
  const {config, media, peerView, nowMs} = engine;
  const still = config.disks.filter(({id, leaseMs}) => {
    const readMs = media.find((medium) => medium.id === id)?.readMs ?? -Infinity;
    const {fault, watchedMs} = peerView.health(peer.name, id, nowMs);
    const isRead = readMs > Math.max(endMs, nowMs - leaseMs / 2) && watchedMs > 0;
    return isRead && (fault ?? slotDoubt(peer, id)) === null;
  });
  return 2 * still.length > config.disks.length;
}
