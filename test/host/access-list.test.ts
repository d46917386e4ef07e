/** What we rely on of access lists: asked of the real setfacl and the real kernel. */

import {execFileSync} from 'node:child_process';
import {chmodSync} from 'node:fs';
import {afterEach, beforeEach, expect, test} from 'vitest';
import {listedWriters} from '../../src/base/os/linux/access-list.ts';
import {makeFolder, type Folder} from '../drivers/scripts.ts';

let folder: Folder;
let path: string;
beforeEach(async () => {
  folder = await makeFolder();
  path = await folder.file('file', '');
});
afterEach(() => folder.remove());

const none = {users: [], groups: []};
const grant = (...entries: readonly string[]): void => {
  execFileSync('setfacl', ['-m', entries.join(','), path]);
};

test('a file without a list, and one that is missing, has no writers in it', async () => {
  expect(await listedWriters(path)).toEqual(none);
  expect(await listedWriters(`${path}.gone`)).toEqual(none);
});

test('those who may write are found, and those who may only read are not', async () => {
  grant('u:1001:rw', 'u:1002:r', 'g:2001:rwx', 'g:2002:rx');
  expect(await listedWriters(path)).toEqual({users: [1_001], groups: [2_001]});
});

test('the mask shuts them out, and chmod go-w changes the mask', async () => {
  grant('u:1001:rw');
  chmodSync(path, 0o604);
  expect(await listedWriters(path)).toEqual(none);
  chmodSync(path, 0o664);
  expect(await listedWriters(path)).toEqual({users: [1_001], groups: []});
  execFileSync('chmod', ['go-w', path]);
  expect(await listedWriters(path)).toEqual(none);
});
