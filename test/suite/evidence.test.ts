/** The evidence is about commits, and the manual says what the evidence says. */

import {spawnSync} from 'node:child_process';
import {mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {expect, onTestFinished, test} from 'vitest';
import {currentSource, filePending, lastRuns, passedOn, readEvidence, record} from './evidence.ts';
import {sourceOf, testedCommit, type Run} from './evidence.ts';
import {marks, testedParts, writePages} from './tested-table.ts';

const passed: Run = {
  outcome: 'passed',
  commit: '',
  source: '',
  date: '2026-03-01',
  minutes: 1,
  system: 'any',
};
const pageWith = (name: string, text: string): string =>
  `Before.\n\n${marks.after(name)}${text}${marks.end}\n\nAfter.\n`;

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
  for (const {page, name} of testedParts({})) write(page, pageWith(name, 'Old.\n\n'));
  write('.gitignore', 'node_modules');
  write('src/a.ts', 'one');
  commit();
  return {root, write, commit};
}

test('results reach the evidence file and the pages only at the end of a run', () => {
  const {root} = repository();
  const commit = testedCommit(root);
  record('upgrade', passed, root);
  record('load', passed, root);
  record('upgrade', {...passed, outcome: 'failed'}, root);
  const evidence = {load: passed, upgrade: {...passed, outcome: 'failed' as const}};
  expect([readEvidence(root), lastRuns(root), testedCommit(root)]).toEqual([{}, evidence, commit]);
  expect([filePending(root), filePending(root)]).toEqual([true, false]);
  expect(readEvidence(root)).toEqual(evidence);
  writePages(evidence, root);
  for (const {page, name, text} of testedParts(evidence)) {
    expect(readFileSync(join(root, page), 'utf8')).toBe(pageWith(name, text));
  }
});

test('a result that a killed run left behind does not replace a later one', () => {
  const {root, write} = repository();
  record('load', passed, root);
  const later = {load: {...passed, outcome: 'failed', date: '2026-03-02'}};
  write('docs/evidence.json', JSON.stringify(later));
  filePending(root);
  expect(readEvidence(root)).toEqual(later);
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

test('a pass holds until the product changes, whether or not the change is committed', () => {
  const {root, write, commit} = repository();
  const run = {...passed, source: sourceOf(testedCommit(root)!, root)!};
  const holds = (one?: Run): boolean => passedOn(currentSource(root), one);
  write('test/a.test.ts', 'one');
  commit();
  expect([run, {...run, outcome: 'failed' as const}, undefined].map(holds)).toEqual([
    true,
    false,
    false,
  ]);
  write('src/a.ts', 'two');
  expect(holds(run)).toBe(false);
  commit();
  expect(holds(run)).toBe(false);
});
