/**
 * Lets orders follow a renamed service. An order keeps its id, so that a lift finds it under any
 * name, and lists the names that its service has had. Each node takes the last one that it knows.
 * So the order binds a node that has the rename still before it, and one that has missed it.
 *
 * An order about a removed service lists its one name, and follows no rename that another node has
 * seen: on the node that gave it, the new name is another service.
 */

import type {ServiceName} from '../../base/common/ids.ts';
import {remember} from '../../ownership/epoch.ts';
import {noteName, ordersAbout, rowsSince, standingOrders} from '../../state/order-record.ts';
import type {StandingOrder} from '../../state/saved-state.ts';
import type {Engine} from '../../state/state.ts';
import {writeRows} from './write.ts';

export function renameOrders(engine: Engine, from: ServiceName, to: ServiceName): void {
  const {standing} = engine;
  const orders = ordersAbout(standing.record, from).map((order) => withName(order, to));
  writeRows(engine, orders);
  chooseNames(engine);
  standing.awaited = standing.awaited.map((one) =>
    one.stops === from ? {...one, stops: to} : one,
  );
}

function withName(order: StandingOrder, service: ServiceName): StandingOrder {
  const names = order.names ?? [order.service!];
  return {...order, service, names: names.at(-1) === service ? names : [...names, service]};
}

/** Call it when the services of this node have changed. */
export function chooseNames(engine: Engine): void {
  const {record} = engine.standing;
  const renamed = standingOrders(record).flatMap((order) => {
    const service = order.names?.findLast((name) => engine.byName.has(name)) ?? order.service;
    return service === undefined || service === order.service ? [] : [{...order, service}];
  });
  for (const order of renamed) noteName(record, order);
  if (renamed.length > 0) remember(engine, {orders: rowsSince(record, 0)});
}

/** An order from another node, with the name that its service has here. */
export function withOwnName({byName, storedFacts}: Engine, order: StandingOrder): StandingOrder {
  if (order.service === undefined) return order;
  const service = (order.names ?? [order.service]).findLast((name) => byName.has(name));
  if (service !== undefined) return {...order, service};
  if (order.names?.length === 1) return order;
  // It was given on a node that has not seen the rename.
  const seen = new Set<ServiceName>();
  let name: ServiceName | undefined = order.service;
  while (name !== undefined && !byName.has(name) && !seen.has(name)) {
    seen.add(name);
    name = storedFacts.get(name)?.renamedTo;
  }
  return name !== undefined && byName.has(name) ? withName(order, name) : order;
}
