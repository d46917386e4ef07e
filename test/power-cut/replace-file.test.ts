/** A configuration file that is edited: the old text or the new one, whenever the power fails. */

import {mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test, vi} from 'vitest';
import {replaceFile} from '../../src/base/host/replace-file.ts';
import {afterCut, cutsOf} from './cuts.ts';

vi.mock('node:fs/promises', async (original) => {
  const {recordedFiles} = await import('./recorded-files.ts');
  return recordedFiles(await original());
});

let directory = '';
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'ha-replace-'));
  writeFileSync(join(directory, 'web.conf'), 'old');
});
afterEach(() => rmSync(directory, {recursive: true, force: true}));

describe('a file that is replaced', () => {
  test('has the old text or the new one after a power cut, the new one once told', async () => {
    const path = join(directory, 'web.conf');
    const cuts = await cutsOf(directory, async (promise) => {
      await replaceFile(path, 'new', 0o600);
      promise('new');
    });
    const textIn = async (where: string): Promise<string> =>
      readFileSync(join(where, 'web.conf'), 'utf8');
    const found = new Set<string>();
    for (const cut of cuts) {
      const text = await afterCut(cut, textIn);
      found.add(text);
      expect(cut.promised === null ? ['old', 'new'] : ['new'], cut.when).toContain(text);
    }
    expect([...found].toSorted()).toEqual(['new', 'old']);
    expect(readdirSync(directory)).toEqual(['web.conf']);
  });
});
