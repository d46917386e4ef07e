/** Runs the programs with which the operating system is asked. They only read. */

import {listBytesMax} from '../common/limits.ts';
import type {Ask} from '../os/parts/machine.ts';
import type {Query} from '../os/parts/storage.ts';
import {run} from './run.ts';

/** Usually they answer at once, unless a file system hangs. */
const deadlineMs = 5_000;

export const query: Query = async (argv) => {
  const {kind, code, stdout, fault} = await run({argv, deadlineMs, outputBytesMax: listBytesMax});
  if (kind === 'exited' && code === 0) return {stdout, fault: ''};
  return {stdout, fault: fault || (kind === 'exited' ? `exit code ${code}` : kind)};
};

/** For those who need no reason: null after any failure. */
export const ask: Ask = async (argv) => {
  const {stdout, fault} = await query(argv);
  return fault === '' ? stdout : null;
};
