/** `ha join` replaces nothing, not even a file that appears at the last moment. */

import {mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {expect, it, onTestFinished, vi} from 'vitest';
import {stageFiles} from '../../src/cli/first-steps/guest-files.ts';

// Somebody else writes cluster.conf just before a file gets that name.
vi.mock('node:fs/promises', async (original) => {
  const real = await original<Record<string, (from: string, to: string) => Promise<void>>>();
  const overtaken = ['rename', 'link'].map((name) => [
    name,
    (from: string, to: string) => {
      if (to.endsWith('/cluster.conf')) writeFileSync(to, 'theirs');
      return real[name]!(from, to);
    },
  ]);
  return {...real, ...(Object.fromEntries(overtaken) as object)};
});

it('a file that appears after the last check stays, and nothing is placed', async () => {
  const conf = mkdtempSync(join(tmpdir(), 'ha-join-'));
  onTestFinished(() => rmSync(conf, {recursive: true, force: true}));
  const file = {mode: 0o644, base64: 'b3Vycw=='};
  const files = ['secret.key', 'cluster.conf'].map((name) => ({...file, name}));
  const more = [
    {name: 'web.d', mode: 0o755, base64: '', type: 'folder'},
    {...file, name: 'web.d/run'},
  ] as const;
  const staged = await stageFiles(conf, files, more);
  await expect(staged.place()).rejects.toMatchObject({code: 'EEXIST'});
  expect(readdirSync(conf)).toEqual(['cluster.conf']);
  expect(readFileSync(join(conf, 'cluster.conf'), 'utf8')).toBe('theirs');
});
