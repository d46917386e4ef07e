/**
 * Connects the engine with the XState machines of the services. This file sends an event to a state
 * machine, records the new state, and begins the actions that follow. No other file changes the
 * state of a service.
 *
 * A machine requests a start or a stop by emitting an *intent*. It emits a start intent only in
 * response to a *proposal*, an event on which it checks all the conditions for a start. If they
 * hold, the engine gets a *permit*, without which no resource can be started (permits.ts).
 */

import {createActor} from 'xstate';
import {serviceMachine, stateOf} from '../../fsm/service-machine.ts';
import type {ServiceActor, ServiceInput} from '../../fsm/service-machine.ts';
import type {ServiceEvent, ServiceIntent} from '../../fsm/types.ts';
import {activeStates, type Cause, type ServiceState} from '../../base/common/words.ts';
import {announceService, isDown} from '../../state/reports.ts';
import {cause, notice, persistChanged, recordTransition} from '../../state/emit.ts';
import {nextCheckMs} from './check-times.ts';
import {beginStop} from './children-first.ts';
import {noteRetry} from './failed-start.ts';
import {withdrawStart} from './commands-in-progress.ts';
import {abortPlan, startPlan} from './plans.ts';
import {wasStartedHere} from './owed-stop.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {StartRequest} from '../../ownership/start-request.ts';
import type {Permit} from '../../ownership/permit.ts';
import {propose} from './permits.ts';
import {followMachine} from '../../ownership/epoch.ts';
import {noteState} from '../inventory/track-use.ts';
import {noteStartTime} from '../../state/start-times.ts';
import {takeDrillExemption} from '../../state/drill.ts';

/** Creates and starts the state machine of one service. Its intents are collected in `intents`. */
export function createServiceActor(input: ServiceInput, intents: ServiceIntent[]): ServiceActor {
  return startActor(createActor(serviceMachine, {input}), intents);
}

/** Starts a state machine, and collects the intents that it emits in `intents`. */
export function startActor(actor: ServiceActor, intents: ServiceIntent[]): ServiceActor {
  actor.on('start', (intent) => intents.push(intent));
  actor.on('stop', (intent) => intents.push(intent));
  actor.start();
  return actor;
}

/**
 * Sends one event to the service's state machine, records the transition, and begins the stop that
 * the machine may request. Returns true if the machine's state has changed.
 */
export function sendEvent(engine: Engine, service: ServiceRuntime, event: ServiceEvent): boolean {
  const before = service.actor.getSnapshot();
  const from = service.state;
  service.actor.send(event);
  const after = service.actor.getSnapshot();
  if (after.status !== 'active') return replaceBrokenMachine(engine, service);
  if (after === before) {
    engine.intents.length = 0;
    return false;
  }
  const to = stateOf(after);
  if (to !== from) applyTransition(engine, service, {from, to, cause: event.cause});
  // Only a proposal can lead to a start, so any intent here is a stop. In that case `beginStop`
  // saves the state.
  if (engine.intents.splice(0).length === 0) persistChanged(engine, service);
  else beginStop(engine, service, from, event.cause);
  return true;
}

/**
 * Proposes the start of the whole service, and carries out what the state machine decides.
 * `reasonFor` supplies the journal's reason for a transition to START_READY or STARTING.
 */
export function sendProposal(request: StartRequest, reasonFor: (to: ServiceState) => Cause): void {
  const {engine, service} = request;
  const from = service.state;
  const permit = propose('propose', request);
  const to = stateOf(service.actor.getSnapshot());
  if (to === from) return;
  const why = to === 'STOPPED' ? request.refusal!.cause : reasonFor(to);
  applyTransition(engine, service, {from, to, cause: why});
  if (permit === null) persistChanged(engine, service);
  else startPlan(engine, service, {type: 'start', cause: why, permit});
}

/**
 * Proposes to resume a service that the guard, the process that enforces the lease, has suspended.
 * Returns the permit to resume it if the state machine agrees, and otherwise null.
 */
export function sendResume(request: StartRequest, why: Cause): Permit | null {
  const {engine, service} = request;
  const permit = propose('resume', request);
  if (permit === null) return null;
  applyTransition(engine, service, {
    from: 'UNKNOWN',
    to: stateOf(service.actor.getSnapshot()),
    cause: why,
  });
  return permit;
}

