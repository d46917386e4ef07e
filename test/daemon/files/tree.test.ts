/** One listing of the directory tells all its users whether a file has changed. */

import {chmodSync, mkdirSync, rmSync, writeFileSync} from 'node:fs';
import {expect, test} from 'vitest';
import {TreeWatch} from '../../../src/daemon/files/tree.ts';
import {eventually} from '../../eventually.ts';
import {inFolder} from '../../limits/edge.ts';

test.each([
  ['is edited', (path: string) => writeFileSync(path, 'two')],
  ['gets another mode', (path: string) => chmodSync(path, 0o700)],
  ['goes', (path: string) => rmSync(path)],
  ['comes', (path: string) => writeFileSync(`${path}2`, '')],
])('the listing is the same one until a file %s', (_title, change) =>
  inFolder(async (folder) => {
    mkdirSync(`${folder}/web.d`);
    writeFileSync(`${folder}/web.d/run`, 'one');
    const watch = new TreeWatch(folder);
    // A file that is very new may still change unseen.
    await eventually(async () => expect(await watch.read()).toBe(await watch.read()));
    const before = watch.tree;
    change(`${folder}/web.d/run`);
    expect(await watch.read()).not.toBe(before);
  }),
);

test('a directory that can not be read is never taken for unchanged, and listeners are told', () =>
  inFolder(async (folder) => {
    const watch = new TreeWatch(`${folder}/missing`);
    const before = watch.tree;
    await new Promise((resolve) => {
      watch.listen(() => resolve(null));
      watch.next(0);
    });
    watch.close();
    expect(watch.tree).not.toBe(before);
  }));
