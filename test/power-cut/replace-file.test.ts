/** A configuration file that is edited: the old text or the new one, whenever the power fails. */

import {mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test, vi} from 'vitest';
import {replaceFile, replaceManagedFile} from '../../src/base/host/replace-file.ts';
import {afterCut, cutsOf} from './cuts.ts';
import {endRecording, startRecording} from './recorded-files.ts';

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
      await replaceManagedFile(path, 'new', 0o600);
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

  test.each([
    ['all', ['create', 'write', 'sync', 'rename', 'sync']],
    ['content', ['create', 'write', 'sync', 'rename']],
    ['nothing', ['create', 'write', 'rename']],
  ] as const)('is synced as far as the caller asks: %s', async (sync, expected) => {
    const calls: string[] = [];
    startRecording(directory, {onCall: (call) => calls.push(call.split(' ')[0]!)});
    await replaceFile(join(directory, 'web.conf'), 'new', {sync}).finally(endRecording);
    expect(calls).toEqual(expected);
  });

  test.each(['writeFile', 'sync', 'rename'])(
    'keeps the old text and leaves no temporary file if the disk refuses %s',
    async (refused) => {
      const path = join(directory, 'web.conf');
      startRecording(directory, {refuses: (call) => call.startsWith(refused)});
      await expect(replaceFile(path, 'new').finally(endRecording)).rejects.toThrow('ENOSPC');
      expect([readdirSync(directory), readFileSync(path, 'utf8')]).toEqual([['web.conf'], 'old']);
    },
  );
});
