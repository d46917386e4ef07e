/** The incidents in the journals of a cluster. The page, the history and the alerts tell them. */

import type {EventRecord} from '../events.ts';
import {episodesOf, plannedReasons} from './episodes.ts';
import {momentsOf, type Moment} from './moments.ts';
import {hasLostPower, sentenceOf} from './sentence.ts';
import {activityOf, type Present, type Stretch} from './stretches.ts';
import {whileStarted, type Absence, type Episode} from './track.ts';

export interface Incident {
  /** Made of its first record, so it stays while the journals grow. */
  readonly id: string;
  readonly atMs: number;
  /** Where it began: the silent node, or the one that stopped a service. */
  readonly node: string;
  readonly isPlanned: boolean;
  /** False while one of its services is away, or may be. */
  readonly isOver: boolean;
  /** Without the time of day, which each reader has in its own zone. */
  readonly sentence: string;
  readonly outages: readonly Outage[];
  readonly steps: readonly Moment[];
}

export interface Outage extends Readonly<Omit<Absence, 'episode'>> {
  /** Null if it is not over, or if the records do not have its end. */
  readonly awayMs: number | null;
}

/**
 * Returns the incidents, oldest first. `records` are those of one node or of several, sorted by
 * time. `present` shows which services are back although no record says so.
 */
export function incidentsOf(
  records: readonly EventRecord[],
  present?: Present,
): readonly Incident[] {
  const isBack = present === undefined ? () => false : backIn(present);
  return episodesOf(records)
    .map((episode) => incidentOf(episode, isBack))
    .sort((a, b) => a.atMs - b.atMs);
}

/** The unplanned outages that are known, for a time line. The availability counts the same. */
export function outageStretches(incidents: readonly Incident[], nowMs: number): readonly Stretch[] {
  return incidents
    .flatMap(({isPlanned, outages}) => (isPlanned ? [] : outages))
    .filter(({state}) => state === 'closed' || state === 'open')
    .map(({service, from: node, fromMs, toMs}) => {
      return {service, node, activity: 'down', state: 'DOWN', fromMs, toMs: toMs ?? nowMs};
    });
}

function backIn({instances, atMs}: Present): (absence: Absence) => boolean {
  const idle = new Set(instances.map(({service}) => service));
  for (const {service, state} of instances) if (activityOf(state) === 'runs') idle.delete(service);
  const started = new Set(
    instances.flatMap(({service, node, state}) =>
      activityOf(state) === 'runs' ? `${service} ${node}` : [],
    ),
  );
  return ({service, from, fromMs, episode}) => {
    const isInPlace = whileStarted.has(episode.why) && started.has(`${service} ${from}`);
    return !idle.has(service) && fromMs < atMs && !isInPlace;
  };
}

function incidentOf(episode: Episode, isBack: (absence: Absence) => boolean): Incident {
  const {first, node, why, isKept, records} = episode;
  const isDated = whileStarted.has(why) || why === 'guard-suspended';
  const dated = isDated ? episode.absences.map(({fromMs}) => fromMs) : [];
  const atMs = Math.min(episode.atMs, ...dated);
  const isOff = hasLostPower(episode);
  const absences = episode.absences.flatMap((one): readonly Absence[] => {
    if (one.state === 'void' || (one.state === 'doubted' && (isKept || isBack(one)))) return [];
    const state = one.state === 'open' && isBack(one) ? 'untimed' : one.state;
    const isExact = isOff && one.bound === 'most' && one.isBeginEarly !== true;
    return [{...one, state, bound: isExact ? 'exact' : one.bound}];
  });
  return {
    id: [first.writtenAt ?? first.at, node, first.service ?? '-', why].join('/'),
    atMs,
    node,
    isPlanned: plannedReasons.has(why) || (isKept && absences.length === 0),
    isOver: absences.every(({state}) => state !== 'open' && state !== 'doubted'),
    sentence: sentenceOf({...episode, absences}),
    outages: absences.map((one) => {
      const {service, from, to, fromMs, toMs, state, bound, endedAt, isBeginUnknown} = one;
      const awayMs = toMs === null ? null : toMs - fromMs;
      const more = {
        ...(endedAt !== undefined && {endedAt}),
        ...(isBeginUnknown && {isBeginUnknown}),
      };
      return {service, from, to, fromMs, toMs, state, bound, awayMs, ...more};
    }),
    steps: momentsOf(records),
  };
}
