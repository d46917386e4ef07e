/** Rescans disks and reads their write protection through /sys. */

import {readdir, readFile, realpath, writeFile} from 'node:fs/promises';
import {basename} from 'node:path';
import type {ArrayDisks} from '../parts/array-disks.ts';

async function folderOf(device: string, root: string): Promise<string> {
  return `${root}/sys/block/${basename(await realpath(device).catch(() => device))}`;
}

const textIn = async (path: string): Promise<string> =>
  (await readFile(path, 'utf8').catch(() => '')).trim();

async function devicesIn(folder: string): Promise<readonly string[]> {
  return (await readdir(folder).catch((): string[] => [])).map((name) => `/dev/${name}`);
}

export const arrayDisks: ArrayDisks = {
  async layersOf(device, root = '') {
    for (const one of [device, ...(await devicesIn(`${await folderOf(device, root)}/holders`))]) {
      const folder = await folderOf(one, root);
      if (!(await textIn(`${folder}/dm/uuid`)).startsWith('mpath-')) continue;
      return {paths: await devicesIn(`${folder}/slaves`), map: one};
    }
    return {paths: [device], map: null};
  },
  async isProtected(device, root = '') {
    const flag = await textIn(`${await folderOf(device, root)}/ro`);
    return flag === '' ? null : flag !== '0';
  },
  async rescan(path, root = '') {
    // Only a SCSI disk has this file.
    const file = `${await folderOf(path, root)}/device/rescan`;
    await writeFile(file, '1', {flag: 'r+'}).catch(() => undefined);
  },
  unprotectCommand: (device) => ['blockdev', '--setrw', device],
  reloadCommand: (device) => ['multipath', '-v0', '-r', device],
  readyCommand: (device) => ['sg_turs', device],
};
