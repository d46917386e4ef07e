/**
 * `ha replay` computes a recorded verdict again, from the recorded input and with the current code.
 * The texts of verdicts may change between versions. But if the decision, the proof, the reason or
 * the rules change, the release notes must say so.
 */

import {judge} from '../../judge/judge.ts';
import {parseQuestion} from '../../arbitration/question.ts';
import type {JudgeInput} from '../../judge/types.ts';

/** The fields of a recorded verdict that `ha replay` needs. */
export interface VerdictRecord {
  readonly seq: number;
  readonly at: string;
  readonly node: string;
  readonly service: string | null;
  readonly cause: {readonly reason: string; readonly detail: string};
  readonly data: Readonly<Record<string, unknown>>;
}

export interface Decided {
  readonly decision: string;
  readonly proof: string;
  readonly reason: string;
  readonly clauses: readonly string[];
}

export type Replayed =
  | {
      readonly outcome: 'same' | 'otherwise';
      readonly recorded: Decided;
      readonly today: Decided;
      readonly question: JudgeInput;
    }
  | {readonly outcome: 'not-replayed'; readonly recorded: Decided; readonly why: string};

export function replayVerdict({cause, data}: VerdictRecord): Replayed {
  const recorded: Decided = {
    decision: wordOf(data['decision']),
    proof: wordOf(data['proof']),
    reason: cause.reason,
    clauses: Array.isArray(data['clauses']) ? data['clauses'].map(wordOf) : [],
  };
  const question = parseQuestion(data['question']);
  if (!question.ok) return {outcome: 'not-replayed', recorded, why: question.error};
  const verdict = judge(question.value);
  const today: Decided = {
    decision: verdict.decision,
    proof: verdict.proof,
    reason: verdict.cause.reason,
    clauses: verdict.clauses,
  };
  const outcome = isEqual(recorded, today) ? 'same' : 'otherwise';
  return {outcome, recorded, today, question: question.value};
}

function isEqual(left: Decided, right: Decided): boolean {
  return (
    left.decision === right.decision &&
    left.proof === right.proof &&
    reasonOf(left) === reasonOf(right) &&
    left.clauses.join() === right.clauses.join()
  );
}

/**
 * Translates an old reason code: release 0.1 recorded `damping` for what is now `fenced-recently`.
 */
function reasonOf({reason, clauses}: Decided): string {
  return reason === 'damping' && clauses.includes('D10') ? 'fenced-recently' : reason;
}

function wordOf(value: unknown): string {
  return typeof value === 'string' ? value : '?';
}
