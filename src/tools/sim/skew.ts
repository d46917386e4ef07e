/**
 * A node whose configuration differs from that of the others, as after an edit on only one node.
 */

import type {ClusterConfig} from '../../config/types.ts';

/**
 * The ways in which a node's configuration can differ from that of the other nodes:
 * - `digest`: only the checksum of the configuration differs.
 * - `class`: all services have the class `none`.
 * - `times`, `long-times`: the dead times and the waits for disk leases are shorter or longer.
 * - `nodes`: the node list of each service is reversed.
 */
export const skewKinds = ['digest', 'class', 'times', 'long-times', 'nodes'] as const;
export type SkewKind = (typeof skewKinds)[number];

const longer = 8;

export function skewed(config: ClusterConfig, kind: SkewKind): ClusterConfig {
  return {...config, ...changeOf(config, kind), digest: 'ffffffffffffffff'};
}

function changeOf(config: ClusterConfig, kind: SkewKind): Partial<ClusterConfig> {
  const {services, timing, links, disks} = config;
  switch (kind) {
    case 'digest':
      return {};
    case 'class':
      return {services: services.map((one) => ({...one, serviceClass: 'none'}))};
    case 'times': {
      const deadMs = timing.deadMs / 2;
      return {
        timing: {...timing, deadMs},
        links: links.map((link) => ({...link, deadMs})),
        disks: disks.map((disk) => ({...disk, waitMs: disk.waitMs / 2, deadMs: disk.deadMs / 2})),
      };
    }
    case 'long-times':
      return withTimesScaled(config, longer);
    case 'nodes':
      return {services: services.map((one) => ({...one, nodes: one.nodes.toReversed()}))};
  }
}

/** Multiplies the dead times, and the leases and waits of the disks. */
export function withTimesScaled(
  {timing, links, disks}: ClusterConfig,
  factor: number,
): Partial<ClusterConfig> {
  return {
    timing: {...timing, deadMs: timing.deadMs * factor},
    links: links.map((link) => ({...link, deadMs: link.deadMs * factor})),
    disks: disks.map((disk) => ({
      ...disk,
      leaseMs: disk.leaseMs * factor,
      waitMs: disk.waitMs * factor,
      deadMs: disk.deadMs * factor,
    })),
  };
}
