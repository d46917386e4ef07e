/** Files with secrets are read whole, or not at all. */

import {afterEach, beforeEach, expect, test} from 'vitest';
import {readPrivateKey, readSecret} from '../../src/base/host/secret-file.ts';
import {makeFolder, type Folder} from '../drivers/scripts.ts';
import {naming} from '../naming.ts';

let folder: Folder;
beforeEach(async () => {
  folder = await makeFolder();
});
afterEach(() => folder.remove());

const secret = (text: string): Promise<string> => folder.file('secret', text, 0o600);

test('a file of the longest allowed size is read, and a longer one is refused', async () => {
  const text = 'x'.repeat(16 * 1_024);
  expect(await readPrivateKey(await secret(text))).toEqual({ok: true, text});
  const path = await secret(`${text}y`);
  const fault = `${path}: it is longer than 16384 bytes`;
  expect(await readPrivateKey(path)).toEqual({ok: false, fault});
});

test('a password is never cut, but other lines below it may be long', async () => {
  const path = await secret('x'.repeat(1_025));
  expect(await readSecret(path)).toEqual({ok: false, fault: naming(path, '1024 bytes')});
  await secret(`word\n${'# '.repeat(1_024)}`);
  expect(await readSecret(path)).toEqual({ok: true, text: 'word'});
});
