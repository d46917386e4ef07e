/** What the copies of ZFS and of btrfs share. Both send the changes between two snapshots. */

import {parseRetention, type KeepRule} from '../../../base/common/retention.ts';
import {quote} from '../../../config/findings/findings.ts';
import type {ReadOptions, Reading} from '../../../config/declare/kind.ts';
import {autoTakeoverKey, copyTimeKeys, type CopyBase} from './copy.ts';
import {key} from '../../../config/read/key.ts';

export const sendKeys = {
  keep_src: key.text(
    'The [snapshots to retain](disaster-recovery.md#how-long-snapshots-are-kept) on the ' +
      'sender (`keep_src`) and on the receivers (`keep_dst`).',
    {scoped: true},
  ),
  keep_dst: key.text(
    'The [snapshots to retain](disaster-recovery.md#how-long-snapshots-are-kept) on the ' +
      'sender (`keep_src`) and on the receivers (`keep_dst`).',
    {scoped: true},
  ),
  auto_takeover: autoTakeoverKey,
  presnap_trigger: key.command(
    'A command that runs before the snapshot is taken, for at most a minute. If it fails, ' +
      'nothing is sent.',
    {scoped: true},
  ),
  postsnap_trigger: key.command(
    'A command that runs after the snapshot, whether or not the earlier steps have succeeded.',
    {scoped: true},
  ),
  ...copyTimeKeys,
  // The first transfer may have to send terabytes over a slow link.
  sync_timeout: key.duration('The timeout for one transfer to one node.', {
    range: ['1s', '14d'],
    default: '1d',
    scoped: true,
  }),
};

export interface Sending {
  /** Retention rules for the snapshots on this node, and for those on each receiver. */
  readonly keepHere: readonly KeepRule[];
  readonly keepThere: readonly KeepRule[];
  /** The commands that run right before and right after each snapshot. */
  readonly before: readonly string[] | null;
  readonly after: readonly string[] | null;
}

type SendReading = Pick<Reading<typeof sendKeys>, 'values' | 'report'>;

export function readSending(reading: SendReading): Sending {
  return {
    keepHere: rulesOf('keep_src', reading),
    keepThere: rulesOf('keep_dst', reading),
    before: reading.values.get('presnap_trigger'),
    after: reading.values.get('postsnap_trigger'),
  };
}

/**
 * True if the service can fail over to a replica. It then needs an extra resource that promotes the
 * replica on start and demotes it on stop. False if only the disaster site gets replicas and the
 * main site has several nodes: these might share one disk, and a stop on one of them must not
 * demote the data that the others use.
 */
export function mayRunOnCopy({targets}: CopyBase, {nodes, drpnodes = []}: ReadOptions): boolean {
  const isPair = drpnodes.length > 0 && nodes.length - drpnodes.length === 1;
  return targets.includes('nodes') || (targets.includes('drpnodes') && isPair);
}

/**
 * Reads the retention rules for snapshots, such as `hourly=24 daily=30`. The latest snapshot is
 * always kept, whatever the rules say.
 */
function rulesOf(
  name: 'keep_src' | 'keep_dst',
  {values, report}: SendReading,
): readonly KeepRule[] {
  const text = values.get(name);
  if (text === null) return [];
  const rules = parseRetention(text);
  if (rules.ok) return rules.value;
  const message =
    `"${name}" must be a list of snapshot retention rules such as daily=30, ` +
    `but contains ${quote(rules.error)}`;
  report('HA_CONF_BAD_VALUE', values.placeOf(name), message, `Write ${name} = hourly=24 daily=30.`);
  return [];
}
