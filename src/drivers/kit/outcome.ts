/**
 * Converts the result of a child process to the outcome of a step (`done`, `failed` or `unknown`),
 * with a message. The outcome is `unknown` if the program was killed before it could exit, because
 * it may have done any part of its work.
 */

import type {OutcomeCode} from '../../failover/outcome-codes.ts';
import type {StepKind, StepOutcome} from '../../failover/types.ts';
import {unreachable} from '../../base/common/assert.ts';
import {formatDuration} from '../../base/common/duration.ts';
import {failureQuote, lastLine, printable, quotedOutput} from '../../base/host/output.ts';
import type {RunResult} from '../../base/host/run.ts';

/** How a command ended. `limitMs` is the time limit that a message names. */
export interface Ran extends RunResult {
  readonly limitMs: number;
}

/** The result of a step without its duration. */
export type Untimed = Omit<StepOutcome, 'durationMs'>;

export async function timed(work: () => Promise<Untimed>): Promise<StepOutcome> {
  const sinceMs = performance.now();
  const outcome = await work();
  return {...outcome, durationMs: performance.now() - sinceMs};
}

function stepEnd<Kind extends StepKind>(kind: Kind) {
  return (detail: string, code?: OutcomeCode) => ({kind, ...(code && {code}), detail});
}

export const done = stepEnd('done');
/** The step may have changed something, so a rollback follows. */
export const failed = stepEnd('failed');
/** Nobody knows how much of the step was done. */
export const unsure = stepEnd('unknown');

/** The step has failed without any effect, so no rollback is needed. */
export function refused(detail: string, code?: OutcomeCode): Untimed {
  return {...failed(detail, code), untouched: true};
}

export function succeeded({kind, code}: RunResult): boolean {
  return kind === 'exited' && code === 0;
}

/**
 * Runs the action for each item in sequence. Stops at the first result that is not `done`, and
 * returns it.
 */
export async function inTurn<One>(
  all: readonly One[],
  act: (one: One) => Promise<Untimed>,
): Promise<Untimed> {
  let outcome: Untimed = done('');
  for (const one of all) {
    outcome = await act(one);
    if (outcome.kind !== 'done') break;
  }
  return outcome;
}

/** The result of an action that consists of one call of `program`. */
export function outcomeOf(program: string, result: Ran): StepOutcome {
  const base = {detail: sentence(program, result), durationMs: result.durationMs};
  const code = codeOf(result);
  if (!result.began) return {...base, kind: 'failed', code, untouched: true};
  const {stuckGroup} = result;
  const stuck = stuckGroup === undefined ? {} : {stuckGroup};
  if (!result.ended) return {...base, kind: 'unknown', code, lingering: true, ...stuck};
  if (result.kind !== 'exited') return {...base, kind: 'unknown', code};
  return result.code === 0 ? {...base, kind: 'done'} : {...base, kind: 'failed', code};
}

/** How a program ended. */
export function codeOf({kind}: RunResult): OutcomeCode {
  if (kind === 'spawn-failed') return 'not-run';
  return kind === 'aborted' ? 'cancelled' : kind;
}

/**
 * Describes the result in one line: exit code, signal or time limit, and the last output.
 */
export function sentence(program: string, result: Ran): string {
  // `fault` already contains the name of the program.
  if (result.fault !== '') return printable(result.fault, 400);
  const output = result.stderr.trim() || result.stdout;
  const quote = failureQuote(result.code === 0 ? lastLine(output) : output);
  return `${quotedOutput(program, 200)}: ${happening(result)}${quote}`;
}

function happening(result: Ran): string {
  const tookMs = formatDuration(result.durationMs);
  const left = result.ended
    ? ''
    : ', but one of its processes hangs in the kernel and could not be killed';
  switch (result.kind) {
    case 'exited':
      return `exit code ${result.code} after ${tookMs}`;
    case 'signalled':
      return `killed by ${result.signal ?? 'an unknown signal'} after ${tookMs}`;
    case 'timed-out':
      return result.began
        ? `not finished within ${formatDuration(result.limitMs)}, so its process group was ` +
            `killed${left}`
        : `not started within ${formatDuration(result.limitMs)}`;
    case 'aborted':
      return result.began ? `cancelled after ${tookMs}${left}` : 'cancelled before it began';
    case 'spawn-failed':
      return 'it could not be started';
    default:
      return unreachable(result.kind);
  }
}
