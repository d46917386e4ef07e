import {expect, test} from 'vitest';
import {compared, type Sample} from './samples.ts';

const metBy = (values: readonly (number | null)[], of = 'node1 ha') => {
  const sampleOf = (value: number | null): Sample =>
    value === null ? [] : [{of, unit: 'MB', value}];
  return compared(values.map(sampleOf)).map(({met}) => met);
};

test('what grows only in the first quarter has levelled off, in spite of one peak', () => {
  expect(metBy([10, 20, 30, 40, 40, 40, 40, 40, 40, 41, 90, 41])).toEqual([true]);
});

test('what grows all the time misses its target', () => {
  expect(metBy([40, 41, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51])).toEqual([false]);
});

test('a program that comes late and stays misses its target', () => {
  expect(metBy([null, null, null, 20])).toEqual([false]);
});

test('the book of alerts may fill for half of the run, and no longer', () => {
  expect(metBy([10, 20, 30, 30], 'node1 alerts.json')).toEqual([true]);
  expect(metBy([10, 20, 30, 40], 'node1 alerts.json')).toEqual([false]);
});

test('the snapshot of the saved state may vary, but only up to its size with all services', () => {
  expect(metBy([5, 17, 92, 92], 'node1 facts.json')).toEqual([true]);
  expect(metBy([5, 120, 120, 120], 'node1 facts.json')).toEqual([false]);
});
