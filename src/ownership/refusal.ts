/** Why this node may not start a service now, and the proofs on which it may. */

import type {JudgeQuestion, Verdict} from '../judge/types.ts';
import {exitCodes} from '../base/common/exit-codes.ts';
import type {Cause} from '../base/common/words.ts';
import {cause} from '../state/emit.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {Engine} from '../state/state.ts';

/** A node that does not run the service any more, with the proof of this. */
export interface Over {
  readonly peer: PeerRuntime;
  readonly verdict: Verdict;
  readonly question: JudgeQuestion;
}

/** Why this node may not start the service. */
export interface Refusal {
  readonly ok: false;
  readonly cause: Cause;
  /** How many ms until the answer may change. Null if only an event can change it. */
  readonly waitMs: number | null;
  /** The exit code for a client that ordered the start. */
  readonly exit: number;
  /** True if the reason concerns only this node. The other nodes then do not wait for this node. */
  readonly isOurs?: true;
}

export function ours(refusal: Refusal): Refusal {
  return {...refusal, isOurs: true};
}

export function no(reason: Cause['reason'], detail: string): Refusal {
  return {ok: false, cause: cause(reason, detail), waitMs: null, exit: exitCodes.failed};
}

export function stalled(engine: Engine): Refusal {
  const waitMs = Math.max(0, engine.stall.graceEndsMs - engine.nowMs);
  const why = cause(
    'stalled',
    'this daemon stalled, and starts nothing until it has checked the cluster again',
  );
  return {ok: false, cause: why, waitMs, exit: exitCodes.failed};
}
