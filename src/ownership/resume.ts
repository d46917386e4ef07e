/**
 * Decides whether a suspended service may resume (docs/reference/rules.md). When a node's lease
 * expires, its guard process suspends the service by pausing its processes. These processes know
 * nothing of what happens meanwhile. So it is not enough that no other node runs the service now:
 * no other node may have run it at any time since the suspension.
 *
 * A node that takes over on an expired lease first writes a takeover claim to the stores. So the
 * absence of a claim shows that even an unreachable node has not taken over.
 *
 * Each exported function is one rule, and returns a refusal or null. After a permanent refusal, the
 * processes are killed and the service goes through an ordinary start.
 *
 * The *epoch* grows with each start, and the node of that start is the `owner`. A *clone* (`flex`)
 * is a service that runs on up to `flex.max` nodes at once. `suspension.endMs` is the time at which
 * this node's lease expired.
 */

import {isClusterWide, rivalriesOf} from '../config/service/rivals.ts';
import {isLeasedByMajority, promiseMs} from '../config/times/inequalities.ts';
import {reportsRunning, hasReceivedStates, isDown} from '../state/reports.ts';
import {isAlive, isOff, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {reportOf, type Engine, type MediumRuntime} from '../state/state.ts';
import {isMajority} from '../lease/majority.ts';
import {findsNoClaim, hasRunSince} from './takeover-claim.ts';
import type {TurnEvidence} from './evidence.ts';
import {peersOf} from './instance.ts';
import {contenders} from './needs-lease.ts';
import {NodeLease} from './node-lease.ts';
import {checkPeerStopped} from './peers-stopped.ts';
import {no, type Refusal} from './refusal.ts';
import {mayHaveForgottenWrites} from './promotion.ts';

interface ResumeCheck {
  readonly engine: Engine;
  readonly service: ServiceRuntime;
  readonly reading: TurnEvidence;
}

/** Refuses permanently if another node is known to have started the service. */
export function refuseIfTakenOver({engine, service}: ResumeCheck): Refusal | null {
  const taken = takeoverEvidence(engine, service);
  return taken === null ? null : no('higher-epoch', taken);
}

/**
 * Refuses permanently if the service's configuration has changed, or if another service is
 * configured with one of the same resources. That other service may have started the resource
 * meanwhile, and the remaining rules only establish that this service has stayed down elsewhere.
 */
export function refuseIfChangedOrShared({engine, service: {config}}: ResumeCheck): Refusal | null {
  // `older` marks a resource whose definition has changed while it was running. `engine.holds`
  // lists the resources that a service still holds although they now belong to another one.
  const isChanged = config.resources.some(({older}) => older !== undefined && older !== 'renamed');
  const isAwaited = engine.holds.some(({holder}) => holder === config.name);
  if (config.removed === true || isChanged || isAwaited)
    return no('outcome-unknown', 'it runs with its old settings');
  // A rivalry is a resource that two services are configured with. Only one that is unique in the
  // cluster, such as an IP address, can have been started on another node.
  const rivalry = [...rivalriesOf(engine.contests, config.name)].find(isClusterWide);
  if (rivalry === undefined) return null;
  return no(
    'outcome-unknown',
    `${rivalry.theirs.service.name} also claims ${rivalry.own.thing.text}`,
  );
}

/**
 * Refuses unless this node has really obtained a new lease, or all other nodes acknowledge its
 * heartbeats again.
 */
export function refuseUnlessLeaseRenewed(question: ResumeCheck): Refusal | null {
  const {engine, service} = question;
  if (engine.duplicateNode) return no('duplicate-node', `another machine is called ${engine.node}`);
  if (!new NodeLease(engine, 'proven').mustBeginStop(service)) return null;
  const lack = `${engine.node} has neither a valid lease nor contact with all other nodes`;
  return no('no-right', lack);
}

/**
 * Refuses if another node may have started the service since it was suspended. A refusal with the
 * reason `outcome-unknown` is permanent, and any other may end by waiting.
 */
export function refuseIfRunElsewhere(question: ResumeCheck): Refusal | null {
  const {engine, service} = question;
  const rivals = contenders(engine, service);
  const refusals = peersOf(engine, service)
    .filter((peer) => isAlive(peer) || rivals.includes(peer.name))
    .flatMap((peer) => refuseIfPeerMayHaveRun(question, peer) ?? []);
  // For a clone, each peer that may have run the service counts as one instance.
  if (refusals.length < (service.config.flex?.max ?? 1)) return null;
  return refusals.find(({cause}) => cause.reason === 'outcome-unknown') ?? refusals[0]!;
}

/**
 * Returns a description of the evidence that the service was taken over, or null if there is none.
 */
function takeoverEvidence(engine: Engine, service: ServiceRuntime): string | null {
  const {flex} = service.config;
  const peers = peersOf(engine, service);
  if (flex !== undefined) {
    const ahead = peers.filter((one) => isAlive(one) && hasPrecedence(engine, service, one));
    return ahead.length < flex.max ? null : `other nodes fill flex_max = ${flex.max}`;
  }
  // Look for a peer whose last report about the service shows a start.
  const rival = peers.find((peer) => {
    const report = reportOf(service, peer);
    // An equal epoch counts too, because a node that never learned our epoch may have reused it.
    const hasStarted = report?.owner === true && report.epoch >= service.epoch;
    return hasStarted || (isAlive(peer) && reportsRunning(service, peer));
  });
  if (rival !== undefined) return `${rival.name} has taken the service over`;
  return service.owner ? null : 'another node has started the service later than this one';
}

/**
 * Returns true if the peer's instance of a clone takes precedence over ours, because it is running,
 * or because it is suspended and the peer comes earlier in `nodes`. Without that order, suspended
 * instances would wait for each other. A suspended instance is reported as UNKNOWN. A new daemon
 * reports UNKNOWN too, but only until its first probe, so the state must have lasted for a dead
 * time (the heartbeat timeout).
 */
function hasPrecedence(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  const report = reportOf(service, peer);
  if (report?.state === 'STARTED' || report?.state === 'FROZEN_START') return true;
  if (report?.state !== 'UNKNOWN' || !report.owner) return false;
  const {nodes} = service.config;
  const isLasting = engine.nowMs - report.sinceMs >= engine.config.timing.deadMs;
  return isLasting && nodes.indexOf(peer.name) < nodes.indexOf(engine.node);
}

/** Returns a refusal if this peer may have run the service since the suspension. */
function refuseIfPeerMayHaveRun(question: ResumeCheck, peer: PeerRuntime): Refusal | null {
  const {engine, service} = question;
  // After a pause of this machine, an unreachable peer still counts as alive for one dead time. So
  // the time of its last heartbeat is checked as well.
  const {endMs} = service.lease.suspension!;
  const isUnreachable = !isAlive(peer) || peer.lastSignOfLifeMs < endMs;
  if (isUnreachable && isTakeoverRuledOut(question, peer)) return null;
  const forgetful = refuseIfPeerMayHaveForgotten(question, peer);
  if (forgetful !== null) return forgetful;
  // The peer must not run the service now. In addition, a reachable peer must know of the
  // suspension, and an absent one must have shut down cleanly after reporting all its services.
  const passed = checkPeerStopped({...question, peer});
  if (!passed.ok) return isClearedDespiteOneWay(question, peer, passed) ? null : passed;
  if (isAlive(peer)) return refuseUntilAcknowledged(question, peer);
  if (peer.left && peer.complete) return null;
  return (
    awaitEndOfPartition(engine, peer) ??
    awaitReadOfDisks(question) ??
    no('outcome-unknown', `${peer.name} is down now, but may have run the service meanwhile`)
  );
}

/**
 * Postpones the permanent refusal between the renewal of the lease on a store and the read that
 * follows it, because that read may show that there was no takeover.
 */
function awaitReadOfDisks({engine, service}: ResumeCheck): Refusal | null {
  const {endMs} = service.lease.suspension!;
  const isUnread = ({kind, faults, readMs, writeMs}: MediumRuntime): boolean =>
    kind === 'disk' &&
    faults.write === null &&
    (writeMs ?? -Infinity) > Math.max(endMs, readMs ?? 0);
  if (!engine.media.some(isUnread)) return null;
  return no(
    'no-right',
    'the shared disk or the witness has not been read since the lease was renewed',
  );
}

/**
 * Postpones the permanent refusal while an unreachable peer may be about to return. When a
 * partition ends, the first heartbeats of the other nodes arrive up to one interval apart. So the
 * peer gets two intervals from the moment at which another node became reachable.
 */
function awaitEndOfPartition(engine: Engine, peer: PeerRuntime): Refusal | null {
  if (isOff(peer)) return null;
  const {peers, config, nowMs} = engine;
  const returnsMs = [...peers.values()].filter(isAlive).map(({stateSinceMs}) => stateSinceMs);
  const waitMs = Math.max(...returnsMs) + 2 * config.timing.beatMs - nowMs;
  if (waitMs <= 0) return null;
  return {
    ...no('peer-unheard', `the partition is ending, but ${peer.name} is not back yet`),
    waitMs,
  };
}

/**
 * Returns true if the only objection to a peer is that it does not receive this node's heartbeats,
 * while it reports the service as down and is known not to have taken over. Such a peer cannot
 * acknowledge the suspension. But this node is unreachable for it, so it needs a takeover claim
 * just as if the link had failed in both directions.
 */
function isClearedDespiteOneWay(
  question: ResumeCheck,
  peer: PeerRuntime,
  {cause: {reason}}: Refusal,
): boolean {
  if (reason !== 'one-way' && reason !== 'peer-unheard') return false;
  const state = reportOf(question.service, peer)?.state ?? 'UNKNOWN';
  return isDown(state) && isTakeoverRuledOut(question, peer);
}

/**
 * Refuses if the peer might have run the service without remembering it, because it has lost its
 * saved state or its daemon has restarted. The refusal is permanent.
 */
function refuseIfPeerMayHaveForgotten(question: ResumeCheck, peer: PeerRuntime): Refusal | null {
  const {engine, service} = question;
  if (
    reportOf(service, peer)?.unseen === true ||
    mayHaveForgottenWrites(engine, service, peer.name)
  )
    return no('outcome-unknown', `${peer.name} has lost its saved state, and may have run it`);
  const {endMs} = service.lease.suspension!;
  const isRestarted = peer.incarnation > 0 && !hasRunSince(engine, peer, endMs);
  if (!isRestarted) return null;
  const restart = `the daemon on ${peer.name} has restarted during the suspension`;
  return no('outcome-unknown', `${restart}, and its predecessor may have run the service`);
}

/**
 * Returns true if a peer that is out of contact is known not to have taken the service over.
 */
function isTakeoverRuledOut(question: ResumeCheck, peer: PeerRuntime): boolean {
  const {engine, service} = question;
  if (isLeasedByMajority(engine.config)) return wasUnheardByMajority(engine, service, peer);
  return findsNoClaim(engine, service, peer);
}

/**
 * Refuses unless the peer has acknowledged the heartbeat that announced the suspension, has
 * reported all its services since, and has acknowledged a recent heartbeat. An acknowledgement is a
 * promise not to take over for `promiseMs`, and at least half of that time must remain.
 */
function refuseUntilAcknowledged(
  {engine, service}: ResumeCheck,
  peer: PeerRuntime,
): Refusal | null {
  const echoMs = engine.peerView.echoSentMs(peer.name) ?? -Infinity;
  const isRecent = engine.nowMs < echoMs + promiseMs(engine.config) / 2;
  if (isRecent && peer.complete && hasReceivedStates(engine, peer, service.announcement.sequence))
    return null;
  return no('unacknowledged', `${peer.name} has not yet acknowledged the suspension`);
}

/**
 * Returns true if the peer cannot have taken over in a cluster where quorum acts as the lease. No
 * takeover claim is stored in such a cluster. But a takeover needs quorum, and the peer cannot have
 * had it if a majority has received no heartbeat from it since one dead time before our lease
 * expired. Only daemons that were already running at that time can confirm this.
 */
function wasUnheardByMajority(engine: Engine, {lease}: ServiceRuntime, peer: PeerRuntime): boolean {
  const {config, peerView, peers} = engine;
  const {endMs} = lease.suspension!;
  const others = [...peers.values()].filter(isAlive);
  // Find when each reachable node last received a new heartbeat from the peer.
  const heardMs = others.map(
    ({thirdNodeReports}) => thirdNodeReports.get(peer.name)?.advancedMs ?? -Infinity,
  );
  if (Math.max(peer.lastSignOfLifeMs, ...heardMs) + config.timing.deadMs >= endMs) return false;
  const confirming = others.filter(
    ({name, daemonSinceMs}) => daemonSinceMs < endMs && (peerView.echoSentMs(name) ?? 0) > endMs,
  );
  return isMajority(confirming.length + 1, config.nodes.length);
}
