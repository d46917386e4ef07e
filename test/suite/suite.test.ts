/** No test file or suite is lost between the four commands, and no file runs twice. */

import {execFile} from 'node:child_process';
import {globSync} from 'node:fs';
import {basename, dirname, join, relative} from 'node:path';
import {promisify} from 'node:util';
import {expect, test} from 'vitest';
import {postgresqlStages} from '../chaos/postgresql/stages.ts';
import {stages} from '../chaos/stages.ts';
import {projectRoot, readFiles} from '../tidy/files.ts';
import {essential, isFast, isNamed, long} from './fast.ts';
import {apart, needOf} from './needs.ts';
import {commands, scriptOf, suites} from './suites.ts';

const onDisk = readFiles('test')
  .map(({path}) => path)
  .filter((path) => /\.test\.\w+$/.test(path));

const textOf = (path: string): string => readFiles(path)[0]!.text;
const steps = suites.flatMap((suite) => suite.steps);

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
  const all = [...fast, ...slower];
  expect(await listed('all')).toEqual(all.toSorted());
  for (const name of apart.filter((one) => steps.includes(`test:${one}`))) {
    all.push(...(await listed('all', '--config', `test/${name}/vitest.config.ts`)));
  }
  expect(all.toSorted()).toEqual(onDisk.toSorted());
  expect(fast).toContain('test/demo/demo.test.ts');
  expect(slower).toContain('test/cluster/upgrade.test.ts');
  expect(slower).toContain('test/planted/quick.test.ts');
});

test('each script of package.json that tests is part of a suite', () => {
  const {scripts} = JSON.parse(textOf('package.json')) as {scripts: Record<string, string>};
  const verbs = Object.values(scripts).map((line) => line.replace('node scripts/run.mjs ', ''));
  const chores = ['start', 'build', 'prepare', 'package', 'format', 'docs'];
  const others = [...chores, 'test:nightly', 'test:release'];
  expect(new Set(verbs.map(scriptOf))).toEqual(new Set([...others, ...steps.map(scriptOf)]));
});

test('each folder of tests with a program of its own is a suite', () => {
  const folders = globSync('test/*/main.ts', {cwd: projectRoot}).map((one) =>
    basename(dirname(one)),
  );
  expect(folders.filter((name) => !suites.some((suite) => suite.name === name))).toEqual(['suite']);
});

test('each stage of the chaos is played', () => {
  const played = steps.map((step) => /^chaos --stage (\S+)/.exec(step)?.[1]);
  const names = [...stages, ...postgresqlStages].map(({name}) => name);
  expect(played).toEqual(expect.arrayContaining(names));
});

test('the gate runs the checks and all files, within the deadline of its suites', () => {
  const {minutesMax} = suites.find(({command}) => command === 'gate')!;
  expect(textOf('.ci/run')).toContain(` ${minutesMax}m npm test -- --clean-root --all\n`);
});

test.each(Object.entries(commands))('the manual names the suites of %s', (command, typed) => {
  const rows = textOf('docs/internals/development.md').split('\n');
  const row = rows.find((line) => line.startsWith(`| \`${typed}\` |`)) ?? '';
  const named = [...(row.split('|')[2] ?? '').matchAll(/`(.+?)`/g)].map(([, name]) => name);
  expect(named).toEqual(suites.filter((one) => one.command === command).map(({name}) => name));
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
  expect(isFast(path)).toBe(isPart);
});

test.each([
  ['pure', 'test/common/duration.test.ts'],
  ['pure', 'test/sim/scenarios.test.ts'], // it starts first, beside the other pure files
  ['processes', 'test/sim/seeds.test.ts'], // by what it imports
  ['processes', 'test/power-cut/facts.test.ts'], // it replaces node:fs
  ['root', 'test/conformance/lvm.test.ts'],
  ['cluster', 'test/recipes/nfs.test.ts'],
])('%s is the need of %s', (need, path) => {
  expect(needOf(path)).toBe(need);
});
