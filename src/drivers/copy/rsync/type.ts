/**
 * `[sync#N]` with `type = rsync`: folders that are copied to the other nodes on a schedule, while
 * the service runs on this node. When the service stops, a running transfer is ended first.
 */

import {resourceId} from '../../../base/common/ids.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import {dayMs, hourMs} from '../../../config/read/spans.ts';
import {splitWords} from '../../../config/read/words.ts';
import type {ResourceBase} from '../../../config/resources/base.ts';
import type {commonKeys} from '../../../config/resources/common-keys.ts';
import {
  copyTimeKeys,
  readCopy,
  targetExample,
  targetKey,
  targetsOf,
  type CopyBase,
} from '../config/copy.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import {reportMissing} from '../../../config/resources/missing-key.ts';
import type {Values} from '../../../config/resources/values.ts';

export interface RsyncResource extends CopyBase {
  readonly type: 'task.rsync';
  /** The absolute source paths. With a trailing slash, only the folder's contents are copied. */
  readonly src: readonly string[];
  readonly dst: string;
  /** A file system that must be mounted on the receiver. Null if this is not checked. */
  readonly dstfs: string | null;
  /** Additional options for rsync. With `resetOptions` they replace the default options. */
  readonly options: readonly string[];
  readonly resetOptions: boolean;
  /**
   * Patterns for files that are not copied. As in OpenSVC 1.x, an entry can also be a whole option
   * of rsync, such as `--include=/a`.
   */
  readonly exclude: readonly string[];
  /** The bandwidth limit for transfers, KB/s. 0 means no limit. */
  readonly bandwidth: number;
  /** True if rsync reads from snapshots of the volumes that hold the sources. */
  readonly snap: boolean;
}

const runMsDefault = hourMs;
/** The default stop timeout with `snap = yes`, ms. The stop must also remove the snapshots. */
const snapStopMsDefault = 60_000;
/** Matches the options that make rsync follow symbolic links. */
const followsLinks = /^(?:-[a-zA-Z]*[Lk]|--copy-(?:unsafe-|dir)?links$)/;

export const rsyncKeys = {
  type: {type: 'choice', choices: ['rsync'], fallback: '`rsync`'},
  src: {type: 'paths', fallback: '-', scoped: true},
  dst: {type: 'path', fallback: '-', scoped: true},
  target: targetKey,
  dstfs: {type: 'path', fallback: '-', scoped: true},
  options: {type: 'text', fallback: '-', scoped: true},
  reset_options: {type: 'boolean', fallback: 'no', scoped: true},
  exclude: {type: 'text', fallback: '-', scoped: true},
  bwlimit: {type: 'integer', min: 0, max: 100_000_000, fallback: '0: none', scoped: true},
  snap: {type: 'boolean', fallback: 'no', scoped: true},
  ...copyTimeKeys,
  sync_timeout: {type: 'duration', minMs: 1_000, maxMs: dayMs, fallback: '1h', scoped: true},
} as const satisfies KeyTable;

export const rsyncKind = defineKind<RsyncResource, typeof rsyncKeys>({
  type: 'task.rsync',
  sections: [{section: 'sync', types: ['', 'rsync']}],
  holdsData: true,
  keys: rsyncKeys,
  actions: ['stop', 'sync', 'sync_nodes', 'sync_drp', 'sync_update'],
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

type RsyncValues = Values<typeof rsyncKeys & typeof commonKeys>;

function readRsync(
  values: RsyncValues,
  base: ResourceBase,
  {report}: ReadOptions,
): ResourceDraft<RsyncResource> | null {
  const [src, dst] = [values.get('src'), values.get('dst')];
  const targets = targetsOf(values, report);
  if (src === null || dst === null || targets === null) {
    reportMissing(values, 'src', '/srv/web/', {report});
    reportMissing(values, 'dst', '/srv/web', {report});
    if (!values.has('target')) {
      const message = `[${values.name}] lacks the key "target", which selects the receiving nodes`;
      const hint =
        `Write target = ${targetExample} to overwrite dst on all other nodes. ` +
        'If nothing should be copied, remove the section.';
      report('HA_CONF_MISSING_KEY', values.place, message, hint);
    }
    return null;
  }
  const dstfs = values.get('dstfs');
  if (!isSafeEnd({dst, dstfs}, values, report)) return null;
  const snap = values.get('snap') ?? false;
  const options = plainWords(values.get('options'));
  const following = snap ? options.find((word) => followsLinks.test(word)) : undefined;
  if (following !== undefined) {
    const message = `with the option ${following}, rsync would follow symlinks out of the snapshot`;
    report(
      'HA_CONF_BAD_VALUE',
      values.placeOf('snap'),
      message,
      'Write snap = no, or remove the option.',
    );
    return null;
  }
  const resource: RsyncResource = {
    ...readCopy(values, base, {
      runMs: values.get('sync_timeout') ?? runMsDefault,
      stopMs: values.get('stop_timeout') ?? (snap ? snapStopMsDefault : null),
    }),
    type: 'task.rsync',
    src,
    dst,
    targets,
    dstfs,
    options,
    resetOptions: values.get('reset_options') ?? false,
    exclude: filtersOf(values.get('exclude')),
    bandwidth: values.get('bwlimit') ?? 0,
    snap,
  };
  const draft = {resource, startOrder: null, stopOrder: null};
  if (targets.every((one) => one === 'local')) return draft;
  return {...draft, implied: handOverOf(resource, base)};
}

/**
 * The resource that is added for folders that go to other nodes. Its stop sends the last changes,
 * and its start checks that they have arrived.
 */
export interface HandOverResource extends ResourceBase {
  readonly type: 'fs.handover';
  readonly copy: RsyncResource;
}

export const handOverKind = defineKind<HandOverResource, Record<string, never>>({
  type: 'fs.handover',
  sections: [],
  holdsData: true,
  keys: {},
  read: () => null,
  needs: () => ({}),
});

/** The timeouts are those of `base`, because those of `copy` only allow for ending a transfer. */
function handOverOf(copy: RsyncResource, base: ResourceBase): HandOverResource {
  return {
    ...base,
    type: 'fs.handover',
    rid: resourceId(`${copy.rid}src`),
    neutral: true,
    standby: false,
    triggers: [],
    requires: [],
    stopRequires: [],
    workRequires: [],
    copy,
  };
}

function plainWords(text: string | null): readonly string[] {
  return (text ?? '').split(/\s+/).filter((word) => word !== '');
}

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
      `dst = ${dst} must be at least two folders deep, unless "dstfs" is set. This limit ` +
      'protects system folders, because rsync deletes from dst any file that src does not have';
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
