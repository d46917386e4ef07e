/**
 * Finds where this node keeps the cgroups of its services: below the cgroup in which the daemon
 * was started, as systemd's manual on delegation demands. Nothing is ever mounted.
 */

import {createHash} from 'node:crypto';
import {accessSync, constants, readFileSync, readlinkSync, statSync, writeFileSync} from 'node:fs';
import {basename, dirname, join, resolve} from 'node:path';
import {pidsInGroup} from './process-set.ts';

/** How the processes of services are tracked, and without cgroups why. */
export type Tracking =
  | {readonly way: 'cgroup2' | 'cgroup1'; readonly group: string}
  | {
      readonly way: 'marks';
      readonly reason: 'unsupported' | 'not-mounted' | 'read-only' | 'not-permitted';
      readonly detail: string;
    };

/** Hierarchies of cgroup v1 in which a new group limits nothing, the best first. */
const hierarchies = ['name=systemd', 'pids', 'freezer', 'cpuacct'];

/** Tells how this process would track services. It reads two small files, and changes nothing. */
export function findTracking(): Tracking {
  if (process.platform !== 'linux') {
    return {way: 'marks', reason: 'unsupported', detail: 'this system has no cgroups'};
  }
  const mounts = textOr('', () => readFileSync('/proc/self/mountinfo', 'utf8'));
  const own = textOr('', () => readFileSync('/proc/self/cgroup', 'utf8'));
  let refusal: Tracking | null = null;
  for (const one of ownGroups(mounts, own)) {
    try {
      for (const path of [one.group, `${one.group}/cgroup.procs`]) accessSync(path, constants.W_OK);
      return one;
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

function unescaped(field: string): string {
  return field.replaceAll(/\\([0-7]{3})/g, (_, octal: string) =>
    String.fromCodePoint(Number.parseInt(octal, 8)),
  );
}

export interface NodePlaces {
  readonly node: string;
  readonly run: string;
  readonly state: string | undefined;
}

/** The file that tells the next daemon, and the guard's stop, where the groups are. */
export function baseRecord({run}: NodePlaces): string {
  return `${run}/cgroup`;
}

/**
 * The directory for the groups of this node's services, or null without cgroups. As long as the
 * recorded one has processes it stays in use, in whichever cgroup the caller runs.
 */
export function findBase(places: NodePlaces): string | null {
  const namespace = textOr('', () => readlinkSync('/proc/self/ns/pid'));
  const prefix = `ha-${digest([places.node, resolve(places.run), namespace])}`;
  const recorded = textOr('', () => {
    const base = readFileSync(baseRecord(places), 'utf8').trim();
    return basename(base).startsWith(prefix) && pidsInGroup(base).length > 0 ? base : '';
  });
  if (recorded !== '') return recorded;
  const tracking = findTracking();
  if (tracking.way === 'marks') return null;
  // Two mount namespaces can have different directories under the same path.
  const folder = textOr('', () => {
    const {dev, ino} = statSync(places.state ?? places.run, {bigint: true});
    return `${dev}:${ino}`;
  });
  return `${tracking.group}/${prefix}${digest([folder])}`;
}

/**
 * Moves this process out of the groups of this node's services. A daemon that a script of a service
 * has started is inside, and would be ended with that service.
 */
export function leaveServices(places: NodePlaces): void {
  if (!textOr('', () => readFileSync('/proc/self/cgroup', 'utf8')).includes('.svc/')) return;
  const base = findBase(places);
  if (base === null || !pidsInGroup(base).includes(process.pid)) return;
  writeFileSync(`${dirname(base)}/cgroup.procs`, '0');
}

function digest(parts: readonly string[]): string {
  return createHash('sha256').update(parts.join('\0')).digest('hex').slice(0, 10);
}

function textOr(fallback: string, read: () => string): string {
  try {
    return read();
  } catch {
    return fallback;
  }
}
