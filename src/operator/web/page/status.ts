/** The parts of `/v1/status`. docs/reference/json.md describes the keys. */

import type {StatusJson} from '../../status/json.ts';

export type Status = StatusJson;
export type NodeStatus = Status['nodes'][string];
export type LinkStatus = Status['links'][number];
export type PeerLink = LinkStatus['peers'][number];
export type ServiceStatus = Status['services'][string];
/** Its `state` may be that of `shownState`. */
export type InstanceStatus = Omit<ServiceStatus['instances'][string], 'state'> & {state: string};
export type Problem = Status['problems'][number];
export type CopyStatus = Status['copies'][number];

/** A node that is proved to be off reports nothing, and yet the state of its services is known. */
export function shownState({nodes}: Status, node: string, state = 'UNKNOWN'): string {
  return nodes[node]?.state === 'dead' ? 'off' : state;
}

export function runsOn({instances}: ServiceStatus, node: string): boolean {
  return ['STARTED', 'FROZEN_START'].includes(instances[node]?.state ?? '');
}
