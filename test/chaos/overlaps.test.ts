import {expect, test} from 'vitest';
import {verdictOf, withReplays, type Overlap, type Verdict} from './overlaps.ts';

const overlap = (fromMs: number, untilMs: number): Overlap => ({node: 'node1', fromMs, untilMs});
const stall = (fromMs: number, atMs: number) => ({atMs, lengthMs: atMs - fromMs});
const brief = overlap(13_010, 13_050);
const long = stall(10_000, 13_000);

test.each([
  ['at the end of a long stall', brief, [long], 'excused'],
  ['during a long stall', overlap(11_500, 12_000), [long], 'excused'],
  ['without a stall', brief, [], 'failed'],
  ['long after a stall', overlap(60_000, 60_010), [long], 'failed'],
  ['before a stall', overlap(9_000, 9_010), [long], 'failed'],
  ['that began before the stall', overlap(9_990, 13_010), [long], 'failed'],
  ['that began before the stall had used up the margin', overlap(10_500, 13_010), [long], 'failed'],
  ['that outlasts the stall', overlap(13_010, 14_000), [long], 'failed'],
  ['after a stall shorter than the margin', brief, [stall(12_001, 13_000)], 'failed'],
  [
    'after a short stall, with a long one elsewhere',
    brief,
    [stall(0, 5_000), stall(12_500, 13_000)],
    'failed',
  ],
])('the verdict on an overlap %s', (_when, found, stalls, verdict) => {
  expect(verdictOf({overlaps: [found], others: []}, stalls)).toBe(verdict);
});

test('a stall must explain every overlap of a run', () => {
  const overlaps = [brief, overlap(60_000, 60_010)];
  expect(verdictOf({overlaps, others: []}, [long])).toBe('failed');
});

test('a stall never excuses another finding, even beside an overlap that it explains', () => {
  const others = ['write 7 is lost'];
  expect(verdictOf({overlaps: [], others}, [long])).toBe('failed');
  expect(verdictOf({overlaps: [brief], others}, [long])).toBe('failed');
});

test('a run without findings passes in spite of a stall', () => {
  expect(verdictOf({overlaps: [], others: []}, [long])).toBe('passed');
});

test.each([
  ['passed failed', 'passed'],
  ['failed passed', 'failed'],
  ['excused passed', 'excused passed'],
  ['excused failed passed', 'excused failed'],
  ['excused excused excused passed', 'excused excused failed'],
])('a seed whose runs would end as "%s" is counted as "%s"', async (runs, counted) => {
  const verdicts = runs.split(' ') as Verdict[];
  const played = await withReplays((attempt) => Promise.resolve(verdicts[attempt - 1]!));
  expect(played.join(' ')).toBe(counted);
});
