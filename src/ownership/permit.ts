/**
 * Issues the permits without which no resource can be started. Only this file creates permits, and
 * it does so only for a start request that has passed every rule that the service's state machine
 * requires for that kind of start.
 *
 * A permit for the whole service also makes this node the owner under a new epoch, which is a
 * number that grows with each start, like a term in Raft.
 *
 * The `scope` of a permit says what it may start, for example the whole service, or only the
 * standby resources, which run on every node. A *verdict* is the decision that an absent peer no
 * longer runs the service, together with the proof for that.
 */

import type {ActionPlan} from '../failover/types.ts';
import type {Engine} from '../state/state.ts';
import type {Grounds} from '../failover/grounds.ts';
import type {StoppedPeer} from './refusal.ts';
import type {PermitScope} from '../fsm/types.ts';
import {StartRequest} from './start-request.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {Verdict} from '../judge/types.ts';
import {assert} from '../base/common/assert.ts';
import {epochsUnheard} from './other-site.ts';
import {isAlive} from '../state/peer.ts';
import {keepQuestion} from '../arbitration/kept-question.ts';
import {lastOwner, takeOwnership} from './epoch.ts';
import {proofRank} from '../base/common/proof.ts';
import {record} from '../state/emit.ts';
import {rulesOf} from '../fsm/service-machine.ts';

/**
 * Allows one plan, that is, one sequence of steps that starts resources. The private fields keep
 * other code from forging a permit.
 */
class Permit {
  readonly scope: PermitScope;
  readonly #service: ServiceRuntime;
  readonly #epoch: number;
  #isUsed = false;

  constructor(service: ServiceRuntime, scope: PermitScope) {
    this.scope = scope;
    this.#service = service;
    this.#epoch = service.epoch;
  }

  /**
   * Consumes the permit. A plan that the permit does not cover is a bug, and terminates the daemon.
   */
  spend(plan: ActionPlan): void {
    const isOwn = plan.service === this.#service.config.name && plan.epoch === this.#epoch;
    const fits = this.scope !== 'standby' || plan.steps.every(({standby}) => standby);
    assert(!this.#isUsed && isOwn && fits, 'a plan starts what its permit does not cover');
    this.#isUsed = true;
  }
}

export type {Permit};

/**
 * Returns a permit for a request that has passed all rules of `scope`, and throws otherwise. A
 * permit for the whole service makes this node its owner.
 */
export function issuePermit(request: StartRequest, scope: PermitScope): Permit {
  const hasPassed =
    request.refusal === null && rulesOf[scope].every((rule) => request.hasPassed(rule));
  assert(hasPassed, 'a permit needs a start request that has passed all rules of its scope');
  if (scope === 'service') takeOver(request);
  return new Permit(request.service, scope);
}

/**
 * Makes this node the owner under a new epoch, and journals the verdict on each absent peer in
 * `stoppedPeers`. The epoch and the verdicts reach the disk BEFORE the first resource is started.
 */
function takeOver({engine, service, stoppedPeers}: StartRequest): void {
  // The new epoch must be higher than any that an unreachable node has used. That node may have
  // started the service once more after its last heartbeat, so add 2 instead of 1. A peer that
  // has shut down cleanly (`left`) has reported its last epoch. `epochsUnheard` adds more for a
  // takeover from the other site of a disaster recovery set-up.
  const unheard = stoppedPeers.some(({peer}) => !peer.left);
  const mayBeBehind = mayLackLatestWrites(engine, service);
  const leap = epochsUnheard(engine, service, stoppedPeers) + (unheard ? 2 : 1);
  const known = Math.max(service.epoch, service.replica.record?.epoch ?? 0);
  takeOwnership(service, known + leap);
  // Tell the resource drivers on which proof the start rests, and whether the data may be behind.
  const behind = mayBeBehind ? {behind: true} : {};
  service.startGrounds = {...groundsFor(stoppedPeers), ...behind};
  // Stop waiting for a flapping lease to become stable.
  service.lease.trust();
  for (const {peer, verdict, question} of stoppedPeers) {
    peer.passedMs = engine.nowMs;
    record(engine, {
      kind: 'verdict',
      service: service.config.name,
      cause: verdict.cause,
      data: {
        decision: verdict.decision,
        over: peer.name,
        epoch: service.epoch,
        proof: verdict.proof,
        class: service.config.serviceClass,
        clauses: verdict.clauses,
        evidence: verdict.evidence,
        question: keepQuestion({...question, service: service.config.name}),
      },
    });
  }
}

/**
 * Returns the proof on which the start is based. `stoppedPeers` lists the peers that are
 * unreachable or have shut down, each with its proof, and the weakest of these proofs counts. If
 * `stoppedPeers` is empty, the peers themselves have reported that they do not run the service.
 * That counts as P4, the strongest proof.
 */
function groundsFor(stoppedPeers: readonly StoppedPeer[]): Grounds {
  const gone = stoppedPeers.map(({peer}) => peer.name);
  const left = stoppedPeers.filter(({peer}) => peer.left).map(({peer}) => peer.name);
  return {proof: weakest(stoppedPeers)?.proof ?? 'P4', gone, left};
}

/**
 * Returns true if a reachable peer may have writes that the local replica lacks. The drivers get
 * this as `behind`, and HAST, for example, then waits until that peer is connected. It is assumed
 * whenever the service last ran on another node that is still reachable, even if no replication
 * fault is known, because replication can fail unnoticed, for example while that node was stopping
 * the service.
 *
 * The result is false if the last owner is unreachable, although the replica may lack writes then
 * too, because nothing could be fetched from that node. The start condition `copyWhole` handles
 * that case before a permit is issued: without `--force`, it refuses a replica that is not known to
 * be up to date (`refuseUnsafePromotion` in promotion.ts).
 */
function mayLackLatestWrites(engine: Engine, service: ServiceRuntime): boolean {
  const last = service.replica.ahead ?? lastOwner(engine, service);
  const peer = last === null ? undefined : engine.peers.get(last);
  return peer !== undefined && isAlive(peer);
}

/**
 * Returns the verdict with the weakest proof among the nodes in `stoppedPeers`, or null if there
 * are none. A takeover from several nodes is recorded with that proof.
 */
export function weakest(stoppedPeers: readonly StoppedPeer[]): Verdict | null {
  let least: Verdict | null = null;
  for (const {verdict} of stoppedPeers) {
    if (least === null || proofRank(verdict.proof) < proofRank(least.proof)) least = verdict;
  }
  return least;
}
