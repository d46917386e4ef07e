/** The files for the next start after a power cut between any two calls: whole, the last told. */

import {mkdtempSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, expect, test, vi} from 'vitest';
import {keepAccepted, readAccepted} from '../../src/daemon/files/accepted-files.ts';
import {parseKeyFile} from '../../src/base/host/key-file.ts';
import {secret} from '../daemon/harness.ts';
import {afterCut, cutsOf} from './cuts.ts';

vi.mock('node:fs/promises', async (original) => {
  const {recordedFiles} = await import('./recorded-files.ts');
  return recordedFiles(await original());
});

let directory = '';
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'ha-accepted-'));
});
afterEach(() => rmSync(directory, {recursive: true, force: true}));

const keys = parseKeyFile(secret, 'secret.key');

async function keep(promise: (count: number) => void): Promise<void> {
  for (let count = 1; count <= 3; count += 1) {
    const texts = new Map([['web.conf', `# ${count}\n`]]);
    const names = {cluster: 'blue', node: 'node1', acceptedAt: '2026-12-22T04:10:00.000Z'};
    await keepAccepted(directory, {...names, texts, lost: [], keys: keys.ok ? keys.value : []});
    promise(count);
  }
}

const countIn = async (where: string): Promise<number | string | null> => {
  const kept = await readAccepted(where);
  if (!kept.ok) return kept.error;
  return Number(kept.value?.accepted.texts.get('web.conf')?.slice(2) ?? 0);
};

test('what was accepted last is there after a power cut between any two calls', async () => {
  const cuts = await cutsOf(directory, keep);
  expect(new Set(cuts.map(({promised}) => promised))).toEqual(new Set([null, 1, 2, 3]));
  for (const cut of cuts) {
    const promised = cut.promised ?? 0;
    expect([promised, promised + 1], cut.when).toContain(await afterCut(cut, countIn));
  }
});
