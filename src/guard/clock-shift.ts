/**
 * Converts times between the engine's clock and the guard's clock, which differ by a fixed offset.
 *
 * Its part `ask` holds the times for the guard's request for a longer lease, and a grant is the
 * result of that request.
 */

import {leaseRequestTimeKeys, type LeaseExtension} from './types.ts';
import type {DeadlineMessage} from './types.ts';

/** Converts the times of a deadline message to another clock by adding `ms`. */
export function shifted(message: DeadlineMessage, ms: number): DeadlineMessage {
  const terms = message.terms.map((one) => ({
    ...one,
    stopMs: one.stopMs + ms,
    endMs: one.endMs + ms,
  }));
  const ask = message.ask && {...message.ask, sinceMs: message.ask.sinceMs + ms};
  for (const name of leaseRequestTimeKeys) if (ask) ask[name] += ms;
  return {...message, atMs: message.atMs + ms, terms, ...(ask && {ask})};
}

/** Converts the times of a granted lease request to another clock by adding `ms`. */
export function shiftedGrant({askedMs, atMs, untilMs}: LeaseExtension, ms: number): LeaseExtension {
  const [service, addresses] = [untilMs.service + ms, untilMs.addresses + ms];
  return {askedMs: askedMs + ms, atMs: atMs + ms, untilMs: {service, addresses}};
}
