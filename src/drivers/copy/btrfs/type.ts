/**
 * `[sync#N]` with `type = btrfs`: a btrfs subvolume whose changes are sent to other nodes as
 * snapshots, while the service runs on this node.
 */

import {quote} from '../../../config/findings/findings.ts';
import type {ResourceBase} from '../../../config/declare/base.ts';
import {
  readCopy,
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
import {reportMissing} from '../../../config/declare/missing-key.ts';
import type {Values} from '../../../config/declare/values.ts';
import {mayRunOnCopy, readSending, sendKeys, type Sending} from '../config/sending.ts';
import {key} from '../../../config/read/key.ts';
import type {Settings} from '../../../config/read/settings.ts';
import type {commonKeys} from '../../../config/section/common-keys.ts';

/**
 * A subvolume: the label of its file system, and its path from the top level of the file system.
 */
export interface Subvolume {
  readonly label: string;
  readonly path: string;
}

export interface BtrfsCopyResource
  extends CopyBase, Sending, Settings<Pick<typeof keys, 'bwlimit'>> {
  readonly type: 'task.btrfs';
  /** The source subvolume on this node, and the destination subvolume on the receiver. */
  readonly src: Subvolume;
  readonly dst: Subvolume;
}

const keys = {
  src: key.text(
    "The source, as `LABEL:SUBVOLUME`: the label of the file system, and the subvolume's path " +
      'from the top level.',
    {scoped: true, ownOnly: true, otherwise: 'required'},
  ),
  dst: key.text('The destination on the receiver, in the same format as `src`.', {
    otherwise: '`src`',
    scoped: true,
    ownOnly: true,
  }),
  target: {...targetKey, doc: 'The nodes that receive the data: `nodes`, `drpnodes` or both.'},
  recursive: key.boolean('`yes` is not supported. Write a separate section for each subvolume.', {
    default: false,
    scoped: true,
  }),
  bwlimit: bandwidthKey,
  ...sendKeys,
};

type BtrfsCopyValues = Values<typeof keys & typeof commonKeys>;

export const btrfsCopyKind: ResourceKind<BtrfsCopyResource> = defineType({
  type: 'task.btrfs',
  sections: [{section: 'sync', types: ['btrfs']}],
  holdsData: true,
  keys,
  actions: ['stop', 'sync', 'sync_nodes', 'sync_drp', 'sync_update'],
  read: readBtrfsCopy,
  needs: ({bandwidth}) => ({
    programs: ['btrfs', 'ssh', ...(bandwidth > 0 ? ['mbuffer'] : [])],
  }),
  digest: ({targets}) => [targets.join(',')],
});

function readBtrfsCopy(
  {recursive, bandwidth, autoTakeover, syncTimeoutMs}: Settings<typeof keys>,
  reading: Reading<typeof keys>,
): Fields<BtrfsCopyResource> | null {
  const {values, base, report, refuse} = reading;
  const targets = targetsOf(values, report);
  const src = subvolumeOf('src', values, report);
  const dst = values.has('dst') ? subvolumeOf('dst', values, report) : src;
  if (targets?.includes('local') === true) {
    const message = 'with type = btrfs, target can be "nodes" or "drpnodes", but not "local"';
    const hint = 'To take snapshots on this node, write type = btrfssnap.';
    return refuse('target', {message, hint});
  }
  if (recursive) {
    const message =
      'recursive = yes is not supported, because btrfs copies one subvolume at a time';
    const hint = 'Write a separate [sync#N] section for each subvolume.';
    return refuse('recursive', {message, hint});
  }
  if (targets === null || src === null || dst === null) {
    reportMissing(values, 'src', 'data:web', {report});
    reportMissing(values, 'target', targetExample, {report});
    return null;
  }
  const copy: BtrfsCopyResource = {
    ...readCopy(reading, syncTimeoutMs),
    type: 'task.btrfs',
    src,
    dst,
    targets,
    bandwidth,
    ...readSending(reading),
  };
  if (!mayRunOnCopy(copy, reading)) return copy;
  const implied = {...impliedBy(copy, base), type: 'fs.subvolume', copy, autoTakeover} as const;
  return {...copy, implied: implied satisfies SubvolumeOriginResource};
}

function subvolumeOf(
  keyName: 'src' | 'dst',
  values: BtrfsCopyValues,
  report: ReadOptions['report'],
): Subvolume | null {
  const text = values.get(keyName);
  if (text === null) return null;
  const [, label = '', path = ''] = /^([^:/\s]+):([\w.@+-]+(?:\/[\w.@+-]+)*)$/.exec(text) ?? [];
  if (path !== '' && !path.split('/').some((part) => part.startsWith('.'))) return {label, path};
  const message = `"${keyName}" must be LABEL:SUBVOLUME, but is ${quote(text)}`;
  report('HA_CONF_BAD_VALUE', values.placeOf(keyName), message, `Write ${keyName} = data:web.`);
  return null;
}

/**
 * The resource that lets a service run on a btrfs replica. It is added automatically for a
 * `[sync#N]`. Starting this resource promotes the local replica to be the original. Stopping it
 * sends the last changes to the other nodes.
 */
export interface SubvolumeOriginResource extends ResourceBase {
  readonly type: 'fs.subvolume';
  readonly copy: BtrfsCopyResource;
  /**
   * If true, the service may fail over automatically to a replica that lacks the latest changes.
   * Otherwise only an operator can start it on such a replica.
   */
  readonly autoTakeover: boolean;
}

export const subvolumeOriginKind: ResourceKind<SubvolumeOriginResource> = defineType({
  type: 'fs.subvolume',
  sections: [],
  holdsData: true,
  keys: {},
  read: () => null,
  needs: () => ({programs: ['btrfs', 'ssh']}),
  digest: ({autoTakeover}) => [autoTakeover],
});
