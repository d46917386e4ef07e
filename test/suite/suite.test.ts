/** Every test file is run by one of the three commands. */

import {expect, test} from 'vitest';
import {readFiles} from '../tidy/files.ts';
import {needOf, testFiles} from './needs.ts';
import {alsoFast, extended, isNamed, long, slowPure, tierOf} from './tiers.ts';

const files = testFiles();

test('no test file has a name that vitest would overlook', () => {
  const onDisk = readFiles('test').filter(({path}) => /\.test\.\w+$/.test(path));
  expect(onDisk.map(({path}) => path).toSorted()).toEqual(files.toSorted());
});

test('each pattern names a file', () => {
  const patterns = [...Object.values(extended).flat(), ...alsoFast, ...slowPure, ...long];
  expect(patterns.filter((pattern) => !files.some((path) => isNamed(path, pattern)))).toEqual([]);
});

test('npm run test:extended has each part to which files are assigned', () => {
  const {text} = readFiles('scripts/lib/extended.mjs')[0]!;
  const [table = ''] = text.split('const parts = {')[1]!.split('\n};');
  const parts = table.match(/(?<=^ {2})\w+(?=:)/gm) ?? [];
  expect(parts.toSorted()).toEqual(Object.keys(extended).toSorted());
});

test.each([
  ['test/common/duration.test.ts', 'pure', 'fast'],
  ['test/sim/scenarios.test.ts', 'pure', 'fast'],
  ['test/engine/service/affinity.test.ts', 'pure', 'gate'],
  ['test/cli/documents.test.ts', 'processes', 'gate'], // One of its imports starts programs.
  ['test/power-cut/facts.test.ts', 'processes', 'gate'], // It replaces node:fs.
  ['test/conformance/lvm.test.ts', 'root', 'conformance'],
  ['test/replicas/postgresql/wal-driver.test.ts', 'root', 'replication'],
  ['test/documents/openha.test.ts', 'cluster', 'played'],
  ['test/cluster/takeover.test.ts', 'cluster', 'gate'],
  ['test/recipes/proxmox.test.ts', 'cluster', 'recipes'],
  ['test/packages/rpm.test.ts', 'machines', 'packages'],
])('%s is in the project %s and the tier %s', (path, need, tier) => {
  expect([needOf(path), tierOf(path)]).toEqual([need, tier]);
});
