/**
 * Sets the stop order for a system shutdown, so that systemd stops the ha daemon first, and only
 * then the units that belong to ha's services. By default systemd would stop them all in parallel.
 * Each unit gets a drop-in file for this. The file is removed before ha stops the unit, and does
 * not survive a reboot.
 */

import {mkdir, rm, rmdir, writeFile} from 'node:fs/promises';
import {faultOf} from '../../../base/host/boot-folder.ts';

const folderOf = (unit: string): string => `/run/systemd/system/${unit}.d`;
const fileOf = (unit: string): string => `${folderOf(unit)}/50-understudy.conf`;

/**
 * Writes the drop-in file that makes systemd stop the daemon (`ownUnit`) before `unit`. The file
 * takes effect at the next `systemctl daemon-reload`. Returns an error message if the write failed,
 * else null.
 */
export async function holdUnit(unit: string, ownUnit: string): Promise<string | null> {
  try {
    await mkdir(folderOf(unit), {recursive: true, mode: 0o755});
    await writeFile(fileOf(unit), `[Unit]\nBefore=${ownUnit}\n`, {mode: 0o644});
    return null;
  } catch (error) {
    return faultOf(fileOf(unit), error);
  }
}

export async function letGoOfUnit(unit: string): Promise<void> {
  await rm(fileOf(unit), {force: true});
  // The folder stays if it contains files of other programs.
  await rmdir(folderOf(unit)).catch(() => undefined);
}
