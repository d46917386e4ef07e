import {expect, test} from 'vitest';
import {naming} from '../../naming.ts';
import {gapOf, lostOf, overlapsOf, withoutWaking, type Sighting} from './sightings.ts';

const seen = (host: string, times: readonly number[], session = 1): Sighting[] =>
  times.map((askedMs) => ({host, session, number: askedMs, askedMs, answeredMs: askedMs + 2}));

test('a confirmed commit must be stored, and another one may be', () => {
  expect(lostOf(seen('node1', [10, 20]), [10, 20, 30])).toEqual([]);
  expect(lostOf(seen('node1', [10, 20]), [10, 30])).toEqual([naming('node1', 20)]);
});

test.each([
  ['after it', seen('node2', [60, 70]), 0],
  ['between two of its sessions', [...seen('node2', [60]), ...seen('node1', [70, 80], 2)], 0],
  ['while its last answer was on the way', seen('node2', [51, 60]), 0],
  ['before it has ended', seen('node2', [40, 60]), 1],
  ['for one look in the middle', seen('node2', [30]), 1],
])('a primary, and another one %s', (_when, others, count) => {
  expect(overlapsOf([...seen('node1', [10, 50]), ...others])).toHaveLength(count);
});

test.each([
  ['just after it has woken up', 'node1', 10_100, 0],
  ['long after it has woken up', 'node1', 20_000, 1],
  ['after the other one was paused', 'node2', 10_100, 1],
])('a former primary answers %s', (_when, host, lastMs, count) => {
  const answers = [...seen('node1', [10, lastMs]), ...seen('node2', [5_000, 6_000])];
  const pause = {host, fromMs: host === 'node1' ? 100 : 7_000, toMs: 10_000};
  expect(overlapsOf(withoutWaking(answers, [pause]))).toHaveLength(count);
});

test('a gap begins with the last commit of any host', () => {
  expect(gapOf([...seen('node2', [570, 580]), ...seen('node1', [10, 500])], 520)).toBe(70);
});
