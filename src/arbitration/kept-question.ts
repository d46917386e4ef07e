/**
 * The input of a takeover decision, which the code calls a "question", as the journal stores it.
 * `ha replay` reads it with question.ts, and repeats the decision.
 */

import type {JudgeInput} from '../judge/types.ts';

/**
 * Increase this number whenever a field of the question is removed, or changes its meaning. A new
 * field must be optional, so that the decisions of earlier releases can still be replayed.
 */
export const questionVersion = 3;

export interface KeptQuestion extends JudgeInput {
  readonly version: number;
}

export function keepQuestion(question: JudgeInput): KeptQuestion {
  return {version: questionVersion, ...question};
}
