/** The projects of `projects/` compile a small tree in which each file but one crosses a wall. */

import {spawnSync} from 'node:child_process';
import {cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {dirname, join, posix} from 'node:path';
import {afterAll, beforeAll, expect, test} from 'vitest';
import {projectRoot} from './files.ts';

const pure = [
  'base/common',
  'config',
  'drivers/fs/config',
  'ownership',
  'guard',
  'engine',
  'operator/status',
  'tools/sim',
];
const impure = [
  'base/host',
  'guard/io',
  'drivers/fs',
  'drivers/copy/daemon',
  'drivers/array/commands',
  'daemon',
  'cli/verbs',
  'tools/drill',
  'cli',
];

const outside = [
  'export const nowMs: number = Date.now();',
  'export const now = new Date().toISOString();',
  'export const isLucky = Math.random() < 0.5;',
  'export const nowMs = performance.now();',
  'setTimeout(() => {}, 1);',
  'export const home = process.env;',
  'console.log(1);',
  "export {readFileSync} from 'node:fs';",
];

function importOf(from: string, to: string): string {
  return `export type {Fine} from './${posix.relative(from, to)}/fine.ts';`;
}

const crossings = [
  ['base/common', 'config'],
  ['config', 'ownership'],
  ['config', 'drivers/fs'],
  ['ownership', 'engine'],
  ['ownership', 'base/host'],
  ['ownership', 'guard/io'],
  ['engine', 'drivers/fs'],
  ['tools/sim', 'daemon'],
  ['drivers/fs', 'engine'],
  ['drivers/fs', 'drivers/copy/daemon'],
  ['cli/verbs', 'drivers/array/commands'],
  ['daemon', 'tools/sim'],
  ['daemon', 'cli/verbs'],
  ['cli/verbs', 'tools/sim'],
  ['cli/verbs', 'tools/drill'],
  ['tools/drill', 'cli'],
] as const;

const wrong = [
  ...pure.flatMap((folder) => outside.map((line) => [folder, line] as const)),
  ...crossings.map(([from, to]) => [from, importOf(from, to)] as const),
].map(([folder, line], index) => ({folder, line, path: `src/${folder}/wrong-${index}.ts`}));

const right = [
  ...[...pure, ...impure].map((folder) => ({
    path: `src/${folder}/fine.ts`,
    line: 'export type Fine = 1; export const then = new Date(0).toISOString();',
  })),
  ...impure.flatMap((folder) =>
    outside.map((line, index) => ({path: `src/${folder}/right-${index}.ts`, line})),
  ),
  {path: 'src/engine/down.ts', line: importOf('engine', 'base/common')},
];

const tree = mkdtempSync(join(tmpdir(), 'ha-walls-'));
afterAll(() => rmSync(tree, {recursive: true}));

type Files = readonly {readonly path: string; readonly line: string}[];

function write(files: Files): void {
  for (const {path, line} of files) {
    mkdirSync(dirname(join(tree, path)), {recursive: true});
    writeFileSync(join(tree, path), `${line}\n`);
  }
}

/** The files in which the compiler finds an error. */
function refusedOf(files: Files): readonly string[] {
  write(files);
  const tsc = join(projectRoot, 'node_modules/.bin/tsc');
  const {stdout} = spawnSync(tsc, ['-b', 'projects/cli.json'], {cwd: tree, encoding: 'utf8'});
  return [...new Set(stdout.match(/^\S+?(?=\(\d+,\d+\): error )|^error .*/gm))];
}

beforeAll(() => {
  const settings = ['projects', 'package.json', 'tsconfig.json', '.oxlintrc.json'];
  for (const part of [...settings, 'src/base/pure.d.ts']) {
    cpSync(join(projectRoot, part), join(tree, part), {recursive: true});
  }
  symlinkSync(join(projectRoot, 'node_modules'), join(tree, 'node_modules'));
});

test('the linter refuses a clock in a pure project where any value fits', () => {
  const line = 'export const text = JSON.stringify([Date.now(), new Date(), Math.random()]);';
  const paths = ['src/engine/any.ts', 'src/daemon/any.ts'];
  write(paths.map((path) => ({path, line})));
  const oxlint = join(projectRoot, 'node_modules/.bin/oxlint');
  const words = ['--type-aware', '--format=unix', ...paths];
  const {stdout} = spawnSync(oxlint, words, {cwd: tree, encoding: 'utf8'});
  expect(stdout.match(/^src\/\w+(?=.*no-deprecated)/gm)).toEqual(Array(3).fill('src/engine'));
}, 120_000);

test('the linter lets only the tables import arrays and copies', () => {
  const refused = [
    {path: 'src/config/a.ts', line: "export type {A} from '../drivers/array/config/a.ts';"},
    {path: 'src/daemon/b.ts', line: "export const b = () => import('../drivers/copy/b.ts');"},
    {path: 'src/drivers/kit/c.ts', line: "import type {C} from '../copy/c.ts';"},
    {path: 'src/drivers/copy/d.ts', line: "import {d} from '../array/d.ts';"},
  ];
  const files = [...refused, {path: 'src/drivers/load.ts', line: "import './copy/e.ts';"}];
  write(files);
  const paths = files.map(({path}) => path);
  const oxlint = join(projectRoot, 'node_modules/.bin/oxlint');
  const {stdout} = spawnSync(oxlint, ['--format=unix', ...paths], {cwd: tree, encoding: 'utf8'});
  for (const path of paths) rmSync(join(tree, path));
  const found = stdout.match(/^src[^:]+(?=.*no-restricted-imports)/gm);
  expect(found?.toSorted()).toEqual(refused.map(({path}) => path).toSorted());
}, 120_000);

test('the compiler refuses a clock in a pure project, and an import across a wall', () => {
  expect(refusedOf(right)).toEqual([]);
  const uses = wrong.filter(({line}) => outside.includes(line));
  expect(refusedOf(uses).toSorted()).toEqual(uses.map(({path}) => path).toSorted());
  const imports = wrong.filter((one) => !uses.includes(one));
  expect(refusedOf(imports)).toEqual(expect.arrayContaining(imports.map(({path}) => path)));
}, 120_000);
