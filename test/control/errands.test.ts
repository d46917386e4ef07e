/** A process that lives only while it has work. */

import {existsSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {pathToFileURL} from 'node:url';
import {afterAll, expect, onTestFinished, test} from 'vitest';
import type {Result} from '../../src/base/common/result.ts';
import {Errands} from '../../src/operator/control/io/errands.ts';
import {eventually} from '../eventually.ts';
import {naming} from '../naming.ts';

const folder = mkdtempSync(join(tmpdir(), 'ha-errands-'));
const script = pathToFileURL(join(folder, 'main.mjs'));
const source = new URL('../../src/operator/control/io/errands.ts', import.meta.url);
writeFileSync(
  script,
  `import {serveErrands} from '${source.href}';
// What outlives some jobs grows old, and then only a full collection frees it.
const recent = [];
function litter() {
  recent.push(Array.from({length: 2_000}, (_, index) => ({index})));
  if (recent.length > 20) recent.shift();
  return process.memoryUsage().heapUsed;
}
const jobs = {crash: () => process.exit(3), pid: () => process.pid, litter};
serveErrands(async (job) => jobs[job]());`,
);
afterAll(() => rmSync(folder, {recursive: true}));

function errands(stayMs = 10): (job: string) => Promise<Result<number, string>> {
  const one = new Errands<string>({script, stayMs, say: () => undefined});
  onTestFinished(() => one.close());
  return (job) => one.run<number>(job, 60_000);
}

test('jobs share a process, which ends after the last one', async () => {
  const run = errands();
  const [first, second] = await Promise.all([run('pid'), run('pid')]);
  expect(second).toEqual(first);
  if (!first.ok) throw new Error(first.error);
  await eventually(() => expect(existsSync(`/proc/${first.value}`)).toBe(false));
});

test('a crash fails the open jobs, and the next one gets a new process', async () => {
  const run = errands();
  const failed = {ok: false, error: naming('exit code 3')};
  expect(await Promise.all([run('crash'), run('pid')])).toEqual([failed, failed]);
  expect(await run('pid')).toMatchObject({ok: true});
});

test('the garbage of many jobs does not pile up', async () => {
  const run = errands(60_000);
  const megabytes: number[] = [];
  for (let count = 0; count < 300; count += 1) {
    const used = await run('litter');
    if (!used.ok) throw new Error(used.error);
    megabytes.push(used.value / 1_024 / 1_024);
  }
  const settled = megabytes.slice(30);
  expect(Math.max(...settled) - Math.min(...settled)).toBeLessThan(4);
});
