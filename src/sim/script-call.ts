/** One call of a simulated script, with its time limit and its result. */

import type {StepOutcome} from '../failover/types.ts';
import {actionMsMax} from '../base/common/ending.ts';
import type {Exit, Resource, ScriptProcess} from './resource.ts';
import type {Life} from './life.ts';

/** The outcome of a script call. `unended` means that the script is stuck in the kernel. */
export type Ending = Exit | 'timed-out' | 'aborted' | 'unended';

export interface ScriptCall {
  readonly life: Life;
  readonly resource: Resource;
  readonly action: 'start' | 'stop';
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
  /** False if no later daemon can find the script. */
  readonly isRecorded: boolean;
}

/**
 * Runs a script and waits for its result. The script is killed at its time limit, or when it is
 * cancelled. If it can not be killed, the result is `unended`.
 */
export function callScript(call: ScriptCall, resume: (ending: Ending) => void): ScriptProcess {
  const {life, resource, action, deadlineMs, signal} = call;
  let killedFor: 'timed-out' | 'aborted' | null = null;
  let open = true;
  const settle = (ending: Ending): void => {
    if (!open) return;
    open = false;
    if (ending !== 'unended') resource.noteEnded(process);
    resume(ending);
  };
  const process = resource.run(action, (exit) => {
    life.event(() => settle(exit === 'killed' ? (killedFor ?? 'killed') : exit));
  });
  if (!call.isRecorded) resource.noteEnded(process);
  const end = (why: 'timed-out' | 'aborted'): void => {
    if (!open || killedFor !== null) return;
    killedFor = why;
    process.kill();
    life.later(actionMsMax(deadlineMs) - deadlineMs, () => settle('unended'));
  };
  life.later(deadlineMs, () => end('timed-out'));
  signal.addEventListener('abort', () => end('aborted'));
  return process;
}

export const refusal = 'the check script refused the start';

export function outcomeOf(action: string, ending: Ending, durationMs: number): StepOutcome {
  switch (ending) {
    case 'ok':
      return {kind: 'done', detail: `${action}: exit code 0`, durationMs};
    case 'failed':
      return {kind: 'failed', detail: `${action}: exit code 1`, durationMs};
    case 'refused':
      return {
        kind: 'failed',
        detail: refusal,
        durationMs,
        untouched: true,
      };
    case 'killed':
    case 'aborted':
      return {kind: 'unknown', detail: `${action}: cancelled`, durationMs};
    case 'timed-out':
      return {
        kind: 'unknown',
        code: 'timed-out',
        detail: `${action}: timed out and was killed`,
        durationMs,
      };
    case 'unended':
      return {
        kind: 'unknown',
        detail: `${action}: hangs in the kernel`,
        durationMs,
        lingering: true,
      };
  }
}
