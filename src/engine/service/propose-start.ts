/**
 * Proposes the start of a service to its state machine, with the conditions of placement and pace,
 * and words the reason if the machine agrees.
 */

import {isByOrder} from '../../config/service/placement.ts';
import {proofRank, type ProofClass, type Verdict} from '../../judge/types.ts';
import type {Cause} from '../../base/common/words.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {cause} from '../../state/emit.ts';
import type {Reading} from '../../ownership/evidence.ts';
import {placementText, unmetHere} from '../placement/relations.ts';
import type {Engine} from '../../state/state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {awaitsOrder} from '../../ownership/other-site.ts';
import {ranking, orderNow} from './rank.ts';
import {no, type Over, type Refusal} from '../../ownership/refusal.ts';
import {lastOwner, handedBy} from '../../ownership/epoch.ts';
import {StartRequest, type Preferences, livingPeers} from '../../ownership/start-request.ts';
import {isCandidate} from '../placement/candidates.ts';
import {sendProposal} from './machine.ts';
import {weakest} from '../../ownership/permit.ts';
import {noteArrival} from './failback.ts';
import {roleRefusal} from './role-commands.ts';
import {trackRefusal} from './track-checks.ts';
import {awaitSoftParents} from './soft-parents.ts';
import {makeRoom} from './affinity.ts';
import {electionRefusal} from './election.ts';

export const preferences: Preferences = {
  wanted: ({engine, service}) => notOrchestrated(engine, service),
  fits: ({engine, service}) => {
    const why = unmetHere(engine, service);
    if (why === null) return trackRefusal(service) ?? roleRefusal(service);
    return {ok: false, cause: why, waitMs: null, exit: exitCodes.unsafe};
  },
  undamped: ({engine, service, over}) => damping(engine, service, over),
  first: ({engine, service}) => electionRefusal(engine, service) ?? ranking(engine, service),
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
