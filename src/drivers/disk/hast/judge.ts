/** Determines the state of a `disk.hast` resource from the HAST roles of its disks. */

import type {OutcomeCode} from '../../../failover/outcome-codes.ts';
import {describeSync, isWhole, type HastReading} from './hastctl-text.ts';

/** What was found out about one resource on this node. */
export interface HastSight {
  readonly name: string;
  /** What hastd reported about the resource. Null if it reported nothing. */
  readonly reading: HastReading | null;
  /** True if `/dev/hast/DEVICE` exists. */
  readonly hasDevice: boolean;
  /** The file that remembers the failed writes of its disk. Absent if none has failed. */
  readonly record?: string;
}

export interface HastVerdict {
  readonly state: 'up' | 'down' | 'unknown';
  readonly code?: OutcomeCode;
  readonly detail: string;
  /** True if the resources are up, but a replica on the peer is outdated or not connected. */
  readonly impaired: boolean;
  /**
   * True if the HAST resources are down, and one of them has the role `init` although hastd is
   * running. That resource receives no data from the peer until it is made secondary.
   */
  readonly adrift: boolean;
}

/**
 * Combines the states of the HAST resources:
 * - `up`: all are primary and have a device in /dev/hast.
 * - `down`: none is primary and none has a device.
 * - `unknown`: anything else. For example, a device that remains may still be used by a ZFS pool.
 */
export function judgeSights(sights: readonly HastSight[]): HastVerdict {
  const detail = sights.map(sentenceOf).join(', ');
  const roles = sights.map(({reading}) => reading?.role ?? null);
  const answer = (state: HastVerdict['state'], why = '', code?: OutcomeCode): HastVerdict => ({
    state,
    ...(code && {code}),
    detail: why === '' ? detail : `${why}: ${detail}`,
    adrift: state === 'down' && sights.some(({reading}) => isAdrift(reading)),
    impaired:
      state === 'up' &&
      sights.some(({reading}) => reading !== null && (!isWhole(reading) || isDamaged(reading))),
  });
  if (roles.includes(null))
    return answer('unknown', 'hastd does not report the role', 'unreadable');
  const primaries = sights.filter((_, index) => roles[index] === 'primary');
  if (primaries.length === 0) {
    const left = sights.filter(({hasDevice}) => hasDevice).map(({name}) => name);
    return left.length === 0
      ? answer('down')
      : answer(
          'unknown',
          'no HAST resource is primary, but a device still exists in /dev/hast',
          'busy',
        );
  }
  if (primaries.length < sights.length)
    return answer('unknown', 'some of the resources are primary and others are not', 'mismatch');
  const without = primaries.filter(({hasDevice}) => !hasDevice).map(({name}) => name);
  return without.length === 0
    ? answer('up')
    : answer('unknown', 'a primary resource has no device in /dev/hast', 'absent');
}

/**
 * Says why this node must not become primary, or null. hastd counts a write as done if one side has
 * stored it, and never repeats it on the other side (sbin/hastd/primary.c).
 */
export function damageOf(sights: readonly HastSight[]): string | null {
  const damaged = sights.filter(({reading}) => isDamaged(reading) && reading?.role !== 'primary');
  if (damaged.length === 0) return null;
  const names = damaged.map(({name}) => name).join(' ');
  const records = damaged.flatMap(({record}) => record ?? []).join(' ');
  return (
    `the local disk of ${names} has failed writes, so this replica lacks data. While the ` +
    `other node is primary, run here: hastctl role init ${names}. Replace the disk, and ` +
    `run: hastctl create ${names}. ha then starts a full resynchronization` +
    (records === '' ? '' : `. If the replica has already been rebuilt, run: rm ${records}`)
  );
}

function isDamaged(reading: HastReading | null): boolean {
  return reading?.failedWrites !== undefined;
}

/** True if a stop has nothing to do. A damaged copy stays without a role for its repair. */
export function isAtRest({reading, hasDevice}: HastSight): boolean {
  const isInRepair = reading?.role === 'init' && isDamaged(reading);
  return (reading?.role === 'secondary' || isInRepair) && !hasDevice;
}

/**
 * True if hastd is running, but the resource has no role yet (hastd calls this `init`). False if
 * hastd is stopped, because no role can be set then. A stopped hastd is recognized by
 * `reading.local` being null. False for a damaged copy too, whose repair needs that role.
 */
function isAdrift(reading: HastReading | null): boolean {
  return (
    reading !== null && reading.role === 'init' && reading.local !== null && !isDamaged(reading)
  );
}

function sentenceOf({name, reading, hasDevice}: HastSight): string {
  if (reading === null) return `${name} unknown`;
  if (reading.error !== 0) return `${name} error ${reading.error}`;
  const role = reading.role ?? 'in an unknown role';
  const left = hasDevice && role !== 'primary' ? ', its device still exists' : '';
  const {failedWrites: failed} = reading;
  const errors = failed === undefined ? '' : `, its local disk has failed ${failed} writes`;
  if (role === 'init') return `${name} without a role${errors}${left}`;
  return `${name} ${role} (${describeSync(reading)}${errors})${left}`;
}
