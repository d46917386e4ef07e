/**
 * What to write if a dead time is too short for timing rule I1 or I13. The defaults of `beat`,
 * `stall` and `grace` follow the dead time, so each value is solved together with them.
 */

import {formatDuration as time} from '../../base/common/duration.ts';
import {beatsPerDead, readTiming} from '../cluster/timing.ts';
import type {ClusterDraft} from '../draft.ts';
import {clusterKeys} from '../options/cluster-keys.ts';
import {clusterFile} from '../service/service-names.ts';
import {beatsTolerated} from '../times/inequalities.ts';
import {fenceRows, graceRows, promiseMsMin, watchdogRows} from '../times/rule-rows.ts';
import type {LinkConfig, Timing} from '../types.ts';

/** The advice mends all links at once, because the shortest dead time decides the beat of all. */
export function deadAdvice(draft: ClusterDraft): string {
  const {config, place} = draft;
  const solvedMs = solveDead(draft);
  const then = {...config, place, timing: timingWith(draft, solvedMs)};
  const isBroken = [graceRows, watchdogRows, fenceRows]
    .flatMap((rows) => rows(then))
    .some(({leftMs, rightMs}) => leftMs < rightMs);
  const keepsBeat = isBroken && then.timing.beatMs !== config.timing.beatMs;
  const deadMs = keepsBeat ? rounded(draft, promiseMsMin(config.timing)) : solvedMs;
  const sections = new Set(shortLinks(draft, deadMs).map((link) => sectionOf(draft, link)));
  const beatMs = longestBeatMs(draft);
  const beat = (ms: number): string => `beat = ${time(ms)} in [cluster]`;
  return (
    `Write dead = ${time(deadMs)} in ${[...sections].join(' and ')}` +
    (keepsBeat ? `, and ${beat(config.timing.beatMs)}` : '') +
    (beatMs >= clusterKeys.beat.minMs ? `, or ${beat(beatMs)}.` : '.')
  );
}

/** Each round makes the beat longer, until it is that of the profile at the latest. */
function solveDead(draft: ClusterDraft): number {
  let deadMs = rounded(draft, promiseMsMin(draft.config.timing));
  for (;;) {
    // The default beat is rounded down. A value that holds only because of that is no good advice.
    const timing = timingWith(draft, Math.ceil(deadMs / beatsPerDead) * beatsPerDead);
    if (promiseMsMin(timing) <= deadMs) return deadMs;
    deadMs = rounded(draft, promiseMsMin(timing));
  }
}

/** The times of the cluster if each shorter dead time of a link is raised to `deadMs`. */
function timingWith(draft: ClusterDraft, deadMs: number): Timing {
  const {cluster, config, ownDead} = draft;
  const isInherited = shortLinks(draft, deadMs).some(({id}) => !ownDead.has(id));
  const linkDeadMs = config.links.map((link) => Math.max(link.deadMs, deadMs));
  return readTiming(cluster, linkDeadMs, isInherited ? deadMs : config.timing.deadMs);
}

function longestBeatMs({cluster, config: {links, timing}}: ClusterDraft): number {
  const roomMs = Math.min(...links.map(({deadMs}) => deadMs)) - 2 * timing.delayMs;
  const stallMs = cluster.written('stall');
  return Math.floor((roomMs - (stallMs ?? 0)) / (beatsTolerated + (stallMs === null ? 1 : 0)));
}

function shortLinks({config}: ClusterDraft, deadMs: number): readonly LinkConfig[] {
  return config.links.filter((link) => link.deadMs < deadMs);
}

/** OpenHA's file has whole seconds. */
function rounded(draft: ClusterDraft, deadMs: number): number {
  const isWhole = shortLinks(draft, deadMs).some(({place}) => place.file !== clusterFile);
  return isWhole ? Math.ceil(deadMs / 1_000) * 1_000 : deadMs;
}

function sectionOf({ownDead}: ClusterDraft, {id, place}: LinkConfig): string {
  if (place.file !== clusterFile) return `${place.file} (as TIMEOUT, in seconds)`;
  return ownDead.has(id) ? `[${id}]` : '[cluster]';
}
