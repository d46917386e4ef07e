/** docs/reference/errors.md against the codes in the source, both ways. */

import {describe, expect, test} from 'vitest';
import {readFiles, type TextFile} from '../tidy/files.ts';
import {page, pages} from './pages.ts';

/** Names of the environment, which look like codes. */
const environment = new Set([
  'HA_ACTION',
  'HA_ACTION_ID',
  'HA_ALONE',
  'HA_CONF',
  'HA_CRM_CHANGES',
  'HA_CRM_VIEW',
  'HA_EPOCH',
  'HA_FENCE_NODE',
  'HA_FORCE',
  'HA_LOG',
  'HA_NODE',
  'HA_PROGRAM',
  'HA_UNIT',
  'HA_RESOURCE',
  'HA_RUN',
  'HA_SBIN_DIR',
  'HA_SERVICE',
  'HA_STATE',
  'HA_TASK',
  'HA_TEST_LATE',
  'HA_TEST_POSTGRESQL',
]);

/** Codes in quotes or as keys of a table. */
function codesIn(files: readonly TextFile[]): ReadonlySet<string> {
  const found = files.flatMap(({text}) =>
    [...text.matchAll(/(?:'|^ +)(HA_[A-Z0-9_]+)(?:'|:)/gm)].map((match) => match[1]!),
  );
  return new Set(found.filter((code) => !environment.has(code)));
}

const codes = codesIn(readFiles('src'));
const text = page('docs/reference/errors.md').text;
/** Rows that begin with a code, or with two that need the same. */
const rowPattern = /^\| (`HA_[A-Z0-9_]+`(?:, `HA_[A-Z0-9_]+`)?) \| (.+) \|$/gm;
const rows = [...text.matchAll(rowPattern)].flatMap(([, names = '', cells = '']) =>
  [...names.matchAll(/HA_[A-Z0-9_]+/g)].map(([code]) => ({code, cells: cells.split(' | ')})),
);

describe('the page of the error codes', () => {
  test('has a row for every code in the source', () => {
    const documented = rows.map(({code}) => code);
    expect([...codes].filter((code) => !documented.includes(code))).toEqual([]);
  });

  test('has no code that the source does not have, and none twice', () => {
    const documented = rows.map(({code}) => code);
    expect(documented.filter((code) => !codes.has(code))).toEqual([]);
    expect(documented.filter((code, at) => documented.indexOf(code) !== at)).toEqual([]);
  });

  test('says for each code what it means and what to do', () => {
    const short = rows.filter(({cells}) => cells.length < 2 || cells.some((cell) => cell === ''));
    expect(short).toEqual([]);
  });
});

test('no page names a code that does not exist', () => {
  const named = pages.flatMap(({path, text: body}) =>
    [...body.matchAll(/\bHA_[A-Z0-9_]+\b/g)].map((match) => ({path, code: match[0]})),
  );
  expect(named.filter(({code}) => !codes.has(code) && !environment.has(code))).toEqual([]);
});

test('each variable of the environment is explained on a page', () => {
  const internal = ['HA_PROGRAM', 'HA_UNIT'];
  const said = pages.map((one) => one.text).join('\n');
  const silent = [...environment].filter((name) => !said.includes(name));
  expect(silent.filter((name) => !internal.includes(name))).toEqual([]);
});

test('a code in quotes or in a table is found', () => {
  const sample = {path: 'src/a.ts', text: "err({code: 'HA_X'});\n  HA_Y: 'text',\n// HA_Z\n"};
  expect([...codesIn([sample])]).toEqual(['HA_X', 'HA_Y']);
});
