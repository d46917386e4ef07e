/**
 * Asks the sender of a command whether it still wants the command to run. After a network failure,
 * TCP may deliver a command minutes late, even if its sender has exited. So every request that
 * changes something must be confirmed first.
 */

import {exitCodes} from '../../kernel/exit-codes.ts';
import type {Request} from '../types.ts';
import {answering} from './session.ts';
import type {Exchange, RequestHandler} from './session.ts';

/** Requests that change nothing. They are answered immediately, without a confirmation. */
const looks: ReadonlySet<Request['op']> = new Set<Request['op']>([
  'hello',
  'forget',
  'view',
  'plan',
  'events',
  'log-part',
  'ssh-keys',
  'copy-lags',
  'config-sums',
  'config-files',
  'config-entries',
]);

/**
 * The other node must confirm its request within this time, ms. This is enough even if that node is
 * blocked for a moment.
 */
const withinMs = 3_000;

/**
 * Creates the handler for one connection. If a request changes something, it is passed to `wanted`
 * only after the other node has confirmed it.
 */
export function whatIsStillAsked(wanted: RequestHandler): RequestHandler {
  const handler = answering(wanted);
  const waiting = new Map<number, () => void>();
  const askBack = (request: Request, exchange: Exchange): void => {
    const {id} = request;
    const forget = (): void => {
      clearTimeout(deadline);
      waiting.delete(id);
    };
    const deadline = setTimeout(() => {
      forget();
      const text =
        'nothing was done, because the sending node did not confirm the command in time. ' +
        'Repeat the command';
      exchange.reply({kind: 'end', exit: exitCodes.busy, text, data: null});
    }, withinMs);
    exchange.onGone(forget);
    waiting.set(id, () => {
      forget();
      void handler(request, exchange);
    });
    exchange.reply({kind: 'still-asked'});
  };
  return (request, exchange) => {
    if (request.op === 'still-asked') {
      exchange.reply({kind: 'end', exit: exitCodes.done, text: '', data: null});
      waiting.get(request.request)?.();
    } else if (looks.has(request.op)) return handler(request, exchange);
    else askBack(request, exchange);
    return undefined;
  };
}
