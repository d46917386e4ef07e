/**
 * The cluster-wide timing settings in `[cluster]`. `profile` selects a set of defaults, which
 * individual keys override.
 */

import type {Section} from '../section/section.ts';
import type {Timing} from '../types.ts';
import {clusterKeys} from '../options/cluster-keys.ts';

/** A profile's default timing values. `ioMs` is the longest time for one disk access (D). */
interface Profile {
  readonly beatMs: number;
  readonly deadMs: number;
  readonly ioMs: number;
  /** How long a lease in the arbiter is valid. */
  readonly ttlMs: number;
}

const profiles: Readonly<Record<'default' | 'fast', Profile>> = {
  default: {beatMs: 1_000, deadMs: 5_000, ioMs: 1_000, ttlMs: 10_000},
  fast: {beatMs: 200, deadMs: 1_000, ioMs: 250, ttlMs: 5_000},
};

/** The assumed maximum clock drift: 500 ppm, five times the tolerance of a quartz clock. */
const clockErrorRatio = 0.0005;
/**
 * The default heartbeat interval is chosen so that at least this many heartbeats fit into the
 * shortest dead time. This satisfies the timing rules I1 and I13.
 */
export const beatsPerDead = 5;

type ClusterSection = Section<typeof clusterKeys>;

function profileOf(cluster: ClusterSection): Profile {
  return profiles[cluster.get('profile')];
}

/** Returns the default dead time, for links that do not set their own. */
export function defaultDeadMs(cluster: ClusterSection): number {
  return cluster.get('dead') ?? profileOf(cluster).deadMs;
}

/**
 * The longest time that one disk access is assumed to take, for a disk heartbeat that does not set
 * the key `io`. docs/reference/rules.md calls this time D.
 */
export function defaultIoMs(cluster: ClusterSection): number {
  return profileOf(cluster).ioMs;
}

/** The time for which a lease in the arbiter is valid, if the arbiter has no key `ttl`. */
export function defaultTtlMs(cluster: ClusterSection): number {
  return profileOf(cluster).ttlMs;
}

/**
 * Reads the cluster's timing settings. `linkDeadMs` lists the dead times of the links.
 *
 * If `beat` is not set, the heartbeat interval comes from the profile, but is shortened if
 * necessary so that `beatsPerDead` heartbeats fit into the shortest dead time. For example, OpenHA
 * allows a dead time of 2 s, and with that dead time an interval of 1 s would violate rule I1.
 */
export function readTiming(
  cluster: ClusterSection,
  linkDeadMs: readonly number[],
  deadMs = defaultDeadMs(cluster),
): Timing {
  const profile = profileOf(cluster);
  const shortestMs = Math.min(deadMs, ...linkDeadMs);
  const fittingMs = Math.max(clusterKeys.beat.minMs, Math.floor(shortestMs / beatsPerDead));
  const beatMs = cluster.get('beat') ?? Math.min(profile.beatMs, fittingMs);
  const delayMs = cluster.get('delay');
  const stallMs = cluster.get('stall') ?? beatMs;
  return {
    beatMs,
    deadMs,
    delayMs,
    stallMs,
    graceMs: cluster.get('grace') ?? 2 * beatMs + delayMs + stallMs,
    dampingMs: cluster.get('damping'),
    ...(cluster.has('damping') && {dampsLeases: true}),
    startupFencingMs: cluster.get('startup_fencing'),
    holdDownMsMax: cluster.get('hold_down'),
    clockErrorRatio,
  };
}
