/** `[fs#N]`: a file system that is mounted on the node that runs the service. */

import {quote} from '../../../config/findings/findings.ts';
import {ownOnly} from '../../../config/read/key-spec.ts';
import {
  defineType,
  mustBe,
  type Fields,
  type Reading,
  type Resource,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import {ownerKeys, ownerPrograms, isMode, type Owner} from '../../../config/declare/owner.ts';
import {reservedKeys, reservable} from '../../disk/scsireserv/type.ts';
import {key} from '../../../config/read/key.ts';
import type {Settings} from '../../../config/read/settings.ts';

/**
 * The supported file system types. OpenSVC's `type = none` with the mount option `bind` is read as
 * `bind`. `auto` lets mount(8) detect the type, as OpenSVC 1.x does for a section without a type.
 */
const fsTypes = [
  'ext2',
  'ext3',
  'ext4',
  'xfs',
  'btrfs',
  'ufs',
  'zfs',
  'nfs',
  'nfs4',
  'tmpfs',
  'bind',
  'auto',
] as const;
export type FsType = (typeof fsTypes)[number];

export interface FsResource extends Resource<'fs', Pick<typeof keys, 'stat_timeout'>> {
  readonly fsType: FsType;
  /**
   * What is mounted. This is usually a device or an image file. It is `POOL/NAME` for zfs,
   * `HOST:/PATH` for nfs, a directory for bind, and any word for tmpfs.
   */
  readonly device: string;
  /** The absolute path of the mount point, without a trailing slash. */
  readonly mountPoint: string;
  /** The options for `mount -o`, in the configured order. `bind` is left out. */
  readonly options: readonly string[];
  /**
   * The owner and mode to set on the folder after it is mounted. Absent to leave them unchanged.
   */
  readonly owner?: Owner;
}

const instead = {
  vxfs:
    'ha does not mount vxfs, and does not run on HP-UX. On Linux, copy the data to ext4 and ' +
    'write type = ext4. Or keep vxfs, and mount it with the commands of an [app#N].',
};

const keys = {
  type: key.choice(
    'The file system type. With `auto`, `mount` detects the type. `none` together with ' +
      '`mnt_opt = bind` is the same as `bind`.',
    {choices: [...fsTypes, 'none'], instead, otherwise: '`auto`'},
  ),
  dev: key.word(
    'What to mount: a block device, an image file, `LABEL=`, `UUID=`, `PARTLABEL=` or ' +
      '`PARTUUID=`. Use `HOST:/PATH` for nfs, a directory for bind, and any word for tmpfs. ' +
      'Avoid device names that can change, such as `/dev/sdb`.',
    {required: '/dev/vg1/lv1', scoped: true},
  ),
  mnt: key.path('The mount point. A start creates it if it does not exist.', {
    required: '/srv/data',
    scoped: true,
  }),
  mnt_opt: key.word('Mount options, separated by commas.', {scoped: true}),
  // A file system does not inherit these keys from [DEFAULT], where `user` and `group` are meant
  // for applications.
  ...ownOnly(ownerKeys),
  ...reservedKeys,
  stat_timeout: key.duration(
    "If the file system or its disk does not respond within this time, the resource's state " +
      'is unknown.',
    {range: ['100ms', '10m'], default: '5s', scoped: true, field: 'statMs'},
  ),
};

export const fsKind: ResourceKind<FsResource> = defineType({
  type: 'fs',
  sections: [{section: 'fs', types: 'any'}],
  holdsData: true,
  keys,
  read,
  addition: reservable,
  check: ({values, refuse}) => isMode('perm', values.get('perm'), refuse),
  needs: ({fsType, owner, isCompared}, {facts: {platform = 'linux'}}) => ({
    programs: [
      ...programsOf(fsType, platform),
      ...(isCompared === true ? ['blkid'] : []),
      ...(owner === undefined ? [] : ownerPrograms(owner)),
    ],
  }),
  // Refuse btrfs and ZFS inside a container. The driver finds a mount in the mount table, and the
  // table of a container does not reliably identify these two types.
  faultInside: ({fsType}) =>
    ['btrfs', 'zfs'].includes(fsType)
      ? 'btrfs and ZFS must be mounted on the host. To use the mount in the container, add a ' +
        'second [fs#N] with type = bind, or use lxc.mount.entry'
      : null,
  // A standby resource stays up on nodes that do not run the service. That is always safe for
  // these types. For a file system on a disk see resources/own-disks.ts.
  inClone: ({fsType}) => /^(?:tmpfs|bind|nfs4?|cifs|ceph|glusterfs|gfs2|ocfs2)$/.test(fsType),
  mayStandBy: ({fsType}) => ['tmpfs', 'bind', 'nfs', 'nfs4'].includes(fsType),
  digest: ({fsType, device, mountPoint}) => [fsType, device, mountPoint],
});

function programsOf(fsType: FsType, platform: string): readonly string[] {
  if (platform !== 'linux' && fsType.startsWith('nfs')) return ['mount', 'umount'];
  const own: Partial<Readonly<Record<FsType, readonly string[]>>> = {
    ext2: ['e2fsck'],
    ext3: ['e2fsck'],
    ext4: ['e2fsck'],
    btrfs: ['btrfs'],
    ufs: ['fsck'],
    auto: ['fsck'],
    zfs: ['zfs'],
    nfs: ['mount.nfs'],
    nfs4: ['mount.nfs4'],
  };
  return ['mount', 'umount', ...(own[fsType] ?? [])];
}

function read(
  {dev, mnt, mntOpt, statMs, user, group, mode}: Settings<typeof keys>,
  reading: Reading<typeof keys>,
): Fields<FsResource> | null {
  const [device, mountPoint] = [pathOf(dev), normal(mnt)];
  const words = (mntOpt ?? '').split(',').filter((word) => word !== '');
  const fsType = typeOf(device, words, reading);
  if (fsType === null) return null;
  const [pattern, expected] = deviceForms[fsType] ?? [/^\//, 'an absolute path'];
  if (fsType !== 'tmpfs' && !pattern.test(device)) {
    return reading.refuse('dev', mustBe('dev', expected, device));
  }
  const options = words.filter((word) => word !== 'bind');
  const owner = (user ?? group ?? mode) === null ? {} : {owner: {user, group, mode}};
  // Using the mount point as the start order mounts parents first: /data before /data/logs.
  return {fsType, device, mountPoint, options, statMs, ...owner, startOrder: mountPoint};
}

/** If the key `type` is missing, the device and the mount options tell it. */
function typeOf(
  device: string,
  words: readonly string[],
  {values, refuse}: Reading<typeof keys>,
): FsType | null {
  if (!values.has('type')) {
    if (shareForm[0].test(device)) return 'nfs';
    return words.includes('bind') ? 'bind' : 'auto';
  }
  const type = values.get('type');
  if (type !== 'none') return type;
  if (words.includes('bind')) return 'bind';
  const message =
    'type = none is valid only for a bind mount, but "bind" is missing from the mount options ' +
    quote(words.join(','));
  return refuse('type', {message, hint: 'Write type = bind.'});
}

/** Converts fstab notation such as `LABEL=data` to udev's symlink, `/dev/disk/by-label/data`. */
function pathOf(device: string): string {
  const [, kind = '', name = ''] = /^(LABEL|UUID|PARTLABEL|PARTUUID)=(.+)$/.exec(device) ?? [];
  if (kind === '') return device;
  return `/dev/disk/by-${kind.toLowerCase()}/${name.replaceAll('/', String.raw`\x2f`)}`;
}

/** Removes double and trailing slashes, because the mount table does not contain them. */
function normal(path: string): string {
  return `/${path
    .split('/')
    .filter((part) => part !== '')
    .join('/')}`;
}

const shareForm = [/^[^\s:]+:\/|^\[[0-9a-fA-F:.]+\]:\//, 'HOST:/PATH'] as const;
/**
 * The valid form of `dev` for file system types where it is not a path. Each entry has a pattern,
 * and the text that describes the pattern in error messages.
 */
const deviceForms: Partial<Readonly<Record<FsType, readonly [pattern: RegExp, called: string]>>> = {
  nfs: shareForm,
  nfs4: shareForm,
  zfs: [/^[A-Za-z][\w.:-]*(?:\/[\w.:-]+)*$/, 'POOL/NAME'],
};
