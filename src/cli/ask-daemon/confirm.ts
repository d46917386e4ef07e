/**
 * Asks for confirmation before a dangerous command. At a terminal, the operator must type `yes`.
 * Without a terminal, an option such as `--yes` is required, so that no script runs the command by
 * accident.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {Invocation} from '../command-line/invocation.ts';

export interface Danger {
  /** The name of the flag without its dashes: `yes` or `i-have-checked`. */
  readonly flag: string;
  /** One or two sentences: what will happen, and what the operator must have checked. */
  readonly warning: string;
}

/**
 * Returns null if the operator has confirmed the command. Otherwise prints why nothing was done,
 * and returns the exit code.
 */
export async function confirm(invocation: Invocation, danger: Danger): Promise<number | null> {
  const {flags, world} = invocation;
  if (flags[danger.flag] === true || flags['dry-run'] === true) return null;
  if (world.canAsk && flags['json'] !== true) {
    world.stderr.write(`${danger.warning}\n`);
    const answer = await world.ask('Type yes to continue: ');
    if (answer?.trim().toLowerCase() === 'yes') return null;
    world.stderr.write('Nothing was done.\n');
    return exitCodes.unsafe;
  }
  world.stderr.write(`ha: this command needs your confirmation. ${danger.warning}\n`);
  world.stderr.write(`Without a terminal, this command needs --${danger.flag}.\n`);
  return exitCodes.unsafe;
}
