/** What a person types for a snapshot, and which one is meant. */

import {expect, test} from 'vitest';
import {
  arrivedSnapshots,
  chooseSnapshot,
} from '../../src/drivers/copy/zfs/rules/choose-snapshot.ts';
import type {Point} from '../../src/drivers/copy/zfs/rules/types.ts';

const noonMs = Date.UTC(2026, 10, 20, 12);
const hourMs = 3_600_000;
const points = ['a.early', 'b.late', 'b.last'].map((name, index): Point => {
  const createdMs = noonMs + index * hourMs;
  return {kind: 'snapshot', name, guid: name, txg: index, createdMs, holdCount: 0, clones: null};
});

test.each([
  [null, 'b.last'],
  ['b.late', 'b.late'],
  ['early', 'a.early'],
  ['2026-11-20T13:30Z', 'b.late'],
  ['1h', 'b.late'],
  ['b.', '2 snapshots with "b." in the name'],
  [
    'x',
    'no snapshot with "x" in the name, but exactly one must match; ' +
      'the latest snapshots are\n  a.early',
  ],
  ['5h', 'there is no snapshot from 5h or earlier'],
])('%j is %s', (at, expected) => {
  const chosen = chooseSnapshot(points, at, noonMs + 2 * hourMs);
  expect(chosen.ok ? chosen.value.name : chosen.error).toContain(expected);
});

test('where there is none, that is said', () => {
  expect(chooseSnapshot([], null, noonMs)).toMatchSnapshot({ok: false});
});

test.each([
  ['has it', 3, 'b.last'],
  ['is still at the one before', 2, 'b.late'],
  ['was deleted at the sender long ago', 1, 'b.last'],
  ['has no snapshots', 0, 'b.last'],
])('the latest whole snapshot, if a dataset below %s', (_, count, expected) => {
  const datasets = [{points}, {points: points.slice(0, count)}];
  expect(arrivedSnapshots(datasets).at(-1)?.name).toBe(expected);
});
