import {expect, test} from 'vitest';
import {closedFor, hasNewRules, stallOf} from '../../../src/drivers/app/postgresql/rules/health.ts';
import {dueTestWrite} from '../../../src/drivers/app/postgresql/rules/health.ts';
import type {PgStatus} from '../../../src/drivers/app/postgresql/rules/status.ts';

test.each([
  ['clients commit', {position: 5_000, inserted: 5_000, archivesByTime: false}, 1_000, null],
  ['it is idle', {position: 5_000, inserted: 5_000, archivesByTime: false}, 15_000, 'commit'],
  [
    'it is idle, and archives by time',
    {position: 5_000, inserted: 5_000, archivesByTime: true},
    15_000,
    'write',
  ],
  [
    'a new file of WAL has only its header',
    {position: 2 ** 24, inserted: 2 ** 24 + 40, archivesByTime: true},
    15_000,
    'write',
  ],
  [
    'WAL waits to be flushed',
    {position: 5_000, inserted: 5_032, archivesByTime: true},
    2_000,
    'commit',
  ],
])('the trial when %s', (_, own, nowMs, wanted) => {
  expect(
    dueTestWrite(own as PgStatus, {position: own.position, sinceMs: 0, probes: 2}, nowMs),
  ).toBe(wanted);
});

test.each([
  [9_000, 9, null],
  [10_000, 3, 'slow'],
  [30_000, 3, 'stalled'],
  [600_000, 2, null],
])('a trial of %i ms that %i probes have seen is %s', (nowMs, probes, wanted) => {
  expect(stallOf({position: 1, sinceMs: 0, probes}, nowMs)).toBe(wanted);
});

test.each([
  [29_000, 0, 'brief'],
  [30_000, 0, 'long'],
  [3_600_000, 3_590_000, 'long'],
  [60_000, 0, 'stuck'],
])('after %i ms a recovery that has last worked at %i is %s', (nowMs, workedMs, wanted) => {
  expect(closedFor({sinceMs: 0, work: '', workedMs}, nowMs)).toBe(wanted);
});

test.each([
  ['a reload of other files', {loaded: 200}, false],
  ['an edit without a reload', {changed: 150}, false],
  ['an edit in the second of the last reload', {changed: 100, loaded: 200}, true],
  ['a role that may not log in', {mayLogIn: false}, true],
])('a login is tried after %s', (_, change, wanted) => {
  const former = {loaded: 100.5, changed: 50, mayLogIn: true};
  expect(hasNewRules(former, {...former, ...change})).toBe(wanted);
});
