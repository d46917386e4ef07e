/**
 * The exit codes of OCF agents (OCF RA API 1.1, "exit status codes"), and the resource state that
 * each code means when `monitor` returns it. Code 7 ("not running") means down. A code for a failed
 * resource does not mean down, because the resource may still be using a disk or an address.
 */

import {answer, formatDuration, quotedOutput, sentence, unanswered} from '../../kit.ts';
import type {ProbeOutcome, Ran} from '../../kit.ts';

interface OcfCode {
  readonly means: string;
  readonly monitor: ProbeOutcome['state'];
  /**
   * True if the agent reports that the resource has failed. The resource must then be stopped
   * before it is started again.
   */
  readonly broken?: true;
}

/**
 * What each exit code means. 190 and 191 are not in the standard, but Pacemaker and some agents use
 * them.
 */
export const ocfCodes: Readonly<Record<number, OcfCode>> = {
  0: {means: 'it runs', monitor: 'up'},
  1: {means: 'it failed', monitor: 'unknown', broken: true},
  2: {means: 'a parameter is wrong', monitor: 'unknown'},
  3: {means: 'the agent does not know this action', monitor: 'unknown'},
  4: {means: 'the agent has insufficient permissions', monitor: 'unknown'},
  5: {means: 'software that the agent needs is not installed', monitor: 'unknown'},
  6: {means: 'the configuration of the resource is missing or wrong', monitor: 'unknown'},
  7: {means: 'the resource does not run', monitor: 'down'},
  8: {means: 'the resource runs in the promoted role', monitor: 'up'},
  9: {means: 'the resource failed in the promoted role', monitor: 'unknown', broken: true},
  190: {means: 'the resource runs, but will probably fail soon', monitor: 'up'},
  191: {means: 'the resource runs and is promoted, but will probably fail soon', monitor: 'up'},
};

export const ocfNotInstalled = 5;
export const ocfUnimplemented = 3;

/** Describes the result of one agent call in one line, for the log and the status. */
export function ocfSentence(program: string, result: Ran): string {
  if (result.kind !== 'exited' || result.code === null || result.code === 0)
    return sentence(program, result);
  const means = ocfCodes[result.code]?.means ?? 'not an exit code of the OCF standard';
  const reason = exitReason(result.stderr);
  // If the agent gives no reason, `sentence` quotes its last line of output.
  if (reason === '') return `${sentence(program, result)} (${means})`;
  const took = formatDuration(result.durationMs);
  const name = quotedOutput(program, 200);
  return `${name}: exit code ${result.code} after ${took} (${means}): ${reason}`;
}

/**
 * Returns the text after the last `ocf-exit-reason:` in the agent's output. Returns an empty text
 * if the agent gives no reason.
 */
export function exitReason(stderr: string): string {
  const found = [...stderr.matchAll(/^ocf-exit-reason:(.*)$/gm)].at(-1)?.[1] ?? '';
  return quotedOutput(found, 200);
}

/**
 * Converts the result of the agent's `monitor` action to the state of the resource.
 * The exit code "not installed" is a special case. It is normal on a passive node, where the file
 * system with the software is not mounted, so it usually counts as down. But if the resource was up
 * here and has not been stopped since (`wasUp`), it could still be running, so the state is
 * unknown.
 */
export function ocfVerdict(
  program: string,
  result: Ran,
  {wasUp}: {readonly wasUp: boolean},
): ProbeOutcome {
  const text = ocfSentence(program, result);
  const {kind, code} = result;
  if (kind !== 'exited' || code === null) return unanswered(result, text);
  if (code === ocfNotInstalled && !wasUp) return answer('down', text);
  const known = ocfCodes[code];
  if (known === undefined) return answer('unknown', text);
  const outcome = answer(known.monitor, code === 0 ? sentence(program, result) : text);
  return known.broken === true ? {...outcome, broken: true} : outcome;
}
