/**
 * Maintains the record of orders, which are the operator directives that all nodes store: freezes,
 * stops, drains, `ha confirm-dead NODE`, and the maintenance that `ha daemon stop --keep`
 * announces. It merges the orders received from other nodes, lets temporary orders expire, and
 * applies the changes.
 *
 * `engine.standing` holds the record and the state of its replication. Peers send changed rows of
 * the record in "parcels" (orders/exchange.ts). To "lift" an order is to cancel it. A change is a
 * pair `{before, now}`, where `before` is null for a new order and `now` is null for a lifted one.
 */

import type {Cause} from '../../base/common/words.ts';
import {sendAwaitedReplies} from '../orders/awaited.ts';
import {peersLackingOrders, updateAgreedVersion, acceptParcel} from '../orders/exchange.ts';
import {applyKeepOrders, obeyNodeOrders} from '../orders/obey-node.ts';
import {obeyOrders, updateUnreachablePeersAfterUnfreeze} from '../orders/obey-service.ts';
import {liftOf, writeRows} from '../orders/write.ts';
import {cause, notice, persistChanged, record} from '../../state/emit.ts';
import {ordersAbout, standingOrders, type OrderChange} from '../../state/order-record.ts';
import {appliesToNode} from '../../state/order-row.ts';
import type {StandingOrder} from '../../state/saved-state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {dateOf, markDirty, type Engine} from '../../state/state.ts';
import type {Command} from '../../state/commands.ts';
import {obeyConfirmations, onConfirmationLifted} from './confirm-dead.ts';
import {runPostponedLifts} from './command-freeze.ts';
import {beginDrain} from './drain.ts';
import {isAlive} from '../../state/peer.ts';

/**
 * Does all pending work on the orders: it merges, expires and applies them, and replies to the
 * commands that were waiting for them. Called once per turn. After a stall of the daemon, it is
 * called only once all services have been checked.
 */
export function processOrders(engine: Engine): void {
  const {standing, nowMs} = engine;
  // `dueMs` is reached when a parcel is complete, the record has changed, or an order expires.
  if (nowMs >= standing.dueMs) {
    mergeParcels(engine);
    liftExpiredOrders(engine);
    // Update how much of our record each peer is known to have.
    for (const peer of standing.peers.values()) updateAgreedVersion(engine, peer);
  }
  // Run the postponed `unfreeze` and `undrain` commands, and apply the `--keep` and `confirm-dead`
  // orders.
  runPostponedLifts(engine);
  applyKeepOrders(engine);
  obeyConfirmations(engine);
  // The services in `stopsMs` delay their stop until all reachable peers have the stop order, or
  // until a time limit. Re-evaluate those whose wait is over. `peersLackingOrders` returns the
  // peers that do not have the current version (`mark`) of our record yet.
  for (const [name, untilMs] of standing.stopsMs) {
    const service = engine.byName.get(name);
    const isDue = nowMs >= untilMs || peersLackingOrders(engine, standing.record.mark).length === 0;
    if (service === undefined) standing.stopsMs.delete(name);
    else if (isDue) markDirty(engine, service);
  }
  // Reply to the commands whose order has reached all reachable nodes.
  sendAwaitedReplies(engine);
}

/** Merges each completely received parcel into the record, and applies the resulting changes. */
function mergeParcels(engine: Engine): void {
  const {standing, nowMs} = engine;
  for (const [node, peer] of standing.peers) {
    const delivery = acceptParcel(engine, peer);
    if (delivery === null) continue;
    const changes = writeRows(engine, delivery.rows);
    for (const change of changes) {
      journalPeerOrder(engine, change, node);
      const {before, now} = change;
      if (before !== null || now?.kind !== 'confirm-dead') continue;
      // Remember when a new `confirm-dead` order arrived, for confirm-dead.ts. `isVouched` means
      // that the sender has not rebooted since it applied that order, so it would have noticed the
      // return of the node that was declared dead.
      standing.learned.set(now.id, {atMs: nowMs, isVouched: delivery.vouched.includes(now.id)});
    }
    applyChanges(
      engine,
      changes,
      cause('unfrozen', `unfrozen on another node, as ${node} reports`),
    );
  }
}

/**
 * Lifts the temporary orders that have expired. The first node on whose clock an order expires
 * lifts it for all nodes. A `--keep` order never expires, and only becomes overdue.
 */