/** A change of a service's state, and its reason. */
interface Transition {
  readonly from: ServiceState;
  readonly to: ServiceState;
  readonly cause: Cause;
}

/**
 * Does the engine's bookkeeping for a state transition, and records and announces the transition.
 */
function applyTransition(engine: Engine, service: ServiceRuntime, change: Transition): void {
  const {from, to} = change;
  if (to === 'STARTED' && from === 'STARTING') noteStartTime(engine, service);
  enterState(engine, service, change);
  updateUncertainState(engine, service, change);
  if (to === 'STARTED') {
    noteFound(engine, service, from);
    // This uses up the one automatic start that a service with `orchestrate = start` gets.
    service.autostarted = true;
    service.reprobe.noteUp();
  }
  updateSavedOutcome(engine, service, change);
  publishTransition(engine, service, change);
  clearObsoleteFields(engine, service, change);
  if (to === 'STARTED' && from === 'STARTING') noteStartSucceeded(engine, service);
  if (to === 'STARTED' || to === 'FROZEN_START') service.probes.planAt(null);
}

/** Copies the machine's new state to the service, together with its time and cause. */
function enterState(engine: Engine, service: ServiceRuntime, change: Transition): void {
  const {from, to} = change;
  // Keep the next check scheduled across the transition, because a stop may have to wait for
  // dependent services, and the service is still probed during that wait.
  const checkMs = Math.min(nextCheckMs(service), service.probes.dueMs);
  followMachine(service);
  if (checkMs < Infinity) service.probes.planAt(checkMs);
  service.sinceMs = engine.nowMs;
  // When a failed start has been rolled back (STOPPING to START_FAILED), keep the earlier cause.
  // That cause tells the operator why the start failed.
  if (from !== 'STOPPING' || to !== 'START_FAILED') service.cause = change.cause;
  service.waiting = null;
  service.waitUntilMs = null;
}

/**
 * Handles a transition out of UNKNOWN or STOP_FAILED, the two states in which it is uncertain what
 * runs on this node.
 */
function updateUncertainState(
  engine: Engine,
  service: ServiceRuntime,
  {from, to}: Transition,
): void {
  // `leftover` is a script of the previous daemon that may still run, and it blocks all probes. If
  // the state has nevertheless become certain without a stop, an operator must have declared it, so
  // stop waiting for that script.
  const isUncertain = (state: ServiceState): boolean =>
    state === 'UNKNOWN' || state === 'STOP_FAILED';
  if (isUncertain(from) && to !== 'STOPPING' && !isUncertain(to)) service.leftover = null;
  // The service has left STOP_FAILED, for example because an operator declared its state, so cancel
  // any repeated stop that is still running.
  if (from === 'STOP_FAILED' && to !== 'STOPPING') {
    abortPlan(engine, service);
    service.plan = service.progress = null;
  }
  if (from === 'UNKNOWN' && to === 'STOP_FAILED') service.probes.planAt(engine.nowMs);
}

/** Records and announces the new state. */
function publishTransition(engine: Engine, service: ServiceRuntime, change: Transition): void {
  const {from, to} = change;
  // Update the inventory of the resources that are in use on this node.
  noteState(engine, service, activeStates.includes(from));
  recordTransition(engine, service, change);
  announceService(engine, service);
  // Mark the new state as not yet sent in a heartbeat, so that the peers must acknowledge it. This
  // is not needed for the change from STARTING to STARTED, because the peers already treat a
  // STARTING service as running.
  if (from !== 'STARTING' || to !== 'STARTED') service.announcement.begin();
}

/** Resets the fields and the pending requests that belonged to the previous state. */
function clearObsoleteFields(
  engine: Engine,
  service: ServiceRuntime,
  {from, to}: Transition,
): void {
  if (to === 'STARTING') service.deferredMs = null;
  if (to === 'STARTING') service.ailing.clear();
  if (to === 'STOPPING') service.freezeAfterStart = null;
  else if (to !== 'STOP_FAILED') service.fallback = null;
  if (to === 'START_FAILED' || to === 'STOP_FAILED') withdrawStart(engine, service);
  if (from === 'STOPPING' && to !== 'STOP_FAILED') service.stopAll = false;
  if (isDown(to) && from !== 'UNKNOWN') forgetOperatorStops(service);
  // The service is up, so any pending request to start it is fulfilled.
  if (to === 'STARTED') service.pendingStart.end();
}

