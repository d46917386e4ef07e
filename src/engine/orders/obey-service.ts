/**
 * Keeps the local freeze of a service in line with the record of orders, that is, with the operator
 * directives that all nodes store. A freeze that has no order yet is added to the record. This
 * applies to a freeze that the daemon imposed itself, and to one that release 0.2 saved.
 *
 * A stop order is a freeze that also stops the service. It is "owed" (`isOwed`) until this node has
 * carried out the stop. `applied` maps each frozen service to the id of the order that froze it,
 * and `stopsMs` lists the services whose stop is waiting for the peers to store the order.
 */

import {proofNeeded, proofRank} from '../../judge/types.ts';
import type {Cause, ServiceState} from '../../base/common/words.ts';
import {setFreeze} from '../../ownership/epoch.ts';
import {forceStandby} from '../resources/standby.ts';
import {sendEvent} from '../service/machine.ts';
import {withdrawStart} from '../service/orders.ts';
import {abortPlan} from '../service/plans.ts';
import {noteFreezeEnded} from '../service/probe-freshness.ts';
import {stopRefusal} from '../service/stop-conditions.ts';
import {keepClaim} from '../../state/claims.ts';
import {cause, notice, persistChanged} from '../../state/emit.ts';
import {frozenOf} from '../../state/facts.ts';
import {longestOf, ordersAbout} from '../../state/order-record.ts';
import {binds} from '../../state/order-row.ts';
import {isAlive} from '../../state/peer.ts';
import type {FreezeInfo, StandingOrder} from '../../state/saved-state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {claimOf, markDirty, type Engine} from '../../state/state.ts';
import {peersLackingOrders} from './exchange.ts';
import {giveOrder, saveObeyed} from './write.ts';

/** How long a requested stop waits for the other nodes to store the order, in ms. */
export const stopOrderWaitMs = 2_000;

/**
 * Freezes, unfreezes or stops the service as its orders require. Called before each decision about
 * the service, and whenever its orders have changed. `lifted` is the reason to log for an unfreeze.
 */
export function obeyOrders(engine: Engine, service: ServiceRuntime, lifted?: Cause): void {
  const {record, applied, stopsMs} = engine.standing;
  const {name} = service.config;
  if (service.freeze === null) applied.delete(name);
  if (service.freeze === null && !record.bySubject.has(name)) return;
  // Of the orders that apply to this node, the one that lasts longest determines the freeze.
  const orders = ordersAbout(record, name).filter((order) => binds(order, engine.node));
  const order = longestOf(orders);
  const owed = orders.filter(({isOwed}) => isOwed);
  const wasStopping = owed.length === 0 && stopsMs.delete(name);
  // Without an order, a freeze either came from an order that has been lifted, or is not in the
  // record yet.
  if (order === null) {
    if (applied.has(name)) unfreezeHere(engine, service, lifted ?? unfrozenElsewhere);
    else if (service.freeze !== null) enterFreeze(engine, service, service.freeze);
    return;
  }
  const isNew = applied.get(name) !== order.id;
  // After a restart of the daemon, the same freeze is already in effect from the saved state.
  const isRestoredFreeze = !applied.has(name) && service.freeze?.since === order.info.since;
  applied.set(name, order.id);
  if (isNew) setFreeze(service, order.info);
  if (owed.length > 0) obeyStop(engine, service, owed);
  else if (wasStopping || (isNew && !isRestoredFreeze)) freezeHere(engine, service, order.info);
}

const unfrozenElsewhere = cause('unfrozen', 'unfrozen on another node');

/** Adds an order to the record for a freeze that is already in effect on this node. */
export function enterFreeze(
  engine: Engine,
  {config: {name: service}}: ServiceRuntime,
  info: FreezeInfo,
  kind: 'freeze' | 'stop' = 'freeze',
): void {
  giveOrder(engine, {kind, service, node: engine.node, info});
  const {record, applied} = engine.standing;
  applied.set(service, ordersAbout(record, service).at(-1)!.id);
}

/** Freezes the service on this node, and cancels any start that is pending here. */
export function freezeHere(engine: Engine, service: ServiceRuntime, freeze: FreezeInfo): void {
  setFreeze(service, freeze);
  withdrawStart(service);
  const why = `frozen by ${freeze.by}: ${freeze.why || 'no reason given'}`;
  sendEvent(engine, service, {type: 'freeze', cause: cause('frozen-by-operator', why)});
  persistChanged(engine, service);
  markDirty(engine, service);
}

