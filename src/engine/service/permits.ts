/** Asks the state machine of a service for a permit to start some of its resources. */

import type {Grounds} from '../../failover/grounds.ts';
import type {Proposal} from '../../fsm/types.ts';
import {Reading} from '../../ownership/evidence.ts';
import {issuePermit, type Permit} from '../../ownership/permit.ts';
import {no, type Refusal} from '../../ownership/refusal.ts';
import {StartRequest} from '../../ownership/start-request.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

/** Returns the permit that the state machine gives, or null. */
export function propose(type: Proposal['type'], request: StartRequest): Permit | null {
  const {engine, service} = request;
  service.actor.send({type, request});
  const {status, error} = service.actor.getSnapshot();
  // XState catches the exception of a guard. A defect in a rule must end the daemon like any other.
  if (status === 'error') throw error;
  if (request.refusal?.rule === 'entitled') service.lease.noteMissing(engine.nowMs);
  const [intent] = engine.intents.splice(0);
  return intent?.type === 'start' ? issuePermit(request, intent.scope) : null;
}

/** For the proposals that leave the state as it is. */
export function askPermit(
  type: Exclude<Proposal['type'], 'propose' | 'resume'>,
  request: StartRequest,
): {readonly ok: true; readonly permit: Permit} | Refusal {
  const permit = propose(type, request);
  if (permit !== null) return {ok: true, permit};
  return request.refusal ?? no('part-failed', `the service is ${request.service.state} here`);
}

/** For a plan that may demote. Some agents can only stop a crashed primary after they start it. */
export function recoveryGrounds(
  engine: Engine,
  service: ServiceRuntime,
): Pick<Grounds, 'mayRecover'> {
  if (service.replica.copyingOf(service.config)?.kind !== 'agent') return {};
  const {ok} = askPermit('recover', new StartRequest(engine, service, new Reading(engine)));
  return ok ? {mayRecover: true} : {};
}
