import {listBytesMax} from '../../kernel/limits.ts';
import type {Ask} from '../../os/parts/machine.ts';
import {run} from './run.ts';

/** Runs a program that only reads, for the operating system's part of the code. */
export const ask: Ask = async (argv) => {
  const {kind, code, stdout} = await run({argv, deadlineMs: 5_000, outputBytesMax: listBytesMax});
  return kind === 'exited' && code === 0 ? stdout : null;
};
