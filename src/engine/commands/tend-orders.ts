/**
 * Maintains the record of orders, which are the operator directives that all nodes store, such as
 * freezes and drains. It merges the orders received from other nodes, lets temporary orders expire,
 * and applies the changes.
 */

import type {Cause} from '../../base/common/words.ts';
import {settleAwaited} from '../orders/awaited.ts';
import {lacking, noteAgreed, takeParcel} from '../orders/exchange.ts';
import {obeyKeeps, obeyNodeOrders} from '../orders/obey-node.ts';
import {obeyOrders, thawSilentPeers} from '../orders/obey-service.ts';
import {liftOf, writeRows} from '../orders/write.ts';
import {cause, notice, persistChanged, record} from '../../state/emit.ts';
import {ordersAbout, standingOrders, type OrderChange} from '../../state/order-record.ts';
import {binds} from '../../state/order-row.ts';
import type {StandingOrder} from '../../state/saved-state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {dateOf, markAllDirty, markDirty, type Engine} from '../../state/state.ts';
import type {Command} from '../../state/types.ts';
import {obeyConfirmations, onConfirmationLifted} from './confirm-dead.ts';
import {resumeLifts} from './command-freeze.ts';
import {beginDrain} from './drain.ts';
import {isAlive} from '../../state/peer.ts';

/**
 * Called once per turn. After a stall of the daemon, it is called only once all services have been
 * checked.
 */
export function tendOrders(engine: Engine): void {
  const {standing, nowMs} = engine;
  if (nowMs >= standing.dueMs) {
    mergeParcels(engine);
    expire(engine);
    for (const peer of standing.peers.values()) noteAgreed(engine, peer);
  }
  resumeLifts(engine);
  obeyKeeps(engine);
  obeyConfirmations(engine);
  for (const [name, untilMs] of standing.stopsMs) {
    const service = engine.byName.get(name);
    const isDue = nowMs >= untilMs || lacking(engine, standing.record.mark).length === 0;
    if (service === undefined) standing.stopsMs.delete(name);
    else if (isDue) markDirty(engine, service);
  }
  settleAwaited(engine);
}

function mergeParcels(engine: Engine): void {
  const {standing, nowMs} = engine;
  for (const [node, peer] of standing.peers) {
    const delivery = takeParcel(engine, peer);
    if (delivery === null) continue;
    const changes = writeRows(engine, delivery.rows);
    for (const change of changes) {
      recordLearned(engine, change, node);
      const {before, now} = change;
      if (before !== null || now?.kind !== 'confirm-dead') continue;
      standing.learned.set(now.id, {atMs: nowMs, isVouched: delivery.vouched.includes(now.id)});
    }
    apply(engine, changes, cause('unfrozen', `unfrozen on another node, as ${node} reports`));
    markAllDirty(engine);
  }
}

/**
 * Lifts the temporary orders that have expired. The first node on whose clock an order expires
 * lifts it for all nodes. A `--keep` order never expires, and only becomes overdue.
 */
function expire(engine: Engine): void {
  const {standing, nowMs} = engine;
  const endMs = ({kind, info}: StandingOrder): number =>
    kind === 'keep' ? Infinity : (info.untilMs ?? Infinity);
  const all = standingOrders(standing.record);
  const ended = all.filter((order) => endMs(order) <= nowMs);
  const lifts = ended.map((order) => liftOf(engine, order));
  const why = cause('unfrozen', `the freeze expired at ${dateOf(engine, nowMs)}`);
  if (ended.length > 0) apply(engine, writeRows(engine, lifts), why);
  if (ended.some(({service}) => service === undefined)) {
    notice(engine, 'info', null, cause('unfrozen', 'a temporary freeze or drain has expired'));
  }
  const laterMs = all.map(endMs).filter((ms) => ms > nowMs);
  standing.dueMs = laterMs.reduce((least, ms) => Math.min(least, ms), Infinity);
}

function apply(engine: Engine, changes: readonly OrderChange[], lifted: Cause): void {
  const wasDrained = engine.facts.drained !== null;
  obeyNodeOrders(engine);
  for (const {before, now} of changes) {
    const {service: name, kind, node} = (now ?? before)!;
    if (kind === 'confirm-dead' && now === null) onConfirmationLifted(engine, before!);
    const isDrain = kind === 'drain' && node === engine.node && now !== null;
    if (isDrain && !wasDrained) beginDrain(engine, {id: null, actor: now.info.by});
    if (name === undefined) markAllDirty(engine);
    const service = name === undefined ? undefined : engine.byName.get(name);
    if (name === undefined || service === undefined) continue;
    // The order may not be marked as applied yet, if the service has not been probed since this
    // daemon started.
    const {applied} = engine.standing;
    if (before !== null && binds(before, engine.node) && !applied.has(name))
      applied.set(name, before.id);
    obeyOrders(engine, service, lifted);
    if (before !== null) thawIfLifted(engine, service, before);
  }
}

/**
 * Updates the assumed state of an unreachable node whose freeze was lifted. This applies even if
 * the service was frozen only on that node.
 */
function thawIfLifted(engine: Engine, service: ServiceRuntime, before: StandingOrder): void {
  const node = service.config.flex === undefined ? service.holders.latch?.node : before.node;
  if (node === undefined || !binds(before, node)) return;
  const peer = engine.peers.get(node);
  if (peer !== undefined && isAlive(peer)) return;
  const left = ordersAbout(engine.standing.record, service.config.name);
  if (left.some((order) => binds(order, node))) return;
  thawSilentPeers(engine, service);
  persistChanged(engine, service);
  markDirty(engine, service);
}

/**
 * Writes an order that was learned from another node to the journal, so that every node's journal
 * has all orders.
 */
function recordLearned(engine: Engine, {before, now}: OrderChange, from: string): void {
  const order = (now ?? before)!;
  const {kind, service = null, node, info, version} = order;
  const what = [kind, service, node === undefined ? null : `on ${node}`].filter(Boolean).join(' ');
  const isNew = before === null;
  const fate = isNew
    ? ''
    : now === null
      ? ' was lifted'
      : ` was lifted on ${now.except?.join(', ')}`;
  const why = cause('operator-order', `${what} ordered by ${info.by}${fate}, as ${from} reports`);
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
