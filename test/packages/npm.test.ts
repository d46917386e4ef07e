/** What npm packs, and what it installs from that, has the program in it. */

import {execFile} from 'node:child_process';
import {mkdtemp, rm} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {promisify} from 'node:util';
import {afterAll, beforeAll, expect, test} from 'vitest';
import {projectRoot} from '../tidy/files.ts';
import {online} from '../online.ts';

const call = promisify(execFile);
/** The Node of the machine, which may be older than the one that the program needs. */
const env = {...process.env, PATH: '/usr/local/bin:/usr/bin:/bin'};
let folder: string;

function npm(cwd: string, ...words: readonly string[]): Promise<{readonly stdout: string}> {
  const [program, ...args] = online(['npm', ...words]);
  return call(program, args, {env, cwd});
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ha-npm-'));
});

afterAll(() => rm(folder, {recursive: true, force: true}));

test.each([
  ['a folder', () => projectRoot],
  ['a fresh clone', () => join(folder, 'clone')],
  ['a git URL', () => `git+file://${join(folder, 'clone')}`],
])('npm packs %s, and the installed package plays the demo', async (title, source) => {
  const own = await mkdtemp(join(folder, 'own-'));
  await call('git', ['clone', '--quiet', projectRoot, join(folder, 'clone')]).catch(() => null);
  const quiet = ['--no-audit', '--no-fund', '--loglevel=error'];
  const packed = await npm(own, 'pack', '--silent', source());
  const file = join(own, packed.stdout.trimEnd());
  await npm(own, 'install', '--global', '--prefix', own, ...quiet, file);
  const {stdout} = await call(join(own, 'bin/ha'), ['demo', '--once'], {env});
  expect(stdout, title).toContain('The demo succeeded');
});
