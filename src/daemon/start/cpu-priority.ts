/**
 * Raises the daemon's CPU priority, so that heartbeats go out on time on a busy machine.
 *
 * Linux shares CPU time equally between sessions (autogroup, sched(7)), and each script that the
 * daemon starts is a session of its own. With thirty busy scripts, the daemon would get only 1/31
 * of the CPU. So the daemon raises the priority of its own session. The scripts keep normal
 * priority.
 */

import {readFileSync, writeFileSync} from 'node:fs';

/** A value of nice(1). The session gets about nine times as much CPU time as a normal one. */
const niceness = -10;

/**
 * Returns whether the priority was raised. This is not possible if the daemon shares its session
 * with the shell that started it, if it lacks the permission, or if the system does not have this
 * feature.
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
