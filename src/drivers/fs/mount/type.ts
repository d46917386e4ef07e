/** `[fs#N]`: a file system that is mounted on the node that runs the service. */

import {quote} from '../../../config/findings/findings.ts';
import {ownOnly, type KeyTable} from '../../../config/read/key-spec.ts';
import {minuteMs} from '../../../config/read/spans.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import {ownerKeys, ownerPrograms, readOwner, type Owner} from '../config/owner.ts';
import {reservedKeys, withReservation} from '../../disk/scsireserv/type.ts';
import type {Values} from '../../../config/resources/values.ts';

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

export interface FsResource extends ResourceBase {
  readonly type: 'fs';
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
  /** If a mounted file system does not answer within this time, its state is unknown. */
  readonly statMs: number;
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

export const fsKeys = {
  type: {type: 'choice', choices: [...fsTypes, 'none'], instead, fallback: '`auto`'},
  dev: {type: 'word', fallback: '-', scoped: true},
  mnt: {type: 'path', fallback: '-', scoped: true},
  mnt_opt: {type: 'word', fallback: '-', scoped: true},
  // A file system does not inherit these keys from [DEFAULT], where `user` and `group` are meant
  // for applications.
  ...ownOnly(ownerKeys),
  ...reservedKeys,
  stat_timeout: {type: 'duration', minMs: 100, maxMs: 10 * minuteMs, fallback: '5s', scoped: true},
} as const satisfies KeyTable;

type FsValues = Values<typeof fsKeys & typeof commonKeys>;

const statMsDefault = 5_000;

export const fsKind = defineKind<FsResource, typeof fsKeys>({
  type: 'fs',
  sections: [{section: 'fs', types: 'any'}],
  holdsData: true,
  keys: fsKeys,
  read: readFs,
  thing: ({device, mountPoint}) => `${device} ${mountPoint}`,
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
  // these types. For a file system on a disk see standby.ts.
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

function readFs(
  values: FsValues,
  base: ResourceBase,
  options: ReadOptions,
): ResourceDraft<FsResource> | null {
  const missing = (['dev', 'mnt'] as const).filter((key) => !values.has(key));
  for (const key of missing) {
    const message = `[${values.name}] lacks the key "${key}"`;
    const example = {dev: '/dev/vg1/lv1', mnt: '/srv/data'}[key];
    options.report('HA_CONF_MISSING_KEY', values.place, message, `Write ${key} = ${example}.`);
  }
  const [written, mnt] = [values.get('dev'), values.get('mnt')];
  const device = written === null ? null : pathOf(written);
  const type = values.has('type') ? values.get('type') : typeBy(device ?? '', values);
  const owner = readOwner(values, options);
  if (type === null || device === null || mnt === null || owner === null) return null;
  const words = (values.get('mnt_opt') ?? '').split(',').filter((word) => word !== '');
  const fsType = type === 'none' ? bindType(values, words, options) : type;
  const mountPoint = normal(mnt);
  if (fsType === null || !deviceFits(values, fsType, options)) return null;
  const resource: FsResource = {
    ...base,
    type: 'fs',
    fsType,
    device,
    mountPoint,
    options: words.filter((word) => word !== 'bind'),
    statMs: values.get('stat_timeout') ?? statMsDefault,
    ...((owner.user ?? owner.group ?? owner.mode) === null ? {} : {owner}),
  };
  // Using the mount point as the start order mounts parents first: /data before /data/logs.
  return withReservation({resource, startOrder: mountPoint, stopOrder: null}, values, options);
}

/** Derives the file system type from the device and mount options, if the key `type` is missing. */
function typeBy(device: string, values: FsValues): FsType {
  if (shareForm[0].test(device)) return 'nfs';
  return values.get('mnt_opt')?.split(',').includes('bind') === true ? 'bind' : 'auto';
}

function bindType(
  values: FsValues,
  words: readonly string[],
  {report}: ReadOptions,
): FsType | null {
  if (words.includes('bind')) return 'bind';
  const message =
    'type = none is valid only for a bind mount, but "bind" is missing from the mount options ' +
    quote(words.join(','));
  report('HA_CONF_BAD_VALUE', values.placeOf('type'), message, 'Write type = bind.');
  return null;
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

function deviceFits(values: FsValues, fsType: FsType, {report}: ReadOptions): boolean {
  const device = pathOf(values.get('dev') ?? '');
  if (fsType === 'tmpfs') return true;
  const [pattern, expected] = deviceForms[fsType] ?? [/^\//, 'an absolute path'];
  if (pattern.test(device)) return true;
  const message = `"dev" must be ${expected}, but is ${quote(device)}`;
  report('HA_CONF_BAD_VALUE', values.placeOf('dev'), message);
  return false;
}
