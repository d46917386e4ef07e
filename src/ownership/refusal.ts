/**
 * Defines the results of the checks that precede the start of a service. A `Refusal` says why this
 * node may not start the service now. A `StoppedPeer` says why an absent peer does not block the
 * start.
 */

import type {JudgeInput, Verdict} from '../judge/types.ts';
import {exitCodes} from '../base/common/exit-codes.ts';
import type {Cause} from '../base/common/words.ts';
import {cause} from '../state/emit.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {Engine} from '../state/state.ts';

/** An absent peer that is proven to have stopped the service, for example because it was fenced. */
export interface StoppedPeer {
  readonly peer: PeerRuntime;
  /** The decision that the service may be taken over, with the level of proof. */
  readonly verdict: Verdict;
  /**
   * The input from which `verdict` was computed: the evidence about the peer and about this node.
   */
  readonly question: JudgeInput;
}

/** Why this node may not start the service. */
export interface Refusal {
  readonly ok: false;
  readonly cause: Cause;
  /** How many ms until the answer may change. Null if only an event can change it. */
  readonly waitMs: number | null;
  /** The exit code for a client that requested the start. */
  readonly exit: number;
  /**
   * True if the reason concerns only this node. The other nodes then do not wait for this node to
   * start the service.
   */
  readonly isOurs?: true;
}

/** Flags a refusal as concerning only this node, so that the other nodes do not wait for it. */
export function asLocalRefusal(refusal: Refusal): Refusal {
  return {...refusal, isOurs: true};
}

/** Builds a refusal that has no timer and the general exit code for a failure. */
export function no(reason: Cause['reason'], detail: string): Refusal {
  return {ok: false, cause: cause(reason, detail), waitMs: null, exit: exitCodes.failed};
}

/** Builds the refusal for the grace period that follows a stall of the daemon. */
export function stallRefusal(engine: Engine): Refusal {
  const waitMs = Math.max(0, engine.stall.graceEndsMs - engine.nowMs);
  const why = cause(
    'stalled',
    'this daemon stalled, and starts nothing until it has checked the cluster again',
  );
  return {ok: false, cause: why, waitMs, exit: exitCodes.failed};
}
