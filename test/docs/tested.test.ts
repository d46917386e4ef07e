/** The table of test coverage shows what docs/evidence.json records. */

import {expect, test} from 'vitest';
import {naming} from '../naming.ts';
import {readEvidence, type Run} from '../suite/evidence.ts';
import {slices} from '../suite/slices.ts';
import {ageOf, cellOf, countsOn, marks, summaryOf, testedParts} from '../suite/tested-table.ts';
import {expectPart} from './made.ts';

const run = (outcome: Run['outcome'], day: string, commit = 'abc', source = 'one'): Run => {
  return {outcome, date: `2026-${day}T10:00Z`, commit, source, minutes: 1, system: 'any'};
};

test.each(testedParts(readEvidence()))('the $name in $page is made from the evidence', (part) => {
  expectPart({page: part.page, after: marks.after(part.name), before: marks.end}, part.text);
});

test('the pages count the slices that ran on the same source as the most recent run', () => {
  const evidence = {
    load: run('passed', '01-05', 'aaa', 'old'),
    upgrade: run('passed', '03-01', 'ccc', 'new'),
    guides: run('passed', '02-01', 'bbb', 'new'),
    extras: run('failed', '02-02', 'bbb', 'new'),
  };
  const numbersOf = (text: string) => text.match(/\d+/g)?.map(Number);
  const [all, unrun] = [slices.length, slices.length - 4];
  expect(numbersOf(countsOn('new', 'it', evidence))).toEqual([all, 3, 1, 1, unrun]);
  expect(numbersOf(countsOn('newer', 'it', evidence))).toEqual([all, 0, 4, 1, unrun]);
  expect(summaryOf(evidence)).toEqual(naming('ccc', '2026-03-01', /\b3\s\(1\sfailed/));
  expect(ageOf(['load', 'guides', 'extras', 'never'], evidence)).toMatch(/^2 on ccc, 1 /);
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
  const evidence = {
    new: run('passed', '02-01'),
    old: run('passed', '01-05'),
    failed: run('failed', '01-01'),
    late: run('timed out', '01-01'),
  };
  expect(cellOf(names.split(' '), evidence)).toBe(cell);
});
