/**
 * Proposes the start of a service to its state machine. The safety rules for a start are in
 * src/ownership. This file adds the *preferences*: conditions such as placement, damping and start
 * ordering, which can delay a start but never permit one. Each of them returns a `Refusal` to delay
 * the start, or null to let it proceed.
 *
 * If the machine agrees to the start, this file also composes the reason for the journal.
 *
 * A start has two steps. In START_READY the node announces its intention to the other nodes, and in
 * STARTING it starts the resources.
 */

import {isByOrder} from '../../config/options/placement.ts';
import {proofRank, type ProofClass, type Verdict} from '../../judge/types.ts';
import type {Cause} from '../../base/common/words.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {cause} from '../../state/emit.ts';
import type {TurnEvidence} from '../../ownership/evidence.ts';
import {placementText, whyConstraintsBlockStart, upNode} from '../placement/relations.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {refuseAutomaticSiteStart} from '../../ownership/other-site.ts';
import {refuseIfOtherNodeFirst, orderNow} from './rank.ts';
import {no, type StoppedPeer, type Refusal, asLocalRefusal} from '../../ownership/refusal.ts';
import {lastOwner, handedBy} from '../../ownership/epoch.ts';
import {StartRequest, type Preferences, livingPeers} from '../../ownership/start-request.ts';
import {isCandidate} from '../placement/candidates.ts';
import {sendProposal} from './machine.ts';
import {weakest} from '../../ownership/permit.ts';
import {noteArrival} from './failback.ts';
import {roleRefusal} from './role-commands.ts';
import {trackRefusal} from './track-checks.ts';
import {awaitTakeoverCheck} from './takeover-check.ts';
import {makeRoom} from './affinity.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Election} from '../../state/readiness.ts';
import {beginWaitMs, startsMs, tiesToParents, withAncestors} from '../../config/service/order.ts';
import type {ServiceConfig} from '../../config/types.ts';
import {isAlive, acceptsNoServices} from '../../state/peer.ts';

/**
 * The start conditions that are not about safety, by their names in the state machine:
 * - `wanted`: the service is meant to start now.
 * - `fits`: this node meets the service's constraints and checks.
 * - `undamped`: the rate limit on takeovers allows the start.
 * - `first`: no other node should start the service instead.
 * - `room`: no other service has to start or stop first.
 */
export const preferences: Preferences = {
  wanted: ({engine, service}) => refuseIfManualOnly(engine, service) ?? awaitNewConfig(engine),
  fits: ({engine, service}) => {
    const why = whyConstraintsBlockStart(engine, service);
    if (why === null) return trackRefusal(service) ?? roleRefusal(service);
    return {ok: false, cause: why, waitMs: null, exit: exitCodes.unsafe};
  },
  undamped: ({engine, service, stoppedPeers}) => refuseIfDamped(engine, service, stoppedPeers),
  first: ({engine, service}) =>
    awaitPromotionScores(engine, service) ??
    refuseIfOtherNodeFirst(engine, service) ??
    awaitTakeoverCheck(engine, service),
  room: ({engine, service}) => awaitSoftParents(engine, service) ?? makeRoom(engine, service),
};

/**
 * Tries to advance a service from STOPPED to START_READY, or from START_READY to STARTING. Returns
 * the reason if a condition is not met, and otherwise null. `reading` is the evidence about the
 * other nodes, from which the safety rules decide whether they have stopped the service.
 */
export function proposeStart(
  engine: Engine,
  service: ServiceRuntime,
  reading: TurnEvidence,
  preferred = preferences,
): Refusal | null {
  const request = new StartRequest(engine, service, reading, preferred);
  // For failback, remember the node from which the service comes, before the start changes the
  // owner.
  const tracksArrival = service.config.failback !== undefined && !service.owner;
  const from = tracksArrival ? lastOwner(engine, service) : null;
  sendProposal(request, (to) => {
    // `stoppedPeers` holds the verdicts on the unreachable peers that the start relies on.
    const {stoppedPeers} = request;
    const isAgreed =
      to === 'STARTING' && stoppedPeers.length === 0 && service.pendingStart.kind === null;
    return isAgreed
      ? reasonForAgreedStart(engine, service)
      : reasonToStart(engine, service, weakest(stoppedPeers));
  });
  if (tracksArrival && service.state === 'STARTING') noteArrival(engine, service, from);
  return request.refusal;
}

/**
 * Returns the reason for a start that needed neither a takeover proof nor an operator's command.
 */
function reasonForAgreedStart(engine: Engine, service: ServiceRuntime): Cause {
  // The instances of a clone (`flex`) have reasons of their own.
  if (service.config.flex !== undefined) return reasonToStart(engine, service, null);
  const alive = livingPeers(engine, service);
  if (alive.length === 0) {
    return cause('no-other-candidate', 'no other node that could run the service is alive');
  }
  if (handedBy(engine, service) !== null) {
    const detail = 'the previous node stopped the service and handed it over to this node';
    return cause('handed-over', detail);
  }
  const names = alive.map(({name}) => name).join(', ');
  if (!alive.some((peer) => isCandidate(engine, service, peer))) {
    return cause('no-other-candidate', `${names} cannot run the service`);
  }
  return cause('acknowledged', `${names} acknowledged that this node will start the service`);
}

