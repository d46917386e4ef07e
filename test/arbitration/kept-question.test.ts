/** A question as the journal kept it: what fits is judged again, and nothing else. */

import {describe, expect, it} from 'vitest';
import {keepQuestion, questionVersion} from '../../src/arbitration/kept-question.ts';
import {parseQuestion} from '../../src/arbitration/question.ts';
import type {JudgeInput} from '../../src/judge/types.ts';
import {naming} from '../naming.ts';
import {expiredDisk, questionOf, silentLink} from './question.ts';

/** Every field has a value that is not null. */
const full: JudgeInput = questionOf({
  peer: {
    links: [{...silentLink, localFault: 'no carrier'}],
    disks: [{...expiredDisk, fault: 'torn'}],
    keepingMs: 1_000,
    confirmedDead: {by: 'root'},
    fence: 'failed',
    quorum: {needed: 2, quietMs: [20_000, 18_000], waitMs: 16_000, stopMs: 1_000, stepMs: 100},
  },
  own: {pingReachable: true, quorum: false},
});

type Json = Record<string, unknown>;
type Path = readonly (string | number)[];

const kept = (): Json => JSON.parse(JSON.stringify(keepQuestion(full))) as Json;

/** Of every value within, the objects and lists themselves too. */
function paths(value: unknown, above: Path = []): readonly Path[] {
  if (typeof value !== 'object' || value === null) return [above];
  const below = Object.entries(value).flatMap(([key, inner]) => paths(inner, [...above, key]));
  return above.length === 0 ? below : [above, ...below];
}

function changed(path: Path, value: unknown): Json {
  const root = kept();
  let at: Json = root;
  for (const key of path.slice(0, -1)) at = at[key] as Json;
  if (value === undefined) delete at[path.at(-1)!];
  else at[path.at(-1)!] = value;
  return root;
}

const errorOf = (value: unknown): string => {
  const parsed = parseQuestion(value);
  return parsed.ok ? 'none' : parsed.error;
};

/** What may be null: it was not known, or is not configured. */
const nullable = [
  'peer.links.0.ageMs',
  'peer.links.0.localFault',
  'peer.disks.0.readAgeMs',
  'peer.disks.0.writeAgeMs',
  'peer.disks.0.changeAgeMs',
  'peer.disks.0.fault',
  'peer.keepingMs',
  'peer.confirmedDead',
  'peer.fence',
  'peer.quorum',
  'own.pingReachable',
  'own.quorum',
];

describe('a question of the journal', () => {
  it('is read back as it was asked', () => {
    const parsed = parseQuestion(kept());
    expect(parsed.ok && parsed.value).toEqual({version: questionVersion, ...full});
  });

  it('may leave open what need not be known, and nothing else', () => {
    const open = paths(kept()).filter((path) => errorOf(changed(path, null)) === 'none');
    expect(open.map((path) => path.join('.')).sort()).toEqual([...nullable].sort());
  });

  // A list is shorter then, which is another list.
  const whole = paths(kept()).filter((path) => typeof path.at(-1) === 'string');
  const fields = whole.filter((path) => !/^\d+$/.test(String(path.at(-1))));
  it.each(fields.map((path) => path.join('.')))('without %s is damaged', (name) => {
    const path = name.split('.');
    if (name === 'version') return expect(errorOf(changed(path, undefined))).not.toBe('none');
    const last = path.findLast((key) => !/^\d+$/.test(key))!;
    for (const value of [undefined, {}, 'nonsense', ['x'], Infinity]) {
      const isText = value === 'nonsense' && typeof valueAt(path) === 'string';
      if (isText && !isWord(name)) continue;
      if (Array.isArray(value) && Array.isArray(valueAt(path))) continue;
      expect(errorOf(changed(path, value))).toMatch(new RegExp(`^damaged \\(.*${last}`));
    }
    return undefined;
  });

  it.each<readonly [string, unknown, readonly string[]]>([
    ['peer.links.0.ageMs', 'late', ['peer.links', 'ageMs', '"late"']],
    ['peer.links.0.proven', 1, ['peer.links', 'proven', '1']],
    ['peer.links.0.medium', 7, ['peer.links', 'medium', '7']],
    ['peer.links.0', [], ['peer.links', 'object', 'list']],
    ['peer.links.0', null, ['peer.links', 'null']],
    ['peer.links', 'hb#1', ['links', '"hb#1"']],
    ['peer.links', Array(65).fill(silentLink), ['links', '64']],
    ['peer.quorum.quietMs', ['x'], ['peer.quorum', 'quietMs', '"x"']],
    ['peer.fence', 'maybe', ['fence', 'none, pending, confirmed, failed, damped']],
    ['takeover', 'never', ['takeover', 'proven, manual']],
    ['serviceClass', 'best', ['serviceClass', 'none, address, exclusive, data']],
  ])('with %s = %j says what it found', (name, value, words) => {
    expect(errorOf(changed(name.split('.'), value))).toEqual(naming('damaged', ...words));
  });

  it.each(['none', 'pending', 'confirmed', 'failed', 'damped'])('knows a fence %s', (fence) => {
    expect(errorOf(changed(['peer', 'fence'], fence))).toBe('none');
  });

  it.each<readonly [string, unknown, unknown]>([
    ['peer.unguarded', 'service', 'node'],
    ['peer.unguarded', 'frozen', true],
    ['peer.hearsay', {node: 'node3', ageMs: 400, restMs: 1_600}, {node: 'node3'}],
    ['peer.short', {onDisks: true, byMajority: false}, {onDisks: 'yes', byMajority: false}],
    ['peer.disks.0.isWitness', true, 'yes'],
    ['peer.disks.0.lacksSlot', 'unused', 'gone'],
    ['peer.disks.0.lacksSlot', 'old-release', 1],
  ])('may have %s = %j, but not %j', (name, good, bad) => {
    const path = name.split('.');
    expect(errorOf(changed(path, good))).toBe('none');
    expect(errorOf(changed(path, bad))).toEqual(naming('damaged', path.at(-1)!));
  });

  it('of release 0.6 is read if its cluster had no witness', () => {
    expect(errorOf(changed(['peer', 'arbiter'], null))).toBe('none');
  });

  it('of release 0.6 is refused if it has evidence from the leases of etcd', () => {
    const arbiter = {medium: 'arbitrator#1', fault: null, present: false, markedMs: 500};
    expect(errorOf(changed(['peer', 'arbiter'], arbiter))).toEqual(naming('leases of etcd'));
  });

  it('takes as many media as there can be', () => {
    expect(errorOf(changed(['peer', 'links'], Array(64).fill(silentLink)))).toBe('none');
    expect(errorOf({...kept(), takeover: 'manual'})).toBe('none');
  });

  it('of another version is not judged, and says which', () => {
    const next = questionVersion + 1;
    expect(errorOf({version: next})).toEqual(naming(`format ${next}`, `format ${questionVersion}`));
    expect(errorOf(undefined)).toMatchSnapshot();
    for (const value of [null, 7, 'x', []])
      expect(errorOf(value)).toEqual(naming('damaged', 'object'));
    expect(errorOf({})).toMatchSnapshot();
    expect(errorOf({version: 'x'})).toMatchSnapshot();
  });
});

function valueAt(path: Path): unknown {
  let at: unknown = kept();
  for (const key of path) at = (at as Json)[key];
  return at;
}

/** One of a few words, not any text. */
function isWord(name: string): boolean {
  return ['serviceClass', 'takeover', 'peer.fence'].includes(name);
}
