/**
 * Completes the adoption of a service whose CARP address is master on this node only because it won
 * the CARP election, and not because the daemon started it. Such an address still has the `advskew`
 * from rc.conf. Running the resource's start action sets the `advskew` configured for an active
 * node.
 *
 * The `advskew` delays a node's CARP advertisements, so the node with the LOWEST value wins the
 * election.
 */

import type {PlanOutcome} from '../../failover/types.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {StartRequest} from '../../ownership/start-request.ts';
import {askPermit} from '../service/permits.ts';
import {isUnderFreeze} from '../service/moved-by-hand.ts';
import {cause, notice} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {SidePlan} from '../../state/running-plans.ts';
import type {Engine} from '../../state/state.ts';
import {tryAfterBackoff, resourcesWhere} from './passive-copies.ts';
import {beginSidePlan, endSidePlan} from './resource-plans.ts';

/**
 * Gives each address that is master only by election the `advskew` of an active node, by running
 * its start action. Like any start, this needs a permit, which the service's state machine grants
 * only if a start is safe. Call this for a service that runs here.
 */
export function startElectedAddresses(engine: Engine, service: ServiceRuntime): void {
  const {state, plan, sidePlan, probes, stoppedByOperator, sinceMs} = service;
  if (state !== 'STARTED' || probes.isRunning || plan !== null || sidePlan !== null) return;
  const elected = resourcesWhere(service, (one) => one.elected === true && one.state === 'up');
  // Leave out the addresses that an operator has stopped (`stoppedByOperator`).
  const rids = elected.filter((rid) => !stoppedByOperator.has(rid));
  if (rids.length === 0 || isUnderFreeze(engine, service)) return;
  // Wait for one dead time (the heartbeat timeout), because the start may raise our `advskew`,
  // which weakens this node in the election. The other nodes must raise theirs first, or one of
  // them could take the address.
  const {deadMs} = engine.config.timing;
  if (engine.nowMs < sinceMs + deadMs) return service.probes.planBy(sinceMs + deadMs);
  const answered = askPermit(
    'start.part',
    new StartRequest(engine, service, new TurnEvidence(engine)),
  );
  if (!answered.ok) return service.probes.planBy(engine.nowMs + deadMs);
  if (!tryAfterBackoff(engine, service)) return;
  const why = cause('adopted', `${rids.join(', ')} was only elected; claiming it for the service`);
  notice(engine, 'info', service, why);
  const action = {kind: 'start', purpose: 'claim', rids, order: null, next: null, why} as const;
  const error = beginSidePlan(engine, service, {...action, permit: answered.permit});
  if (error !== null) notice(engine, 'warning', service, cause('part-failed', error.message));
}

/** Handles the result of the start action that was run for an elected address. */
export function onElectedStartResult(
  engine: Engine,
  service: ServiceRuntime,
  {side, outcome}: {readonly side: SidePlan; readonly outcome: PlanOutcome},
): void {
  const isDone = outcome.kind === 'done';
  const why = cause(isDone ? 'adopted' : 'part-failed', outcome.detail);
  endSidePlan(engine, service, {side, outcome, why});
  // Success resets the backoff, which is kept in `service.replicaBackoff`.
  if (isDone) service.replicaBackoff = null;
  else notice(engine, 'warning', service, why);
}
