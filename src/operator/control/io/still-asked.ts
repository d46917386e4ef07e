/**
 * Protects against commands that arrive late. After a network failure, TCP may deliver a command
 * minutes after it was sent, even if the sender has exited. So before this node runs a request that
 * changes something, it asks the sending node to confirm that the request is still wanted.
 */

import {exitCodes} from '../../../base/common/exit-codes.ts';
import type {Request} from '../types.ts';
import {answering, type Exchange, type RequestHandler} from './session.ts';

/**
 * Read-only requests. They do no harm if they arrive late, so they are handled at once, without
 * asking the sending node whether it still wants them.
 */
const looks: ReadonlySet<Request['op']> = new Set<Request['op']>([
  'hello',
  'forget',
  'view',
  'plan',
  'events',
  'log-part',
  'ready-checks',
  'ssh-keys',
  'processes',
  'storage-ids',
  'stored-data',
  'connections',
  'hardware',
  'copy-lags',
  'node-news',
  'config-sums',
  'config-entries',
  'config-history',
  'config-diff',
  'files-state',
  'files-history',
  'files-contents',
  // A late record is older than the one here, and changes nothing.
  'patch-record',
  // A late revocation does not cover the tokens that were created after it, nor does a late
  // grant undo a revocation.
  'revoked-tokens',
]);

/**
 * How long this node waits for the sending node to confirm a request, ms. It allows for a short
 * stall of the sender.
 */
const withinMs = 3_000;

/**
 * Creates the handler for one connection. Read-only requests go straight to the handler `wanted`.
 * Any other request is passed on only after the sending node has confirmed that it still wants the
 * request to run.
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
        'nothing was done: the node that forwarded the command did not confirm in time that the ' +
        'command is still wanted. Repeat the command';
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
