/** Says who gave an order, when, why and until when. */

import type {FreezeInfo, OrderKind} from '../../state/saved-state.ts';
import type {OrderView} from '../../state/view-services.ts';

export function freezeSentence(freeze: FreezeInfo): string {
  const why = freeze.why === '' ? '' : `: ${freeze.why}`;
  const until =
    freeze.until === null ? 'until it is unfrozen' : `until ${shortInstant(freeze.until)}`;
  return `Frozen by ${freeze.by} at ${shortInstant(freeze.since)}, ${until}${why}.`;
}

const deeds: Readonly<Record<OrderKind, string>> = {
  'freeze': 'Frozen',
  'stop': 'Stopped',
  'drain': 'Drained',
  'keep': 'Left running',
  'confirm-dead': 'Confirmed dead',
};

/** The same for an order of the record. */
export function orderSentence(order: OrderView): string {
  if (order.kind === 'freeze') return freezeSentence(order);
  const why = order.why === '' ? '' : `: ${order.why}`;
  const until = order.until === null ? '' : `, until ${shortInstant(order.until)}`;
  return `${deeds[order.kind]} by ${order.by} at ${shortInstant(order.since)}${until}${why}.`;
}

/** The sentences for the orders of one kind about a node, or with `node` null about the cluster. */
export function nodeSentences(
  {orders = []}: {readonly orders?: readonly OrderView[]},
  kind: OrderKind,
  node: string | null,
): readonly string[] {
  const about = orders.filter((one) => one.kind === kind && one.node === node);
  return [...new Set(about.map(orderSentence))];
}

/** Removes the fraction of a second from a time such as `2026-11-20T22:11:05.120Z`. */
function shortInstant(instant: string): string {
  return instant.replace(/\.\d+(?=Z|[+-])/, '');
}
