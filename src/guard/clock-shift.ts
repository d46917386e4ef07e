/**
 * Converts times between the engine's clock and the guard's clock, which differ by a fixed offset.
 *
 * An order is the message in which the daemon sends the guard its deadlines (`terms`). Its part
 * `ask` holds the times for the guard's request for a longer lease, and a grant is the result of
 * that request.
 */

import {leaseRequestTimeKeys, type LeaseExtension} from './types.ts';
import type {GuardOrder} from './types.ts';

/** Converts the times of an order to another clock by adding `ms`. */
export function shifted(order: GuardOrder, ms: number): GuardOrder {
  const terms = order.terms.map((one) => ({
    ...one,
    stopMs: one.stopMs + ms,
    endMs: one.endMs + ms,
  }));
  const ask = order.ask && {...order.ask, sinceMs: order.ask.sinceMs + ms};
  for (const name of leaseRequestTimeKeys) if (ask) ask[name] += ms;
  return {...order, atMs: order.atMs + ms, terms, ...(ask && {ask})};
}

/** Converts the times of a granted lease request to another clock by adding `ms`. */
export function shiftedGrant({askedMs, atMs, untilMs}: LeaseExtension, ms: number): LeaseExtension {
  const [service, addresses] = [untilMs.service + ms, untilMs.addresses + ms];
  return {askedMs: askedMs + ms, atMs: atMs + ms, untilMs: {service, addresses}};
}
