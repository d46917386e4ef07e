/** Decides whether a service stops when a *parent*, a service that it depends on, goes down. */

import type {Tie} from '../../config/service/order.ts';
import type {Engine} from '../../state/state.ts';

/** Returns true if the dependent service (`child`) must stop when this parent does. */
export function stopsChild({byName}: Engine, {kind, child}: Tie): boolean {
  // Only a `hard` tie, an entry in `parents`, obeys `parents_down`. A `beside` tie is a
  // `hard_affinity` to a service that runs on several nodes at once, and always stops the child. A
  // `soft` tie never does.
  if (kind !== 'hard') return kind === 'beside';
  return byName.get(child.name)?.config.parentsDown === 'stop';
}
