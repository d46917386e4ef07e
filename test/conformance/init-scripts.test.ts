/**
 * What we rely on of init scripts (Linux Standard Base 3.1, "Init Script Actions"), asked of those
 * that Debian's packages bring, and of the functions with which they answer `status`.
 */

import {existsSync} from 'node:fs';
import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {createScriptDriver} from '../../src/drivers/script/driver.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {contextFor, makeFolder, scriptResource, type Folder} from '../drivers/scripts.ts';
import {naming} from '../naming.ts';

const driver = createScriptDriver({node: nodeName('node1')});

async function statusOf(script: string): Promise<string> {
  const resource = scriptResource(script, {probe: 'status'});
  const {state, detail} = await driver.probe(resource, contextFor(resource));
  return `${state}: ${detail}`;
}

/** Of packages that the tests install: zfs-fuse has 1 for an unknown word, lxc has 2. */
describe.each(['/etc/init.d/zfs-fuse', '/etc/init.d/lxc'])('%s', (script) => {
  it.skipIf(!existsSync(script))(
    'knows no status, says how it is used, and is no down',
    async () => {
      expect(await statusOf(script)).toEqual(naming(/^unknown: .*Usage: /, /support status$/));
    },
  );
});

const functions = '/lib/lsb/init-functions';

describe.skipIf(!existsSync(functions))('pidofproc of the Linux Standard Base', () => {
  let folder: Folder;
  beforeAll(async () => (folder = await makeFolder()));
  afterAll(() => folder.remove());

  it.each([
    ['0 for a program that runs', 'sleep 60 & echo $! >"$0.pid"', 'up'],
    ['1 where it is dead and its pid file is there', 'sh -c : & echo $! >"$0.pid"; wait', 'down'],
    ['3 where it does not run', 'rm -f "$0.pid"', 'down'],
  ])('ends with %s', async (title, prepare, state) => {
    const ask = `pidofproc -p "$0.pid" /nowhere/program >/dev/null; code=$?`;
    const script = await folder.script(
      'status',
      `. ${functions}\n${prepare}\n${ask}\n[ -z "$!" ] || kill $! 2>/dev/null\nexit $code`,
    );
    expect(await statusOf(script)).toMatch(new RegExp(`^${state}: .*exit code ${title[0]} `));
  });
});
