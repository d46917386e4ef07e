/** No test file is lost between the commands and projects, and none runs twice. */

import {execFile} from 'node:child_process';
import {join, matchesGlob, relative} from 'node:path';
import {promisify} from 'node:util';
import {expect, test} from 'vitest';
import {projectRoot, readFiles} from '../tidy/files.ts';
import {apart, needOf} from './needs.ts';
import {slow} from './slow.ts';

const onDisk = readFiles('test')
  .map(({path}) => path)
  .filter((path) => /\.test\.\w+$/.test(path));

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
  for (const name of apart) {
    all.push(...(await listed('all', '--config', `test/${name}/vitest.config.ts`)));
  }
  expect(all.toSorted()).toEqual(onDisk.toSorted());
  expect(fast).toContain('test/cluster/takeover.test.ts');
  expect(slower).toContain('test/sim/swarm.test.ts');
});

test('each pattern of the slow files names one', () => {
  const names = (pattern: string): boolean =>
    onDisk.some((path) => matchesGlob(path, `test/${pattern}.test.ts`));
  expect(slow.filter((pattern) => !names(pattern))).toEqual([]);
});

test.each([
  ['pure', 'test/common/duration.test.ts'],
  ['processes', 'test/sim/seeds.test.ts'], // by what it imports
  ['processes', 'test/power-cut/facts.test.ts'], // it replaces node:fs
  ['root', 'test/conformance/lvm.test.ts'],
  ['cluster', 'test/recipes/nfs.test.ts'],
])('%s is the need of %s', (need, path) => {
  expect(needOf(path)).toBe(need);
});
