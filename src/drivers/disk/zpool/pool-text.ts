/**
 * Parses the output of zpool(8), from OpenZFS and from the older ZFS of zfs-fuse and illumos. A new
 * version of zpool(8) may print other messages. So an unknown message always counts as a failure,
 * and its last line is reported.
 */

import {printable} from '../../../base/host/output.ts';

export interface PoolStatus {
  /** The state of the pool, as printed: ONLINE, DEGRADED, FAULTED, UNAVAIL, SUSPENDED and so on. */
  readonly state: string;
  /** The running or last scrub or resilver. Empty if there was none. */
  readonly scan: string;
  /** `NAME STATE` for each faulty part of the pool. The pool itself is not listed. */
  readonly faulty: readonly string[];
  /** The data errors that `zpool status` reports. Empty if there are none. */
  readonly errors: string;
}

/** Parses `zpool status NAME`. Null if the text does not contain this pool. */
export function parseStatus(text: string, name: string): PoolStatus | null {
  const lines = text.split('\n');
  const begin = lines.findIndex((line) => /^ *pool: (.*)$/.exec(line)?.[1] === name);
  if (begin < 0) return null;
  const next = lines.findIndex((line, index) => index > begin && /^ *pool: /.test(line));
  const own = lines.slice(begin, next < 0 ? undefined : next);
  const state = valueOf(own, 'state');
  if (state === '') return null;
  const errors = valueOf(own, 'errors');
  return {
    state,
    scan: withoutNothing(valueOf(own, 'scan') || valueOf(own, 'scrub')),
    faulty: faultyParts(own, name),
    errors: /^No known data errors$/i.test(errors) ? '' : errors,
  };
}

/** The value of a key such as `scan`. If it has several lines, they are joined into one. */
function valueOf(lines: readonly string[], key: string): string {
  const start = lines.findIndex((line) => line.trimStart().startsWith(`${key}:`));
  if (start < 0) return '';
  const [first = '', ...rest] = lines.slice(start);
  const isNext = (line: string): boolean => line.trim() === '' || /^ {0,6}[a-z]+:/.test(line);
  const end = rest.findIndex(isNext);
  const more = end < 0 ? rest : rest.slice(0, end);
  const words = [first.slice(first.indexOf(':') + 1), ...more].map((line) => line.trim());
  return printable(words.join(' ').trim(), 300);
}

function withoutNothing(scan: string): string {
  return /^none requested$/i.test(scan) ? '' : scan;
}

/** The states of healthy disks. Spares are AVAIL or INUSE. */
const goodStates = new Set(['ONLINE', 'AVAIL', 'INUSE']);

function faultyParts(lines: readonly string[], name: string): readonly string[] {
  const head = lines.findIndex((line) => /^\s+NAME\s+STATE\s/.test(line));
  if (head < 0) return [];
  return lines.slice(head + 1).flatMap((line) => {
    const [part, state] = line.trim().split(/\s+/);
    if (part === undefined || state === undefined || part === name) return [];
    return /^[A-Z]+$/.test(state) && !goodStates.has(state)
      ? [printable(`${part} ${state}`, 100)]
      : [];
  });
}

/** True if a scrub or resilver found errors that it could not repair. */
export function scanFailed(scan: string): boolean {
  return /with [1-9]\d* errors/.test(scan);
}

/** Why `zpool import NAME` failed. */
export type ImportFault =
  /**
   * The host that used the pool last has not exported it. `host` and `hostId` identify that host.
   * `at` is the time when it last used the pool.
   */
  | {readonly kind: 'foreign'; readonly host: string; readonly hostId: string; readonly at: string}
  /** With multihost: another host is writing to the pool. */
  | {readonly kind: 'active'; readonly host: string}
  | {readonly kind: 'no-host-id' | 'missing' | 'present' | 'other'};

/**
 * Classifies the error message of `zpool import`. The order of the patterns matters, because the
 * message about a pool in use also contains words of the other messages.
 */
export function importFault(stderr: string): ImportFault {
  const text = stderr.replaceAll(/\s+/g, ' ');
  const active =
    /pool is imported on (?:host ')?([^\s']+)|currently imported by another system/i.exec(text);
  if (active !== null) return {kind: 'active', host: printable(active[1] ?? 'another host', 100)};
  if (/multihost property on.*hostid is not set/i.test(text)) return {kind: 'no-host-id'};
  if (/(?:previously|may be) in use from (?:an)?other system/i.test(text)) return foreign(text);
  if (/no such pool available/i.test(text)) return {kind: 'missing'};
  if (/a pool with that name (?:already exists|is already)/i.test(text)) return {kind: 'present'};
  return {kind: 'other'};
}

function foreign(text: string): ImportFault {
  const pattern = /last accessed by (\S+) \(hostid[=:] ?(?:0x)?([0-9a-f]+)\) (?:at|on) (.{24})/i;
  const [, host = 'unknown', hostId = 'unknown', at = 'unknown'] = pattern.exec(text) ?? [];
  return {
    kind: 'foreign',
    host: printable(host, 100),
    hostId: hostId.toLowerCase(),
    at: printable(at.trim(), 40),
  };
}

/** True if `zpool status NAME` clearly states that the pool is not imported on this host. */
export function saysAbsent(stderr: string): boolean {
  return /no such pool/i.test(stderr) || hasNoZfs(stderr);
}

/** True if the error says that ZFS is not running on this host, in the kernel or as zfs-fuse. */
export function hasNoZfs(stderr: string): boolean {
  const kernel = /ZFS modules? (?:are|is) not loaded|ZFS kernel modules? .*not loaded/i;
  return kernel.test(stderr) || /make sure that the zfs-fuse daemon is running/i.test(stderr);
}

/**
 * Builds the value of a pool's `ha:epoch` property: the service that used the pool last, and that
 * service's epoch.
 */
export function epochText(service: string, epoch: number): string {
  return `${service}:${epoch}`;
}

/** Parses the value of `ha:epoch`. Null if it has no epoch for this service. */
export function parseEpoch(text: string, service: string): number | null {
  const [, name, digits = ''] = /^(.+):(\d{1,15})$/.exec(text.trim()) ?? [];
  return name === service && digits !== '' ? Number(digits) : null;
}
