/**
 * Proposes the start of a service to its state machine, with the conditions of placement and pace,
 * and words the reason if the machine agrees.
 */

import {isByOrder} from '../../config/options/placement.ts';
import {proofRank, type ProofClass, type Verdict} from '../../judge/types.ts';
import type {Cause} from '../../base/common/words.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {cause} from '../../state/emit.ts';
import type {Reading} from '../../ownership/evidence.ts';
import {placementText, unmetHere, upNode} from '../placement/relations.ts';
import {claimOf, type Engine} from '../../state/state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {awaitsOrder} from '../../ownership/other-site.ts';
import {ranking, orderNow} from './rank.ts';
import {no, type Over, type Refusal, ours} from '../../ownership/refusal.ts';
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
import {isAlive, isShut} from '../../state/peer.ts';

export const preferences: Preferences = {
  wanted: ({engine, service}) => notOrchestrated(engine, service) ?? awaitFiles(engine),
  fits: ({engine, service}) => {
    const why = unmetHere(engine, service);
    if (why === null) return trackRefusal(service) ?? roleRefusal(service);
    return {ok: false, cause: why, waitMs: null, exit: exitCodes.unsafe};
  },
  undamped: ({engine, service, over}) => damping(engine, service, over),
  first: ({engine, service}) =>
    electionRefusal(engine, service) ??
    ranking(engine, service) ??
    awaitTakeoverCheck(engine, service),
  room: ({engine, service}) => awaitSoftParents(engine, service) ?? makeRoom(engine, service),
};

/** Takes a service that is STOPPED or START_READY one step further. Returns why not, or null. */
export function proposeStart(
  engine: Engine,
  service: ServiceRuntime,
  reading: Reading,
  preferred = preferences,
): Refusal | null {
  const request = new StartRequest(engine, service, reading, preferred);
  const comes = service.config.failback !== undefined && !service.owner;
  const from = comes ? lastOwner(engine, service) : null;
  sendProposal(request, (to) => {
    const {over} = request;
    const isAgreed = to === 'STARTING' && over.length === 0 && service.ordered.kind === null;
    return isAgreed ? agreement(engine, service) : reasonToStart(engine, service, weakest(over));
  });
  if (comes && service.state === 'STARTING') noteArrival(engine, service, from);
  return request.refusal;
}

/** Words the reason for a start that needed no proof and no order. */
function agreement(engine: Engine, service: ServiceRuntime): Cause {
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
    return cause('no-other-candidate', `${names} can not run the service`);
  }
  return cause('acknowledged', `${names} acknowledged that this node will start the service`);
}

/**
 * Refuses an automatic start of a service that only an operator may start. A handover from another
 * node counts as an operator's command.
 */
function notOrchestrated(engine: Engine, service: ServiceRuntime): Refusal | null {
  if (service.ordered.kind !== null || handedBy(engine, service) !== null) return null;
  const otherSite = awaitsOrder(engine, service);
  if (otherSite !== null) return otherSite;
  const {orchestrate} = service.config;
  if (orchestrate === 'ha') return null;
  if (orchestrate === 'start' && !service.autostarted) return null;
  return no(
    'not-orchestrated',
    `orchestrate = ${orchestrate}, so only an operator can start it now`,
  );
}

/** The files that a daemon has found at its start get a moment to come into force first. */
function awaitFiles({change: {proposal}, config, nowMs}: Engine): Refusal | null {
  const waitMs =
    proposal?.isFromStart === true ? proposal.newsMs + config.timing.deadMs - nowMs : 0;
  if (waitMs <= 0) return null;
  return {...no('listening', 'this daemon has started with new files, and proposes them'), waitMs};
}

/** If the service is proved to run nowhere, a wait only makes the outage longer. */
export function isDamped({config}: Engine, proof: ProofClass): boolean {
  return proofRank(proof) < proofRank(config.timing.dampsLeases ? 'P4' : 'P2');
}

