/**
 * Finds the functions of the C library that ha calls through koffi but that this host lacks. Each
 * caller continues silently without its function, so `ha check` is what tells the operator.
 */

import type {MissingCalls} from '../parts/machine.ts';
import {openTimer} from './reset-timer.ts';
import {loadLibc} from '../libc.ts';

type Use = Omit<MissingCalls, 'names'> & {readonly names: string};

const noTimer = 'the node is not reset if the guard hangs while it stops a service';

/** `openTimer` finds these by itself, because older libraries keep them in a separate file. */
export const timerCalls = ['dlsym', 'timer_create', 'timer_settime'];

/** All other functions, grouped by what is lost without them. A test keeps this list complete. */
export const nativeUses: readonly Use[] = [
  {
    names: 'socket bind setsockopt sendto recv close if_nametoindex if_indextoname',
    effect: 'service addresses are not announced, and programs are run to change them',
    isHarmless: false,
  },
  {names: 'reboot syscall', effect: 'a reset of the node depends on a program', isHarmless: false},
  {names: 'ioctl', effect: "the watchdog's timeout cannot be set", isHarmless: false},
  {names: 'getxattr', effect: 'the ACLs of files are not checked', isHarmless: false},
  {names: 'sigrelse', effect: 'a signal that was blocked stays blocked', isHarmless: false},
  {
    names: 'sched_setscheduler mlock2 malloc_trim',
    effect: 'the daemon and the guard get neither real-time priority nor locked memory',
    isHarmless: false,
  },
  {
    names:
      'posix_spawn posix_spawn_file_actions_init posix_spawn_file_actions_adddup2 ' +
      'posix_spawn_file_actions_addopen posix_spawn_file_actions_addchdir_np ' +
      'posix_spawn_file_actions_destroy posix_spawnattr_init posix_spawnattr_setflags ' +
      'posix_spawnattr_setsigdefault posix_spawnattr_setsigmask sigfillset pipe2 fcntl read ' +
      'waitpid waitid',
    effect: 'programs are started with fork, which takes more CPU time',
    isHarmless: true,
  },
  {
    names: 'posix_spawn_file_actions_addclosefrom_np',
    effect: "programs are started from the daemon's main thread, which briefly blocks it",
    isHarmless: true,
  },
];

export async function missingCalls(): Promise<readonly MissingCalls[]> {
  const {libc} = await loadLibc().catch(() => ({libc: null}));
  if (libc === null) {
    return [{names: [], effect: 'this copy of ha cannot run the daemon', isHarmless: false}];
  }
  const isMissing = (name: string): boolean => {
    try {
      libc.func(`void ${name}()`);
      return false;
    } catch {
      return true;
    }
  };
  const hasTimer = (await openTimer().catch(() => null)) !== null;
  return [
    {names: hasTimer ? [] : ['timer_create'], effect: noTimer, isHarmless: false},
    ...nativeUses.map((use) => ({...use, names: use.names.split(' ').filter(isMissing)})),
  ].filter(({names}) => names.length > 0);
}
