/** A guard outlives a daemon that is killed, and would stop services after the test has ended. */

import {existsSync, readdirSync, readFileSync} from 'node:fs';
import {socketPrefix} from '../src/guard/io/wire.ts';

/** Kills the guards of a run directory. Its daemon must have been killed before. */
export function endGuards(run: string): void {
  const names = existsSync(run) ? readdirSync(run) : [];
  for (const name of names.filter((one) => one.startsWith(socketPrefix))) {
    const pid = Number(name.slice(socketPrefix.length));
    try {
      if (readFileSync(`/proc/${pid}/comm`, 'utf8') === 'ha-guard\n') process.kill(pid, 'SIGKILL');
    } catch {
      // It has ended by itself.
    }
  }
}
