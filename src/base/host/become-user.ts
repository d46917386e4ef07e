/** Lets a process that started as root continue as another user. */

import {userInfo} from 'node:os';

/**
 * Drops root privileges and checks that the process can not regain them. Throws an error if it can.
 */
export function becomeUser(user: string, groups: readonly number[]): void {
  process.setgroups!([...groups]);
  process.setgid!(groups[0]!);
  process.setuid!(user);
  if (process.getuid!() === 0)
    throw new Error(`root privileges were not dropped: the user ${user} has user id 0`);
  try {
    process.setuid!(0);
  } catch {
    // Programs that this process starts look for their files in HOME.
    process.env['HOME'] = userInfo().homedir;
    return;
  }
  throw new Error('root privileges were not dropped: the process can still become root');
}