/**
 * Refuses an automatic start of a service that only an operator may start. A handover from another
 * node counts as an operator's command.
 */
function refuseIfManualOnly(engine: Engine, service: ServiceRuntime): Refusal | null {
  if (service.pendingStart.kind !== null || handedBy(engine, service) !== null) return null;
  const otherSite = refuseAutomaticSiteStart(engine, service);
  if (otherSite !== null) return otherSite;
  const {orchestrate} = service.config;
  if (orchestrate === 'ha') return null;
  if (orchestrate === 'start' && !service.autostarted) return null;
  return no(
    'not-orchestrated',
    `orchestrate = ${orchestrate}, so only an operator can start it now`,
  );
}

/**
 * Delays a start for up to one dead time if this daemon found a changed configuration when it
 * started. That gives the cluster time to activate the new configuration first.
 */
function awaitNewConfig({change: {proposal}, config, nowMs}: Engine): Refusal | null {
  const waitMs =
    proposal?.isFromStart === true ? proposal.reportsValidFromMs + config.timing.deadMs - nowMs : 0;
  if (waitMs <= 0) return null;
  return {...no('listening', 'this daemon has started with new files, and proposes them'), waitMs};
}

/**
 * Returns true if damping, the rate limit on takeovers, applies to a takeover with this proof. The
 * proof classes P0 to P4 rank the evidence that the previous node has stopped the service.
 *
 * P2 (an expired lease) and better are exempt, because the service is then known to run nowhere,
 * and a delay would only prolong the outage.
 */
export function isDamped(proof: ProofClass): boolean {
  return proofRank(proof) < proofRank('P2');
}

/**
 * Delays an automatic takeover if this node already took the service over within the `damping`
 * time. `verdicts` are those on the unreachable peers that the start relies on.
 */
function refuseIfDamped(
  engine: Engine,
  service: ServiceRuntime,
  verdicts: readonly StoppedPeer[],
): Refusal | null {
  const windowMs = engine.config.timing.dampingMs;
  if (service.pendingStart.kind !== null || service.takenOverAtMs === null || windowMs === 0)
    return null;
  // This node was the last to start the service, so starting it again is not a takeover.
  if (service.owner) return null;
  if (!verdicts.some(({verdict}) => isDamped(verdict.proof))) return null;
  const agoMs = engine.nowMs - service.takenOverAtMs;
  if (agoMs >= windowMs) return null;
  const ago = `${Math.round(agoMs / 1_000)} s ago`;
  const detail =
    `${engine.node} already took over the service ${ago}; another automatic takeover is ` +
    'delayed to prevent flapping';
  return {
    ok: false,
    cause: cause('damping', detail),
    waitMs: windowMs - agoMs,
    exit: exitCodes.noProof,
    isOurs: true,
  };
}

/**
 * Returns the reason for a start. `verdict` is the proof for a takeover, or null if there is none.
 */
function reasonToStart(engine: Engine, service: ServiceRuntime, verdict: Verdict | null): Cause {
  // `pendingStart` is normally an operator's command. With `resumes`, the daemon has requested the
  // start itself, to bring back a service that it had to stop.
  if (service.pendingStart.kind === 'restart' && service.resumes === true) {
    return cause('last-owner', 'it is started again, because no operator had stopped it here');
  }
  if (service.pendingStart.kind !== null)
    return cause('operator-order', 'requested by an operator');
  if (verdict !== null) return verdict.cause;
  const handed = handedBy(engine, service);
  const {flex} = service.config;
  if (flex !== undefined) {
    return handed === null
      ? cause('placed-here', `an instance is missing: flex_target = ${flex.target}`)
      : cause('handed-over', `this instance replaces the one on ${handed.name}`);
  }
  if (handed !== null)
    return cause(
      'handed-over',
      `${handed.name} stopped the service and handed it over to this node`,
    );
  const {placement} = service.config;
  if (!isByOrder(placement)) {
    return cause('placed-here', placementText(engine, placement, orderNow(engine, service)));
  }
  if (lastOwner(engine, service) === engine.node) return cause('last-owner', 'it ran here last');
  return cause('rank-first', 'this node comes first among the nodes that can run the service');
}

/**
 * Delays a promotion until the candidates have reported their promotion scores (`bids`), so that
 * placement can prefer the highest one (placement/ready-nodes.ts). A score is final only if it was
 * measured while no primary ran. Returns null for a service without a promotable resource.
 */
