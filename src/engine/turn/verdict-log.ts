/**
 * Writes takeover verdicts to the journal. A verdict is the decision whether services may be taken
 * over from an unreachable peer. Even verdicts that cause no action are written, so the journal
 * also shows why a node did not act. There is one verdict for each peer and service class, because
 * a service's class determines which proof its takeover needs. A record includes the inputs of the
 * decision (`question`), so that the decision can be replayed.
 *
 * A verdict is recorded only when it changes. The records are written at the end of the engine's
 * step, so that they delay no decision. They are rate-limited, and skipped records are counted.
 */

import {keepQuestion} from '../../arbitration/kept-question.ts';
import type {Verdict} from '../../judge/types.ts';
import type {ServiceClass} from '../../config/types.ts';
import {judgedBurst, judgedEveryMs, judgedNamesMax} from '../../base/common/limits.ts';
import {record} from '../../state/emit.ts';
import type {Judged, JudgedRuntime} from '../../state/peer-verdicts.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';

/**
 * Makes sure that the next verdict about the peer is recorded. Call this when it becomes
 * unreachable.
 */
export function forgetJudged(peer: PeerRuntime): void {
  for (const known of peer.judged.values()) known.written = '';
}

/** Records the new verdicts of this step in the journal. Called at the end of the step. */
export function recordVerdicts(engine: Engine): void {
  if (!engine.judgedAny) return;
  engine.judgedAny = false;
  for (const peer of engine.peers.values()) {
    for (const [serviceClass, known] of peer.judged) {
      const {fresh} = known;
      known.fresh = null;
      if (fresh !== null) recordChange(engine, {peer, serviceClass, known, fresh});
    }
  }
}

/**
 * A verdict of this step (`fresh`) on one peer and service class, with the log's state for them
 * (`known`).
 */
interface Change {
  readonly peer: PeerRuntime;
  readonly serviceClass: ServiceClass;
  readonly known: JudgedRuntime;
  readonly fresh: Judged;
}

/**
 * Writes a verdict to the journal if it differs from the last one `written`. If the rate limit
 * forbids that, the verdict is counted in `leftOut` instead. `seen` is the last verdict that was
 * written or counted, so that a verdict that stays the same is counted only once.
 */
function recordChange(engine: Engine, {peer, serviceClass, known, fresh}: Change): void {
  const {verdict, question} = fresh;
  const current = textOf(verdict);
  if (current === known.written) return;
  if (!takeToken(engine, known)) {
    if (current !== known.seen) known.leftOut += 1;
    known.seen = current;
    return;
  }
  const names = concerned(engine, peer, serviceClass);
  record(engine, {
    kind: 'judged',
    service: null,
    cause: verdict.cause,
    data: {
      decision: verdict.decision,
      over: peer.name,
      proof: verdict.proof,
      class: serviceClass,
      clauses: verdict.clauses,
      waitMs: verdict.waitMs,
      services: names.slice(0, judgedNamesMax),
      servicesTotal: names.length,
      leftOut: known.leftOut,
      question: keepQuestion(question),
    },
  });
  known.written = known.seen = current;
  known.leftOut = 0;
}

/** Rate limit for the records (a token bucket). Returns true and uses up a token if one is left. */
function takeToken({nowMs}: Engine, known: JudgedRuntime): boolean {
  const earned = Math.floor((nowMs - known.sinceMs) / judgedEveryMs);
  known.allowance = Math.min(judgedBurst, known.allowance + earned);
  known.sinceMs = known.allowance === judgedBurst ? nowMs : known.sinceMs + earned * judgedEveryMs;
  if (known.allowance === 0) return false;
  known.allowance -= 1;
  return true;
}

/** Returns a verdict as text without its times, so that two verdicts can be compared. */
function textOf({decision, proof, cause, clauses}: Verdict): string {
  return `${decision} ${proof} ${cause.reason} ${clauses.join()}`;
}

/**
 * Returns the services to which a verdict applies: those of this class that have `peer` in their
 * `nodes`.
 */
function concerned({services}: Engine, peer: PeerRuntime, serviceClass: ServiceClass): string[] {
  return services
    .filter(({config}) => config.serviceClass === serviceClass)
    .filter(({config}) => config.nodes.includes(peer.name))
    .map(({config}) => config.name);
}
