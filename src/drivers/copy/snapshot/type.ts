/**
 * `[sync#N]` with `type = zfssnap` or `btrfssnap`: local snapshots on the node that runs the
 * service. The daemon treats them as a replication whose only target is the local node.
 */

import {quote} from '../../../config/findings/findings.ts';
import {copyTimeKeys, readCopy, type CopyBase} from '../config/copy.ts';
import {
  defineType,
  type Fields,
  type Reading,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import {reportMissing} from '../../../config/declare/missing-key.ts';
import {key} from '../../../config/read/key.ts';
import type {Settings} from '../../../config/read/settings.ts';
import {plainWords} from '../../../config/read/words.ts';

export interface SnapshotResource extends CopyBase, Settings<Pick<typeof keys, 'keep'>> {
  readonly type: 'task.snapshot';
  readonly fileSystem: 'zfs' | 'btrfs';
  /** The sources of the snapshots: ZFS datasets, or btrfs subvolumes as `LABEL:SUBVOLUME`. */
  readonly sources: readonly string[];
  /** True if the datasets or subvolumes below the sources also get snapshots. */
  readonly recursive: boolean;
  /**
   * The value of the key `name`, or null. For btrfs it becomes part of the snapshot names. For ZFS
   * it is only used to recognise snapshots that OpenSVC has taken.
   */
  readonly word: string | null;
}

const keys = {
  type: {type: 'choice', choices: ['btrfssnap', 'zfssnap']} as const,
  dataset: key.text('With `type = zfssnap`, the datasets to snapshot.', {
    scoped: true,
    ownOnly: true,
  }),
  subvol: key.text(
    'With `type = btrfssnap`, the subvolumes to snapshot, as a list of `LABEL:SUBVOLUME`.',
    {scoped: true, ownOnly: true},
  ),
  keep: key.integer('The number of snapshots to keep.', {
    range: [1, 10_000],
    default: 3,
    scoped: true,
  }),
  recursive: key.boolean('If `yes`, all descendant datasets or subvolumes are included.', {
    otherwise: '`yes` for `zfssnap`, `no` for `btrfssnap`',
    scoped: true,
  }),
  name: key.name('A word to include in the names of btrfs snapshots.', {
    scoped: true,
    ownOnly: true,
  }),
  ...copyTimeKeys,
  sync_timeout: key.duration('The timeout for one run.', {
    range: ['1s', '1h'],
    default: '5m',
    scoped: true,
  }),
};

export const snapshotKind: ResourceKind<SnapshotResource> = defineType({
  type: 'task.snapshot',
  sections: [{section: 'sync', types: ['btrfssnap', 'zfssnap']}],
  holdsData: true,
  keys,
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
    keyName: 'dataset',
    pattern: /^[a-z][\w.:-]*(?:\/[\w.:-]+)*$/i,
    called: 'the name of a dataset',
    example: 'tank/web',
  },
  btrfssnap: {
    keyName: 'subvol',
    pattern: /^[^:/]+:(?!\/)(?!.*(?:^|\/)\.\.(?:\/|$)).+$/,
    called: 'LABEL:SUBVOLUME',
    example: 'data:web',
  },
} as const;

function readSnapshots(
  settings: Settings<typeof keys>,
  reading: Reading<typeof keys>,
): Fields<SnapshotResource> | null {
  const {values, report} = reading;
  const type = values.get('type');
  if (type === null) return null;
  const {keyName, pattern, called, example} = forms[type];
  const sources = plainWords(settings[keyName]);
  reportMissing(values, keyName, example, {report});
  const odd = sources.find((one) => !pattern.test(one));
  if (odd !== undefined) {
    const message = `each entry of "${keyName}" must be ${called}, but one is ${quote(odd)}`;
    report('HA_CONF_BAD_VALUE', values.placeOf(keyName), message, `Write ${keyName} = ${example}.`);
  }
  if (sources.length === 0 || odd !== undefined) return null;
  return {
    ...readCopy(reading, settings.syncTimeoutMs),
    type: 'task.snapshot',
    targets: ['local'],
    fileSystem: type === 'zfssnap' ? 'zfs' : 'btrfs',
    sources,
    keep: settings.keep,
    recursive: settings.recursive ?? type === 'zfssnap',
    word: settings.name,
  };
}
