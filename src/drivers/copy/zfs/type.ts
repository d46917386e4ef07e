/**
 * `[sync#N]` with `type = zfs`: ZFS datasets that are copied to other nodes while the service runs
 * on this node. Each transfer sends the changes between two snapshots.
 */

import {quote} from '../../../config/findings/findings.ts';
import type {ResourceBase} from '../../../config/declare/base.ts';
import type {commonKeys} from '../../../config/section/common-keys.ts';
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
import {plainWords} from '../../../config/read/words.ts';

export interface ZfsCopyResource
  extends CopyBase, Sending, Settings<Pick<typeof keys, 'recursive' | 'intermediary' | 'bwlimit'>> {
  readonly type: 'task.zfs';
  /** The source dataset on this node, and the destination dataset on the receiver. */
  readonly src: string;
  readonly dst: string;
  /**
   * Datasets below `src` that are not copied. Their children are not copied either. Names may
   * contain `*`.
   */
  readonly exclude: readonly string[];
}

const keys = {
  src: key.text('The dataset to replicate.', {scoped: true, ownOnly: true, otherwise: 'required'}),
  dst: key.text('The name of the dataset on the receiver.', {
    otherwise: '`src`',
    scoped: true,
    ownOnly: true,
  }),
  target: {
    ...targetKey,
    doc:
      'The nodes that receive the data: `nodes`, `drpnodes`, or `local` for another pool on ' +
      'this node.',
  },
  recursive: key.boolean('If `yes`, all descendant datasets are included.', {
    default: true,
    scoped: true,
  }),
  intermediary: key.boolean('If `yes`, snapshots that `ha` did not create are sent too.', {
    default: true,
    scoped: true,
  }),
  bwlimit: bandwidthKey,
  exclude: key.text(
    'Datasets below `src` that are not replicated. A name may contain the wildcard `*`.',
    {scoped: true},
  ),
  ...sendKeys,
};

export const zfsCopyKind: ResourceKind<ZfsCopyResource> = defineType({
  type: 'task.zfs',
  sections: [{section: 'sync', types: ['zfs']}],
  holdsData: true,
  keys,
  actions: ['stop', 'sync', 'sync_nodes', 'sync_drp', 'sync_update'],
  read: readZfsCopy,
  needs: ({targets, bandwidth}) => ({
    programs: [
      'zfs',
      ...(targets.some((one) => one !== 'local') ? ['ssh'] : []),
      ...(bandwidth > 0 ? ['mbuffer'] : []),
    ],
  }),
  digest: ({recursive, targets}) => [recursive, targets.join(',')],
});

type ZfsCopyValues = Values<typeof keys & typeof commonKeys>;

/**
 * Dataset names that zfs(8) accepts. A name must not begin with a dash, because zfs(8) would read
 * such a name as an option.
 */
const datasetPattern = /^[a-z][\w.:-]*(?:\/[\w.:-](?:[\w.: -]*[\w.:-])?)*$/i;
const nameCharsMax = 200;

function readZfsCopy(
  {recursive, intermediary, bandwidth, exclude, autoTakeover, syncTimeoutMs}: Settings<typeof keys>,
  reading: Reading<typeof keys>,
): Fields<ZfsCopyResource> | null {
  const {values, report} = reading;
  const targets = targetsOf(values, report);
  const src = datasetOf('src', values, report);
  const dst = values.has('dst') ? datasetOf('dst', values, report) : src;
  if (targets === null || src === null || dst === null) {
    reportMissing(values, 'src', 'tank/web', {report});
    reportMissing(values, 'target', targetExample, {report});
    return null;
  }
  if (targets.includes('local') && !areApart(src, dst)) {
    const message = `src and dst must not overlap, but they are ${quote(src)} and ${quote(dst)}`;
    const hint = 'With target = local, both datasets are on this node. Choose a separate dst.';
    return reading.refuse('dst', {message, hint});
  }
  const copy: ZfsCopyResource = {
    ...readCopy(reading, syncTimeoutMs),
    type: 'task.zfs',
    src,
    dst,
    targets,
    recursive,
    intermediary,
    bandwidth,
    exclude: plainWords(exclude),
    ...readSending(reading),
  };
  if (!mayRunOnCopy(copy, reading)) return copy;
  return {...copy, implied: originOf(copy, reading.base, autoTakeover)};
}

function datasetOf(
  keyName: 'src' | 'dst',
  values: ZfsCopyValues,
  report: ReadOptions['report'],
): string | null {
  const name = values.get(keyName);
  if (name === null || (datasetPattern.test(name) && name.length <= nameCharsMax)) return name;
  const message = `"${keyName}" must be the name of a dataset, but is ${quote(name)}`;
  report(
    'HA_CONF_BAD_VALUE',
    values.placeOf(keyName),
    message,
    'Run "zfs list" to see the names. Example: tank/web.',
  );
  return null;
}

/** True if the two datasets do not overlap: they differ, and neither contains the other. */
function areApart(one: string, other: string): boolean {
  return !`${one}/`.startsWith(`${other}/`) && !`${other}/`.startsWith(`${one}/`);
}

/**
 * The resource that lets a service run on a ZFS replica. It is added automatically for a `[sync#N]`
 * with `type = zfs`, if the service can fail over to a replica. Starting this resource promotes the
 * local replica to be the original. Stopping it sends the last changes to the other nodes. The
 * resource starts before all file systems and stops after them.
 */
export interface ZfsOriginResource extends ResourceBase {
  readonly type: 'fs.origin';
  readonly copy: ZfsCopyResource;
  /**
   * If true, the service may fail over automatically to a replica that lacks the latest changes.
   * Such a failover still needs proof that the silent nodes are powered off or were reset.
   */
  readonly autoTakeover: boolean;
}

export const zfsOriginKind: ResourceKind<ZfsOriginResource> = defineType({
  type: 'fs.origin',
  sections: [],
  holdsData: true,
  keys: {},
  read: () => null,
  needs: () => ({programs: ['zfs', 'ssh']}),
  digest: ({autoTakeover}) => [autoTakeover],
});

export function originOf(
  copy: ZfsCopyResource,
  base: ResourceBase,
  autoTakeover: boolean,
): ZfsOriginResource {
  return {...impliedBy(copy, base), type: 'fs.origin', copy, autoTakeover};
}
