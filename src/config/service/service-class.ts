/**
 * Derives the class of a service from its resources, and reports a written class that is too weak.
 *
 * A service gets the *usual* class of its resources, which is `data` or `exclusive`. If the cluster
 * has no means at all to give the proof for that class, and the resources are safe with a weaker
 * one, the service gets that instead, so that it can fail over.
 */

import {clientAddress, traitsOf, usesSharedDisk} from '../../drivers/traits.ts';
import {resourceTypes} from '../../drivers/types.ts';
import type {Report} from '../findings/findings.ts';
import type {Place} from '../findings/place.ts';
import type {ResourceConfig, ServiceClass, ServiceConfig} from '../types.ts';

/** The means of proof that cluster.conf sets up. */
export interface ProofMeans {
  /** True with a heartbeat disk, a bucket or a witness. */
  readonly hasStore: boolean;
  /** True if `no_quorum` is written, and makes quorum the lease. */
  readonly hasQuorumLease: boolean;
  readonly hasFence: boolean;
  readonly hasWatchdog: boolean;
}

/** What the class of a failover service depends on. */
export interface ClassFacts extends Pick<ServiceConfig, 'nodes' | 'drpnodes'> {
  /** The resources as all of the service's nodes see them, so that each derives the same class. */
  readonly resources: readonly ResourceConfig[];
  /** True if, on any node, a trigger of the whole service runs at its start, or `on_passive`. */
  readonly hasRoleCommand: boolean;
  /** True if the file has a section for a disk, a file system, a database or a replica. */
  readonly hasData: boolean;
  readonly clusterNodes: readonly string[];
}

export function usualClass({hasData}: Pick<ClassFacts, 'hasData'>): ServiceClass {
  return hasData ? 'data' : 'exclusive';
}

/** Returns the class of a service whose file names none. */
export function derivedClass(facts: ClassFacts, means: ProofMeans): ServiceClass {
  const {hasStore, hasQuorumLease, hasFence, hasWatchdog} = means;
  if (facts.nodes.length < 2 || hasFence) return usualClass(facts);
  if (hasStore && !hasWatchdog && isLeaseEnough(facts, facts.clusterNodes)) return 'exclusive';
  return !hasStore && !hasQuorumLease && movesOnlyAddresses(facts) ? 'address' : usualClass(facts);
}

/**
 * Returns true if a takeover starts nothing but addresses. Standby resources run on all nodes
 * anyway. A command of the whole service might start anything, so it rules this out.
 */
function movesOnlyAddresses({resources, hasData, drpnodes, hasRoleCommand}: ClassFacts): boolean {
  if (hasData || drpnodes.length > 0 || hasRoleCommand) return false;
  return resources.every((one) => one.standby || clientAddress(one) !== null);
}

function dataResources({resources}: Pick<ServiceConfig, 'resources'>): readonly ResourceConfig[] {
  return resources.filter(
    (one) => resourceTypes[one.type].holdsData !== false || traitsOf(one).keepsCopy?.(one) === true,
  );
}

/**
 * Returns true if the service loses no confirmed write although its former primary runs on after a
 * takeover (docs/safety.md). That is so if all its data is in PostgreSQL, and the cluster has two
 * nodes. A second standby could acknowledge the commits of the former primary, and so could a third
 * node that grants the lease accept its record too late.
 */
export function isLeaseEnough(
  service: Pick<ServiceConfig, 'resources' | 'drpnodes'>,
  clusterNodes: readonly string[],
): boolean {
  const data = dataResources(service);
  const isProtected = data.length > 0 && data.every((one) => traitsOf(one).isFencedByPromotion);
  return isProtected && clusterNodes.length === 2 && service.drpnodes.length === 0;
}

/** Reports what a class other than `data` means for a service with data on several nodes. */
export function reportWeakClass(
  facts: ClassFacts,
  {serviceClass, place}: {readonly serviceClass: ServiceClass; readonly place: Place},
  report: Report,
): void {
  if (serviceClass === 'data' || !facts.hasData || facts.nodes.length < 2) return;
  if (serviceClass === 'exclusive' && isLeaseEnough(facts, facts.clusterNodes)) {
    const message =
      'with class exclusive, a takeover loses no confirmed commit. But a primary whose machine ' +
      'was paused for longer than its lease runs on for a moment when it wakes up. In that ' +
      'moment it can answer with stale data, hold the service address, archive WAL and run ' +
      'tasks, and it can report commits that are lost if they do not wait for the standby ' +
      '(synchronous_commit = off or local, or a cancelled wait)';
    return report('HA_CONF_CLASS_LEASE_ALONE', place, message);
  }
  const start =
    `class ${serviceClass} allows a takeover without confirmation that the failed node is ` +
    'powered off, so';
  const harm = serviceClass === 'exclusive' ? harmOfLease(facts) : sharedWrites;
  if (harm !== null) return report('HA_CONF_CLASS_UNSAFE', place, `${start} ${harm}`);
  const brief = 'a node that wakes up from a long pause can briefly accept writes that are lost';
  report('HA_CONF_CLASS_WEAK', place, `${start} ${brief}`);
}

const sharedWrites = "two nodes could write to the service's data at the same time";

/**
 * Returns what a lease alone cannot protect. Returns null if each node writes only to a replica of
 * its own, or if only the operator knows what an agent does.
 */
function harmOfLease(facts: ClassFacts): string | null {
  const data = dataResources(facts);
  if (data.some(usesSharedDisk)) return sharedWrites;
  const hasDatabase = data.some((one) => traitsOf(one).isFencedByPromotion);
  const isPair = facts.clusterNodes.length === 2 && facts.drpnodes.length === 0;
  return hasDatabase && !isPair
    ? 'confirmed commits could be lost. A lease alone protects them only in a cluster of two ' +
        'nodes at one site'
    : null;
}
