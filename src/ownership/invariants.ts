/**
 * Asserts the invariants that must hold after each step of the engine, whatever its input was. If
 * one is violated, the daemon exits before it carries out any effect of that step. Each class in
 * src/state checks its own fields, and this file checks the relations between them.
 */

import {assert} from '../base/common/assert.ts';
import {stateOf} from '../fsm/service-machine.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {reportOf, type Engine} from '../state/state.ts';
import {activeStates} from '../base/common/words.ts';

/** Throws if the state of the node, or of one of the services in `touched`, is inconsistent. */
export function checkInvariants(engine: Engine, touched: readonly ServiceRuntime[]): void {
  engine.stall.check(engine.sequence);
  // An operator's `ha confirm-dead` refers to one run of the peer's daemon (an incarnation), and
  // must be gone once a later run is known.
  for (const {confirmedDead, latestIncarnation} of engine.peers.values()) {
    const isLatest = (confirmedDead?.incarnation ?? latestIncarnation) === latestIncarnation;
    assert(isLatest, 'a confirmation has outlived the daemon that it is about');
  }
  for (const service of touched) checkService(engine, service);
}

/**
 * Throws if the service's state contradicts its state machine, its running action (`plan`), or the
 * epoch that a peer reports.
 */
function checkService(engine: Engine, service: ServiceRuntime): void {
  const {state, plan, epoch} = service;
  service.lease.check(engine.nowMs);
  service.announcement.check(engine.sequence);
  service.pendingStart.check();
  service.probes.check();
  service.reprobe.check();
  assert(state === stateOf(service.actor.getSnapshot()), 'a state is not that of its machine');
  // While a start is running, the service must not be reported as down. A restart of failed
  // resources (`repair`) is exempt.
  const mayRun = state === 'UNKNOWN' || activeStates.includes(state);
  assert(
    mayRun || plan?.kind !== 'start' || plan.repair,
    'a service starts, but is reported as down',
  );
  // The epoch grows with each start, like a term in Raft. Ours must be at least the one in each
  // peer's last report.
  for (const peer of engine.peers.values()) {
    assert((reportOf(service, peer)?.epoch ?? 0) <= epoch, 'the epoch of a peer is ignored');
  }
}
