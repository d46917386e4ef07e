/** Rules for snapshots in the words of three tools, read to the same thing. */

import {describe, expect, test} from 'vitest';
import {parseRetention} from '../../src/base/common/retention.ts';

const read = (text: string): string => {
  const parsed = parseRetention(text);
  if (!parsed.ok) return `not understood: ${parsed.error}`;
  return parsed.value.map((rule) => `${rule.text}${rule.all ? ' (all)' : ''}`).join(', ');
};

describe('rules for snapshots', () => {
  test.each([
    ['hourly=24 daily=30, monthly=0', '24 hourly, 30 daily'],
    ['frequently=4', '4 frequently'],
    ['1x1h(keep=all) | 24x1h | 35x1d', '1 of 1h (all), 25 of 1h, 37 of 1d'],
    ['1x1h(keep=all) | 60x15m | 12x1mon', '1 of 1h (all), 64 of 15m, 13 of 1mon'],
    ['1h=>10min,1d=>1h,1m=>1w', '6 of 10min, 24 of 1h, 5 of 1w'],
    ['1x1m(keep=all) | 4x3m', '1 of 1m (all), 5 of 3m, 1 of 1mon (all), 5 of 3mon'],
    ['24x1m | 5x1y', '24 of 1m, 24 of 1mon, 7 of 1y'],
    ['1x7d(keep=all) | 12x1m', '1 of 7d (all), 13 of 1m'],
    ['1x90d(keep=all) | 60x10m', '1 of 90d (all), 10000 of 10m'],
    ['20000x1m', 'not understood: 20000 of 1m'],
    ['5x0m', 'not understood: 5x0m'],
    ['', ''],
    ['hourly', 'not understood: hourly'],
    ['hourly=99999', 'not understood: 99999 hourly'],
    ['sometimes=3', 'not understood: sometimes=3'],
    ['24x1h | 3x', 'not understood: 3x'],
    ['24x1h(keep=2)', 'not understood: 24x1h(keep=2)'],
    ['1d=>1s', 'not understood: 1d=>1s'],
    ['constructor=3', 'not understood: constructor=3'],
  ])('%j: %s', (text, rules) => {
    expect(read(text)).toBe(rules);
  });
});

const [hour, day, month] = [60, 24 * 60, 30 * 24 * 60];

test.each([
  ['60x15m', [15]],
  // Minutes in zrepl. Somebody may have meant months, so both stay.
  ['12x1m', [1, month]],
  ['6x2m', [2, 2 * month]],
  ['4x3m', [3, 3 * month]],
  ['3x4m', [4, 4 * month]],
  ['2x6m', [6, 6 * month]],
  ['5x12m', [12, 12 * month]],
  ['1x1m(keep=all)', [1, month]],
  ['10x1m | 24 x 15m | 24x1h', [1, 15, hour, month]],
  ['3x5m | 16x15m | 6x4h', [5, 15, 4 * hour]],
  ['1x1h(keep=all) | 24x15m', [hour, 15]],
  // zrepl has no months, and refuses a minute after a day.
  ['30x1d | 12x1m', [day, month]],
  ['1x7d(keep=all) | 12x1m', [7 * day, month]],
  ['90d=>1d,1y=>1m', [day, month]],
])('the periods of %s have %j minutes', (text, minutes) => {
  const parsed = parseRetention(text);
  const periods = parsed.ok ? parsed.value.map(({period}) => period) : [];
  expect(periods).toEqual(minutes.map((one) => ({unit: 'span', ms: one * 60_000})));
});
