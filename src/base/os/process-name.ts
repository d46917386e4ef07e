/** Node calls each of its processes `MainThread`, and shows its own options in the command line. */

import {writeFileSync} from 'node:fs';
import {platform} from './platform.ts';

/**
 * For a program that people start: `top` shows the name, and `ps` the command with its arguments.
 * A helper process only sets `process.title`, which is both.
 */
export function nameProcess(name: string): void {
  process.title = process.argv.slice(1).join(' ');
  try {
    if (platform === 'linux') writeFileSync('/proc/self/comm', name);
  } catch {
    // The name is then the beginning of the command.
  }
}
