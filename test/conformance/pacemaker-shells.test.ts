/** What Debian's `crm` and `pcs` print of a configuration says the same to us as its XML. */

import {copyFileSync, existsSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {afterAll, describe, expect, it} from 'vitest';
import {readPacemaker} from '../../src/tools/import/io/read-pacemaker.ts';
import type {Imported} from '../../src/tools/import/types.ts';
import {must} from '../cluster/harness/command.ts';
import {accepted, notesOf, textsOf} from '../import/kit.ts';

const shells: Readonly<Record<string, readonly string[]>> = {
  '/usr/sbin/crm': ['configure', 'show'],
  '/usr/sbin/pcs': ['-f', 'cib.xml', 'config'],
};
const sample = fileURLToPath(new URL('../import/pacemaker/depot.xml', import.meta.url));
const shellMs = 120_000;

describe('the output of', {timeout: 2 * shellMs}, () => {
  const folder = mkdtempSync(join(tmpdir(), 'ha-shells-'));
  afterAll(() => rmSync(folder, {recursive: true}));
  const cib = join(folder, 'cib.xml');
  copyFileSync(sample, cib);
  const read = async (path: string): Promise<Imported> => {
    const result = await readPacemaker({path, ownNode: 'node1', nodes: null});
    if (!result.ok) throw new Error(result.error);
    return result.value;
  };
  /** Each shell has its own order of resources and parameters. */
  const sorted = (result: Imported): unknown => {
    const files = Object.entries(textsOf(result));
    return Object.fromEntries(files.map(([name, text]) => [name, text.split('\n').sort()]));
  };
  const missing = (result: Imported): readonly string[] =>
    notesOf(result, 'missing').replaceAll(/^\S+ /gm, '').split('\n').sort();

  for (const [shell, words] of Object.entries(shells)) {
    it.skipIf(!existsSync(shell))(`${shell} is read as the XML`, async () => {
      const env = {...process.env, HOME: folder, CIB_file: cib};
      const argv = ['env', '-C', folder, shell, ...words];
      const path = join(folder, 'shown.txt');
      writeFileSync(path, await must(argv, {env, deadlineMs: shellMs}));
      const [shown, expected] = [await read(path), await read(cib)];
      expect(sorted(shown)).toEqual(sorted(expected));
      expect(missing(shown)).toEqual(missing(expected));
      expect(accepted(shown).services).toHaveLength(8);
    });
  }
});
