/**
 * Takes btrfs snapshots for rsync (`snap = yes`). A snapshot is stored in the top folder of its
 * subvolume. btrfs has no tags that could mark our snapshots. So we recognize them by three things:
 * the name, the read-only flag, and the parent subvolume.
 */

import {lstat} from 'node:fs/promises';
import {dirname, join, relative} from 'node:path';
import {err, ok, type Result} from '../../../base/common/result.ts';
import type {Mount} from '../../kit/mount-table.ts';
import type {PlaceJob} from '../place.ts';
import {bindCommand} from '../../../base/os/linux/snapshot-commands.ts';
import {looked, namePrefix, output, snapshotName, type Location, type Volume} from './volume.ts';

/** The inode number of the top folder of every subvolume. */
const topInode = 256;
/**
 * In a snapshot, a nested subvolume appears as an empty folder. That folder has this inode number.
 */
const stubInode = 2;

const show = (job: PlaceJob, path: string): Promise<Result<string, string>> =>
  output(job, 'status', ['btrfs', 'subvolume', 'show', path]);

function fieldOf(text: string, name: string): string | undefined {
  return new RegExp(`^\\t${name}:\\s+(\\S+)`, 'm').exec(text)?.[1];
}

export async function inSubvolume(
  job: PlaceJob,
  mount: Mount,
  folder: string,
): Promise<Result<Location, string>> {
  let top = folder;
  for (;;) {
    const facts = await looked(job, lstat(top));
    if (!facts.ok) return err(`${top} can not be read: ${facts.error}`);
    if (facts.value.ino === topInode) break;
    if (top === mount.mountPoint) {
      return err(
        `the mount at ${top} shows only a subfolder of a btrfs subvolume: mount the whole ` +
          'subvolume',
      );
    }
    top = dirname(top);
  }
  const shown = await show(job, top);
  if (!shown.ok) return shown;
  const uuid = fieldOf(shown.value, 'UUID');
  if (uuid === undefined) return err(`btrfs reports no UUID for ${top}`);
  return ok({volume: volumeOf(job, top, uuid), inside: `/${relative(top, folder)}`});
}

function volumeOf(job: PlaceJob, top: string, uuid: string): Volume {
  const snapshot = join(top, `.${snapshotName(job, uuid)}`);
  return {
    snapshot,
    create: ['btrfs', 'subvolume', 'snapshot', '-r', top, snapshot],
    remove: ['btrfs', 'subvolume', 'delete', snapshot],
    mount: (folder) => bindCommand(snapshot, folder),
    async exists(now) {
      const facts = await looked(now, lstat(snapshot));
      if (!facts.ok) {
        return facts.error === 'ENOENT' ? ok(false) : err(`${snapshot}: ${facts.error}`);
      }
      const foreign = err(
        `${snapshot} is not a read-only snapshot of ${top}, and ha needs this path for its own ` +
          `snapshot: rename or remove ${snapshot}`,
      );
      if (facts.value.ino !== topInode) return foreign;
      const shown = await show(now, snapshot);
      if (!shown.ok) return shown;
      const isChild = fieldOf(shown.value, 'Parent UUID') === uuid;
      return isChild && fieldOf(shown.value, 'Flags') === 'readonly' ? ok(true) : foreign;
    },
    async lacks(now, inside) {
      const stubs = ['-type', 'd', '-inum', String(stubInode), '!', '-name', `.${namePrefix}*`];
      const argv = ['find', join(snapshot, inside), ...stubs, '-print', '-quit'];
      const found = await output(now, 'status', argv);
      if (!found.ok) return found.error;
      if (found.value === '') return null;
      const nested = join(top, relative(snapshot, found.value.trimEnd()));
      return (
        `${nested} is a nested subvolume, and would be empty in the snapshot: in "src", list ` +
        'only folders that contain no subvolume'
      );
    },
  };
}