function liftExpiredOrders(engine: Engine): void {
  const {standing, nowMs} = engine;
  const endMs = ({kind, info}: StandingOrder): number =>
    kind === 'keep' ? Infinity : (info.untilMs ?? Infinity);
  const all = standingOrders(standing.record);
  const ended = all.filter((order) => endMs(order) <= nowMs);
  const lifts = ended.map((order) => liftOf(engine, order));
  const why = cause('unfrozen', `the freeze expired at ${dateOf(engine, nowMs)}`);
  if (ended.length > 0) applyChanges(engine, writeRows(engine, lifts), why);
  if (ended.some(({service}) => service === undefined)) {
    notice(engine, 'info', null, cause('unfrozen', 'a temporary freeze or drain has expired'));
  }
  const laterMs = all.map(endMs).filter((ms) => ms > nowMs);
  standing.dueMs = laterMs.reduce((least, ms) => Math.min(least, ms), Infinity);
}

/**
 * Makes changes of the record take effect on this node. It updates the node's own freeze and drain
 * state, begins a new drain, and freezes, stops or unfreezes the affected services. `liftCause` is
 * the reason that is logged if a service is unfrozen.
 */
function applyChanges(engine: Engine, changes: readonly OrderChange[], liftCause: Cause): void {
  const wasDrained = engine.facts.drained !== null;
  obeyNodeOrders(engine);
  for (const {before, now} of changes) {
    const {service: name, kind, node} = (now ?? before)!;
    if (kind === 'confirm-dead' && now === null) onConfirmationLifted(engine, before!);
    const isDrain = kind === 'drain' && node === engine.node && now !== null;
    if (isDrain && !wasDrained) beginDrain(engine, {id: null, actor: now.info.by});
    const service = name === undefined ? undefined : engine.byName.get(name);
    if (name === undefined || service === undefined) continue;
    // `obeyOrders` unfreezes a service only if `applied` shows that an order froze it. That entry
    // may be missing if the service has not been probed since this daemon started, so add it.
    // `appliesToNode` returns true if an order applies to the given node.
    const {applied} = engine.standing;
    if (before !== null && appliesToNode(before, engine.node) && !applied.has(name))
      applied.set(name, before.id);
    obeyOrders(engine, service, liftCause);
    if (before !== null) updateUnreachableNodeAfterUnfreeze(engine, service, before);
  }
}

/**
 * Handles the lifting of the order `before`, if it was the last one that froze the service on an
 * unreachable node. That node cannot report its new state, so this node updates the state that it
 * assumes for it. This applies even if the service was never frozen on this node.
 */
function updateUnreachableNodeAfterUnfreeze(
  engine: Engine,
  service: ServiceRuntime,
  before: StandingOrder,
): void {
  // For a failover service, `latch` names the peer that has reported the service as frozen while
  // running, or as failed to stop. For a clone (`flex`), the order itself names the node.
  const node = service.config.flex === undefined ? service.holders.latch?.node : before.node;
  if (node === undefined || !appliesToNode(before, node)) return;
  const peer = engine.peers.get(node);
  if (peer !== undefined && isAlive(peer)) return;
  const remaining = ordersAbout(engine.standing.record, service.config.name);
  if (remaining.some((order) => appliesToNode(order, node))) return;
  updateUnreachablePeersAfterUnfreeze(engine, service);
  persistChanged(engine, service);
}

/**
 * Writes an order that was learned from another node to the journal, so that every node's journal
 * has all orders.
 */
function journalPeerOrder(engine: Engine, {before, now}: OrderChange, from: string): void {
  const order = (now ?? before)!;
  const {kind, service = null, node, info, version} = order;
  const what = [kind, service, node === undefined ? null : `on ${node}`].filter(Boolean).join(' ');
  const isNew = before === null;
  const fate = isNew
    ? ''
    : now === null
      ? ' was lifted'
      : ` was lifted on ${now.except?.join(', ')}`;
  const why = cause('operator-order', `${what} requested by ${info.by}${fate}, as ${from} reports`);
  // A new order is recorded like the command that issued it, and anything else as news from a peer.
  const command = isNew ? commandOf(order) : null;
  const data = {order: {kind, node: node ?? null, ...info, version}, from, isLifted: !isNew};
  if (command === null) record(engine, {kind: 'peer', service, cause: why, data});
  else
    record(engine, {kind: 'command', service, cause: why, data: {command, actor: info.by, from}});
}

/**
 * Returns the command that would issue this order, or null for a `--keep`, which only the node
 * itself can issue.
 */
function commandOf({kind, service, node, info: freeze}: StandingOrder): Command | null {
  const on = node ?? '*';
  if (kind === 'keep') return null;
  if (kind === 'confirm-dead') return {verb: kind, node: node!};
  if (kind === 'drain') return {verb: kind, freeze, on};
  if (service === undefined) {
    return {verb: 'freeze', scope: {kind: node === undefined ? 'cluster' : 'node'}, freeze, on};
  }
  if (kind === 'stop') return {verb: 'freeze-stop', service, freeze, on};
  return {verb: kind, scope: {kind: 'service', service}, freeze, on};
}
