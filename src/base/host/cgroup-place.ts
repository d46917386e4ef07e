/**
 * Finds where this node keeps the cgroups of its services: below the cgroup in which the daemon
 * was started, as systemd's manual on delegation demands. Nothing is ever mounted.
 */

import {createHash} from 'node:crypto';
import {readFileSync, statSync, writeFileSync} from 'node:fs';
import {basename, dirname, resolve} from 'node:path';
import {readOr} from '../os/linux/file-text.ts';
import {pidsInGroup} from './process-set.ts';
import type {Tracking} from '../os/parts/cgroups.ts';
import {system} from '../os/system.ts';

/** Tells how this process, or the one with `pid`, would track services. It changes nothing. */
export function findTracking(pid?: number): Tracking {
  const detail = 'this system has no cgroups';
  return system.cgroups?.tracking(pid) ?? {way: 'marks', reason: 'unsupported', detail};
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
  const namespace = system.cgroups?.namespace() ?? '';
  const prefix = `ha-${digest([places.node, resolve(places.run), namespace])}`;
  const recorded = readOr(() => {
    const base = readFileSync(baseRecord(places), 'utf8').trim();
    return basename(base).startsWith(prefix) && pidsInGroup(base).length > 0 ? base : '';
  });
  if (recorded !== '') return recorded;
  const tracking = findTracking();
  if (tracking.way === 'marks') return null;
  // Two mount namespaces can have different directories under the same path.
  const folder = readOr(() => {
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
  if (system.cgroups?.paths().includes('.svc/') !== true) return;
  const base = findBase(places);
  if (base === null || !pidsInGroup(base).includes(process.pid)) return;
  writeFileSync(`${dirname(base)}/cgroup.procs`, '0');
}

function digest(parts: readonly string[]): string {
  return createHash('sha256').update(parts.join('\0')).digest('hex').slice(0, 10);
}
