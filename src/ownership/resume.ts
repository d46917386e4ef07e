/**
 * When a suspended service may run again (docs/reference/rules.md). Its processes know nothing of
 * the time in between, so it is not enough that no other node runs it now: none may have run it
 * since.
 */

import {isClusterWide, rivalriesOf} from '../config/service/rivals.ts';
import {isLeasedByMajority, promiseMs} from '../config/times/inequalities.ts';
import {claimsToRun, hasHeard} from '../state/claims.ts';
import {isAlive, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {claimOf, type Engine} from '../state/state.ts';
import {isHeld} from './arbiter.ts';
import {findsNoClaim, hasRunSince} from './claim.ts';
import {hasForgotten} from './doubts.ts';
import type {Reading} from './evidence.ts';
import {isUnbrokenSince, witnessVouches} from './medium-trust.ts';
import {peersOf} from './instance.ts';
import {contenders, isAwareArbiter, NodeLease} from './node-lease.ts';
import {passPeer} from './pass-peers.ts';
import {no, type Refusal} from './refusal.ts';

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

/**
 * Refuses for good if another service may have started one of its things meanwhile. Only the
 * service itself is known to have stayed down on the other nodes.
 */
export function notSimple({engine, service: {config}}: Question): Refusal | null {
  const isChanged = config.resources.some(({older}) => older !== undefined && older !== 'renamed');
  const isAwaited = engine.holds.some(({holder}) => holder === config.name);
  if (config.removed === true || isChanged || isAwaited)
    return no('outcome-unknown', 'it runs with its old settings');
  const rivalry = [...rivalriesOf(engine.contests, config.name)].find(isClusterWide);
  if (rivalry === undefined) return null;
  return no(
    'outcome-unknown',
    `${rivalry.theirs.service.name} also claims ${rivalry.own.thing.text}`,
  );
}

/** Refuses unless this node has really obtained a new lease, or all acknowledgements. */
export function unrenewed(question: Question): Refusal | null {
  const {engine, service} = question;
  if (engine.duplicateNode) return no('duplicate-node', `another machine is called ${engine.node}`);
  if (!new NodeLease(engine, 'proven').isOver(service)) return null;
  const lack = `${engine.node} has no lease, and not all other nodes acknowledge it`;
  return claimStays(question) ?? no('no-right', lack);
}

/**
 * Beside a takeover claim etcd grants a lease only to a node that runs nothing, or that all others
 * acknowledge. So this refuses for good if only nodes that are off have not answered.
 */
function claimStays({engine, service}: Question): Refusal | null {
  const {config, arbiter, peerView} = engine;
  const {markedUs} = arbiter;
  if (markedUs === null || config.disks.length > 0) return null;
  const rivals = contenders(engine, service);
  const awaited = peersOf(engine, service).filter(
    ({name}) => rivals.includes(name) && (peerView.echoSentMs(name) ?? -1) <= markedUs.seenMs,
  );
  if (awaited.length === 0 || !awaited.every((peer) => isOff(engine, peer))) return null;
  const why = 'the witness has a takeover claim against this node';
  return no('outcome-unknown', `${why}, and ${awaited[0]!.name} is not there to acknowledge it`);
}

/** Nobody hears it, and it has no lease. After `--keep` it would forbid a new start too. */
function isOff({arbiter, config, nowMs, peers}: Engine, peer: PeerRuntime): boolean {
  const {present, member} = arbiter.rows.get(peer.name) ?? {};
  const hears = ({witness}: PeerRuntime): boolean =>
    nowMs < (witness.get(peer.name)?.advancedMs ?? -Infinity) + config.timing.deadMs;
  const isKept = peer.keepingUntilMs !== null || member?.keeping === true;
  return present === null && !isKept && !isAlive(peer) && ![...peers.values()].some(hears);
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
  return isClaimed ? 'the witness has a takeover claim against this node' : null;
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
  const {service} = question;
  // After a pause of this machine a silent peer still counts as alive for a dead time.
  const {endMs} = service.lease.suspension!;
  const isSilent = !isAlive(peer) || peer.signMs < endMs;
  if (isSilent && hasNotClaimed(question, peer)) return null;
  const forgetful = mayHaveForgotten(question, peer);
  if (forgetful !== null) return forgetful;
  const passed = passPeer({...question, peer});
  if (!passed.ok) return passed;
  if (isAlive(peer)) return unacknowledged(question, peer);
  if (peer.left && peer.complete) return null;
  return no('outcome-unknown', `${peer.name} is out now, but may have run the service meanwhile`);
}

/** Refuses for good if the peer might have run the service without remembering it. */
function mayHaveForgotten(question: Question, peer: PeerRuntime): Refusal | null {
  const {engine, service} = question;
  if (claimOf(service, peer)?.unseen === true || hasForgotten(engine, service, peer.name))
    return no('outcome-unknown', `${peer.name} has lost its saved state, and may have run it`);
  const {endMs} = service.lease.suspension!;
  const isRestarted = peer.incarnation > 0 && !hasRunSince(engine, peer, endMs);
  if (!isRestarted || witnessHasNoClaim(question, peer)) return null;
  if (isWitnessAwaited(engine, endMs))
    return no('no-right', 'the witness has not yet confirmed that there was no takeover');
  const restart = `the daemon on ${peer.name} has restarted during the suspension`;
  return no('outcome-unknown', `${restart}, and its predecessor may have run the service`);
}

/** True if the witness works and could vouch, but has not granted the long lease yet. */
function isWitnessAwaited(engine: Engine, sinceMs: number): boolean {
  const {config, arbiter} = engine;
  if (config.arbiter === null || arbiter.fault !== null || arbiter.markedUs !== null) return false;
  const hasLease = isHeld(engine) && isAwareArbiter(engine);
  return !hasLease && isUnbrokenSince(engine, config.arbiter.id, sinceMs);
}

/** A takeover by a lease needs the disks and etcd if there are both, so either is enough here. */
function hasNotClaimed(question: Question, peer: PeerRuntime): boolean {
  const {engine, service} = question;
  if (isLeasedByMajority(engine.config)) return wasUnheardByMajority(engine, service, peer);
  return witnessHasNoClaim(question, peer) || findsNoClaim(engine, service, peer);
}

/** While a takeover claim stands, the witness grants neither a new lease nor the long one. */
function witnessHasNoClaim({engine, service}: Question, peer: PeerRuntime): boolean {
  const isUnclaimed = isHeld(engine) && isAwareArbiter(engine) && engine.arbiter.markedUs === null;
  return isUnclaimed && witnessVouches(engine, peer, service.lease.suspension!.endMs);
}

/** Null if the peer has reported after it heard of the suspension, and its promise holds. */
function unacknowledged({engine, service}: Question, peer: PeerRuntime): Refusal | null {
  const echoMs = engine.peerView.echoSentMs(peer.name) ?? -Infinity;
  const isRecent = engine.nowMs < echoMs + promiseMs(engine.config) / 2;
  if (isRecent && peer.complete && hasHeard(engine, peer, service.announcement.sequence))
    return null;
  return no('unacknowledged', `${peer.name} has not yet acknowledged the suspension`);
}

/**
 * A majority stores no claim. But a takeover needs one that hears the peer, and nobody has heard it
 * since a dead time before the deadline. Only a daemon that ran at that time can tell.
 */
function wasUnheardByMajority(engine: Engine, {lease}: ServiceRuntime, peer: PeerRuntime): boolean {
  const {config, peerView, peers} = engine;
  const {endMs} = lease.suspension!;
  const others = [...peers.values()].filter(isAlive);
  const heardMs = others.map(({witness}) => witness.get(peer.name)?.advancedMs ?? -Infinity);
  if (Math.max(peer.signMs, ...heardMs) + config.timing.deadMs >= endMs) return false;
  const witnesses = others.filter(
    ({name, daemonSinceMs}) => daemonSinceMs < endMs && (peerView.echoSentMs(name) ?? 0) > endMs,
  );
  return 2 * (witnesses.length + 1) > config.nodes.length;
}
