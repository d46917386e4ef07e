/**
 * Keeps orders (stored operator directives, such as a freeze) attached to a service that is
 * renamed. An order keeps its id, so it can be lifted under any name, and it lists all names that
 * its service has had. Each node uses the latest of these names that it knows. The order therefore
 * also binds a node that has not applied the rename yet.
 *
 * An order about a removed service lists exactly one name, and does not follow renames that other
 * nodes have seen. On the node that issued the order, the new name denotes a different service.
 */

import type {ServiceName} from '../../base/common/ids.ts';
import {remember} from '../../ownership/epoch.ts';
import {noteName, ordersAbout, rowsSince, standingOrders} from '../../state/order-record.ts';
import type {StandingOrder} from '../../state/saved-state.ts';
import type {Engine} from '../../state/state.ts';
import {writeRows} from './write.ts';

/** Transfers the orders and waiting stop commands of a renamed service to its new name. */
export function renameOrders(engine: Engine, from: ServiceName, to: ServiceName): void {
  const {standing} = engine;
  const orders = ordersAbout(standing.record, from).map((order) => withName(order, to));
  writeRows(engine, orders);
  chooseNames(engine);
  // `awaited` lists the commands whose reply is pending, and `stops` the service that one stops.
  standing.awaited = standing.awaited.map((one) =>
    one.stops === from ? {...one, stops: to} : one,
  );
}

/** Returns the order with `service` as its current name, and that name added to its history. */
function withName(order: StandingOrder, service: ServiceName): StandingOrder {
  const names = order.names ?? [order.service!];
  return {...order, service, names: names.at(-1) === service ? names : [...names, service]};
}

/**
 * Points each order at the name under which this node now knows its service. Call this whenever the
 * set of services has changed.
 */
export function chooseNames(engine: Engine): void {
  const {record} = engine.standing;
  const renamed = standingOrders(record).flatMap((order) => {
    const service = order.names?.findLast((name) => engine.byName.has(name)) ?? order.service;
    return service === undefined || service === order.service ? [] : [{...order, service}];
  });
  for (const order of renamed) noteName(record, order);
  if (renamed.length > 0) remember(engine, {orders: rowsSince(record, 0)});
}

/** Returns an order from another node, with its service renamed to the name that is used here. */
export function withOwnName({byName, storedFacts}: Engine, order: StandingOrder): StandingOrder {
  if (order.service === undefined) return order;
  const service = (order.names ?? [order.service]).findLast((name) => byName.has(name));
  if (service !== undefined) return {...order, service};
  // An order about a removed service does not follow renames.
  if (order.names?.length === 1) return order;
  // The order comes from a node that has not seen the rename, so follow the renames saved here.
  const seen = new Set<ServiceName>();
  let name: ServiceName | undefined = order.service;
  while (name !== undefined && !byName.has(name) && !seen.has(name)) {
    seen.add(name);
    name = storedFacts.get(name)?.renamedTo;
  }
  return name !== undefined && byName.has(name) ? withName(order, name) : order;
}
