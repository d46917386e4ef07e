import type {ReasonCode} from '../base/common/reasons.ts';
import type {ProofClass, Verdict} from './types.ts';

/** The result of one takeover rule: a verdict without its list of evidence. */
export interface Part {
  readonly decision: Verdict['decision'];
  readonly reason: ReasonCode;
  readonly detail: string;
  readonly clauses: readonly string[];
  readonly proof?: ProofClass;
  readonly waitMs?: number;
}

export function take(proof: ProofClass, reason: ReasonCode, detail: string, clause: string): Part {
  return {decision: 'take', proof, reason, detail, clauses: [clause]};
}

export function refusal(
  decision: 'hold' | 'refuse' | 'wait' | 'fence',
  reason: ReasonCode,
  ...rest: [string, string]
): Part {
  return {decision, reason, detail: rest[0], clauses: [rest[1]]};
}
