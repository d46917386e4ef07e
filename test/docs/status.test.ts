/** docs/status.md and its pages of the reference answer for every word that a status can show. */

import {describe, expect, test} from 'vitest';
import {alarms, meaningOf} from '../../src/base/common/problem-codes.ts';
import {reasons} from '../../src/base/common/reasons.ts';
import {levels} from '../../src/operator/status/headline.ts';
import {peerTones} from '../../src/operator/status/links.ts';
import {expectTable} from './made.ts';
import {page, sectionOf} from './pages.ts';

const {text} = page('docs/reference/alarms.md');

// DOWN has its row among the words of the first line.
const codes = Object.keys(alarms).filter((code) => code !== 'DOWN');

/** First cells of the table rows between two headings. */
function rowsIn(heading: string): readonly string[] {
  const body = sectionOf('docs/status.md', heading);
  return [...body.matchAll(/^\| (`.+?`) \|/gm)].flatMap((match) =>
    [...match[1]!.matchAll(/`([^`]+)`/g)].map((name) => name[1]!),
  );
}

describe('the page of the status', () => {
  test('has a row for every word of the first line', () => {
    expect(rowsIn('The first line')).toEqual([...levels]);
  });

  test('has a section for every alarm', () => {
    const headings = [...text.matchAll(/^## ([A-Z_]+)$/gm)].map((match) => match[1]!);
    expect(headings.toSorted()).toEqual(codes.toSorted());
  });

  test('lists each alarm with its severity and its reason', () => {
    const rows = codes.map((code) => {
      const {severity, reason} = meaningOf(code);
      const recorded = reason === undefined ? '-' : `\`${reason}\`: ${reasons[reason]}`;
      return [`[${code}](#${code.toLowerCase()})`, severity, recorded];
    });
    const head = '| alarm | severity | recorded in the journal as |';
    expectTable('docs/reference/alarms.md', head, rows);
  });

  test('has a row for every state of a link', () => {
    const rows = rowsIn('Links');
    expect(Object.keys(peerTones).filter((state) => !rows.includes(state))).toEqual([]);
  });
});
