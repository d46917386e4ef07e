/**
 * The cgroups that a node sees. It has a cgroup namespace whose root is its own group, so it can
 * reach no other. What it makes lies below that group, and is paused and ended with it.
 */

import {existsSync, mkdirSync, readdirSync} from 'node:fs';
import {join} from 'node:path';
import {removeGroups} from '../../suite/own-cgroup.ts';

/** What is mounted at /sys/fs/cgroup. `v1` needs a machine that has the freezer of cgroup v1. */
export type NodeCgroups = 'v2' | 'v1' | 'read-only' | 'none';

/** Where the machine has cgroup v2, or null. */
export const unifiedRoot =
  ['/sys/fs/cgroup', '/sys/fs/cgroup/unified'].find((path) =>
    existsSync(join(path, 'cgroup.controllers')),
  ) ?? null;

/** Makes the node's group of cgroup v2, and returns the file that takes its processes. */
export function unifiedProcs(name: string): string {
  if (unifiedRoot === null) throw new Error('this machine has no cgroup v2');
  mkdirSync(join(unifiedRoot, name), {recursive: true});
  return join(unifiedRoot, name, 'cgroup.procs');
}

/** Removes the groups that a node has made, as a boot does. */
export function removeGroupsBelow(group: string): void {
  for (const one of readdirSync(group, {withFileTypes: true})) {
    if (one.isDirectory()) removeGroups(join(group, one.name));
  }
}

export const cgroupMounts: Readonly<Record<NodeCgroups, readonly string[]>> = {
  'v2': ['mount -t cgroup2 none /sys/fs/cgroup'],
  'v1': [
    'mount -t tmpfs -o mode=755 none /sys/fs/cgroup',
    'mkdir /sys/fs/cgroup/freezer',
    'mount -t cgroup -o freezer none /sys/fs/cgroup/freezer',
  ],
  // Only this mount becomes read-only, not the file system of the machine.
  'read-only': ['mount -t cgroup2 none /sys/fs/cgroup', 'mount -o remount,bind,ro /sys/fs/cgroup'],
  'none': [],
};