/** Resets the restart counts after a successful start, and notes the time of a takeover. */
function noteStartSucceeded(engine: Engine, service: ServiceRuntime): void {
  service.restarts.clear();
  // To prevent flapping, this node waits for `dampingMs` after a takeover before it takes the
  // service over again. Record when that wait begins. A start with proof P4 (the peers are off or
  // report a stop) does not begin such a wait.
  if (service.startGrounds.proof === 'P4') return;
  if (!takeDrillExemption(engine, `take ${service.config.name}`))
    service.takenOverAtMs = engine.nowMs;
}

/**
 * True if this node has started the service since the last boot, and no other node has started it
 * since.
 */
export function ranHere(engine: Engine, service: ServiceRuntime): boolean {
  return service.owner && wasStartedHere(engine, service);
}

/** True if another cluster manager still runs the service, so that ha must leave it alone. */
export function isOnlyWatched({state, probe}: ServiceRuntime): boolean {
  return state === 'UNKNOWN' && probe?.resources.some(({watched}) => watched) === true;
}

/**
 * Notes whether a service that has become STARTED was merely found running by a probe, and whether
 * somebody started it by hand.
 */
function noteFound(engine: Engine, service: ServiceRuntime, from: ServiceState): void {
  // From UNKNOWN, the daemon has just started or lost track, so only its saved history tells who
  // started the service. A direct change from STOPPED skips STARTING, so somebody else started it.
  if (from === 'UNKNOWN') {
    service.announcement.noteFound(!ranHere(engine, service));
    service.isStartedByHand = !wasStartedHere(engine, service);
  } else if (from !== 'FROZEN_START') {
    service.isStartedByHand = from === 'STOPPED';
    service.announcement.noteFound(service.isStartedByHand);
  }
}

/**
 * Clears the list of resources that an operator has stopped, because the next start of the service
 * starts them again. Standby resources stay in the list, because they are not started with the
 * service.
 */
function forgetOperatorStops({stoppedByOperator, config}: ServiceRuntime): void {
  const standby = new Set(config.resources.filter((one) => one.standby).map(({rid}) => rid));
  for (const rid of stoppedByOperator) if (!standby.has(rid)) stoppedByOperator.delete(rid);
}

/**
 * Updates the fields that are saved for the next daemon: failures and the last completed action.
 */
function updateSavedOutcome(engine: Engine, service: ServiceRuntime, {from, to}: Transition): void {
  service.failed = to === 'START_FAILED' ? 'start' : to === 'STOP_FAILED' ? 'stop' : null;
  noteRetry(engine, service, {from, to});
  const runs = to === 'STARTED' || to === 'FROZEN_START';
  const isStopped = isDown(to);
  // If the service runs here, forget that another node ran it last, and that this node has never
  // seen it run (`isUnseen`).
  if (runs) service.holders.forgetLast();
  service.isUnseen &&= !runs;
  // A start that failed and could not be rolled back counts as `started`, so that the resources it
  // left behind get a real stop.
  const isHalfStarted = to === 'STOP_FAILED' && from === 'STARTING';
  // Leave `lastAction` unchanged in a transitional state. Also leave it if a probe has merely found
  // the service down (from UNKNOWN), because no stop has run then.
  if (!runs && !isHalfStarted && (!isStopped || from === 'UNKNOWN')) return;
  service.lastAction = isStopped ? 'stopped' : 'started';
  service.bootId = engine.bootId;
}

/**
 * Replaces a state machine that an unexpected error has made unusable. The new one starts frozen,
 * so that nothing happens until an operator has checked the service.
 */
function replaceBrokenMachine(engine: Engine, service: ServiceRuntime): boolean {
  engine.intents.length = 0;
  service.actor = createServiceActor({frozen: 'stop', failed: null}, engine.intents);
  const why = cause(
    'outcome-unknown',
    'internal error in the state machine: the service is frozen until an operator has checked it',
  );
  const from = service.state;
  followMachine(service);
  notice(engine, 'alarm', service, why);
  recordTransition(engine, service, {from, to: 'UNKNOWN', cause: why});
  announceService(engine, service);
  return true;
}
