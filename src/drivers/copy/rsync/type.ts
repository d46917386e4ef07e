/**
 * `[sync#N]` with `type = rsync`: folders that are copied to the other nodes on a schedule, while
 * the service runs on this node. When the service stops, a running transfer is ended first.
 */

import {splitWords, plainWords} from '../../../config/read/words.ts';
import type {ResourceBase} from '../../../config/declare/base.ts';
import type {commonKeys} from '../../../config/section/common-keys.ts';
import {
  autoTakeoverKey,
  copyTimeKeys,
  readCopy,
  scheduleOf,
  targetExample,
  targetKey,
  targetsOf,
  bandwidthKey,
  impliedBy,
  type CopyBase,
} from '../config/copy.ts';
import {
  defineType,
  type ReadOptions,
  type Fields,
  type Reading,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import type {Values} from '../../../config/declare/values.ts';
import {key} from '../../../config/read/key.ts';
import type {Settings} from '../../../config/read/settings.ts';
import {landsInPlace} from '../../../base/common/copy-receivers.ts';

type PlainKeys = Pick<typeof keys, 'src' | 'dst' | 'dstfs' | 'reset_options' | 'bwlimit' | 'snap'>;

export interface RsyncResource extends CopyBase, Settings<PlainKeys> {
  readonly type: 'task.rsync';
  /** Additional options for rsync. With `resetOptions` they replace the default options. */
  readonly options: readonly string[];
  /**
   * Patterns for files that are not copied. As in OpenSVC 1.x, an entry can also be a whole option
   * of rsync, such as `--include=/a`.
   */
  readonly exclude: readonly string[];
}

/** The default stop timeout with `snap = yes`, ms. The stop must also remove the snapshots. */
const snapStopMsDefault = 60_000;
/**
 * The default schedule of a replica on which the service can start. A backup keeps the nightly
 * default, because it would be useless if every deletion reached it within a minute.
 */
const everyMinute = scheduleOf('@1');
/** Matches the options that make rsync follow symbolic links. */
const followsLinks = /^(?:-[a-zA-Z]*[Lk]|--copy-(?:unsafe-|dir)?links$)/;

const keys = {
  src: key.paths(
    'The paths to replicate. A trailing slash means the contents of the directory. Other file ' +
      'systems that are mounted below a path are skipped.',
    {scoped: true, required: '/srv/web/'},
  ),
  dst: key.path(
    'The destination directory. Files that do not exist in `src` are deleted from it, ' +
      '[provided that they came from the source](#files-that-did-not-come-from-the-source).',
    {scoped: true, required: '/srv/web'},
  ),
  target: targetKey,
  dstfs: key.path('A file system that must be mounted and writable on the receiver.', {
    scoped: true,
  }),
  options: key.text(
    'Additional rsync options. They follow the default options, `-HAXpogDtrlx --stats ' +
      '--delete --force`.',
    {scoped: true},
  ),
  reset_options: key.boolean('If `yes`, `options` replaces the default options.', {
    default: false,
    scoped: true,
  }),
  exclude: key.text('rsync patterns for files that are neither copied nor deleted.', {
    scoped: true,
  }),
  bwlimit: bandwidthKey,
  snap: key.boolean(
    'If `yes`, the files are read [from an LVM or btrfs snapshot](#copy-from-a-snapshot).',
    {default: false, scoped: true},
  ),
  auto_takeover: autoTakeoverKey,
  ...copyTimeKeys,
  sync_schedule: {
    ...copyTimeKeys.sync_schedule,
    otherwise: `@1, or ${copyTimeKeys.sync_schedule.otherwise} for a backup`,
  },
  sync_timeout: key.duration('The timeout for one transfer to one node.', {
    range: ['1s', '1d'],
    default: '1h',
    scoped: true,
  }),
};

export const rsyncKind: ResourceKind<RsyncResource> = defineType({
  type: 'task.rsync',
  sections: [{section: 'sync', types: ['', 'rsync']}],
  holdsData: true,
  keys,
  actions: ['stop', 'sync', 'sync_nodes', 'sync_drp', 'sync_update'],
  check: hasTargets,
  read: readRsync,
  needs: ({targets, snap}) => ({
    programs: [
      'rsync',
      'find',
      ...(targets.some((one) => one !== 'local') ? ['ssh'] : []),
      ...(snap ? ['unshare', 'findmnt'] : []),
    ],
  }),
  digest: ({dst, dstfs, targets}) => [dst, dstfs ?? '', targets.join(',')],
});

type RsyncValues = Values<typeof keys & typeof commonKeys>;

function hasTargets({values, report}: Reading<typeof keys>): boolean {
  if (values.has('target')) return targetsOf(values, report) !== null;
  const message = `[${values.name}] lacks the key "target", which selects the receiving nodes`;
  const hint =
    `Write target = ${targetExample} to overwrite dst on all other nodes. ` +
    'If nothing should be copied, remove the section.';
  report('HA_CONF_MISSING_KEY', values.place, message, hint);
  return false;
}

function readRsync(
  settings: Settings<typeof keys>,
  reading: Reading<typeof keys>,
): Fields<RsyncResource> | null {
  const {src, dst, dstfs, resetOptions, bandwidth, snap, autoTakeover} = settings;
  const {values, base, report} = reading;
  const targets = targetsOf(values, report);
  if (targets === null || !isSafeEnd(settings, values, report)) return null;
  const options = plainWords(settings.options);
  const following = snap ? options.find((word) => followsLinks.test(word)) : undefined;
  if (following !== undefined) {
    const message = `with the option ${following}, rsync would follow symlinks out of the snapshot`;
    return reading.refuse('snap', {message, hint: 'Write snap = no, or remove the option.'});
  }
  const isLocal = targets.every((one) => one === 'local');
  const isScheduled = values.has('schedule') || values.has('sync_schedule');
  const copy: RsyncResource = {
    ...readCopy(reading, settings.syncTimeoutMs, snap ? snapStopMsDefault : undefined),
    ...(!isScheduled && !isLocal && landsInPlace(settings) && {schedule: everyMinute}),
    type: 'task.rsync',
    src,
    dst,
    targets,
    dstfs,
    options,
    resetOptions,
    exclude: filtersOf(settings.exclude),
    bandwidth,
    snap,
  };
  if (isLocal) return copy;
  const own = {type: 'fs.handover', standby: false, copy, autoTakeover} as const;
  const implied: HandOverResource = {...impliedBy(copy, base), ...own};
  return {...copy, implied};
}

/**
 * The resource that is added for folders that go to other nodes. Its stop sends the last changes,
 * and its start checks that they have arrived.
 */
export interface HandOverResource extends ResourceBase {
  readonly type: 'fs.handover';
  readonly copy: RsyncResource;
  /** If true, the service may fail over automatically to a replica that lacks the last changes. */
  readonly autoTakeover: boolean;
}

export const handOverKind: ResourceKind<HandOverResource> = defineType({
  type: 'fs.handover',
  sections: [],
  holdsData: true,
  keys: {},
  read: () => null,
});

/**
 * Splits the value of `exclude` into words for rsync. An option and its value become one word:
 * `--exclude cache` becomes `--exclude=cache`. Quotes are removed, as a shell would do.
 */
function filtersOf(text: string | null): readonly string[] {
  if (text?.includes('--') !== true) return plainWords(text);
  const joined = text.replaceAll(
    /(^|\s)(--(?:exclude|include|filter)(?:-from)?)\s+(?!--)/g,
    '$1$2=',
  );
  const words = splitWords(joined);
  return words.ok ? words.value : plainWords(joined);
}

/**
 * Guards against a dangerous `dst`: rsync deletes every file in the destination that is not in the
 * source. If `dstfs` is set, `dst` must be inside that file system. Otherwise `dst` must have at
 * least two path components, as /srv/web has.
 */
function isSafeEnd(
  {dst, dstfs}: {readonly dst: string; readonly dstfs: string | null},
  values: RsyncValues,
  report: ReadOptions['report'],
): boolean {
  const place = values.placeOf('dst');
  const end = dst.replace(/\/+$/, '');
  if (end.split('/').length < 3 && dstfs === null) {
    const message =
      `dst = ${dst} must be at least two directories deep, unless "dstfs" is set. This ` +
      'limit protects system directories, because rsync deletes from dst any file that src ' +
      'does not have';
    report('HA_CONF_BAD_VALUE', place, message, 'Write dst = /srv/web.');
    return false;
  }
  if (dstfs === null) return true;
  const root = dstfs.replace(/\/+$/, '');
  if (root !== '' && (end === root || end.startsWith(`${root}/`))) return true;
  const message = `dst = ${dst} must be a path below dstfs = ${dstfs}`;
  report('HA_CONF_BAD_VALUE', place, message, `Write dst = ${root}/web.`);
  return false;
}
