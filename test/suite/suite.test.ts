/** No test file or suite is lost between the slices, and no file runs twice. */

import {execFile} from 'node:child_process';
import {globSync} from 'node:fs';
import {basename, dirname, join, relative} from 'node:path';
import {promisify} from 'node:util';
import {expect, test} from 'vitest';
import {postgresqlStages} from '../chaos/postgresql/stages.ts';
import {stages} from '../chaos/stages.ts';
import {subjectsNamed} from '../mutants/subjects.ts';
import {projectRoot, readFiles} from '../tidy/files.ts';
import {essential, isNamed, long, partOf} from './fast.ts';
import {apart, needOf, testFiles} from './needs.ts';
import {named, scriptOf, slices, suiteOf} from './slices.ts';

const onDisk = readFiles('test')
  .map(({path}) => path)
  .filter((path) => /\.test\.\w+$/.test(path));

const textOf = (path: string): string => readFiles(path)[0]!.text;
const steps = slices.flatMap((slice) => slice.steps);
const suites = [...new Set(slices.map(suiteOf))];

/** The files that vitest itself would run: once for each project that has them. */
async function listed(part: string, ...options: readonly string[]): Promise<readonly string[]> {
  const vitest = join(projectRoot, 'node_modules/vitest/vitest.mjs');
  const {stdout} = await promisify(execFile)(
    process.execPath,
    [vitest, 'list', '--filesOnly', ...options, '--json'],
    {cwd: projectRoot, env: {...process.env, HA_TEST_PART: part}, timeout: 50_000},
  );
  const found = JSON.parse(stdout) as readonly {readonly file: string}[];
  return found.map(({file}) => relative(projectRoot, file)).toSorted();
}

test('each test file is in one project of one command', {timeout: 300_000}, async () => {
  const [fast, slower] = [await listed('fast'), await listed('slow')];
  const all = [...fast, ...slower, ...(await listed('nightly'))];
  expect(await listed('all')).toEqual(all.toSorted());
  for (const name of apart.filter((one) => suites.includes(one))) {
    all.push(...(await listed('all', '--config', `test/${name}/vitest.config.ts`)));
  }
  expect(all.toSorted()).toEqual(onDisk.toSorted());
  expect(fast).toContain('test/demo/demo.test.ts');
  expect(slower).toContain('test/cluster/upgrade.test.ts');
  expect(slower).toContain('test/planted/hunt.test.ts');
});

test.each(apart)('each file of test/%s is in one slice, and each word names a file', (suite) => {
  const words = named([suite]).flatMap((slice) => slice.steps.join(' ').split(' '));
  const begins = words.filter((word) => word.startsWith('test/'));
  const files = onDisk.filter((path) => path.startsWith(`test/${suite}/`));
  const slicesOf = (path: string): number => begins.filter((one) => path.startsWith(one)).length;
  // A suite that names no file runs all of them.
  expect(files.filter((path) => begins.length > 0 && slicesOf(path) !== 1)).toEqual([]);
  expect(begins.filter((begin) => !files.some((path) => path.startsWith(begin)))).toEqual([]);
});

test('each file that the gate leaves out is a recipe, or is named by a slice', () => {
  const words = steps.flatMap((step) => step.split(' '));
  const left = testFiles().filter((path) => partOf(path) === 'nightly');
  expect(left).toContain('test/recipes/nfs.test.ts');
  const others = left.filter((path) => !path.startsWith('test/recipes/'));
  expect(others.filter((path) => !words.includes(path))).toEqual([]);
});

test('each subject of the mutants is in one slice, whole', () => {
  const begins = named(['mutants']).map((slice) => slice.steps[0]!.split(' ').slice(1));
  const asked = begins.flatMap(subjectsNamed);
  expect(new Set(asked)).toEqual(new Set(subjectsNamed([])));
  expect(asked).toHaveLength(subjectsNamed([]).length);
});

test('no two slices have one name', () => {
  expect(new Set(slices.map(({name}) => name)).size).toBe(slices.length);
});

test('each script of package.json that tests is part of a suite', () => {
  const {scripts} = JSON.parse(textOf('package.json')) as {scripts: Record<string, string>};
  const verbs = Object.values(scripts).map((line) => line.replace('node scripts/run.mjs ', ''));
  const chores = ['start', 'play', 'build', 'prepare', 'package', 'release', 'format', 'docs'];
  const others = [...chores, 'test:gate', 'test:nightly', 'test:release'];
  expect(new Set(verbs.map(scriptOf))).toEqual(new Set([...others, ...steps.map(scriptOf)]));
});

test('each folder of tests with a program of its own is a suite', () => {
  const folders = globSync('test/*/main.ts', {cwd: projectRoot}).map((one) =>
    basename(dirname(one)),
  );
  expect(folders.filter((name) => !suites.includes(name))).toEqual(['suite']);
});

test('each stage of the chaos is played', () => {
  const played = steps.map((step) => /^chaos --stage (\S+)/.exec(step)?.[1]);
  const names = [...stages, ...postgresqlStages].map(({name}) => name);
  expect(played).toEqual(expect.arrayContaining(names));
});

test('the gate runs the checks, seeds, the fast tests as a stranger, and the slow ones', () => {
  expect(textOf('.ci/run')).toMatch(/ npm run test:gate\n$/);
  expect(named(['gate']).map((slice) => slice.steps[0])).toEqual([
    'lint',
    'sim --keep-going --seeds 42 --from 1',
    'test --clean-root --slow --project=cluster',
    'test --clean-root --stranger',
    'test --clean-root --slow --project=!cluster',
  ]);
});

test('each pattern of the long and the essential files names one', () => {
  const isUsed = (pattern: string): boolean => onDisk.some((path) => isNamed(path, pattern));
  expect([...long, ...essential].filter((pattern) => !isUsed(pattern))).toEqual([]);
});

test.each([
  ['test/common/duration.test.ts', true], // pure
  ['test/sim/swarm.test.ts', false], // pure, but long
  ['test/sim/scenarios.test.ts', true], // long, but essential
  ['test/config/io/writers.test.ts', false], // essential, but it needs root
  ['test/power-cut/facts.test.ts', false], // short, but not pure
])('%s is part of npm test: %s', (path, isPart) => {
  expect(partOf(path) === 'fast').toBe(isPart);
});

test.each([
  ['pure', 'test/common/duration.test.ts'],
  ['pure', 'test/sim/scenarios.test.ts'], // it starts first, beside the other pure files
  ['processes', 'test/cli/documents.test.ts'], // by what it imports
  ['processes', 'test/power-cut/facts.test.ts'], // it replaces node:fs
  ['root', 'test/conformance/lvm.test.ts'],
  ['cluster', 'test/recipes/nfs.test.ts'],
])('%s is the need of %s', (need, path) => {
  expect(needOf(path)).toBe(need);
});
