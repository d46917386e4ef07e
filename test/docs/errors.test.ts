/** The tables of docs/reference/errors.md are made from the source. `UPDATE=1` writes them. */

import {readFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect, test} from 'vitest';
import {
  applyErrors,
  keyErrorMeanings,
  planErrors,
  requestErrors,
  startErrors,
  storageErrors,
  type ApplyCode,
  type KeyErrorCode,
} from '../../src/base/common/error-codes.ts';
import {refusal} from '../../src/daemon/files/ports.ts';
import {keyErrors} from '../../src/base/host/key-file.ts';
import {projectRoot, readFiles, type TextFile} from '../tidy/files.ts';
import {loadedWith} from '../tidy/reach.ts';
import {expectTable} from './made.ts';
import {pages, sectionOf} from './pages.ts';

/** Names of the environment, which look like codes. */
const environment = new Set([
  'HA_ACTION',
  'HA_ACTION_ID',
  'HA_ADDRESS',
  'HA_ALONE',
  'HA_CONF',
  'HA_CRM_CHANGES',
  'HA_CRM_VIEW',
  'HA_EPOCH',
  'HA_FENCE_NODE',
  'HA_FORCE',
  'HA_LOG',
  'HA_MACHINE',
  'HA_NODE',
  'HA_OLD_COMMIT',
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

const sources = readFiles('src');
const isTable = ({path}: TextFile): boolean => path === 'src/base/common/error-codes.ts';
const codes = codesIn(sources);
const errorsPage = 'docs/reference/errors.md';
const head = '| code | meaning | what to do |';

test.each([
  ['Daemon startup', startErrors],
  ['State directory and journal', storageErrors],
  ['Requests to the daemon', requestErrors],
  ['Plans', planErrors],
])('the page has each code of: %s', (title, errors) => {
  const rows = Object.entries(errors).map(([code, one]) => [
    `\`${code}\``,
    one.meaning,
    one.remedy,
  ]);
  expectTable(errorsPage, head, rows, `## ${title}\n`);
});

test('the page has each code of the key, with the remedy of its message', () => {
  const rows = Object.entries(keyErrorMeanings).map(([code, meaning]) => {
    return [`\`${code}\``, meaning, keyErrors[code as KeyErrorCode].replaceAll('"', '`')];
  });
  expectTable(errorsPage, head, rows, '## secret.key\n');
});

test('the page has each code of ha apply, with its exit code', () => {
  const rows = Object.entries(applyErrors).map(([code, {meaning, remedy}]) => {
    return [`\`${code}\``, `${refusal(code as ApplyCode).exit}`, meaning, remedy];
  });
  expectTable(errorsPage, '| code | exit code | meaning | what to do |', rows);
});

test('each declared code is given somewhere, and the texts are loaded nowhere', () => {
  const [table, others] = [sources.filter(isTable), sources.filter((file) => !isTable(file))];
  const given = codesIn(others);
  expect(codesIn(table)).toContain('HA_SOCKET');
  expect([...codesIn(table)].filter((code) => !given.has(code))).toEqual([]);
  const loaded = loadedWith(
    sources,
    others.map(({path}) => path),
  );
  expect([...loaded].filter(isTable)).toEqual([]);
});

test('each message of an upgrade that the page quotes is one of the package', () => {
  const script = readFileSync(join(projectRoot, 'conf/packages/upgrade.sh'), 'utf8');
  const rows = [...sectionOf(errorsPage, 'Package upgrade').matchAll(/^\| `(.+?)` \|/gm)];
  expect(rows).not.toEqual([]);
  expect(rows.map(([, words]) => words!).filter((words) => !script.includes(words))).toEqual([]);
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
