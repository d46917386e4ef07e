/**
 * Builds the reply to a command whose effect could not be saved, because the state directory is not
 * writable. The command has already taken effect, but the daemon would forget it at a restart.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {HaError} from '../../base/common/result.ts';
import type {Answer} from '../../state/commands.ts';
import type {Effect} from '../../state/effects.ts';

/**
 * The exit codes of commands that may have changed something. Any other code means that the command
 * was refused.
 */
const mayHaveChanged: readonly number[] = [exitCodes.done, exitCodes.failed, exitCodes.running];

/**
 * Returns the reply to send after a failed save. By default this is the original `answer` with a
 * warning. The effect's field `unrecorded` can ask for the unchanged answer instead (`same`), or
 * for a refusal (`refuse`) if the answer must not be given without a record.
 */
export function unrecordedAnswer(
  {answer, unrecorded}: Extract<Effect, {readonly type: 'reply'}>,
  {message, hint = 'Check that the state directory is writable.'}: HaError,
): Answer {
  if (unrecorded === 'same' || !mayHaveChanged.includes(answer.exit)) return answer;
  if (unrecorded === 'refuse') {
    const text = `refused, because the command could not be recorded: ${message}`;
    return {exit: exitCodes.failed, text, askNode: null};
  }
  // Do not add the warning if the response already contains the write error.
  if (answer.text.includes(message)) return answer;
  const exit = answer.exit === exitCodes.done ? exitCodes.failed : answer.exit;
  const text = [
    answer.text,
    `The command has taken effect, but could not be saved: ${message}`,
    `The change is lost when the daemon restarts, unless a later save succeeds. ${hint}`,
  ].join('\n');
  return {...answer, exit, text};
}
