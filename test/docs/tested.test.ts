/** The table of test coverage shows what docs/evidence.json records. */

import {expect, test} from 'vitest';
import {readEvidence, type Run} from '../suite/evidence.ts';
import {slices} from '../suite/slices.ts';
import {cellOf, tableHead, testedPage, testedTable} from '../suite/tested-table.ts';
import {expectPart} from './made.ts';

test('the table of test coverage is made from the evidence', () => {
  expectPart({page: testedPage, after: tableHead}, testedTable(readEvidence()));
});

test('the evidence is only about slices that exist', () => {
  const names = slices.map(({name}) => name);
  expect(Object.keys(readEvidence()).filter((name) => !names.includes(name))).toEqual([]);
});

test.each([
  ['new old', 'passed, 2026-01-05'],
  ['new failed late', '1 of 3 passed, 2026-02-01; **2 failed**'],
  ['old never', '1 of 2 passed, 2026-01-05; 1 not on record'],
  ['failed', '0 of 1 passed; **1 failed**'],
  ['never', 'none on record'],
])('the slices "%s" are summed up as "%s"', (names, cell) => {
  const run = (outcome: Run['outcome'], day: string): Run => {
    return {outcome, date: `2026-${day}T10:00Z`, commit: 'abc', minutes: 1, system: 'any'};
  };
  const evidence = {
    new: run('passed', '02-01'),
    old: run('passed', '01-05'),
    failed: run('failed', '01-01'),
    late: run('timed out', '01-01'),
  };
  expect(cellOf(names.split(' '), evidence)).toBe(cell);
});
