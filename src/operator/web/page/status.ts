/** The parts of `/v1/status`. docs/reference/json.md describes the keys. */

import {stateWords} from '../../status/instances.ts';
import type {StatusJson} from '../../status/json.ts';

export type Status = StatusJson;
export type NodeStatus = Status['nodes'][string];
export type LinkStatus = Status['links'][number];
export type PeerLink = LinkStatus['peers'][number];
export type ServiceStatus = Status['services'][string];
export type InstanceStatus = ServiceStatus['instances'][string];
export type Problem = Status['problems'][number];
export type CopyStatus = Status['copies'][number];

export function shownState(
  {nodes, orders: directives}: Status,
  {service, node}: {readonly service: string; readonly node: string},
  instance: InstanceStatus,
): string {
  const own = directives.filter((one) => one.service === service);
  return stateWords(instance, {node, isOff: nodes[node]?.state === 'dead', orders: own});
}

export function runsOn({instances}: ServiceStatus, node: string): boolean {
  return ['STARTED', 'FROZEN_START'].includes(instances[node]?.state ?? '');
}
