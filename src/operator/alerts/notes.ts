/**
 * What the nodes tell each other about alerts, as lines of text. The daemons forward the lines
 * without parsing them. Unknown lines are ignored, because a later release may add some.
 *
 *     problem|clear AGE ID ALERT KEY                    a sent alert
 *     fault AGE ID BY SEVERITY NODE SERVICE SENTENCE    what an open alert is about
 *     sees KEY|KEY                                      faults that are not over for this node
 *     counts KEY|KEY.                                   all faults that this node has not told
 *     quiet LEFT ALERT                                  a receiver has asked for a pause
 *     stamp TIME                                        changes while the process works
 */

import {noteCharsMax} from '../control/text-limits.ts';
import {requestBytesMax} from '../control/types.ts';
import {limits} from '../../base/common/limit-table.ts';
import {printable} from '../status/text.ts';
import {keptMs, type Entry} from './book.ts';
import type {Cause} from './causes.ts';

/** Which alert was sent about a fault, and how long ago. */
export interface Note {
  readonly id: string;
  readonly key: string;
  readonly alert: string;
  readonly said: 'problem' | 'clear';
  readonly ageMs: number;
  readonly by?: string | null;
  readonly fault?: {readonly cause: Cause; readonly ageMs: number};
}

export interface Report {
  readonly notes: readonly Note[];
  readonly sees: readonly string[];
  /** The lasting faults without an alert. Null if the node has not told them all. */
  readonly counts: readonly string[] | null;
  readonly quiet: readonly {readonly alert: string; readonly leftMs: number}[];
  /** Null from a node whose daemon has not looked yet. */
  readonly stamp: number | null;
}

export function notesOf(book: readonly Entry[], nowMs: number): readonly Note[] {
  return book.flatMap(({id, cause, toldAs, sinceMs, tellings}) =>
    Object.entries(tellings).flatMap(([alert, {said, by, atMs}]) => {
      if (said === 'nothing') return [];
      const fault = {cause: toldAs ?? cause, ageMs: nowMs - sinceMs};
      return [{id, key: cause.key, alert, said, by, ageMs: nowMs - atMs, fault}];
    }),
  );
}

const whole = (ms: number): number => Math.max(0, Math.round(ms));

/** If there are too many lines, old all-clears are left out first, then the details of faults. */
export function linesOf(notes: readonly Note[], more: Partial<Report> = {}): readonly string[] {
  const {sees = [], counts = null, quiet = [], stamp = null} = more;
  const sorted = notes.toSorted((left, right) => left.ageMs - right.ageMs);
  const isOld = ({said, ageMs}: Note): boolean => said === 'clear' && ageMs > keptMs;
  const open = new Map(sorted.filter(({said}) => said === 'problem').map((one) => [one.id, one]));
  return withinRequest([
    ...(stamp === null ? [] : [`stamp ${whole(stamp)}`]),
    ...quiet.map(({alert, leftMs}) => `quiet ${whole(leftMs)} ${alert}`),
    ...seesLines(sees),
    ...sorted.filter((one) => !isOld(one)).map(noteLine),
    ...[...open.values()].flatMap(faultLine),
    ...sorted.filter(isOld).map(noteLine),
    ...(counts === null ? [] : [`counts ${counts.join('|')}.`]),
  ]);
}

const noteLine = ({said, ageMs, id, alert, key}: Note): string =>
  `${said} ${whole(ageMs)} ${id} ${alert} ${key}`;

function faultLine({id, by, fault}: Note): readonly string[] {
  if (fault === undefined) return [];
  const {severity, node, service, sentence} = fault.cause;
  const words = [whole(fault.ageMs), id, by, severity, node, service, printable(sentence)];
  return [`fault ${words.map((word) => word ?? '').join(' ')}`];
}

function seesLines(keys: readonly string[]): readonly string[] {
  const lines: string[] = [];
  for (const key of keys) {
    const fits = (lines.at(-1)?.length ?? Infinity) + key.length < noteCharsMax;
    lines.push(fits ? `${lines.pop()}|${key}` : `sees ${key}`);
  }
  return lines;
}

function withinRequest(lines: readonly string[]): readonly string[] {
  let leftBytes = requestBytesMax - 1_000;
  return lines
    .slice(0, limits.running.alertNotes.most)
    .map((line) => line.slice(0, noteCharsMax))
    .filter((line) => {
      // In JSON a character that is not plain takes at most six bytes.
      leftBytes -= line.length + 3 + 5 * (line.match(/[^ -~]|["\\]/g)?.length ?? 0);
      return leftBytes >= 0;
    });
}

const noteForm = /^(problem|clear) (\d{1,13}) ([\w-]{1,40}) (alert#\S{1,64}) (\S[^\n]*)$/;
const faultForm = /^fault (\d{1,13}) (\S+) (\S+) (critical|warning|note) (\S*) (\S*) (.+)$/;

export function reportIn(lines: readonly string[]): Report {
  const all = (form: RegExp): readonly (readonly string[])[] =>
    lines.map((line) => form.exec(line)).filter((found) => found !== null);
  const faults = new Map(all(faultForm).map((found) => [found[2], found]));
  const [stamp = null] = all(/^stamp (\d{1,16})$/).map(([, ms]) => Number(ms));
  return {
    notes: all(noteForm).map(([, said, age, id = '', alert = '', key = '']) => ({
      said: said === 'clear' ? 'clear' : 'problem',
      ageMs: Number(age),
      id,
      alert,
      key,
      ...detailsIn(faults.get(id), key),
    })),
    sees: all(/^sees (.+)$/).flatMap(([, keys = '']) => keys.split('|')),
    // A line that was cut short lacks its full stop.
    counts: all(/^counts (.*)\.$/)[0]?.[1]?.split('|') ?? null,
    quiet: all(/^quiet (\d{1,7}) (\S+)$/).map(([, ms, alert = '']) => ({
      alert,
      leftMs: Number(ms),
    })),
    stamp,
  };
}

function detailsIn(found: readonly string[] | undefined, key: string): Pick<Note, 'by' | 'fault'> {
  if (found === undefined) return {};
  const [, age, , by = null, severity, node, service, sentence = ''] = found;
  const cause: Cause = {
    key,
    kind: key.split(' ', 1)[0]!,
    severity: severity as Cause['severity'],
    node: node || null,
    service: service || null,
    sentence,
    proof: [],
    commands: [],
    graceMs: 0,
  };
  return {by, fault: {cause, ageMs: Number(age)}};
}