function awaitPromotionScores(engine: Engine, service: ServiceRuntime): Refusal | null {
  const {ready, pendingStart, state, handTo} = service;
  const {election} = ready;
  // A `handTo` other than 0 means that this node is handing the service over to another node.
  if (election === undefined || handTo !== 0 || pendingStart.isForced) return null;
  if (election.bids.get(engine.node)?.isFinal !== true) {
    return no('waiting-for-probe', 'the instance on this node is being started or checked');
  }
  // `bar` is the reason why the local instance must not be promoted.
  if (election.bar !== null) return asLocalRefusal(no('not-promotable', election.bar));
  // Other nodes' scores do not matter if this node has already been chosen.
  const isChosen =
    pendingStart.kind !== null || state === 'START_READY' || handedBy(engine, service) !== null;
  return isChosen ? null : awaitOtherScores(engine, service, election);
}

/** Delays a promotion for a limited time until the other candidates have reported final scores. */
function awaitOtherScores(
  engine: Engine,
  service: ServiceRuntime,
  election: Election,
): Refusal | null {
  election.waitsSinceMs ??= engine.nowMs;
  for (const peer of livingPeers(engine, service)) {
    if (!isCandidate(engine, service, peer)) continue;
    if (reportOf(service, peer)?.state === 'START_READY') {
      return no('better-placed-peer', `${peer.name} is about to be promoted`);
    }
    const waitMs =
      election.waitsSinceMs + scoreTimeoutMs(engine, service, peer.name) - engine.nowMs;
    if (election.bids.get(peer.name)?.isFinal === true || waitMs <= 0) continue;
    const detail = `the instance on ${peer.name} is being started or checked, and may be better`;
    return {...no('waiting-for-probe', detail), waitMs};
  }
  return null;
}

/**
 * Returns how many ms to wait for the score of `node`. The last primary has the newest data, so the
 * wait includes its whole start timeout. Before the first promotion, this applies to every node.
 */
function scoreTimeoutMs(engine: Engine, service: ServiceRuntime, node: NodeName): number {
  // The epoch grows with each start, so 0 means that the service has never been started.
  const mayHaveNewestData = service.epoch === 0 || lastOwner(engine, service) === node;
  return service.config.resources
    .filter(({part}) => part === 'instance')
    .reduce((sumMs, {startMs, probeMs}) => sumMs + probeMs + (mayHaveNewestData ? startMs : 0), 0);
}

/**
 * Delays a start for a limited time if a service in its `soft_parents` is about to start too. A dry
 * run does not wait.
 */
function awaitSoftParents(engine: Engine, service: ServiceRuntime): Refusal | null {
  if (engine.isDryRun) return null;
  const {nowMs, config} = engine;
  for (const {kind, parent} of tiesToParents(config.services, service.config.name)) {
    if (kind !== 'soft' || upNode(engine, parent.name) !== null) continue;
    const untilMs = parentExpectedUntilMs(engine, parent, service.sinceMs);
    if (nowMs >= untilMs) continue;
    // Schedule the next attempt.
    service.relativesDueMs = Math.min(untilMs, nowMs + config.timing.beatMs);
    return no('parent-first', `${parent.name} is in soft_parents, and starts first`);
  }
  return null;
}

/**
 * Returns until when it is worth waiting for `parent` to start. The parent's own ancestors are
 * taken into account, because an idle parent may itself be waiting for one of them.
 */
function parentExpectedUntilMs(engine: Engine, parent: ServiceConfig, sinceMs: number): number {
  const mayStart = ({state}: Instance): boolean =>
    parent.orchestrate === 'ha' && (state === 'STOPPED' || state === 'UNKNOWN');
  if (!instancesOf(engine, parent).some((one) => isBusy(one) || mayStart(one))) return -Infinity;
  const family = withAncestors(engine.config.services, parent);
  const instances = family.flatMap((one) => instancesOf(engine, one));
  const changedMs = instances.reduce((latest, one) => Math.max(latest, one.sinceMs), sinceMs);
  // If none of these services is starting or stopping, wait only briefly for one to begin.
  const idleMs = instances.some(isBusy) ? Infinity : changedMs + beginWaitMs;
  return Math.min(idleMs, sinceMs + startsMs(family));
}

type Instance = Pick<ServiceRuntime, 'state' | 'sinceMs' | 'handTo'>;

/** Returns true if the instance is being started, stopped or moved. */
function isBusy({state, handTo}: Instance): boolean {
  return handTo !== 0 || ['STOPPING', 'START_READY', 'STARTING'].includes(state);
}

/**
 * Returns a service's state on each of its nodes. Peers that will not start the service, such as
 * unreachable or idle frozen ones, are left out.
 */
function instancesOf(engine: Engine, {name, nodes}: ServiceConfig): readonly Instance[] {
  return nodes.flatMap((node): readonly Instance[] => {
    const peer = engine.peers.get(node);
    const one = peer === undefined ? engine.byName.get(name) : peer.reports.get(name);
    if (one === undefined) return [];
    return peer === undefined || (isAlive(peer) && (isBusy(one) || !acceptsNoServices(peer)))
      ? [one]
      : [];
  });
}
