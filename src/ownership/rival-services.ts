/**
 * Handles an active configuration that assigns the same resource (`thing`), such as an IP address
 * or a disk, to two services. Each of these services is the other's rival. If both are already
 * running, they keep running. But no start may give the resource a second owner, so a start treats
 * the rival like another instance of its own service.
 *
 * Each exported function is named after the condition that it checks:
 * - `unrivalled`: no rival may be running. If two rivals have announced a start, the one whose name
 *   sorts first proceeds, and the other withdraws.
 * - `rivalsYield`: just before the start, the rivals' nodes know of it, and no rival still
 *   announces a start of its own.
 * - `unshared`: a service that already runs may restart the resource only if no rival can have it
 *   on another node.
 *
 * A node announces each start with the state START_READY, and waits for its peers to acknowledge
 * that.
 *
 * To *refuse* is to return a `Refusal`, the reason why a start must wait. Null permits the start. A
 * *proof* is the evidence that an unreachable peer has stopped a service, such as an expired lease
 * (P2) or a power-off (P4). The *class* of a service determines which proof a takeover needs.
 */

import {activeStates, plainStates, type ServiceState} from '../base/common/words.ts';
import {isClusterWide, rivalriesOf, type Rivalry} from '../config/service/rivals.ts';
import {proofNeeded, proofRank} from '../judge/types.ts';
import {hasReceivedStates, isDown} from '../state/reports.ts';
import {cause} from '../state/emit.ts';
import {isAlive, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {reportOf, type Engine} from '../state/state.ts';
import {handedBy} from './epoch.ts';
import type {TurnEvidence} from './evidence.ts';
import {refuseUntilOwnProbe} from './fresh-probe.ts';
import {peersOf} from './instance.ts';
import {checkPeerStopped, confirmDeadHint} from './peers-stopped.ts';
import {no, asLocalRefusal, type Refusal} from './refusal.ts';

interface Question {
  readonly engine: Engine;
  readonly service: ServiceRuntime;
  readonly reading: TurnEvidence;
}

/** A conflict over one resource, where `other` is the rival service. */
interface Rival extends Rivalry {
  readonly other: ServiceRuntime;
  /**
   * The peers on which the rival must be checked. Empty if the conflict is limited to one node, as
   * for a port or a mount point.
   */
  readonly peers: readonly PeerRuntime[];
}

/**
 * Refuses if a rival may be running, or has precedence to start. This rule is checked from before a
 * start is announced until the start begins.
 */
export function unrivalled(question: Question): Refusal | null {
  const {engine, service} = question;
  // A switchover to this node (`handedBy`) counts as an announced start.
  const isAnnounced = service.state === 'START_READY' || handedBy(engine, service) !== null;
  return firstRefusalAmongRivals(question, (rival) => {
    const {other} = rival;
    // On this node, the rival must be down or only announced, and must not be waiting for a probe.
    if (other.config.nodes.includes(engine.node)) {
      const isFree = isDown(other.state) || other.state === 'START_READY';
      const here = isFree
        ? refuseUntilOwnProbe(other)
        : conflictRefusal(`is ${plainStates(other.state)} on ${engine.node}`);
      if (here !== null) return isClusterWide(rival) ? here : asLocalRefusal(here);
    }
    const there = rival.peers
      .map((peer) => refuseIfRivalMayRun(question, other, peer))
      .find(Boolean);
    if (there != null) return there;
    // If both services have announced a start, the one whose name sorts first proceeds.
    if (isAnnounced && service.config.name < other.config.name) return null;
    // Otherwise a rival that has announced a start, or is in a switchover (`handTo`), goes first.
    const states = statesOf(rival);
    if (states.some(({state}) => state === 'START_READY'))
      return conflictRefusal('is about to start');
    const isMoving = isClusterWide(rival) && states.some(({handTo}) => handTo !== 0);
    return isMoving
      ? {...conflictRefusal('is being moved'), waitMs: engine.config.timing.beatMs}
      : null;
  });
}

/**
 * Makes the last check before a start: the rival's nodes must have acknowledged our announcement,
 * and must not have announced a start themselves. EVERY announced start counts here, whatever the
 * names. If two nodes announce at the same time, at least one of them learns of the other's
 * announcement together with the acknowledgement.
 */
export function rivalsYield(question: Question): Refusal | null {
  const {engine, service} = question;
  return firstRefusalAmongRivals(question, (rival) => {
    const late = rival.peers.find(
      (peer) => isAlive(peer) && !hasReceivedStates(engine, peer, service.announcement.sequence),
    );
    if (late !== undefined)
      return no('unacknowledged', `${late.name} has not acknowledged this start yet`);
    const isReady = statesOf(rival).some(({state}) => state === 'START_READY');
    return isReady ? conflictRefusal('has yet to withdraw its start') : null;
  });
}

/**
 * Refuses to restart a contested resource of a service that runs here if a rival may hold that
 * resource on another node. A rival on this node uses the very same resource, so it only blocks the
 * restart while it has an action in progress.
 */
export function unshared(question: Question): Refusal | null {
  const {probe, announcement} = question.service;
  return firstRefusalAmongRivals(question, ({own, other, peers}) => {
    // A resource that the last check (`probe`) found up here needs no restart.
    const isUp = probe?.resources.some(
      ({rid, state}) => rid === own.resource.rid && state === 'up',
    );
    if (isUp === true) return null;
    // `plan` is a running action on the whole service, and `sidePlan` one on some of its resources.
    if ((other.plan ?? other.sidePlan) !== null) return conflictRefusal('is busy on this node');
    // No rival could start while this service held the resource. So a peer needs checking only if
    // it reports the rival as active, or if this service was found running and never passed these
    // rules.
    const mayRun = (peer: PeerRuntime): boolean =>
      announcement.isFound || activeStates.includes(reportOf(other, peer)?.state ?? 'STOPPED');
    return peers
      .filter(mayRun)
      .map((peer) => refuseIfRivalMayRun(question, other, peer))
      .find(Boolean);
  });
}

/**
 * Runs `check` for each rival, and returns the first refusal with the conflict named in its text.
 */
function firstRefusalAmongRivals(
  {engine, service}: Question,
  check: (rival: Rival) => Refusal | null | undefined,
): Refusal | null {
  for (const rivalry of rivalriesOf(engine.contests, service.config.name)) {
    const {own, theirs} = rivalry;
    const other = engine.byName.get(theirs.service.name);
    const isWide = isClusterWide(rivalry);
    const meetsHere = own.nodes.includes(engine.node) && theirs.nodes.includes(engine.node);
    if (other === undefined || !(isWide || meetsHere)) continue;
    const refusal = check({...rivalry, other, peers: isWide ? peersOf(engine, other) : []});
    if (refusal == null) continue;
    const what = `${other.config.name} also claims ${own.thing.text}`;
    const {reason, detail} = refusal.cause;
    const text = `${what}${reason === 'claimed-twice' ? ', and' : ':'} ${detail}`;
    return {...refusal, cause: cause(reason, text)};
  }
  return null;
}

/**
 * Returns a refusal if the rival service `other` may be running on the peer, and null otherwise.
 */
function refuseIfRivalMayRun(
  question: Question,
  other: ServiceRuntime,
  peer: PeerRuntime,
): Refusal | null {
  const {engine, service} = question;
  const state = reportOf(other, peer)?.state ?? 'UNKNOWN';
  if (isAlive(peer) && activeStates.includes(state))
    return conflictRefusal(`is ${plainStates(state)} on ${peer.name}`);
  const passed = checkPeerStopped({...question, service: other, peer});
  if (!passed.ok) return passed;
  // If no verdict was needed, because the peer's own report was enough, that counts as the
  // strongest proof.
  const proof = passed.judged?.verdict.proof ?? 'P4';
  // In two cases the rival may outlive the peer's lease, so that the peer must be proven to be off
  // (P4). First, a service may also run without a lease while its own nodes acknowledge the
  // heartbeats, so only those nodes can rely on its lease. Second, a rival whose class needs no
  // lease keeps the resource when its node loses the lease.
  const mayOutlive = needsLease(other)
    ? !other.config.nodes.includes(engine.node)
    : needsLease(service);
  const needed = mayOutlive ? 'P4' : proofNeeded[service.config.serviceClass];
  if (proofRank(proof) >= proofRank(needed)) return null;
  return conflictRefusal(`may run on ${peer.name}, which is unreachable. ${confirmDeadHint(peer)}`);
}

/** Returns true if the service's class needs at least an expired lease (P2) for a takeover. */
function needsLease({config}: ServiceRuntime): boolean {
  return proofRank(proofNeeded[config.serviceClass]) >= proofRank('P2');
}

/** Returns the rival's state on this node and on each reachable peer. */
function statesOf({other, peers}: Rival): readonly {state: ServiceState; handTo: number}[] {
  return [other, ...peers.filter(isAlive).flatMap((peer) => reportOf(other, peer) ?? [])];
}

/** Builds the refusal for a resource that the rival may hold. */
function conflictRefusal(detail: string): Refusal {
  return no('claimed-twice', detail);
}
