/** The file that later versions must open as this one wrote it, and what makes it worthless. */

import {mkdtempSync, rmSync, statSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {
  acceptedFileName,
  formatAccepted,
  keepAccepted,
  parseAccepted,
  readAccepted,
  type AcceptedFiles,
} from '../../../src/daemon/files/accepted-files.ts';
import {parseKeyFile} from '../../../src/base/host/key-file.ts';
import {secret} from '../harness.ts';

let directory = '';
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'ha-accepted-'));
});
afterEach(() => rmSync(directory, {recursive: true, force: true}));

const keys = parseKeyFile(secret, 'secret.key');
const accepted: AcceptedFiles = {
  cluster: 'blue',
  node: 'node1',
  acceptedAt: '2026-12-22T04:10:00.000Z',
  texts: new Map([
    ['web.conf', '[DEFAULT]\n# Überall\n'],
    ['web.d/', ''],
  ]),
  lost: ['web.d'],
  keys: keys.ok ? keys.value : [],
};

/** As version 1 writes it: promised to every later version. */
const versionOne = [
  '{"format":"understudy-accepted-files","version":1,"checksum":"3b69221bf16b704c"}',
  '{"cluster":"blue","node":"node1","acceptedAt":"2026-12-22T04:10:00.000Z","lost":["web.d"],' +
    '"key":"# Cluster key: the same file on every node, mode 0600. The first key signs.\\n' +
    '1 0f1e2d3c4b5a69788796a5b4c3d2e1f00112233445566778899aabbccddeeff1\\n",' +
    '"texts":{"web.conf":"[DEFAULT]\\n# Überall\\n","web.d/":""}}',
  '',
].join('\n');

describe('the files that were accepted last', () => {
  test('are read as the first version with them wrote them', () => {
    expect(parseAccepted(versionOne)).toEqual({ok: true, value: accepted});
    expect(formatAccepted(accepted)).toBe(versionOne);
  });

  test.each([
    ['torn', versionOne.slice(0, -20), 'checksum'],
    ['changed by hand', versionOne.replace('Überall', 'Nirgends'), 'checksum'],
    [
      'of a later format',
      versionOne.replace('"version":1', '"version":2'),
      'version 2 is not supported',
    ],
    ['empty', '', 'format'],
    ['something else', '[]\n', 'format'],
  ])('are refused where the file is %s', (_name, text, why) => {
    expect(parseAccepted(text)).toEqual({ok: false, error: expect.stringContaining(why)});
  });

  test('are for their owner alone, and keep their date while they are the same', async () => {
    await keepAccepted(directory, accepted);
    const path = join(directory, acceptedFileName);
    expect(statSync(path).mode & 0o777).toBe(0o600);
    await keepAccepted(directory, {...accepted, acceptedAt: '2027-01-01T00:00:00.000Z'});
    expect(await readAccepted(directory)).toMatchObject({value: {accepted}});
    const changed = {...accepted, texts: new Map(), acceptedAt: '2027-01-01T00:00:00.000Z'};
    await keepAccepted(directory, changed);
    expect(await readAccepted(directory)).toMatchObject({value: {accepted: changed}});
  });

  test('are none where no version with them was here', async () => {
    expect(await readAccepted(directory)).toEqual({ok: true, value: null});
    writeFileSync(join(directory, acceptedFileName), 'x');
    expect((await readAccepted(directory)).ok).toBe(false);
  });
});
