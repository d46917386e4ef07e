/**
 * Finds ZFS pools that two hosts could import at the same time. ZFS prevents this only if the hosts
 * have different host ids, so an equal or missing id is a fault. The check uses the daemon's
 * HOST_ID alarms, this host's id, and the host id that is stored in each pool's label.
 */

import {poolsOn} from '../../config/service/pools.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {hostIdHere} from '../../base/host/host-id.ts';
import {lastUser} from '../../base/host/pool-label.ts';
import {run} from '../../base/host/run.ts';
import {hostIdFault} from '../../base/common/host-id.ts';
import {isSameHost, type NodeName} from '../../base/common/ids.ts';
import {system} from '../../base/os/system.ts';
import {blank, paragraph, type Line} from '../../operator/status/lines.ts';

const askMs = 10_000;

export async function poolFaults(
  config: ClusterConfig,
  node: NodeName,
  view: DaemonView | null,
): Promise<readonly string[]> {
  const pools = poolsOn(config, node);
  if (pools.length === 0) return [];
  const told = (view?.alarms ?? []).filter(({code}) => code === 'HOST_ID').map(({text}) => text);
  if (told.length > 0) return told;
  const own = await hostIdHere();
  const faults = pools.map(async (pool) => {
    const last = await lastUser(pool, (argv, deadlineMs = askMs) => run({argv, deadlineMs}));
    const others = last === null || isSameHost(node, last.name) ? [] : [last];
    const fault = hostIdFault(own, others);
    return fault === null ? [] : [`${pool.name}: ${fault}`];
  });
  return (await Promise.all(faults)).flat();
}

export function poolFaultLines(faults: readonly string[]): readonly Line[] {
  if (faults.length === 0) return [];
  const remedy = system.zfs.newHostId;
  return [
    blank,
    [{text: 'host id', tone: 'warn'}, ' ZFS could import a pool here while another node uses it'],
    ...faults.flatMap((fault) => paragraph(fault, 2)),
    ...paragraph('ZFS protects a pool only if each node has a unique host id. Create a new id.', 2),
    ...paragraph(`On a node that does not run the service, run: ${remedy}`, 2),
  ];
}
