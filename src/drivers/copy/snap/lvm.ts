/** Snapshots of thick and thin logical volumes, for rsync with `snap = yes`. */

import {rowsOf} from '../../disk/volume-group.ts';
import type {Mount} from '../../kit/mount-table.ts';
import type {PlaceJob} from '../place.ts';
import {output, snapshotName, type Volume} from './volume.ts';

/**
 * The supported file systems, with the options for mounting their snapshots. XFS needs `nouuid`,
 * because the snapshot has the same UUID as the mounted original.
 */
export const mountOptions: ReadonlyMap<string, string> = new Map([
  ['ext2', 'ro'],
  ['ext3', 'ro'],
  ['ext4', 'ro'],
  ['xfs', 'ro,nouuid'],
]);

/** The size of a thick snapshot, as a percentage of the original volume. */
const roomPercent = 20;

interface Row {
  readonly group: string;
  readonly name: string;
  /** The letters of `lv_attr`, see lvs(8). The first is the type, the fifth is the state. */
  readonly letters: string;
  readonly tags: readonly string[];
  readonly origin: string;
}

async function select(job: PlaceJob, which: string): Promise<Row | null | string> {
  const fields = 'vg_name,lv_name,lv_attr,lv_tags,origin';
  const argv = ['lvs', '--reportformat', 'json', '-o', fields, '--select', which];
  const printed = await output(job, 'status', argv);
  if (typeof printed === 'string') return printed;
  const [row, second] = rowsOf(printed.stdout, 'lv');
  if (row === undefined) return null;
  if (second !== undefined) return `more than one logical volume matches ${which}`;
  const text = (key: string): string => (typeof row[key] === 'string' ? row[key] : '');
  return {
    group: text('vg_name'),
    name: text('lv_name'),
    letters: text('lv_attr'),
    tags: text('lv_tags').split(','),
    origin: text('origin'),
  };
}

/** Returns the logical volume behind a mount. Its file system must be listed in `mountOptions`. */
export async function logicalVolume(job: PlaceJob, mount: Mount): Promise<Volume | string> {
  const [major, minor] = mount.numbers.split(':');
  const found = await select(job, `lv_kernel_major=${major} && lv_kernel_minor=${minor}`);
  if (typeof found === 'string') return found;
  if (found === null) return `lvs does not list ${mount.source}`;
  return volumeOf(job, found, mount.fsType);
}

function volumeOf(job: PlaceJob, origin: Row, fsType: string): Volume {
  const {host, context, resource} = job;
  const path = `${origin.group}/${origin.name}`;
  const name = snapshotName(job, path);
  const snapshot = `${origin.group}/${name}`;
  const tag = `ha_snap:${context.service.name}:${resource.rid}`.replaceAll(/[^\w+.:#-]/g, '_');
  // If the origin volume has this node's name as a tag, give the snapshot that tag too. Such a tag
  // suggests that LVM on this node activates only volumes that have it, so an untagged snapshot
  // could not be activated.
  const tags = [tag, ...(origin.tags.includes(host.node) ? [host.node] : [])];
  // The snapshot of a thin volume (type `V`) gets LVM's "activation skip" flag, so that activating
  // the volume group later leaves it inactive. `--ignoreactivationskip` still activates it this one
  // time. The snapshot of a thick volume needs a size instead.
  const kind = origin.letters.startsWith('V')
    ? ['--setactivationskip', 'y', '--ignoreactivationskip']
    : ['--extents', `${roomPercent}%ORIGIN`];
  const tagging = tags.flatMap((one) => ['--addtag', one]);
  const read = (now: PlaceJob) => select(now, `vg_name="${origin.group}" && lv_name="${name}"`);
  const options = mountOptions.get(fsType) ?? 'ro';
  return {
    snapshot,
    create: ['lvcreate', '--snapshot', '--name', name, ...tagging, ...kind, path],
    remove: ['lvremove', '--yes', snapshot],
    mount: (folder) => ['mount', '-t', fsType, '-o', options, `/dev/${snapshot}`, folder],
    async exists(now) {
      const row = await read(now);
      if (typeof row === 'string') return row;
      if (row === null) return false;
      return row.tags.includes(tag) && row.origin === origin.name
        ? true
        : `ha needs the name ${snapshot} for its snapshot, but a volume with that name exists. ` +
            `Either that volume is not a snapshot of ${path}, or it lacks the tag ${tag}. ` +
            `Rename or remove ${snapshot}`;
    },
    async damage(now) {
      const row = await read(now);
      if (typeof row === 'string')
        return `the state of the snapshot ${snapshot} is unknown: ${row}`;
      if (row === null) return `the snapshot ${snapshot} has disappeared`;
      const {letters} = row;
      if (letters[4] === 'a' && letters[8] !== 'F') return null;
      return /[IS]/.test(letters[4] ?? '')
        ? `the snapshot ${snapshot} overflowed, because too much data on ${path} changed ` +
            'during the transfer. Sync at a quieter time, or set ' +
            'snapshot_autoextend_threshold in lvm.conf'
        : `the snapshot ${snapshot} is not usable: lvs shows the attributes ${letters}`;
    },
  };
}
