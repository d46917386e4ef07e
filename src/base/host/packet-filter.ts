/** Runs the program that changes the packet filter of this host. */

import type {FilterCommand} from '../os/parts/holds.ts';
import {system} from '../os/system.ts';
import {checkProgram} from './check-program.ts';
import {run} from './run.ts';

/** Usually it takes milliseconds. The first call may have to load modules of the kernel. */
const deadlineMs = 10_000;

/** Returns null if the command has succeeded, or why not. */
export async function filter(command: FilterCommand): Promise<string | null> {
  const {kind, code, stderr, fault} = await run({...command, deadlineMs});
  if (kind === 'exited' && code === 0) return null;
  return fault || `${command.argv[0]}: ${stderr.trim().split('\n')[0] || kind}`;
}

/** Why this host can not hold clients back, or null. Only root may ask the kernel. */
export async function holdObstacle(): Promise<string | null> {
  const {holds} = system.network;
  if (holds === null) return `ha cannot filter packets on ${system.title}`;
  if (process.geteuid?.() === 0) return filter(holds.trial);
  const found = await checkProgram(holds.trial.argv[0]!);
  return found.ok ? null : found.fault;
}
