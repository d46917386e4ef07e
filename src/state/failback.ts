/** What this node knows about the return of a service to a node that it prefers. */

import type {NodeName} from '../base/common/ids.ts';
import type {Cause} from '../base/common/words.ts';
import type {FailbackFacts} from './saved-state.ts';

export interface FailbackRuntime {
  /** How many failbacks in a row have begun here, and are not known to have lasted. */
  tries: number;
  /** True if an operator has put the service here. It then stays, until it runs elsewhere. */
  isChosen: boolean;
  /** Since when the service has been stopped here. Null while it runs here. */
  awayMs: number | null;
  /** The best node that could take the service, and since when it could without a break. */
  fit: {readonly node: NodeName; readonly sinceMs: number} | null;
  /** How often the last check has refused the move since the service came, and why. */
  refused: {readonly count: number; readonly why: string} | null;
  /** What the status says. Null unless the service runs here, and prefers another node. */
  word: FailbackWord | null;
  /** When to review it, even if no event arrives. */
  reviewMs: number | null;
  /** The reason of the last record in the journal, and their number since the service came. */
  sent: {readonly reason: Cause['reason']; readonly count: number} | null;
}

export interface FailbackWord {
  readonly cause: Cause;
  readonly to: NodeName;
  /** When the move begins. Null unless it only waits for that time. */
  readonly dueMs: number | null;
}

export function createFailback(facts?: FailbackFacts): FailbackRuntime {
  return {
    tries: facts?.tries ?? 0,
    isChosen: facts?.isChosen ?? false,
    awayMs: null,
    fit: null,
    refused: null,
    word: null,
    reviewMs: null,
    sent: null,
  };
}

export function failbackFacts({tries, isChosen}: FailbackRuntime): {failback?: FailbackFacts} {
  return tries === 0 && !isChosen ? {} : {failback: {tries, isChosen}};
}
