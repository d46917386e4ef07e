/** Asks the daemons for their HTTP tokens, and gives them a new token or a revocation. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {readOrNull} from '../../base/common/fields.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {tokenReport} from '../../operator/control/parse-tokens.ts';
import type {Grant, Revocation, TokenReport} from '../../operator/control/parse-tokens.ts';
import {ask} from '../ask-daemon/ask.ts';
import type {Invocation} from '../command-line/invocation.ts';

interface Change {
  readonly grant?: Grant;
  readonly revoke?: Revocation;
}

/** `older` is a daemon that is too old, and `failed` one that cannot use its token files. */
export interface Miss {
  readonly state: 'unreachable' | 'older' | 'failed';
  readonly detail: string;
}
export type Answers = ReadonlyMap<NodeName, TokenReport | Miss>;

const silenceMs = 6_000;

export async function askNode(
  invocation: Invocation,
  node: NodeName | null,
  change: Change = {},
): Promise<TokenReport | Miss> {
  const question = {op: 'revoked-tokens', node, ...change} as const;
  const answer = await ask(invocation, question, {silenceMs});
  if (!answer.ok) return {state: 'unreachable', detail: answer.error.message};
  const {exit, text: detail, data} = answer.value;
  if (exit === exitCodes.usage) return {state: 'older', detail};
  const state = exit === exitCodes.configuration ? 'failed' : 'unreachable';
  return (exit === exitCodes.done ? readOrNull(tokenReport, data) : null) ?? {state, detail};
}

export async function askAll(
  invocation: Invocation,
  nodes: readonly NodeName[],
  change: Change = {},
): Promise<Answers> {
  const answers = await Promise.all(nodes.map((node) => askNode(invocation, node, change)));
  return new Map(nodes.map((node, at) => [node, answers[at]!]));
}
