/** Programs before a command that set its user, folder, umask and limits, and then become it. */

import type {Result} from '../../common/result.ts';
import type {RunAs} from '../../common/run-as.ts';

/** Runs id(1) with this option for a user. Gives the ids, or why there are none. */
export type AskIds = (
  option: '-g' | '-G',
  user: string,
) => Promise<Result<readonly string[], string>>;

export interface RunningAs {
  /** Empty if nothing is to be set. Fails with the reason why the command can not run. */
  wordsBefore(runAs: RunAs, askIds: AskIds): Promise<Result<readonly string[], string>>;
  /** Matches the last line of these programs when they fail. */
  readonly complaint: RegExp;
  /** Where a process says how soon it is to be killed when memory runs out. */
  readonly scoreFile?: string;
}
