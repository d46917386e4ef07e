/** When the daemon's list of healthy services stands in for its answer. */

import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {expect, onTestFinished, test} from 'vitest';
import {leftServing, writeServing} from '../../src/operator/control/io/serving-file.ts';
import type {ServingList} from '../../src/base/common/serving.ts';
import {word} from '../../src/operator/web/answers.ts';
import {checkService} from '../../src/operator/web/io/front.ts';

function list(leftMs: number, names = ['web']): ServingList {
  const untilMs = performance.now() + leftMs;
  return {services: names.map((service) => ({service, word: 'STARTED', untilMs})), closeMs: 0};
}

test.each([
  ['DOWN', 60_000, 200],
  ['STALLED', 60_000, 200],
  ['UNKNOWN', 60_000, 200],
  ['DOWN', -1, 503],
  ['STOPPING', 60_000, 503],
  ['WARN', 60_000, 503],
])('%s with an entry for %i ms gives %i', async (said, leftMs, status) => {
  const answer = await checkService('web', Promise.resolve(word(503, said)), () => list(leftMs));
  expect(answer.status).toBe(status);
});

test('a listed service does not wait for an answer that never comes', async () => {
  const answer = await checkService('web', new Promise(() => undefined), () => list(60_000));
  expect(answer).toEqual(word(200, 'STARTED'));
});

test('the file counts only if it is whole and of this boot', async () => {
  const run = mkdtempSync(join(tmpdir(), 'ha-serving-'));
  onTestFinished(() => rmSync(run, {recursive: true}));
  const names = async (bootId: string): Promise<readonly string[]> =>
    (await leftServing(run, bootId)).services.map(({service}) => service);
  await writeServing(run, 'one', list(1_000, ['db', 'mail', 'web']));
  await writeServing(run, 'one', list(1_000));
  expect([await names('one'), await names('two')]).toEqual([['web'], []]);
  const path = join(run, 'serving');
  writeFileSync(path, readFileSync(path, 'utf8').replace('web', 'dbb'));
  expect(await names('one')).toEqual([]);
});
