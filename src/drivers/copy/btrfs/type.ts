/**
 * `[sync#N]` with `type = btrfs`: a btrfs subvolume whose changes are sent to other nodes as
 * snapshots, while the service runs on this node.
 */

import {resourceId} from '../../../base/common/ids.ts';
import type {KeepRule} from '../../../base/common/retention.ts';
import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import {dayMs} from '../../../config/read/spans.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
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

/**
 * A subvolume: the label of its file system, and its path from the top level of the file system.
 */
export interface Subvolume {
  readonly label: string;
  readonly path: string;
}

export interface BtrfsCopyResource extends CopyBase {
  readonly type: 'task.btrfs';
  /** The source subvolume on this node, and the destination subvolume on the receiver. */
  readonly src: Subvolume;
  readonly dst: Subvolume;
  /** The bandwidth limit for transfers to each node, KB/s. 0 means no limit. */
  readonly bandwidth: number;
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

const subvolumeKey = {type: 'text', fallback: '-', scoped: true, ownOnly: true} as const;

export const btrfsCopyKeys = {
  type: {type: 'choice', choices: ['btrfs'], fallback: '-'},
  src: subvolumeKey,
  dst: {...subvolumeKey, fallback: '`src`'},
  target: targetKey,
  recursive: {type: 'boolean', fallback: 'no', scoped: true},
  bwlimit: {type: 'integer', min: 0, max: 100_000_000, fallback: '0: none', scoped: true},
  ...keepKeys,
  auto_takeover: {type: 'boolean', fallback: 'no', ownOnly: true},
  presnap_trigger: {type: 'command', fallback: '-', scoped: true},
  postsnap_trigger: {type: 'command', fallback: '-', scoped: true},
  ...copyTimeKeys,
  sync_timeout: {type: 'duration', minMs: 1_000, maxMs: 14 * dayMs, fallback: '1d', scoped: true},
} as const satisfies KeyTable;

type BtrfsCopyValues = Values<typeof btrfsCopyKeys & typeof commonKeys>;

export const btrfsCopyKind = defineKind<BtrfsCopyResource, typeof btrfsCopyKeys>({
  type: 'task.btrfs',
  sections: [{section: 'sync', types: ['btrfs']}],
  holdsData: true,
  keys: btrfsCopyKeys,
  actions: ['stop', 'sync', 'sync_nodes', 'sync_drp', 'sync_update'],
  read: readBtrfsCopy,
  needs: ({bandwidth}) => ({
    programs: ['btrfs', 'ssh', ...(bandwidth > 0 ? ['mbuffer'] : [])],
  }),
  digest: ({targets}) => [targets.join(',')],
});

function readBtrfsCopy(
  values: BtrfsCopyValues,
  base: ResourceBase,
  {report, nodes, drpnodes = []}: ReadOptions,
): ResourceDraft<BtrfsCopyResource> | null {
  const targets = targetsOf(values, report);
  const src = subvolumeOf('src', values, report);
  const dst = values.has('dst') ? subvolumeOf('dst', values, report) : src;
  if (targets?.includes('local') === true) {
    const message = 'with type = btrfs, target can be "nodes" or "drpnodes", but not "local"';
    const hint = 'To take snapshots on this node, write type = btrfssnap.';
    report('HA_CONF_BAD_VALUE', values.placeOf('target'), message, hint);
    return null;
  }
  if (values.get('recursive') === true) {
    const message =
      'recursive = yes is not supported, because btrfs copies one subvolume at a time';
    const hint = 'Write a separate [sync#N] section for each subvolume.';
    report('HA_CONF_BAD_VALUE', values.placeOf('recursive'), message, hint);
    return null;
  }
  if (targets === null || src === null || dst === null) {
    reportMissing(values, 'src', 'data:web', {report});
    reportMissing(values, 'target', targetExample, {report});
    return null;
  }
  const resource: BtrfsCopyResource = {
    ...readCopy(values, base, {
      runMs: values.get('sync_timeout') ?? dayMs,
      stopMs: values.get('stop_timeout'),
    }),
    type: 'task.btrfs',
    src,
    dst,
    targets,
    bandwidth: values.get('bwlimit') ?? 0,
    keepHere: rulesOf('keep_src', values, report),
    keepThere: rulesOf('keep_dst', values, report),
    before: values.get('presnap_trigger'),
    after: values.get('postsnap_trigger'),
  };
  const draft = {resource, startOrder: null, stopOrder: null};
  // If the service can fail over to a replica, add a resource (`implied`) that promotes the replica
  // on start and demotes it on stop. If only the disaster site gets replicas, add this resource
  // only if the main site has a single node (`isPair`). Several main nodes might share one disk,
  // and a stop on one of them must not demote the data that the others use.
  const isPair = drpnodes.length > 0 && nodes.length - drpnodes.length === 1;
  const mayRunOnCopy = targets.includes('nodes') || (targets.includes('drpnodes') && isPair);
  if (!mayRunOnCopy) return draft;
  return {...draft, implied: subvolumeOriginOf(resource, base, values.get('auto_takeover'))};
}

function subvolumeOf(
  key: 'src' | 'dst',
  values: BtrfsCopyValues,
  report: ReadOptions['report'],
): Subvolume | null {
  const text = values.get(key);
  if (text === null) return null;
  const [, label = '', path = ''] = /^([^:/\s]+):([\w.@+-]+(?:\/[\w.@+-]+)*)$/.exec(text) ?? [];
  if (path !== '' && !path.split('/').some((part) => part.startsWith('.'))) return {label, path};
  const message = `"${key}" must be LABEL:SUBVOLUME, but is ${quote(text)}`;
  report('HA_CONF_BAD_VALUE', values.placeOf(key), message, `Write ${key} = data:web.`);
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

function subvolumeOriginOf(
  copy: BtrfsCopyResource,
  base: ResourceBase,
  autoTakeover: boolean | null,
): SubvolumeOriginResource {
  return {
    ...base,
    type: 'fs.subvolume',
    rid: resourceId(`${copy.rid}src`),
    neutral: true,
    triggers: [],
    requires: [],
    stopRequires: [],
    workRequires: [],
    copy,
    autoTakeover: autoTakeover ?? false,
  };
}

export const subvolumeOriginKind = defineKind<SubvolumeOriginResource, Record<string, never>>({
  type: 'fs.subvolume',
  sections: [],
  holdsData: true,
  keys: {},
  read: () => null,
  needs: () => ({programs: ['btrfs', 'ssh']}),
  digest: ({autoTakeover}) => [autoTakeover],
});
