/** The evidence is about commits, and the manual says what the evidence says. */

import {spawnSync} from 'node:child_process';
import {mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {expect, onTestFinished, test} from 'vitest';
import {readEvidence, record, stillHolds, testedCommit, type Run} from './evidence.ts';
import {tableHead, testedTable, writeTable} from './tested-table.ts';

const passed: Run = {outcome: 'passed', commit: '', date: '2026-03-01', minutes: 1, system: 'any'};

/** A repository with one commit. */
function repository() {
  const root = mkdtempSync(join(tmpdir(), 'ha-evidence-'));
  onTestFinished(() => rmSync(root, {recursive: true}));
  const write = (path: string, text: string): void => writeFileSync(join(root, path), text);
  const commit = (): void => {
    const lines = 'git init -q && git add . && git -c user.name=a -c user.email=a@b commit -qm any';
    const env = {PATH: process.env['PATH'], GIT_CONFIG_NOSYSTEM: '1'};
    expect(spawnSync('sh', ['-c', lines], {cwd: root, env}).status).toBe(0);
  };
  for (const folder of ['docs', 'src', 'test']) mkdirSync(join(root, folder));
  write('docs/evidence.json', '{}');
  write('docs/testing.md', `Before.\n\n${tableHead}| old | row |\n\nAfter.\n`);
  write('src/a.ts', 'one');
  commit();
  return {root, write, commit};
}

test('a run replaces the last one of its slice, and the table in the manual', () => {
  const {root} = repository();
  record('upgrade', passed, root);
  record('load', passed, root);
  record('upgrade', {...passed, outcome: 'failed'}, root);
  const evidence = readEvidence(root);
  expect(evidence).toEqual({load: passed, upgrade: {...passed, outcome: 'failed'}});
  writeTable(evidence, root);
  const table = tableHead + testedTable(evidence);
  expect(readFileSync(join(root, 'docs/testing.md'), 'utf8')).toBe(`Before.\n\n${table}\nAfter.\n`);
});

test.each(['', '[]', '{"load": {}}', '{\n<<<<<<< HEAD\n}'])('the file %j is refused', (text) => {
  const {root, write} = repository();
  write('docs/evidence.json', text);
  expect(() => readEvidence(root)).toThrow(/^docs\/evidence\.json: .*npm run docs$/);
});

test.each([
  ['src/a.ts', false],
  ['test/new.test.ts', false],
  ['docs/evidence.json', true],
  ['docs/figures.json', true],
  ['README.md', true],
  ['docs/testing.md', true],
])('after a change of %s a run is about the commit: %s', (path, isAbout) => {
  const {root, write} = repository();
  const commit = testedCommit(root);
  expect(commit).toMatch(/^[\da-f]{9}$/);
  write(path, 'two');
  expect(testedCommit(root)).toBe(isAbout ? commit : null);
});

test('a pass holds until the product changes, and only for a commit that is known', () => {
  const {root, write, commit} = repository();
  const run = {...passed, commit: testedCommit(root)!};
  write('test/a.test.ts', 'one');
  commit();
  const others = [{...run, outcome: 'failed' as const}, {...run, commit: '123456789'}, undefined];
  expect([run, ...others].map((one) => stillHolds(one, root))).toEqual([true, false, false, false]);
  write('src/a.ts', 'two');
  commit();
  expect(stillHolds(run, root)).toBe(false);
});
