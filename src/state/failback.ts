/**
 * Holds the state of a failback, which is the automatic return of a service to a node that it
 * prefers (`failback = auto`).
 */

import type {NodeName} from '../base/common/ids.ts';
import type {Cause} from '../base/common/words.ts';
import type {FailbackFacts} from './saved-state.ts';

/** The failback state of one service on this node. */
export interface FailbackRuntime {
  /**
   * How many failbacks in a row this node has begun. The count is reset once the service is known
   * to have stayed on the target.
   */
  tries: number;
  /**
   * True if an operator has moved the service to this node. It then does not fail back until it has
   * run elsewhere.
   */
  isChosen: boolean;
  /** Since when the service has been stopped here. Null while it runs here. */
  stoppedSinceMs: number | null;
  /**
   * The most preferred node that could take the service, and since when that has been true without
   * interruption.
   */
  candidate: {readonly node: NodeName; readonly sinceMs: number} | null;
  /**
   * How often the final check has refused the move since the service came to this node, and why.
   */
  refused: {readonly count: number; readonly why: string} | null;
  /**
   * Where the service is due to move, and when, or why it is waiting. `ha status` shows this. Null
   * unless the service runs here and prefers another node.
   */
  status: FailbackStatus | null;
  /** When to re-evaluate the failback, even if no event arrives. */
  reviewMs: number | null;
  /**
   * The reason in the last journal record about the failback, and the number of such records since
   * the service came to this node.
   */
  lastRecorded: {readonly reason: Cause['reason']; readonly count: number} | null;
}

/** The status of a pending failback to the node `to`. */
export interface FailbackStatus {
  readonly cause: Cause;
  readonly to: NodeName;
  /** When the move will begin. Null if the move is waiting for anything other than that time. */
  readonly dueMs: number | null;
}

/** Creates the failback state, from the saved data if there is any. */
export function createFailback(facts?: FailbackFacts): FailbackRuntime {
  return {
    tries: facts?.tries ?? 0,
    isChosen: facts?.isChosen ?? false,
    stoppedSinceMs: null,
    candidate: null,
    refused: null,
    status: null,
    reviewMs: null,
    lastRecorded: null,
  };
}

/** Returns the part of the state that is saved for the next daemon. */
export function failbackFacts({tries, isChosen}: FailbackRuntime): {failback?: FailbackFacts} {
  return tries === 0 && !isChosen ? {} : {failback: {tries, isChosen}};
}
