/**
 * Starts a program inside a cgroup. A shell enters the group and then becomes the program, so the
 * program can not fork before it is inside. If the shell can not enter, the program runs anyway.
 */

import type {ChildOrder} from './child.ts';

/** The shell begins its own messages with this name. */
const shellName = 'ha-enter-group';
const script = '{ echo 0 >"$1/cgroup.procs"; } 2>/dev/null; shift; exec "$@"';

export function inGroup(group: string, order: ChildOrder): ChildOrder {
  const args = ['-c', script, shellName, group, order.path, ...order.args];
  return {...order, path: '/bin/sh', args};
}

/** The first variable that a shell would not pass on because of its name, or null. */
export function lostInShell(environment: Readonly<Record<string, string>>): string | null {
  return Object.keys(environment).find((name) => !/^[A-Za-z_]\w*$/.test(name)) ?? null;
}

/** The error code if the shell could not execute the program, otherwise null. */
export function execError(code: number | null, stderr: string): 'ENOENT' | 'EACCES' | null {
  if (!stderr.startsWith(`${shellName}: `)) return null;
  if (code === 127 || (code === 126 && stderr.includes('No such file'))) return 'ENOENT';
  return code === 126 ? 'EACCES' : null;
}
