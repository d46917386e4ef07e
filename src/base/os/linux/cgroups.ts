/** The cgroups of this process (cgroups(7)). */

import {accessSync, constants, readFileSync, readlinkSync} from 'node:fs';
import {join, resolve} from 'node:path';
import type {OwnCgroups, Tracking} from '../parts/cgroups.ts';
import {readOr, unescaped} from './file-text.ts';

/** Hierarchies of cgroup v1 in which a new group limits nothing, the best first. */
const hierarchies = ['name=systemd', 'freezer', 'pids', 'cpuacct'];

export const cgroups: OwnCgroups = {
  tracking,
  paths: () => readOr(() => readFileSync('/proc/self/cgroup', 'utf8')),
  namespace: () => readOr(() => readlinkSync('/proc/self/ns/pid')),
};

function tracking(pid?: number): Tracking {
  // Another user can not look into that process, and then speaks for itself.
  const isOther = pid !== undefined && readOr(() => readlinkSync(`/proc/${pid}/root`)) !== '';
  const [of, root] = isOther ? [pid, `/proc/${pid}/root`] : ['self', ''];
  const read = (name: string): string => readOr(() => readFileSync(`/proc/${of}/${name}`, 'utf8'));
  let refusal: Tracking | null = null;
  for (const one of ownGroups(read('mountinfo'), read('cgroup'))) {
    const group = `${root}${one.group}`;
    try {
      for (const path of [group, `${group}/cgroup.procs`]) accessSync(path, constants.W_OK);
      return {...one, group};
    } catch (error) {
      refusal ??= refusalOf(one.group, (error as NodeJS.ErrnoException).code);
    }
  }
  const detail = 'no cgroup file system is mounted';
  return refusal ?? {way: 'marks', reason: 'not-mounted', detail};
}

function refusalOf(group: string, code: string | undefined): Tracking | null {
  if (code === 'ENOENT') return null; // Another mount covers this one.
  return code === 'EROFS'
    ? {way: 'marks', reason: 'read-only', detail: `${group} is read-only`}
    : {way: 'marks', reason: 'not-permitted', detail: `this user may not write to ${group}`};
}

/** The directories of a process's cgroups, the best first, from its `mountinfo` and `cgroup`. */
export function ownGroups(
  mountinfo: string,
  cgroup: string,
): readonly Extract<Tracking, {readonly group: string}>[] {
  const mounts = mountinfo.split('\n').flatMap((line) => {
    const [before = '', after = ''] = line.split(' - ');
    const [type, , options = ''] = after.split(' ');
    const [root = '', point = ''] = before.split(' ').slice(3).map(unescaped);
    if (type === 'cgroup2') return [{root, point, names: ['']}];
    return type === 'cgroup' ? [{root, point, names: options.split(',')}] : [];
  });
  const lines = [...cgroup.matchAll(/^\d+:([^:\n]*):(.*)$/gm)];
  return ['', ...hierarchies].flatMap((name) => {
    const path = lines.find(([, names = '']) => names.split(',').includes(name))?.[2];
    // `..` means that the group is outside of our cgroup namespace.
    if (path === undefined || path.split('/').includes('..')) return [];
    const way = name === '' ? 'cgroup2' : 'cgroup1';
    return mounts
      .filter(({names, root}) => names.includes(name) && `${path}/`.startsWith(join(root, '/')))
      .map(({root, point}) => ({way, group: resolve(join(point, path.slice(root.length)))}));
  });
}
