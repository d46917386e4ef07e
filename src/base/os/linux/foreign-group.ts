/** Finds the cgroup in which another manager, such as systemd or podman, keeps a program. */

import {readFileSync, readlinkSync} from 'node:fs';
import {readFile, readlink} from 'node:fs/promises';
import {readOr} from './file-text.ts';

/**
 * The directory of the cgroup that contains the process and whose name passes `isIt`. That may be
 * a group above the process's own. Null if there is none, if it is not mounted here, or if it also
 * contains this process.
 */
export async function groupAround(
  pid: number,
  isIt: (name: string) => boolean,
): Promise<string | null> {
  const own = await pathsOf('self');
  const mounts = await groupMounts();
  for (const path of await pathsOf(pid)) {
    const names = path.split('/');
    const top = names.slice(0, names.findIndex(isIt) + 1).join('/');
    if (top === '' || own.some((one) => `${one}/`.startsWith(`${top}/`))) continue;
    for (const {root, point} of mounts.filter((one) => top.startsWith(`${one.root}/`))) {
      const members = await textOf(`${point}${path.slice(root.length)}/cgroup.procs`);
      if (members.split('\n').includes(String(pid))) return `${point}${top.slice(root.length)}`;
    }
  }
  return null;
}

/** The processes directly in a group. `path` is as in /proc/PID/cgroup. */
export async function pidsAt(path: string): Promise<readonly number[]> {
  for (const {root, point} of await groupMounts()) {
    if (!path.startsWith(`${root}/`)) continue;
    const members = await textOf(`${point}${path.slice(root.length)}/cgroup.procs`);
    const pids = members.split('\n').map(Number).filter(Boolean);
    if (pids.length > 0) return pids;
  }
  return [];
}

/** PF_FORKNOEXEC of linux/sched.h. */
const forkedFlag = 0x40;

/**
 * True for a child of process 1 that still runs the program of process 1. systemd waits until such
 * a child has executed another one.
 */
export function isUnbornCommand(pid: number): boolean {
  const stat = readOr(() => readFileSync(`/proc/${pid}/stat`, 'latin1'));
  const [, parent, , , , , flags] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  if (parent !== '1' || (Number(flags) & forkedFlag) === 0) return false;
  const [own, first] = [pid, 1].map((one) => readOr(() => readlinkSync(`/proc/${one}/exe`)));
  return own !== '' && own === first;
}

/** The kernel makes these in each network namespace. */
const idleDevice = /^(?:lo|(?:tunl|sit|gre|gretap|erspan|ip6tnl|ip6gre|ip6?_vti)0)$/;

/**
 * False if the process shares our network, or has none. Otherwise the kernel answers for its
 * addresses also while it is frozen.
 */
export async function hasOwnNetwork(pid: number): Promise<boolean> {
  const spaceOf = (of: number | 'self') => readlink(`/proc/${of}/ns/net`).catch(() => of);
  if ((await spaceOf(pid)) === (await spaceOf('self'))) return false;
  const devices = [...(await textOf(`/proc/${pid}/net/dev`)).matchAll(/^ *([^\s:]+):/gm)];
  return devices.length === 0 || devices.some(([, name = '']) => !idleDevice.test(name));
}

/** The cgroups of a process, that of version 2 first (cgroups(7)). */
async function pathsOf(pid: number | 'self'): Promise<readonly string[]> {
  const lines = (await textOf(`/proc/${pid}/cgroup`)).split('\n').toReversed();
  return [...new Set(lines.flatMap((line) => /^\d+:[^:]*:(\/.*)$/.exec(line)?.[1] ?? []))];
}

/** Where cgroups are mounted, those with a freezer first. `root` is the group at a mount's top. */
async function groupMounts(): Promise<readonly {root: string; point: string}[]> {
  const lines = (await textOf('/proc/self/mountinfo')).split('\n');
  return [/ - cgroup2 /, / - cgroup .*\bfreezer\b/, / - cgroup (?!.*\bfreezer\b)/]
    .flatMap((type) => lines.filter((line) => type.test(line)))
    .map((line) => {
      const [, , , root = '', point = ''] = line.split(' ');
      return {root: root === '/' ? '' : root, point};
    });
}

function textOf(path: string): Promise<string> {
  return readFile(path, 'utf8').catch(() => '');
}
