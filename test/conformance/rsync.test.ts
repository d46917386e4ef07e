/** What we rely on of rsync, asked of Debian's own (3.2) through the driver of `[sync#N]`. */

import {existsSync} from 'node:fs';
import {mkdir, readdir, rm, truncate, writeFile} from 'node:fs/promises';
import {afterAll, beforeEach, describe, expect, it} from 'vitest';
import {createRsyncDriver} from '../../src/drivers/copy/rsync/driver.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {accept, twoLinks} from '../config/support.ts';
import {contextFor, makeFolder, until, type Folder} from '../drivers/scripts.ts';
import {naming} from '../naming.ts';
import {acceptsWeakClass} from '../accepted-risk.ts';

const driver = createRsyncDriver({node: nodeName('node1')});

describe.skipIf(!existsSync('/usr/bin/rsync'))('rsync', {timeout: 60_000}, () => {
  const folders: Folder[] = [];
  let path = '';
  beforeEach(async () => {
    const folder = await makeFolder();
    folders.push(folder);
    ({path} = folder);
    for (const name of ['src', 'dst']) await mkdir(`${path}/${name}`);
    await writeFile(`${path}/dst/old`, 'old');
  });
  afterAll(async () => {
    await Promise.all(folders.map((folder) => folder.remove()));
  });

  const copy = async (src: string, more = '') => {
    const lines = `type = rsync\nsrc = ${path}/${src}\ndst = ${path}/dst\ntarget = local\n${more}`;
    const text = `[DEFAULT]\nnodes = node1 node2\nclass = none\n[sync#1]\n${lines}${acceptsWeakClass}`;
    const [service] = accept({'cluster.conf': twoLinks, 'web.conf': text}).services;
    const resource = service!.resources.find((one) => one.type === 'task.rsync')!;
    return driver.copy(resource, null, contextFor(resource, {deadlineMs: 30_000}));
  };

  it('ends with 23 where a source is missing, deletes nothing, and names it first', async () => {
    const outcome = await copy('none/');
    expect(outcome).toMatchObject({kind: 'failed'});
    expect(outcome.detail).toMatch(/^rsync: exit code 23 .*change_dir "\S+\/none" failed: No such/);
    expect(await readdir(`${path}/dst`)).toEqual(['old']);
  });

  it('ends with 24 where a file went meanwhile, and has copied and deleted the rest', async () => {
    await writeFile(`${path}/src/big`, '');
    await truncate(`${path}/src/big`, 4_000_000);
    await writeFile(`${path}/src/small`, '');
    const copied = copy('src/', 'options = --whole-file\nbwlimit = 1000\n');
    // The list is complete once the first file is under way.
    await until('the copy is under way', async () =>
      (await readdir(`${path}/dst`)).some((name) => name.startsWith('.big')),
    );
    await rm(`${path}/src/small`);
    expect(await copied).toMatchObject({
      kind: 'done',
      detail: naming('exit code 24', 'files vanished'),
    });
    expect(await readdir(`${path}/dst`)).toEqual(['big']);
  });
});
