/** Reads the cluster-wide timing settings in `[cluster]`. */

import type {Section} from '../section/section.ts';
import type {Timing} from '../types.ts';
import {clusterKeys} from '../options/cluster-keys.ts';
import {profiles} from '../older-keys.ts';

/** The assumed maximum clock drift: 500 ppm, five times the tolerance of a quartz clock. */
const clockErrorRatio = 0.0005;
/**
 * The default heartbeat interval is chosen so that at least this many heartbeats fit into the
 * shortest dead time. This satisfies the timing rules I1 and I13.
 */
export const beatsPerDead = 5;

type ClusterSection = Section<typeof clusterKeys>;

/** The defaults that other sections take from `[cluster]`. */
interface TimingDefaults {
  /** The longest default of `beat`. */
  readonly beatMs: number;
  /** The dead time of a link that does not set its own. */
  readonly deadMs: number;
  /** The default of a disk's `io`, the longest time for one access (D). */
  readonly ioMs: number;
  /** The default of the witness's `ttl`. */
  readonly ttlMs: number;
}

export function timingDefaults(cluster: ClusterSection): TimingDefaults {
  const profile = profiles[cluster.get('profile')];
  return {...profile, deadMs: cluster.get('dead') ?? profile.deadMs};
}

/**
 * Reads the cluster's timing settings. `linkDeadMs` lists the dead times of the links.
 *
 * If `beat` is not set, the heartbeat interval has its default, but is shortened if
 * necessary so that `beatsPerDead` heartbeats fit into the shortest dead time. For example, OpenHA
 * allows a dead time of 2 s, and with that dead time an interval of 1 s would violate rule I1.
 */
export function readTiming(
  cluster: ClusterSection,
  linkDeadMs: readonly number[],
  deadMs = timingDefaults(cluster).deadMs,
): Timing {
  const shortestMs = Math.min(deadMs, ...linkDeadMs);
  const fittingMs = Math.max(clusterKeys.beat.minMs, Math.floor(shortestMs / beatsPerDead));
  const beatMs = cluster.get('beat') ?? Math.min(timingDefaults(cluster).beatMs, fittingMs);
  const delayMs = cluster.get('delay');
  const stallMs = cluster.get('stall') ?? beatMs;
  return {
    beatMs,
    deadMs,
    delayMs,
    stallMs,
    graceMs: cluster.get('grace') ?? 2 * beatMs + delayMs + stallMs,
    dampingMs: cluster.get('damping'),
    startupFencingMs: cluster.get('startup_fencing'),
    holdDownMsMax: cluster.get('hold_down'),
    clockErrorRatio,
  };
}
