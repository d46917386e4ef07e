/**
 * The settings that decide on which node a service starts, and which other services it depends on
 * or avoids. The keys in [DEFAULT] have the names of OpenSVC. Their values must be the same on all
 * nodes.
 */

import {nodeName, serviceName, type NodeName, type ServiceName} from '../../base/common/ids.ts';

/** The values of the key `placement`. The default is `last start`. */
export const placementPolicies = [
  'last start',
  'nodes order',
  'spread',
  'shift',
  'load avg',
  'score',
] as const;
export type PlacementPolicy = (typeof placementPolicies)[number];

export interface Placement {
  readonly policy: PlacementPolicy;
  /**
   * Services that must be up before this one starts: `db` on any node, or `db@node1` on that node.
   */
  readonly parents: readonly string[];
  /** Services that start before this one and stop after it, if both do so. Absent if empty. */
  readonly softParents?: readonly ServiceName[];
  /** The service only starts on a node where all of these services run. */
  readonly hardAffinity: readonly ServiceName[];
  /** The service only starts on a node where none of these services runs. */
  readonly hardAntiAffinity: readonly ServiceName[];
  /**
   * The service prefers nodes where the services in `softAffinity` run, and avoids nodes where the
   * services in `softAntiAffinity` run.
   */
  readonly softAffinity: readonly ServiceName[];
  readonly softAntiAffinity: readonly ServiceName[];
  /** What `hard_affinity` and `soft_affinity` name as `db:standby`. Each is absent if empty. */
  readonly hardStandby?: readonly ServiceName[];
  readonly softStandby?: readonly ServiceName[];
}

/** What a running service does when one of its `parents` fails or moves. */
export type ParentsDown = 'stop' | 'keep';

/** Describes the default of `parents_down`. */
export const unwrittenText =
  'parents_down is not written, and means keep: it keeps running when a parent fails or moves';

export const standbySuffix = ':standby';

/** The services beside whose standbys this one runs. */
export function standbysOf({hardStandby, softStandby}: Placement): readonly ServiceName[] {
  return [...(hardStandby ?? []), ...(softStandby ?? [])];
}

/** Parses one entry of `parents`. If `node` is null, the parent may run on any node. */
export function parentOf(text: string): {
  readonly service: ServiceName;
  readonly node: NodeName | null;
} {
  const [service, node] = text.split('@') as [string, string?];
  return {service: serviceName(service), node: node === undefined ? null : nodeName(node)};
}

/** OpenSVC's default for `priority`. The range is 0 (starts first) to 1000. */
export const priorityDefault = 50;

export const plainPlacement: Placement = {
  policy: 'last start',
  parents: [],
  hardAffinity: [],
  hardAntiAffinity: [],
  softAffinity: [],
  softAntiAffinity: [],
};

/**
 * True if there are no placement settings. Then the service starts where it last ran, else on the
 * first node.
 */
export function isPlain(placement: Placement): boolean {
  return Object.values(placement).every((one) => one === plainPlacement.policy || one.length === 0);
}

/**
 * True if no placement setting influences the choice of node. The service then starts on the node
 * where it last ran, or else on the first node that can run it. Unlike in `isPlain`, `parents` may
 * be set, because it only decides when the service starts, not where.
 */
export function isByOrder(placement: Placement): boolean {
  const {policy, parents: _parents, softParents: _soft, ...beside} = placement;
  return policy === plainPlacement.policy && Object.values(beside).every((one) => one.length === 0);
}

/**
 * True if at least one service is placed by node load. The nodes exchange their load only in this
 * case.
 */
export function isPlacedByLoad(services: readonly {readonly placement: Placement}[]): boolean {
  return services.some(({placement: {policy}}) => policy === 'load avg' || policy === 'score');
}

/**
 * Returns the placement settings as text lines, which go into the checksum by which nodes compare
 * their definitions of the service. Settings that have their default value are omitted.
 */
export function placementLines(placement: Placement): readonly string[] {
  const {policy, ...relations} = placement;
  const lines = Object.entries(relations).flatMap(([name, services]) =>
    services.length === 0 ? [] : [`${name} ${[...services].sort().join(' ')}`],
  );
  return policy === plainPlacement.policy ? lines : [`placement ${policy}`, ...lines];
}
