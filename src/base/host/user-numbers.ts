/** Looks up the numbers of a user. */

import {run} from './run.ts';

/** Looking up a user may need a directory server on the network, so this has a time limit. */
const lookUpMs = 5_000;

/**
 * Returns the group ids of the user, the primary group first, or an error message. This runs id(1)
 * while the process is still root, so call it before accepting any input from clients.
 */
export async function groupsOf(user: string): Promise<readonly number[] | string> {
  return numbersOf('-G', user);
}

/** The uid of the user; null if the user is unknown. */
export async function numberOf(user: string): Promise<number | null> {
  const found = await numbersOf('-u', user);
  return typeof found === 'string' ? null : found[0]!;
}

async function numbersOf(option: '-G' | '-u', user: string): Promise<readonly number[] | string> {
  const argv = ['id', option, '--', user];
  const {code, stdout, stderr, fault} = await run({argv, deadlineMs: lookUpMs});
  const numbers = stdout.trim().split(/\s+/).map(Number);
  if (code === 0 && stdout.trim() !== '' && numbers.every(Number.isInteger)) return numbers;
  return (fault || stderr || 'the "id" command gave no usable output').trim().split('\n')[0]!;
}
