/** The folders of a volume, with their owner and mode. */

import {chmod, mkdir, rm, stat, symlink} from 'node:fs/promises';
import {afterEach, beforeEach, describe, expect, it} from 'vitest';
import {canEmulate, EmulatedHost} from '../emulated-host.ts';
import {makeFolder, type Folder} from '../scripts.ts';
import {naming} from '../../naming.ts';

describe.skipIf(!canEmulate)('the start of a volume', {timeout: 120_000}, () => {
  let folder: Folder;
  let host: EmulatedHost;

  beforeEach(async () => {
    folder = await makeFolder();
    host = new EmulatedHost(folder, 'node1', {programs: {}});
    await mkdir(`${folder.path}/volume`);
    await chmod(`${folder.path}/volume`, 0o755);
  });

  afterEach(() => rm(folder.path, {recursive: true}));

  const conf = (lines: string): string =>
    `[volume#1]\npath = ${folder.path}/volume\ndirectories = /db/log /pages\n${lines}` +
    '[app#1]\nstart = /bin/true\n';
  const ownerOf = async (path: string): Promise<string> => {
    const {uid, gid, mode} = await stat(`${folder.path}/${path}`);
    return `${uid}:${gid} ${(mode & 0o7777).toString(8)}`;
  };

  it('gives the owner and "dirperm" to each of its folders', async () => {
    const lines = 'user = 4001\ngroup = 4002\nperm = 640\ndirperm = 750\n';
    expect(await host.driven(conf(lines), 'start volume#1')).toEqual(['done']);
    for (const path of ['volume', 'volume/db/log', 'volume/pages']) {
      expect(await ownerOf(path), path).toBe('4001:4002 750');
    }
  });

  it('does not give the mode of files to a folder', async () => {
    expect(await host.driven(conf('perm = 640\n'), 'start volume#1')).toEqual(['done']);
    expect(await ownerOf('volume')).toBe('0:0 755');
  });

  it.each([
    ['pages', 'other'],
    ['db', 'other/log'],
  ])('gives nothing away that lies behind the link %s', async (link, reached) => {
    await mkdir(`${folder.path}/other/log`, {recursive: true});
    await symlink(`${folder.path}/other`, `${folder.path}/volume/${link}`);
    const before = await ownerOf(reached);
    const [start] = await host.drive(conf('user = 4001\n'), {}, 'start volume#1');
    expect(await ownerOf(reached)).toBe(before);
    expect(start).toMatchObject({
      kind: 'failed',
      detail: naming(`${folder.path}/volume/${link}`, 'symbolic link'),
    });
  });
});