/** Stops the service on this node. The caller must already have set the service's freeze. */
export function stopHere(
  engine: Engine,
  service: ServiceRuntime,
  {by, force}: {readonly by: string; readonly force: boolean | undefined},
): void {
  if (force === true) forceStandby(engine, service);
  withdrawStart(service);
  if (service.plan?.kind === 'start') abortPlan(engine, service);
  const why = cause('frozen-by-operator', `freeze-stop by ${by}`);
  sendEvent(engine, service, {type: 'freeze.stop', cause: why});
  persistChanged(engine, service);
}

/**
 * Carries out a stop order exactly once. A running service stops only after the reachable nodes
 * have stored the order, or after `stopOrderWaitMs`, so that none of them takes over even if this
 * node fails right afterwards.
 */
function obeyStop(engine: Engine, service: ServiceRuntime, owed: readonly StandingOrder[]): void {
  const {stopsMs, record} = engine.standing;
  const {name} = service.config;
  const {state, freeze} = service;
  // Until the first probe shows whether the service runs, only freeze it. The stop stays owed.
  if (state === 'UNKNOWN' && service.probe === null) {
    if (frozenOf(service) === null) freezeHere(engine, service, freeze!);
    return;
  }
  if (state === 'STARTED' || state === 'FROZEN_START') {
    if (!stopsMs.has(name)) stopsMs.set(name, engine.nowMs + stopOrderWaitMs);
    if (engine.nowMs < stopsMs.get(name)! && peersLackingOrders(engine, record.mark).length > 0)
      return;
  }
  stopsMs.delete(name);
  for (const order of owed) saveObeyed(engine, order);
  const force = owed.some((order) => order.force);
  // If a condition for the stop is not met, the service keeps running, but is frozen.
  const refusal = state === 'STARTED' ? stopRefusal(service, force) : null;
  if (refusal === null) return stopHere(engine, service, {by: owed.at(-1)!.info.by, force});
  notice(engine, 'alarm', service, cause('operator-order', `not stopped: ${refusal.text}`));
  freezeHere(engine, service, freeze!);
}

/**
 * Ends the local freeze. The state becomes UNKNOWN until a probe shows whether the service runs.
 */
export function unfreezeHere(engine: Engine, service: ServiceRuntime, why: Cause): void {
  engine.standing.applied.delete(service.config.name);
  if (frozenOf(service) !== null) noteFreezeEnded(engine, service);
  setFreeze(service, null);
  service.dual = false;
  thawSilentPeers(engine, service);
  service.freezeAfterStart = null;
  if (service.state === 'FROZEN_START' || service.state === 'FROZEN_STOP') service.probe = null;
  sendEvent(engine, service, {type: 'unfreeze', probed: 'unknown', cause: why});
  persistChanged(engine, service);
  markDirty(engine, service);
}

/** Records an operator's confirmation that the service does not run on the unreachable nodes. */
export function forgetSilentPeers(engine: Engine, service: ServiceRuntime): void {
  service.holders.confirmStopped();
  setAssumedState(engine, service, ['FROZEN_START', 'STOP_FAILED'], 'STOPPED');
}

/**
 * Updates the assumed state of unreachable nodes when a service is unfrozen here. Such a node has
 * not received the unfreeze, so if it was running the frozen service, it keeps doing so even after
 * its lease has expired. A takeover could then cause a split brain, and recording STOP_FAILED for
 * that node prevents it. If the service's class tolerates a split brain, STOPPED is recorded
 * instead.
 */
export function thawSilentPeers(engine: Engine, service: ServiceRuntime): void {
  const {serviceClass} = service.config;
  const mayRunTwice = proofRank(proofNeeded[serviceClass]) < proofRank('P2');
  service.holders.thaw({mayRunTwice});
  setAssumedState(engine, service, ['FROZEN_START'], mayRunTwice ? 'STOPPED' : 'STOP_FAILED');
}

/**
 * Sets the assumed state of the service to `state` on each unreachable peer whose last reported
 * state is among `from`.
 */
function setAssumedState(
  engine: Engine,
  service: ServiceRuntime,
  from: readonly ServiceState[],
  state: ServiceState,
): void {
  for (const peer of engine.peers.values()) {
    const claim = claimOf(service, peer);
    if (claim === undefined || isAlive(peer) || !from.includes(claim.state)) continue;
    keepClaim(peer, service, {...claim, state});
  }
}
