/**
 * `[sync#N]` with `type = zfs`: ZFS datasets that are copied to other nodes while the service runs
 * on this node. Each transfer sends the changes between two snapshots.
 */

import {resourceId} from '../../../base/common/ids.ts';
import type {KeepRule} from '../../../base/common/retention.ts';
import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import {dayMs} from '../../../config/read/spans.ts';
import type {ResourceBase} from '../../../config/resources/base.ts';
import type {commonKeys} from '../../../config/resources/common-keys.ts';
import {
  copyTimeKeys,
  keepKeys,
  readCopy,
  rulesOf,
  targetExample,
  targetKey,
  targetsOf,
  type CopyBase,
} from '../config/copy.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import {reportMissing} from '../../../config/resources/missing-key.ts';
import type {Values} from '../../../config/resources/values.ts';

export interface ZfsCopyResource extends CopyBase {
  readonly type: 'task.zfs';
  /** The source dataset on this node, and the destination dataset on the receiver. */
  readonly src: string;
  readonly dst: string;
  /** Includes all datasets below `src`. */
  readonly recursive: boolean;
  /** True to also send the snapshots that other programs have made since the last transfer. */
  readonly intermediary: boolean;
  /** The bandwidth limit for transfers to each node, KB/s. 0 means no limit. */
  readonly bandwidth: number;
  /**
   * Datasets below `src` that are not copied. Their children are not copied either. Names may
   * contain `*`.
   */
  readonly exclude: readonly string[];
  /**
   * Retention rules for the snapshots on this node, and for those on each receiver. Without a rule,
   * only the latest snapshot is kept.
   */
  readonly keepHere: readonly KeepRule[];
  readonly keepThere: readonly KeepRule[];
  /** The commands that run right before and right after each snapshot. */
  readonly before: readonly string[] | null;
  readonly after: readonly string[] | null;
}

/**
 * The default timeout for one transfer. It is long, because the first transfer may have to send
 * terabytes over a slow link.
 */
const runMsDefault = dayMs;

export const zfsCopyKeys = {
  type: {type: 'choice', choices: ['zfs'], fallback: '-'},
  src: {type: 'text', fallback: '-', scoped: true, ownOnly: true},
  dst: {type: 'text', fallback: '`src`', scoped: true, ownOnly: true},
  target: targetKey,
  recursive: {type: 'boolean', fallback: 'yes', scoped: true},
  intermediary: {type: 'boolean', fallback: 'yes', scoped: true},
  bwlimit: {type: 'integer', min: 0, max: 100_000_000, fallback: '0: none', scoped: true},
  exclude: {type: 'text', fallback: '-', scoped: true},
  ...keepKeys,
  auto_takeover: {type: 'boolean', fallback: 'no', ownOnly: true},
  presnap_trigger: {type: 'command', fallback: '-', scoped: true},
  postsnap_trigger: {type: 'command', fallback: '-', scoped: true},
  ...copyTimeKeys,
  sync_timeout: {type: 'duration', minMs: 1_000, maxMs: 14 * dayMs, fallback: '1d', scoped: true},
} as const satisfies KeyTable;

export const zfsCopyKind = defineKind<ZfsCopyResource, typeof zfsCopyKeys>({
  type: 'task.zfs',
  sections: [{section: 'sync', types: ['zfs']}],
  holdsData: true,
  keys: zfsCopyKeys,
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

type ZfsCopyValues = Values<typeof zfsCopyKeys & typeof commonKeys>;

/**
 * Dataset names that zfs(8) accepts. A name must not begin with a dash, because zfs(8) would read
 * such a name as an option.
 */
const datasetPattern = /^[a-z][\w.:-]*(?:\/[\w.:-](?:[\w.: -]*[\w.:-])?)*$/i;
const nameCharsMax = 200;

function readZfsCopy(
  values: ZfsCopyValues,
  base: ResourceBase,
  {report, nodes, drpnodes = []}: ReadOptions,
): ResourceDraft<ZfsCopyResource> | null {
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
    report('HA_CONF_BAD_VALUE', values.placeOf('dst'), message, hint);
    return null;
  }
  const resource: ZfsCopyResource = {
    ...readCopy(values, base, {
      runMs: values.get('sync_timeout') ?? runMsDefault,
      stopMs: values.get('stop_timeout'),
    }),
    type: 'task.zfs',
    src,
    dst,
    targets,
    recursive: values.get('recursive') ?? true,
    intermediary: values.get('intermediary') ?? true,
    bandwidth: values.get('bwlimit') ?? 0,
    exclude: (values.get('exclude') ?? '').split(/\s+/).filter((word) => word !== ''),
    keepHere: rulesOf('keep_src', values, report),
    keepThere: rulesOf('keep_dst', values, report),
    before: values.get('presnap_trigger'),
    after: values.get('postsnap_trigger'),
  };
  const draft = {resource, startOrder: null, stopOrder: null};
  // If the service can fail over to a replica, it needs an extra resource that promotes the replica
  // on start and demotes it on stop. This resource is left out if only the disaster site
  // (`drpnodes`) gets replicas and the main site has several nodes. Those main nodes might share
  // one pool, and a stop on one of them must not demote the data that the others use.
  //
  // `isPair` is true if there is a disaster site and exactly one main node.
  const isPair = drpnodes.length > 0 && nodes.length - drpnodes.length === 1;
  const mayRunOnCopy = targets.includes('nodes') || (targets.includes('drpnodes') && isPair);
  if (!mayRunOnCopy) return draft;
  return {...draft, implied: originOf(resource, base, values.get('auto_takeover') ?? false)};
}

function datasetOf(
  key: 'src' | 'dst',
  values: ZfsCopyValues,
  report: ReadOptions['report'],
): string | null {
  const name = values.get(key);
  if (name === null || (datasetPattern.test(name) && name.length <= nameCharsMax)) return name;
  const message = `"${key}" must be the name of a dataset, but is ${quote(name)}`;
  report(
    'HA_CONF_BAD_VALUE',
    values.placeOf(key),
    message,
    'Type "zfs list" to see the names. Example: tank/web.',
  );
  return null;
}

/** True if the two datasets do not overlap: they differ, and neither contains the other. */
function areApart(one: string, other: string): boolean {
  return !`${one}/`.startsWith(`${other}/`) && !`${other}/`.startsWith(`${one}/`);
}

export interface ZfsOriginResource extends ResourceBase {
  readonly type: 'fs.origin';
  readonly copy: ZfsCopyResource;
  /**
   * If true, the service may fail over automatically to a replica that lacks the latest changes.
   * Such a failover still needs proof that the silent nodes are powered off or were reset.
   */
  readonly autoTakeover: boolean;
}

/**
 * Creates the resource that promotes the local replica when the service starts. It takes its
 * timeouts from `base` and not from the sync resource (`copy`), whose timeouts are meant for
 * transfers rather than for a start or a stop.
 */
export function originOf(
  copy: ZfsCopyResource,
  base: ResourceBase,
  autoTakeover: boolean,
): ZfsOriginResource {
  return {
    ...base,
    type: 'fs.origin',
    rid: resourceId(`${copy.rid}src`),
    neutral: true,
    triggers: [],
    requires: [],
    stopRequires: [],
    workRequires: [],
    copy,
    autoTakeover,
  };
}
