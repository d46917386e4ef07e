/**
 * Issues and lifts orders, which are the operator directives that all nodes store: freezes, stops,
 * drains and confirmations such as `ha confirm-dead`. Each node keeps them in its *record*
 * (`engine.standing.record`), with one *row* for each order, and the nodes merge each other's rows.
 * Every change of the record is saved BEFORE anything acts on it.
 *
 * To "lift" an order is to cancel it. Its row is then replaced by one with only an id and a
 * version, so that the cancellation is replicated too. The record's `mark` is a local counter that
 * increases with every change.
 */

import {hex32, mix32} from '../../base/common/hash.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {standingOrdersMax} from '../../base/common/limits.ts';
import {remember} from '../../ownership/epoch.ts';
import {
  mergeRows,
  nodeOrders,
  noteObeyed,
  ordersAbout,
  rowsSince,
  standingOrders,
  type OrderChange,
} from '../../state/order-record.ts';
import {appliesToNode} from '../../state/order-row.ts';
import type {OrderRow, StandingOrder} from '../../state/saved-state.ts';
import type {Engine} from '../../state/state.ts';

/** What an order applies to. Without `node`, it applies to all nodes. */
export type Subject = Pick<StandingOrder, 'kind' | 'service' | 'node'>;

/** Issues an order, which replaces all known orders about the same subject. */
export function giveOrder(engine: Engine, order: Omit<StandingOrder, 'id' | 'version'>): void {
  const {standing, hash, nonce, incarnation} = engine;
  standing.count += 1;
  // The id is unique in the cluster: it identifies this node, this run of its daemon and the order.
  const id = `${hex32(mix32(hash, nonce))}.${incarnation.toString(36)}.${standing.count}`;
  const version = standing.record.version + 1;
  const {name, removed} = (order.service && engine.byName.get(order.service)?.config) ?? {};
  // An order about a removed service is tied to that one name (see follow-renames.ts).
  const names = removed === true && {names: [name!]};
  writeRows(engine, [...liftsOf(engine, order), {id, version, ...order, ...names}]);
}

/** Lifts all orders about a subject that this node knows of. */
export function liftOrders(engine: Engine, subject: Subject): void {
  writeRows(engine, liftsOf(engine, subject));
}

/** Returns the row that lifts the order when it is written to the record. */
export function liftOf({standing}: Engine, {id}: StandingOrder): OrderRow {
  return {id, version: standing.record.version + 1};
}

/**
 * Returns the rows that lift all orders about a subject. If the subject is a service on one node,
 * an order for all nodes is not lifted, but exempts that node.
 */
function liftsOf(engine: Engine, {kind, service, node}: Subject): readonly OrderRow[] {
  const {record} = engine.standing;
  const lift = (order: StandingOrder): OrderRow => liftOf(engine, order);
  if (service === undefined) return nodeOrders(record, kind, node).map(lift);
  if (node === undefined) return ordersAbout(record, service).map(lift);
  return ordersAbout(record, service)
    .filter((order) => appliesToNode(order, node))
    .map((order) => (order.node === node ? lift(order) : exemptNode(engine, order, node)));
}

/**
 * Exempts one node from an order that applies to all nodes. Once every node is exempt, the order is
 * lifted.
 */
function exemptNode(engine: Engine, order: StandingOrder, node: NodeName): OrderRow {
  const except = [...(order.except ?? []), node];
  const nodes = engine.byName.get(order.service!)?.config.nodes ?? engine.config.nodes;
  return nodes.every((one) => except.includes(one)) ? liftOf(engine, order) : {...order, except};
}

/** Merges rows into the record, saves it, and announces the change to the other nodes. */
export function writeRows(engine: Engine, rows: readonly OrderRow[]): readonly OrderChange[] {
  const {standing} = engine;
  const {mark} = standing.record;
  const changes = mergeRows(standing.record, rows);
  if (standing.record.mark === mark) return changes;
  save(engine);
  standing.dueMs = engine.nowMs;
  engine.announce = true;
  return changes;
}

/** Saves that this node has carried out a stop or a confirmation, so that it does so only once. */
export function markOrderCarriedOut(engine: Engine, order: StandingOrder): void {
  noteObeyed(engine.standing.record, order);
  save(engine);
}

function save(engine: Engine): void {
  remember(engine, {orders: rowsSince(engine.standing.record, 0)});
}

/**
 * Returns true if the record has room for another order. If it is full, the orders about services
 * that no longer exist are lifted first.
 */
export function makeRoom(engine: Engine): boolean {
  const {record} = engine.standing;
  if (record.rows.size < standingOrdersMax) return true;
  const all = standingOrders(record);
  if (all.length < standingOrdersMax) return true;
  const idle = all.filter(({service}) => service !== undefined && !engine.byName.has(service));
  const lifts = idle.map((order) => liftOf(engine, order));
  writeRows(engine, lifts);
  return all.length - idle.length < standingOrdersMax;
}
