/**
 * Decides whether a service may run on this node only while the node holds a lease.
 *
 * A service needs a lease if another node could take it over on the evidence that our lease has
 * expired. That depends on the service's class (the setting that says which proof a takeover
 * needs), on whether another node can run it, and on what the cluster uses as a lease: heartbeat
 * disks, a witness (an etcd server on a third machine) or quorum.
 *
 * For example, node1 and node2 share a heartbeat disk. A service of class `exclusive` needs the
 * lease on node1, because node2 takes over when that lease expires. A service of class `address`
 * does not, because node2 never waits for a lease to take it over.
 *
 * P2 and P3 are levels of proof. P2 means that a node's lease has expired, and P3 that its hardware
 * watchdog has reset it as well. `drpnodes` are a service's nodes at the disaster recovery site.
 */

import {isBoundByLease, isLeasedByMajority, leasesOf} from '../config/times/inequalities.ts';
import {siteNodes} from '../config/times/sites.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {Engine} from '../state/state.ts';

/**
 * Returns true if the service may only run with a lease. This is called for every running service
 * in every turn of the engine.
 */
export function isLeased(engine: Engine, service: ServiceRuntime): boolean {
  const {serviceClass} = service.config;
  const leaseCount = leasesOf(engine.config).length;
  if (leaseCount === 0) return false;
  const mayAttest = mayAttestP3(engine);
  const byMajority = isLeasedByMajority(engine.config);
  const nodeCount = contenders(engine, service).length;
  return isBoundByLease({serviceClass, nodeCount, leaseCount, mayAttest, byMajority});
}

/**
 * True if other nodes may rely on our watchdog to reset this node after our lease has expired
 * (proof P3). A watchdog that is configured but not armed yet counts too, because the previous
 * daemon on this node may have announced it.
 */
export function mayAttestP3({config, node, watchdog}: Engine): boolean {
  return watchdog.proof !== 'P2' && (watchdog.proof !== null || config.watchdogs.has(node));
}

/**
 * Returns this node and the nodes that could take the service over when our lease expires. Normally
 * these are the service's nodes at our own site. A node at the other site is included if its
 * configuration could differ from ours: that node might then believe that it belongs to our site.
 */
export function contenders({node, peers}: Engine, {config}: ServiceRuntime): readonly NodeName[] {
  if (config.drpnodes.length === 0) return config.nodes;
  const site = siteNodes(config, node);
  return config.nodes.filter((one) => site.includes(one) || peers.get(one)?.isSkewed === true);
}
