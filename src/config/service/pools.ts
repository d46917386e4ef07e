/**
 * The ZFS pools that the services of this node use, and the other nodes that may import each pool.
 */

import type {NodeName} from '../../base/common/ids.ts';
import type {ClusterConfig} from '../types.ts';

export interface SharedPool {
  readonly name: string;
  /**
   * The folders or devices in which ZFS searches for the pool. If the list is empty, ZFS searches
   * all disks.
   */
  readonly devices: readonly string[];
  readonly others: readonly NodeName[];
}

export function poolsOn({services}: ClusterConfig, node: NodeName): readonly SharedPool[] {
  return services
    .filter(({nodes}) => nodes.includes(node))
    .flatMap(({nodes, resources}) =>
      resources.flatMap((resource) => {
        if (resource.type !== 'disk.zpool' || resource.disabled || resource.encap) return [];
        const {name, devices} = resource;
        return [{name, devices, others: nodes.filter((one) => one !== node)}];
      }),
    );
}
