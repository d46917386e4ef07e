/** What the kernel says about devices that consist of others. No disk is read for this. */

import {readdir, readFile} from 'node:fs/promises';
import {textOf} from './file-text.ts';

/** Has a folder for each disk, partition and volume. */
export const blockFolder = '/sys/class/block';

/** A device of the device-mapper. */
export interface MappedDevice {
  /** `GROUP-VOLUME`. Dashes inside either name are doubled. */
  readonly name: string;
  /** Begins with `LVM-` if LVM made the device. */
  readonly uuid: string;
}

/** The devices, or an error message that says why they could not be read. */
export async function mappedDevices(): Promise<readonly MappedDevice[] | string> {
  try {
    const names = (await readdir('/sys/block')).filter((name) => /^dm-\d+$/.test(name));
    const devices: MappedDevice[] = [];
    for (const entry of names) {
      const [name, uuid] = await Promise.all(
        ['name', 'uuid'].map((part) => textOf(`/sys/block/${entry}/dm/${part}`)),
      );
      const isThere = typeof name === 'string' && name !== '';
      if (isThere) devices.push({name, uuid: uuid ?? ''});
    }
    return devices;
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException;
    return `the list of block devices cannot be read: ${code ?? String(error)}`;
  }
}

/** Null if the device `MAJOR:MINOR` does not belong to the device-mapper. */
export const mappedUuid = (numbers: string): Promise<string | null> =>
  textOf(`/sys/dev/block/${numbers}/dm/uuid`);

/** The kernel's report on its RAID arrays, or why it can not be read. Tests set `root`. */
export async function raidReport(root: string): Promise<{readonly text: string} | string> {
  try {
    return {text: await readFile(`${root}/proc/mdstat`, 'utf8')};
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException;
    // If the kernel does not support software RAID, there are no arrays.
    if (code === 'ENOENT') return {text: ''};
    return `/proc/mdstat cannot be read: ${code ?? String(error)}`;
  }
}
