/**
 * Asks a service's state machine for a *permit*, the token without which no resource can be
 * started. The engine sends the machine a proposal, and the machine grants a permit only if all
 * conditions for that kind of start are met (ownership/permit.ts).
 */

import type {Grounds} from '../../failover/grounds.ts';
import type {Proposal} from '../../fsm/types.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {issuePermit, type Permit} from '../../ownership/permit.ts';
import {no, type Refusal} from '../../ownership/refusal.ts';
import {StartRequest} from '../../ownership/start-request.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {schemeOf} from '../../state/service.ts';

/**
 * Sends a proposal to the state machine. Returns the permit if it is granted, and otherwise null.
 */
export function propose(type: Proposal['type'], request: StartRequest): Permit | null {
  const {engine, service} = request;
  const wasAnnounced = service.state === 'START_READY';
  service.actor.send({type, request});
  const {status, error} = service.actor.getSnapshot();
  // XState catches an exception in a transition guard. Rethrow it, because a bug in a start rule
  // must terminate the daemon like any other bug in the engine.
  if (status === 'error') throw error;
  // The rule `entitled` refuses a start if this node lacks its lease.
  if (request.refusal?.rule === 'entitled') {
    const {nowMs, config} = engine;
    service.lease.noteMissing(nowMs);
    // A withdrawn announcement counts like a stop. Otherwise a node whose lease comes and goes
    // would announce its start again and again, and keep the other nodes from starting.
    if (wasAnnounced) service.lease.noteStopped({nowMs, deadMs: config.timing.deadMs});
  }
  const [intent] = engine.intents.splice(0);
  return intent?.type === 'start' ? issuePermit(request, intent.scope) : null;
}

/**
 * Requests a permit for an action that does not change the service's state, such as the repair of a
 * failed resource. Returns the permit or the reason for the refusal.
 */
export function askPermit(
  type: Exclude<Proposal['type'], 'propose' | 'resume'>,
  request: StartRequest,
): {readonly ok: true; readonly permit: Permit} | Refusal {
  const permit = propose(type, request);
  if (permit !== null) return {ok: true, permit};
  return request.refusal ?? no('part-failed', `the service is ${request.service.state} here`);
}

/**
 * Returns `{mayRecover: true}` if a stop or repair may start a crashed primary, and otherwise an
 * empty object. Some promotable agents can stop a crashed primary only by starting it first, and
 * that needs a permit like any other start.
 */
export function recoveryGrounds(
  engine: Engine,
  service: ServiceRuntime,
): Pick<Grounds, 'mayRecover'> {
  if (schemeOf(service)?.kind !== 'agent') return {};
  const {ok} = askPermit('recover', new StartRequest(engine, service, new TurnEvidence(engine)));
  return ok ? {mayRecover: true} : {};
}
