/**
 * The input and the exit codes of fence agents (FenceAgentAPI of Debian's fence-agents). The
 * parameters are written to standard input. `status` exits with 0 if the node is on, and with 2 if
 * it is off.
 */

import type {PowerState} from '../../failover/types.ts';
import {hideSecretWords} from '../../base/common/secret-names.ts';
import type {RunResult} from '../../base/host/run.ts';

export type FenceAction = 'off' | 'on' | 'status';

/**
 * Builds the agent's standard input. Secrets are passed only this way, because other users could
 * read arguments and environment variables.
 */
export function agentInput(
  parameters: ReadonlyMap<string, string>,
  action: FenceAction,
  password: string | null,
): string {
  const lines = [...parameters].map(([name, value]) => `${name}=${value}`);
  if (password !== null) lines.push(`password=${password}`);
  return `${[...lines, `action=${action}`].join('\n')}\n`;
}

/**
 * Returns the power state that the exit code of `status` means. If the code is neither 0 nor 2, the
 * state is unknown, which proves nothing.
 */
export function powerStateOf({kind, code}: Pick<RunResult, 'kind' | 'code'>): PowerState {
  if (kind !== 'exited') return 'unknown';
  return code === 2 ? 'off' : code === 0 ? 'on' : 'unknown';
}

/**
 * Replaces every secret in the text with `***`. The longest secret is replaced first, because it
 * may contain a shorter one.
 */
export function scrub(text: string, secrets: readonly string[]): string {
  const longestFirst = secrets.filter(Boolean).toSorted((a, b) => b.length - a.length);
  return longestFirst.reduce((seen, secret) => seen.replaceAll(secret, '***'), text);
}

/**
 * Returns the last line that says something, without secrets. Fence agents end many of their error
 * messages with the same hint at `-h`.
 */
export function quotable(output: string, secrets: readonly string[]): string {
  const lines = scrub(output, secrets).split('\n');
  const last = lines.findLast((line) => line.trim() !== '' && !/use '?-h'? for usage/.test(line));
  return hideSecretWords((last ?? '').slice(0, 1_000), '***');
}
