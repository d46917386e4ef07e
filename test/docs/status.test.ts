/** docs/status.md answers for every word that a status can show. */

import {describe, expect, test} from 'vitest';
import {levels} from '../../src/operator/status/headline.ts';
import {peerTones} from '../../src/operator/status/links.ts';
import {readFiles} from '../tidy/files.ts';
import {page, sectionOf} from './pages.ts';

const {text} = page('docs/status.md');
const sources = readFiles('src/engine', 'src/daemon');
/** The text of the files with these names, wherever they lie. */
const sourceOf = (...names: readonly string[]): string => {
  const found = sources.filter(({path}) => names.some((name) => path.endsWith(`/${name}`)));
  expect(found).toHaveLength(names.length);
  return found.map((file) => file.text).join('\n');
};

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
    const given = sourceOf(
      'alarms.ts',
      'files-alarm.ts',
      'node-state.ts',
      'late-copies.ts',
      'host-ids.ts',
    );
    const alarms = [...given.matchAll(/(?:critical|warning)\('([A-Z_]+)'/g)];
    const tables = sourceOf(
      'health-alarms.ts',
      'reach-alarm.ts',
      'node/peers.ts',
      'node/web-process.ts',
      'requests/daemon-view.ts',
      'change-view.ts',
    );
    const ofServices = [...tables.matchAll(/code: '([A-Z_]+)'/g)];
    const codes = [...alarms, ...ofServices].map((match) => match[1]!);
    expect(codes.length).toBeGreaterThan(5);
    const headings = [...text.matchAll(/^### ([A-Z_]+)$/gm)].map((match) => match[1]!);
    expect(headings.toSorted()).toEqual(codes.toSorted());
  });

  test('has a row for every state of a link', () => {
    const rows = rowsIn('Links');
    expect(Object.keys(peerTones).filter((state) => !rows.includes(state))).toEqual([]);
  });
});
