/** The absences of one service, while the records are read. episodes.ts decides what they are. */

import {outageCodes} from '../../../base/common/outage.ts';
import {alarms} from '../../../base/common/problem-codes.ts';
import type {EventRecord} from '../events.ts';
import {isRunning} from './signs.ts';

export interface Episode {
  readonly first: EventRecord;
  /** `silent`, or the reason code of the first record. */
  readonly why: string;
  readonly node: string;
  readonly atMs: number;
  readonly records: EventRecord[];
  readonly absences: Absence[];
  /** The command that caused it. */
  readonly order: EventRecord | null;
  /** The silent node has itself recorded a silence: it was alive. */
  isMutual: boolean;
  /** The silent node had announced that only its daemon ends. */
  isKept: boolean;
  /** When the silent node was heard again. */
  backMs: number | null;
}

export interface Absence {
  readonly service: string;
  readonly episode: Episode;
  readonly from: string;
  to: string | null;
  fromMs: number;
  toMs: number | null;
  /** The time that was written into the record of its end, which is the same for every reader. */
  endedAt?: string;
  /** A new daemon has found the service down, and no record says exactly since when. */
  isBeginUnknown?: true;
  /** The last sign of life may be much older than the fault, so `bound` stays `most`. */
  isBeginEarly?: boolean;
  /**
   * `doubted`: its node is silent, and may still run it. `void`: that doubt was not confirmed.
   * `untimed`: it has ended, but the records do not say when.
   */
  state: 'doubted' | 'void' | 'open' | 'closed' | 'untimed';
  /** `most` counts from the last sign of life, `least` from when the fault was noticed. */
  bound: 'exact' | 'most' | 'least';
  /** It was stopped only because it needs another service of the episode. */
  readonly isChild?: boolean;
}

export interface Track {
  runsOn: string | null;
  /** The epoch of the last start in the records. Null after a start that is not in them. */
  epoch: number | null;
  /** Since it last ran. There are two if a planned stop was followed by a failure. */
  absences: Absence[];
  /** The restart of a resource that has just failed. The stop that follows continues it. */
  failedRestart?: Absence | undefined;
  /** The last absence that ended with an alarm. Another alarm may take the place of that one. */
  cleared?: Absence | undefined;
  /** "NODE CAUSE" for each alarm or restart that keeps it from serving while it is STARTED. */
  readonly troubles: Set<string>;
  /** When it last began to serve. */
  backMs: number;
  /** When it last started or stopped. */
  changedMs: number;
  /** Nodes that it was taken from, and that have not recorded their own stop yet. */
  readonly displaced: Set<string>;
  /** The time of the last transition of each node. */
  readonly toldMs: Map<string, number>;
}

/** The reasons of the absences during which a service stays STARTED. */
export const whileStarted: ReadonlySet<string> = new Set([
  'restarting-resource',
  'address-removed',
  'stalled',
  ...outageCodes.map((code) => alarms[code].reason),
]);

export const timeOf = ({at}: EventRecord): number => Date.parse(at);

/** The records of one turn of the engine are written within this many ms. */
const turnMs = 100;

export function isInPlace(absence: Absence | undefined, node: string): absence is Absence {
  return absence?.from === node && whileStarted.has(absence.episode.why);
}

export function isSuspended(absence: Absence | undefined, node: string): boolean {
  return absence?.from === node && absence.episode.why === 'guard-suspended';
}

/** Continues the absence of an alarm if the alarm of `record` has replaced it in the same turn. */
export function reopen(track: Track, record: EventRecord): boolean {
  const {cleared} = track;
  if (cleared?.from !== record.node || timeOf(record) - cleared.toMs! > turnMs) return false;
  Object.assign(cleared, {state: 'open', to: null, toMs: null, endedAt: undefined});
  Object.assign(track, {absences: [cleared], backMs: cleared.fromMs, cleared: undefined});
  return true;
}

/** The last absence began `ageMs` before this record, but not before the service was last back. */
export function dateBack(track: Track, record: EventRecord, ageMs: unknown): void {
  const last = track.absences.at(-1);
  if (last?.from !== record.node || typeof ageMs !== 'number') return;
  last.fromMs = Math.min(last.fromMs, Math.max(timeOf(record) - ageMs, track.backMs));
}

export function open(track: Track, begin: Omit<Absence, 'to' | 'toMs'>): Absence {
  const absence = {...begin, to: null, toMs: null};
  track.absences.push(absence);
  absence.episode.absences.push(absence);
  return absence;
}

/** The service starts or runs on the node of this transition. */
export function arrive(record: EventRecord, track: Track): void {
  const {node, data} = record;
  const known = track.absences.at(-1);
  if (known?.state === 'doubted' && known.from === node) forget(track);
  else if (known?.state === 'doubted') known.state = 'open';
  const {runsOn} = track;
  if (known !== undefined && runsOn !== null && runsOn !== node) track.displaced.add(runsOn);
  track.runsOn = isRunning(data['to']) ? node : null;
  if (track.runsOn !== null) end(track, record, node);
}

/** The service serves again. A record with `endedAgoMs` was written that long afterwards. */
export function end(track: Track, record: EventRecord, to: string | null): void {
  const last = track.absences.at(-1);
  const {endedAgoMs} = record.data;
  const toMs = timeOf(record) - (typeof endedAgoMs === 'number' ? endedAgoMs : 0);
  if (last !== undefined) {
    const state = toMs < last.fromMs ? 'void' : 'closed';
    Object.assign(last, {state, toMs, to, endedAt: record.writtenAt ?? record.at});
  }
  track.absences = [];
  track.backMs = Math.max(toMs, last?.fromMs ?? toMs);
}

/** The service has run again, or all the time, and no record says since when. */
export function forget(track: Track): void {
  for (const absence of track.absences.splice(0)) {
    absence.state = absence.state === 'doubted' ? 'void' : 'untimed';
    absence.toMs = null;
  }
}

/** True if the silent node was back before that time, and its own word is not in the records. */
export function isBackUntold({absences, toldMs}: Track, beforeMs: number): boolean {
  const last = absences.at(-1);
  if (last === undefined || (last.episode.backMs ?? Infinity) >= beforeMs) return false;
  return (toldMs.get(last.from) ?? -Infinity) < last.fromMs;
}
