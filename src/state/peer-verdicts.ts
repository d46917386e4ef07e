/**
 * Defines what the engine remembers in order to write its verdicts to the journal.
 *
 * A *verdict* says whether a takeover from an unreachable node is safe. It is computed again in
 * every *turn*, that is, for every input of the engine, so only its changes are recorded, and at a
 * limited rate. For example, node2 records that it must wait for node1's lease, and later that it
 * may take over.
 *
 * Verdicts are tracked for each service *class*, the setting that determines what a takeover
 * requires, such as an expired lease or fencing.
 */

import type {JudgeInput, Verdict} from '../judge/types.ts';

/** A verdict, and the input from which it was computed. */
export interface Judged {
  /**
   * The input from which the verdict was computed. It names the service for which the verdict was
   * requested, but the verdict is valid for every service of the same class.
   */
  readonly question: JudgeInput;
  readonly verdict: Verdict;
}

/** Tracks which verdicts about a peer were written to the journal, for one service class. */
export interface JudgedRuntime {
  /**
   * The last verdict that was written to the journal, as text. The text leaves out all times, so
   * that it can be compared with later verdicts. Empty if none was written since the peer became
   * unreachable.
   */
  written: string;
  /**
   * The last verdict, in the same form as `written`, even if the rate limit kept it out of the
   * journal. The same verdict is computed again in every turn. Comparing with this field ensures
   * that `leftOut` counts a skipped verdict once, instead of once per turn.
   */
  seen: string;
  /**
   * The latest verdict computed in the current engine turn, or null if there is none yet. At the
   * end of the turn, this verdict is written to the journal if it differs from the previous one and
   * the rate limit allows it.
   */
  fresh: Judged | null;
  /**
   * The rate limit for recording verdicts. `allowance` is how many may still be recorded now, and
   * grows by one per interval. `sinceMs` is the start of the current interval.
   */
  allowance: number;
  sinceMs: number;
  /** How many changed verdicts the rate limit has skipped since the last journal record. */
  leftOut: number;
}
