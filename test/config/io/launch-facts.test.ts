/** What the check says of a user, a folder and limits is what the first start would meet. */

import {chmod, mkdtemp, rm, writeFile} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, expect, test} from 'vitest';
import {launchFacts} from '../../../src/config/io/launch-facts.ts';
import {asDaemon, type RunAs} from '../../../src/base/common/run-as.ts';
import {naming} from '../../naming.ts';

let folder = '';
let program = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ha-launch-'));
  await chmod(folder, 0o755);
  program = join(folder, 'ctl');
  await writeFile(program, '#!/bin/sh\n');
  await chmod(program, 0o755);
});
afterEach(() => rm(folder, {recursive: true, force: true}));

async function faultOf(change: Partial<RunAs>): Promise<string> {
  const faults = await launchFacts([{runAs: {...asDaemon, ...change}, program}], 10_000);
  return [...faults.values()].join();
}

test('a folder that is not there is found', async () => {
  expect(await faultOf({})).toBe('');
  expect(await faultOf({cwd: folder})).toBe('');
  expect(await faultOf({cwd: '/no/such'})).toEqual(naming(/env: .*\/no\/such/));
});

test('a user that is not there is found', async () => {
  expect(await faultOf({user: 'nobody-here'})).toContain('no such user');
});

test.runIf(process.getuid?.() === 0)('so is one who may not run the program', async () => {
  expect(await faultOf({user: 'nobody'})).toBe('');
  await chmod(program, 0o700);
  expect(await faultOf({user: 'nobody'})).toEqual(naming(program, 'nobody'));
  await rm(program);
  expect(await faultOf({user: 'nobody'})).toBe('');
});
