/** Files of a service from another node, after a power cut: all old or all new, as was meant. */

import {mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test, vi} from 'vitest';
import type {Bundle} from '../../src/config/edit/bundle.ts';
import {finishInstalls, installBundle} from '../../src/daemon/files/install.ts';
import {readBundle} from '../../src/config/io/service-bundle.ts';
import {afterCut, cutsOf} from './cuts.ts';

vi.mock('node:fs/promises', async (original) => {
  const {recordedFiles} = await import('./recorded-files.ts');
  return recordedFiles(await original());
});

let base = '';
let conf = '';
beforeEach(() => {
  base = mkdtempSync(join(tmpdir(), 'ha-install-'));
  conf = join(base, 'conf');
  mkdirSync(conf);
  write(conf, 'old', 'start');
});
afterEach(() => rmSync(base, {recursive: true, force: true}));

/** `web.conf` and two launchers, one of which only this version has. */
function write(root: string, version: string, only: string): void {
  mkdirSync(join(root, 'web.d'), {recursive: true});
  for (const path of ['web.conf', 'web.d/app', `web.d/${only}`]) {
    writeFileSync(join(root, path), `${path} ${version}`);
  }
}

async function bundleOf(version: string, only: string): Promise<Bundle> {
  const source = mkdtempSync(join(base, 'source-'));
  write(source, version, only);
  const read = await readBundle(source, 'web');
  if (!read.ok || read.value === null) throw new Error('no bundle');
  return read.value;
}

/** `old`, `new`, or what lies there instead. */
async function versionIn(where: string): Promise<string> {
  await finishInstalls(where);
  const texts = [where, join(where, 'web.d')].flatMap((folder) =>
    readdirSync(folder, {withFileTypes: true})
      .filter((one) => one.isFile())
      .map(({name}) => readFileSync(join(folder, name), 'utf8')),
  );
  const found = texts.toSorted().join(', ');
  const expected = {
    old: 'web.conf old, web.d/app old, web.d/start old',
    new: 'web.conf new, web.d/app new, web.d/stop new',
  };
  return found === expected.old ? 'old' : found === expected.new ? 'new' : found;
}

describe('an installation of files', () => {
  test('that was kept is whole after a power cut between any two calls', async () => {
    const bundle = await bundleOf('new', 'stop');
    const cuts = await cutsOf(conf, async (promise) => {
      const installed = await installBundle(conf, bundle);
      promise('new');
      await installed.keep();
    });
    const found = new Set<string>();
    for (const cut of cuts) {
      const version = await afterCut(cut, versionIn);
      found.add(version);
      expect(cut.promised === null ? ['old', 'new'] : ['new'], cut.when).toContain(version);
    }
    expect([...found].toSorted()).toEqual(['new', 'old']);
  });

  test('that was taken back goes back, whenever the power fails', async () => {
    const bundle = await bundleOf('new', 'stop');
    const cuts = await cutsOf(conf, async (promise) => {
      const installed = await installBundle(conf, bundle);
      promise('new');
      await installed.undo();
      promise('old');
    });
    let isBack = false;
    for (const cut of cuts) {
      const version = await afterCut(cut, versionIn);
      expect(['old', 'new'], cut.when).toContain(version);
      // Once the note says "back" and is durable, nothing leads forth again.
      const least = cut.when.endsWith('nothing but what was synced');
      if (cut.promised === 'new' && least && version === 'old') isBack = true;
      if (isBack || cut.promised === 'old') expect(version, cut.when).toBe('old');
    }
    expect(isBack).toBe(true);
  });
});
