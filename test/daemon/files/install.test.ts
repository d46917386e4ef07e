/** Files of a service put in place as a whole: kept, taken back, or finished after a crash. */

import {execFileSync} from 'node:child_process';
import {
  cpSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  readlinkSync,
} from 'node:fs';
import {renameSync, rmSync, symlinkSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import type {Bundle} from '../../../src/config/edit/bundle.ts';
import {finishInstalls, installBundle} from '../../../src/daemon/files/install.ts';
import {migrateConf} from '../../../src/daemon/migration/migrate.ts';
import {readBundle} from '../../../src/config/io/service-bundle.ts';
import {canMount, smallDisk} from '../small-disk.ts';
import {naming} from '../../naming.ts';

let base: string;
let conf: string;

beforeEach(() => {
  base = mkdtempSync(join(tmpdir(), 'ha-bundle-'));
  conf = join(base, 'conf');
  mkdirSync(conf);
});
afterEach(() => rmSync(base, {recursive: true, force: true}));

type Tree = Readonly<Record<string, string>>;

/** Path -> text, `-> target`, or nothing for a folder. */
function tree(root: string): Tree {
  const found: Record<string, string> = {};
  const add = (path: string): void => {
    const whole = join(root, path);
    const stat = lstatSync(whole);
    if (stat.isSymbolicLink()) found[path] = `-> ${readlinkSync(whole)}`;
    else if (!stat.isDirectory()) found[path] = readFileSync(whole, 'utf8');
    else {
      if (path !== '') found[`${path}/`] = '';
      for (const name of readdirSync(whole).sort()) add(path === '' ? name : `${path}/${name}`);
    }
  };
  add('');
  return found;
}

function make(root: string, files: Tree): void {
  mkdirSync(root, {recursive: true});
  for (const [path, text] of Object.entries(files)) {
    if (path.endsWith('/')) mkdirSync(join(root, path), {recursive: true});
    else if (text.startsWith('-> ')) symlinkSync(text.slice(3), join(root, path));
    else writeFileSync(join(root, path), text);
  }
}

async function bundleOf(files: Tree): Promise<Bundle> {
  const source = mkdtempSync(join(base, 'source-'));
  make(source, files);
  const read = await readBundle(source, 'web');
  if (!read.ok || read.value === null) throw new Error('no bundle');
  return read.value;
}

const other: Tree = {'db.conf': 'of another service', 'web.conf.orig': 'not ours'};
const folder: Tree = {
  'web.conf': 'old text',
  'web.d/': '',
  'web.d/S10web': 'old start',
  'web.d/S20db': 'goes away',
};
const newFolder: Tree = {
  'web.conf': 'new text',
  'web.d/': '',
  'web.d/K10web': '-> S10web',
  'web.d/S10web': 'new start',
};
const cases: readonly (readonly [string, Tree, Tree])[] = [
  ['a service that is not there yet', {}, newFolder],
  ['launchers that came, changed and went', folder, newFolder],
  ['a folder that becomes a link', folder, {'web.conf': 'new text', 'web.d': '-> /svc1/init.d'}],
  ['a link that becomes a folder', {'web.env': 'old', 'web.d': '-> /svc1/init.d'}, newFolder],
  ['a folder that goes', folder, {'web.env': 'new text'}],
];

describe('files of a service', () => {
  test.each(cases)('%s: kept, and nothing else is touched', async (_name, before, after) => {
    make(conf, {...other, ...before});
    const bundle = await bundleOf(after);
    const installed = await installBundle(conf, bundle);
    await installed.keep();
    expect(tree(conf)).toEqual({...other, ...after});
    const read = await readBundle(conf, 'web');
    const withoutTimes = ({entries}: Bundle) => entries.map((one) => ({...one, changedMs: 0}));
    expect(read.ok && withoutTimes(read.value!)).toEqual(withoutTimes(bundle));
  });

  test.each(cases)('%s: taken back as it was', async (_name, before, after) => {
    make(conf, {...other, ...before});
    const installed = await installBundle(conf, await bundleOf(after));
    await installed.undo();
    expect(tree(conf)).toEqual({...other, ...before});
  });

  test.each(cases)('%s: finished after a crash at any step', async (_name, before, after) => {
    make(conf, {...other, ...before});
    const bundle = await bundleOf(after);
    await installBundle(conf, bundle);
    // All of it was staged: put any part back to where it was before it was put in place.
    const staged = bundle.entries.filter(({kind}) => kind !== 'folder').map(({path}) => path);
    const whole = join(base, 'whole');
    cpSync(conf, whole, {recursive: true, verbatimSymlinks: true});
    for (let done = 0; done <= staged.length; done += 1) {
      rmSync(conf, {recursive: true});
      cpSync(whole, conf, {recursive: true, verbatimSymlinks: true});
      for (const path of staged.slice(done)) {
        mkdirSync(join(conf, '.sync-web/new', path, '..'), {recursive: true});
        renameSync(join(conf, path), join(conf, '.sync-web/new', path));
      }
      await finishInstalls(conf);
      expect(tree(conf)).toEqual({...other, ...after});
    }
  });

  test('that are taken back bring back what is never copied, as the same files', async () => {
    const before = {...folder, 'web.d/.env': 'of this node'};
    make(conf, before);
    const {ino} = lstatSync(join(conf, 'web.conf'));
    await (await installBundle(conf, await bundleOf({'web.conf': 'new text'}))).undo();
    expect([tree(conf), lstatSync(join(conf, 'web.conf')).ino]).toEqual([before, ino]);
  });

  test('keep their times, and leave alone what is never copied', async () => {
    make(conf, {...folder, 'web.d/.env': 'of this node'});
    const {service, entries} = await bundleOf(newFolder);
    const dated = entries.map((entry) => ({...entry, changedMs: 5_000}));
    await (await installBundle(conf, {service, entries: dated})).keep();
    expect(tree(conf)).toEqual({...newFolder, 'web.d/.env': 'of this node'});
    expect(lstatSync(join(conf, 'web.conf')).mtimeMs).toBe(5_000);
  });

  test.runIf(canMount)('that can not all be put in place are taken back', async () => {
    make(conf, {...other, ...folder});
    const bundle = await bundleOf(newFolder);
    // Launchers on a file system of their own: nothing is renamed from one into another.
    execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', join(conf, 'web.d')]);
    try {
      make(conf, folder);
      await expect(installBundle(conf, bundle)).rejects.toThrow('EXDEV');
      expect(tree(conf)).toEqual({...other, ...folder});
    } finally {
      execFileSync('umount', ['-l', join(conf, 'web.d')]);
    }
  });

  test.runIf(canMount)('that a full disk does not take leave nothing behind', async () => {
    const disk = smallDisk(64);
    try {
      make(disk.path, {'web.conf': 'old text'});
      const bundle = await bundleOf({'web.conf': 'n'.repeat(100_000)});
      const open = (): number => readdirSync('/proc/self/fd').length;
      const before = open();
      await expect(installBundle(disk.path, bundle)).rejects.toThrow('ENOSPC');
      expect([tree(disk.path), open()]).toEqual([{'web.conf': 'old text'}, before]);
    } finally {
      disk.remove();
    }
  });

  test('without the note of what is meant leave nothing behind', async () => {
    make(conf, {
      ...folder,
      '.sync-web/': '',
      '.sync-web/new/': '',
      '.sync-web/new/web.conf': 'half',
    });
    await finishInstalls(conf);
    expect(tree(conf)).toEqual(folder);
  });

  test('are read without leftovers of editors, and not without end', async () => {
    make(conf, {...folder, 'web.d/.S10web.swp': 'x', 'web.d/S10web~': 'x', 'web.d/core': 'x'});
    const read = await readBundle(conf, 'web');
    const paths = read.ok ? read.value?.entries.map(({path}) => path) : null;
    expect(paths).toEqual(['web.conf', 'web.d', 'web.d/S10web', 'web.d/S20db']);
    make(conf, Object.fromEntries(Array.from({length: 300}, (_, at) => [`web.d/S${at}`, 'x'])));
    expect(await readBundle(conf, 'web')).toMatchObject({
      ok: false,
      error: {message: naming('web', '256 files')},
    });
    expect(await readBundle(conf, 'nobody')).toEqual({ok: true, value: null});
  });

  test('are refused with the limit if one is too large', async () => {
    make(conf, {...folder, 'web.d/dump': 'x'.repeat(512 * 1024 + 1)});
    expect(await readBundle(conf, 'web')).toMatchObject({
      error: {message: naming('web.d/dump', '524288 bytes')},
    });
  });
});

describe('an installation that release 0.3 has left', () => {
  const paths = (files: Tree): string[] => Object.keys(files).map((one) => one.replace(/\/$/, ''));

  /** `now` is in the directory, `waiting` in the part of the stage that is still needed. */
  async function finished(
    direction: 'forth' | 'back',
    [before, after]: readonly [Tree, Tree],
    [now, waiting]: readonly [Tree, Tree],
  ): Promise<Tree> {
    const {entries} = await bundleOf(after);
    const held = paths(before);
    const surplus = held.filter((path) => !paths(after).includes(path));
    const intent = JSON.stringify({service: 'web', direction, entries, surplus, held});
    make(conf, {...now, '.sync-web/': '', '.sync-web/intent.json': intent});
    make(join(conf, '.sync-web', direction === 'forth' ? 'new' : 'old'), waiting);
    await migrateConf(conf);
    await finishInstalls(conf);
    return tree(conf);
  }

  test.each(cases)('%s: is completed', async (_name, before, after) => {
    expect(await finished('forth', [before, after], [before, after])).toEqual(after);
  });

  test.each(cases)('%s: is taken back, if that had begun', async (_name, before, after) => {
    expect(await finished('back', [before, after], [after, before])).toEqual(before);
  });

  test('is dropped if its intent was cut short before anything was replaced', async () => {
    make(conf, {...folder, '.sync-web/': '', '.sync-web/intent.json': '{"serv'});
    await migrateConf(conf);
    await finishInstalls(conf);
    expect(tree(conf)).toEqual(folder);
  });

  test('is refused if its intent is damaged and it holds the replaced files', async () => {
    const stage = {'.sync-web/': '', '.sync-web/intent.json': '{"serv', '.sync-web/old/': ''};
    make(conf, {...folder, ...stage, '.sync-web/old/web.conf': 'the only copy'});
    const before = tree(conf);
    await expect(migrateConf(conf)).rejects.toThrow('intent.json is damaged');
    expect(tree(conf)).toEqual(before);
  });

  test('removes nothing behind a link that has replaced a folder', async () => {
    make(join(base, 'far'), {S10web: 'of somebody else'});
    const after = {'web.conf': 'new text', 'web.d': `-> ${base}/far`};
    expect(await finished('forth', [folder, after], [after, {}])).toEqual(after);
    expect(readdirSync(join(base, 'far'))).toEqual(['S10web']);
  });
});
