/**
 * Raises the daemon's CPU priority, so that heartbeats go out on time on a busy machine.
 *
 * Linux shares CPU time equally between sessions (autogroup, sched(7)), and each script that the
 * daemon starts is a session of its own. With thirty busy scripts, the daemon would get only 1/31
 * of the CPU. So the daemon raises the priority of its own session. The scripts keep normal
 * priority.
 */

import {readFileSync, writeFileSync} from 'node:fs';

/** The nice value of the daemon's session. It gives about nine times the normal CPU share. */
const niceness = -10;

/**
 * Raises the priority of the daemon's session, and returns true on success. It fails if:
 * - the daemon shares its session with the shell that started it,
 * - the daemon lacks the permission, or
 * - the system has no autogroups.
 */
export function takePrecedence(processDirectory = '/proc/self', pid = process.pid): boolean {
  try {
    if (sessionOf(readFileSync(`${processDirectory}/stat`, 'utf8')) !== pid) return false;
    writeFileSync(`${processDirectory}/autogroup`, `${niceness}\n`, {flag: 'r+'});
    return true;
  } catch {
    // The daemon also works with the normal priority, but its heartbeats may be late if the CPUs
    // are busy.
    return false;
  }
}

/**
 * Returns the session id, the sixth field of /proc/PID/stat (proc(5)). The line can not simply be
 * split at blanks, because the second field, the process name, may contain blanks and parentheses.
 */
function sessionOf(stat: string): number {
  return Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[3]);
}
