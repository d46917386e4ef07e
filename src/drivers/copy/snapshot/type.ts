/**
 * `[sync#N]` with `type = zfssnap` or `btrfssnap`: local snapshots on the node that runs the
 * service. The daemon treats them as a replication whose only target is the local node.
 */

import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import {hourMs} from '../../../config/read/spans.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {copyTimeKeys, readCopy, type CopyBase} from '../config/copy.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import {reportMissing} from '../../../config/resources/missing-key.ts';
import type {Values} from '../../../config/resources/values.ts';

export interface SnapshotResource extends CopyBase {
  readonly type: 'task.snapshot';
  readonly fileSystem: 'zfs' | 'btrfs';
  /** The sources of the snapshots: ZFS datasets, or btrfs subvolumes as `LABEL:SUBVOLUME`. */
  readonly sources: readonly string[];
  /** True if the datasets or subvolumes below the sources also get snapshots. */
  readonly recursive: boolean;
  /** The number of snapshots to keep for each source. */
  readonly keep: number;
  /**
   * The value of the key `name`, or null. For btrfs it becomes part of the snapshot names. For ZFS
   * it is only used to recognise snapshots that OpenSVC has taken.
   */
  readonly word: string | null;
}

const sourceKey = {type: 'text', fallback: '-', scoped: true, ownOnly: true} as const;

export const snapshotKeys = {
  type: {type: 'choice', choices: ['btrfssnap', 'zfssnap'], fallback: '-'},
  dataset: sourceKey,
  subvol: sourceKey,
  keep: {type: 'integer', min: 1, max: 10_000, fallback: '3', scoped: true},
  recursive: {type: 'boolean', fallback: '`yes` for `zfssnap`, else `no`', scoped: true},
  name: {type: 'name', fallback: '-', scoped: true, ownOnly: true},
  ...copyTimeKeys,
  sync_timeout: {type: 'duration', minMs: 1_000, maxMs: hourMs, fallback: '5m', scoped: true},
} as const satisfies KeyTable;

const runMsDefault = hourMs / 12;
const keepDefault = 3;

export const snapshotKind = defineKind<SnapshotResource, typeof snapshotKeys>({
  type: 'task.snapshot',
  sections: [{section: 'sync', types: ['btrfssnap', 'zfssnap']}],
  holdsData: true,
  keys: snapshotKeys,
  actions: ['stop', 'sync', 'sync_nodes', 'sync_update'],
  read: readSnapshots,
  needs: ({fileSystem}) => ({programs: [fileSystem]}),
  digest: ({sources, keep, recursive}) => [keep, recursive, ...sources],
});

/**
 * For each type: the key that names the sources, the pattern of a valid source, and the description
 * and example for error messages.
 */
const forms = {
  zfssnap: {
    key: 'dataset',
    pattern: /^[a-z][\w.:-]*(?:\/[\w.:-]+)*$/i,
    called: 'the name of a dataset',
    example: 'tank/web',
  },
  btrfssnap: {
    key: 'subvol',
    pattern: /^[^:/]+:(?!\/)(?!.*(?:^|\/)\.\.(?:\/|$)).+$/,
    called: 'LABEL:SUBVOLUME',
    example: 'data:web',
  },
} as const;

function readSnapshots(
  values: Values<typeof snapshotKeys & typeof commonKeys>,
  base: ResourceBase,
  {report}: ReadOptions,
): ResourceDraft<SnapshotResource> | null {
  const type = values.get('type');
  if (type === null) return null;
  const {key, pattern, called, example} = forms[type];
  const sources = (values.get(key) ?? '').split(/\s+/).filter((word) => word !== '');
  reportMissing(values, key, example, {report});
  const odd = sources.find((one) => !pattern.test(one));
  if (odd !== undefined) {
    const message = `each entry of "${key}" must be ${called}, but one is ${quote(odd)}`;
    report('HA_CONF_BAD_VALUE', values.placeOf(key), message, `Write ${key} = ${example}.`);
  }
  if (sources.length === 0 || odd !== undefined) return null;
  const resource: SnapshotResource = {
    ...readCopy(values, base, {
      runMs: values.get('sync_timeout') ?? runMsDefault,
      stopMs: values.get('stop_timeout'),
    }),
    type: 'task.snapshot',
    targets: ['local'],
    fileSystem: type === 'zfssnap' ? 'zfs' : 'btrfs',
    sources,
    keep: values.get('keep') ?? keepDefault,
    recursive: values.get('recursive') ?? type === 'zfssnap',
    word: values.get('name'),
  };
  return {resource, startOrder: null, stopOrder: null};
}
