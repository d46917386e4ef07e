/** The checksum of one service, as a part of that of the cluster (../digest.ts). */

import {digestText} from '../../base/common/hash.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {traitsOf} from '../../drivers/traits.ts';
import {kindOf} from '../../drivers/types.ts';
import type {ResourceConfig, ServiceConfig} from '../types.ts';

/**
 * A service's resources as one node sees them, with that node's `key@node` values applied. The
 * service's checksum covers the variants of all nodes.
 */
export interface ServiceVariant {
  readonly node: NodeName;
  readonly resources: readonly ResourceConfig[];
}

export function serviceDigest(
  service: Omit<ServiceConfig, 'digest'>,
  variants: readonly ServiceVariant[],
): string {
  const {flex} = service;
  const lines = [
    `service ${service.name}`,
    `nodes ${service.nodes.join(' ')}`,
    ...(service.drpnodes.length === 0 ? [] : [`drpnodes ${service.drpnodes.join(' ')}`]),
    `class ${service.serviceClass}`,
    `orchestrate ${service.orchestrate}`,
    ...(flex === undefined ? [] : [`flex ${flex.min} ${flex.target} ${flex.max}`]),
    // Version 0.2 has no hand-over, and must compute the same checksum from the same file.
    ...variants.flatMap(({node, resources}) =>
      resources
        .filter((one) => traitsOf(one).handsOver !== true)
        .map((resource) => `${node} ${resourceLine(resource)}`),
    ),
  ];
  return digestText(lines.join('\n'));
}

function resourceLine(resource: ResourceConfig): string {
  const {rid, type, startMs, optional, disabled, standby, encap, inside} = resource;
  const stopMs = resource.digestStopMs ?? resource.stopMs;
  const own = kindOf(resource).digest(resource);
  const more = [
    ...(standby ? ['standby'] : []),
    ...(encap ? ['encap', ...(inside === undefined ? [] : [inside])] : []),
    ...own,
  ];
  return [rid, type, startMs, stopMs, optional, disabled, ...more].join(' ');
}
