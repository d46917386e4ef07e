/**
 * Finds the demo's processes in the process table, by the demo's directory in their command lines.
 * This shows where the service really runs, independently of what the daemons report.
 */

import type {ProcessLine} from '../../base/os/parts/processes.ts';
import {system} from '../../base/os/system.ts';

/**
 * Returns the processes whose command line contains `text`. This leaves out zombies, because their
 * command line is empty.
 */
export async function processesNaming(text: string): Promise<readonly ProcessLine[]> {
  const lines = await system.processes.commandLines();
  return lines.filter(({commandLine}) => commandLine.includes(text));
}