function damping(engine: Engine, service: ServiceRuntime, over: readonly Over[]): Refusal | null {
  const windowMs = engine.config.timing.dampingMs;
  if (service.ordered.kind !== null || service.takenOverAtMs === null || windowMs === 0)
    return null;
  // This node was the last to start the service, so starting it again is not a takeover.
  if (service.owner) return null;
  if (!over.some(({verdict}) => isDamped(engine, verdict.proof))) return null;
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

function reasonToStart(engine: Engine, service: ServiceRuntime, verdict: Verdict | null): Cause {
  if (service.ordered.kind === 'restart' && service.resumes === true) {
    return cause('last-owner', 'it was stopped here without an order, and comes back');
  }
  if (service.ordered.kind !== null) return cause('operator-order', 'ordered by an operator');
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
 * Holds a promotion back until the instances have been measured without a primary. Placement then
 * prefers the highest score (placement/ready-nodes.ts). This permits nothing.
 */
function electionRefusal(engine: Engine, service: ServiceRuntime): Refusal | null {
  const {ready, ordered, state, handTo} = service;
  const {election} = ready;
  if (election === undefined || handTo !== 0 || ordered.isForced) return null;
  if (election.bids.get(engine.node)?.isFinal !== true) {
    return no('waiting-for-probe', 'the instance on this node is being started or checked');
  }
  if (election.bar !== null) return ours(no('not-promotable', election.bar));
  const isChosen =
    ordered.kind !== null || state === 'START_READY' || handedBy(engine, service) !== null;
  return isChosen ? null : awaitOthers(engine, service, election);
}

function awaitOthers(engine: Engine, service: ServiceRuntime, election: Election): Refusal | null {
  election.waitsSinceMs ??= engine.nowMs;
  for (const peer of livingPeers(engine, service)) {
    if (!isCandidate(engine, service, peer)) continue;
    if (claimOf(service, peer)?.state === 'START_READY') {
      return no('better-placed-peer', `${peer.name} is about to be promoted`);
    }
    const waitMs = election.waitsSinceMs + patienceMs(engine, service, peer.name) - engine.nowMs;
    if (election.bids.get(peer.name)?.isFinal === true || waitMs <= 0) continue;
    const detail = `the instance on ${peer.name} is being started or checked, and may be better`;
    return {...no('waiting-for-probe', detail), waitMs};
  }
  return null;
}

/** The last primary has the newest data, so its whole start is awaited. At first any node may. */
function patienceMs(engine: Engine, service: ServiceRuntime, node: NodeName): number {
  const mayLead = service.epoch === 0 || lastOwner(engine, service) === node;
  return service.config.resources
    .filter(({part}) => part === 'instance')
    .reduce((sumMs, {startMs, probeMs}) => sumMs + probeMs + (mayLead ? startMs : 0), 0);
}

/** Holds a start back for a while, if a soft parent is coming up too. A dry run does not wait. */
function awaitSoftParents(engine: Engine, service: ServiceRuntime): Refusal | null {
  if (engine.preparing === null) return null;
  const {nowMs, config} = engine;
  for (const {kind, parent} of tiesToParents(config.services, service.config.name)) {
    if (kind !== 'soft' || upNode(engine, parent.name) !== null) continue;
    const untilMs = expectedUntilMs(engine, parent, service.sinceMs);
    if (nowMs >= untilMs) continue;
    service.relativesDueMs = Math.min(untilMs, nowMs + config.timing.beatMs);
    return no('parent-first', `${parent.name} is in soft_parents, and starts first`);
  }
  return null;
}

/** A parent that could start, but does not, may itself wait for a parent. */
function expectedUntilMs(engine: Engine, parent: ServiceConfig, sinceMs: number): number {
  const mayStart = ({state}: Instance): boolean =>
    parent.orchestrate === 'ha' && (state === 'STOPPED' || state === 'UNKNOWN');
  if (!instancesOf(engine, parent).some((one) => isBusy(one) || mayStart(one))) return -Infinity;
  const line = withAncestors(engine.config.services, parent);
  const instances = line.flatMap((one) => instancesOf(engine, one));
  const changedMs = instances.reduce((latest, one) => Math.max(latest, one.sinceMs), sinceMs);
  const idleMs = instances.some(isBusy) ? Infinity : changedMs + beginWaitMs;
  return Math.min(idleMs, sinceMs + startsMs(line));
}

type Instance = Pick<ServiceRuntime, 'state' | 'sinceMs' | 'handTo'>;

function isBusy({state, handTo}: Instance): boolean {
  return handTo !== 0 || ['STOPPING', 'START_READY', 'STARTING'].includes(state);
}

/** Leaves out the nodes from which nothing is to be expected. */
function instancesOf(engine: Engine, {name, nodes}: ServiceConfig): readonly Instance[] {
  return nodes.flatMap((node): readonly Instance[] => {
    const peer = engine.peers.get(node);
    const one = peer === undefined ? engine.byName.get(name) : peer.claims.get(name);
    if (one === undefined) return [];
    return peer === undefined || (isAlive(peer) && (isBusy(one) || !isShut(peer))) ? [one] : [];
  });
}
