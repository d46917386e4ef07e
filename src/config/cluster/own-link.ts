/** This node's end of a heartbeat link, as plain data that can be saved. */

import type {NodeName} from '../../base/common/ids.ts';
import type {ClusterConfig, LinkConfig, LinkEnd} from '../types.ts';

export interface OwnLink extends Pick<LinkConfig, 'id' | 'kind' | 'deadMs' | 'ttl' | 'loopback'> {
  readonly end: LinkEnd;
}

export function ownLinks({links}: ClusterConfig, node: NodeName): readonly OwnLink[] {
  return links.flatMap(({id, kind, deadMs, ttl, loopback, ends}) => {
    const end = ends.get(node);
    return end === undefined ? [] : [{id, kind, deadMs, ttl, loopback, end}];
  });
}

/** True if the two can not be open at the same time, because they need the same socket. */
export function overlaps(one: OwnLink, other: OwnLink): boolean {
  const isUnicast = one.kind === 'unicast' && other.kind === 'unicast';
  const [own, theirs] = [one.end.listen, other.end.listen];
  if (own.length + theirs.length === 0) return true;
  const isApart = (left: string, right: string): boolean =>
    isUnicast && left !== right && ![left, right].some((any) => any === '0.0.0.0' || any === '::');
  return own.some(({address, port}) =>
    theirs.some((at) => at.port === port && !isApart(at.address, address)),
  );
}
