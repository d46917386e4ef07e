/** What the guard of a node can do about a service, as far as the configuration tells. */

import type {NodeName, ResourceId} from '../../base/common/ids.ts';
import {
  leasedResources,
  reachOf,
  resetBarrier,
  sharesMachine,
  suspendLimitMs,
  type Reach,
} from './guard.ts';
import {isBoundByLease, isLeasedByMajority, leasesOf} from './inequalities.ts';
import {hasShortLease} from './short-lease.ts';
import {mainNodes} from './sites.ts';
import type {ClusterConfig, ServiceConfig} from '../types.ts';

/**
 * - `free`: the service needs no lease, and the guard leaves it alone.
 * - `addresses`: class `address`. The guard removes only the addresses.
 * - `resets`: the guard ends what it can, and resets the node if anything is left.
 * - `ends`: the guard can end every resource, but does not reset the node.
 * - `measured`: as `ends` while the daemon knows processes of each resource, else `unguarded`.
 * - `unguarded`: the service may outlive its lease, so an expired lease proves nothing.
 * - `trusted`: it may outlive its lease, but is taken over anyway: the nodes share one machine.
 */
export type Way = 'free' | 'addresses' | 'resets' | 'ends' | 'measured' | 'unguarded' | 'trusted';

export interface Hold {
  readonly way: Way;
  /** The resources that the guard can not end. */
  readonly never: readonly ResourceId[];
  /** The resources that it can end if the daemon knows their processes. */
  readonly measured: readonly ResourceId[];
  /** True if it is suspended instead, provided that its processes can be frozen. */
  readonly suspends: boolean;
}

/** `weak` lists the nodes whose watchdog proves nothing. */
export function holdOf(
  config: ClusterConfig,
  service: ServiceConfig,
  node: NodeName,
  weak: ReadonlySet<NodeName>,
): Hold {
  const resources = leasedResources(service);
  const within = (reach: Reach): readonly ResourceId[] =>
    resources.filter((one) => reachOf(one) === reach).map(({rid}) => rid);
  const [never, measured] = [within('never'), within('measured')];
  const mayAttest = config.watchdogs.has(node) && !weak.has(node);
  const isLeased = isBoundByLease({
    serviceClass: service.serviceClass,
    nodeCount: mainNodes(service).length,
    leaseCount: leasesOf(config).length,
    mayAttest,
    byMajority: isLeasedByMajority(config),
  });
  const maySuspend =
    isLeased && never.length === 0 && suspendLimitMs(config, service, mayAttest) > 0;
  const held = (way: Way): Hold => ({way, never, measured, suspends: maySuspend});
  if (!isLeased) return held(losesAddresses(config, service) ? 'addresses' : 'free');
  const known = config.outliving?.find((one) => one.service === service.name && one.node === node);
  if (known !== undefined) {
    return {
      way: 'unguarded',
      never: [...new Set([...never, ...known.loose])],
      measured: [],
      suspends: false,
    };
  }
  if (resetBarrier(config, node) === null) return held('resets');
  if (never.length + measured.length === 0) return held('ends');
  if (sharesMachine(config)) return held('trusted');
  return held(never.length > 0 ? 'unguarded' : 'measured');
}

/** True if the service lets its node keep the short lease, as far as the configuration tells. */
export function allowsShortLease(
  config: ClusterConfig,
  service: ServiceConfig,
  weak: ReadonlySet<NodeName>,
): boolean {
  const allows = (node: NodeName): boolean => {
    const {way, suspends} = holdOf(config, service, node, weak);
    return suspends || way === 'free' || way === 'addresses';
  };
  return hasShortLease(config) && mainNodes(service).every(allows);
}

function losesAddresses({takeover}: ClusterConfig, service: ServiceConfig): boolean {
  const moves = takeover !== 'manual' && service.orchestrate === 'ha';
  return service.serviceClass === 'address' && moves && mainNodes(service).length > 1;
}

/** The configuration as it works out if `node` is unable to reset itself. */
export function withoutReset(config: ClusterConfig, node: NodeName): ClusterConfig {
  return {...config, neverReset: [...(config.neverReset ?? []), node]};
}

/** True if the service may outlive its lease on one of its nodes, whatever is measured there. */
export function isUnguarded(
  config: ClusterConfig,
  service: ServiceConfig,
  weak: ReadonlySet<NodeName>,
): boolean {
  return mainNodes(service).some(
    (node) =>
      (config.outliving !== undefined || resetBarrier(config, node) !== null) &&
      holdOf(config, service, node, weak).way === 'unguarded',
  );
}
