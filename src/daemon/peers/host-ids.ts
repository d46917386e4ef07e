/**
 * Raises an alarm if this node has no host id, or has the same host id as a node with which it
 * shares a ZFS pool.
 *
 * ZFS relies on distinct host ids to detect that another node is using a pool. Without them, ha
 * refuses to import a pool that another node used last, so a takeover would fail. The alarm warns
 * of this in advance. Running services are not affected.
 */

import {alarmOf} from '../../base/common/problem-codes.ts';
import {poolsOn} from '../../config/service/pools.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {AlarmView} from '../../state/view.ts';
import {hostIdFault, type HostId} from '../../base/common/host-id.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {system} from '../../base/os/system.ts';

export interface KnownHostIds {
  /** The host id of this node. Undefined if it was not read yet. */
  readonly own: HostId | undefined;
  readonly others: ReadonlyMap<string, HostId>;
}

export function hostIdAlarms(
  config: ClusterConfig,
  node: NodeName,
  {own, others}: KnownHostIds,
): readonly AlarmView[] {
  if (own === undefined) return [];
  const faults = poolsOn(config, node).flatMap(({name, others: nodes}) => {
    const fault = hostIdFault(
      own,
      nodes.map((other) => ({name: other, hostId: others.get(other)})),
    );
    return fault === null ? [] : [{name, fault}];
  });
  const [first] = faults;
  if (first === undefined) return [];
  const pools = [...new Set(faults.map(({name}) => name))].join(', ');
  const harm = `ZFS cannot detect whether another host is using ${pools}`;
  const remedy = system.zfs.newHostId;
  const text =
    `${first.fault}, so ${harm}. Until that is corrected, a takeover would fail: ` +
    'this node refuses to import a pool that was last used by another node';
  return [{...alarmOf('HOST_ID', text, [remedy]), ageMs: 0}];
}
