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
import {volumeDevice} from '../../drivers/disk/drbd/config/volume-section.ts';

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
  if (hasStore && !hasWatchdog && isLeaseEnough(facts, means)) return 'exclusive';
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

/** Returns the resources with data. The file system on a DRBD volume counts as part of that. */
function dataResources({resources}: Pick<ServiceConfig, 'resources'>): readonly ResourceConfig[] {
  const volumes = resources.flatMap((one) =>
    one.type === 'disk.drbd' && one.volumePort !== undefined ? [volumeDevice(one.volumePort)] : [],
  );
  return resources.filter((one) => {
    if (one.type === 'fs' && volumes.includes(one.device)) return false;
    return resourceTypes[one.type].holdsData !== false || traitsOf(one).keepsCopy?.(one) === true;
  });
}

/**
 * Returns true if all data of the service is such that a former primary can confirm no write after
 * a takeover, even if it runs on (docs/safety.md).
 */
export function isFencedByPromotion(
  service: Pick<ServiceConfig, 'resources' | 'drpnodes'>,
): boolean {
  const data = dataResources(service);
  const isProtected = data.every((one) => traitsOf(one).isFencedByPromotion?.(one) === true);
  return data.length > 0 && isProtected && service.drpnodes.length === 0;
}

/**
 * Returns true if a takeover on an expired lease loses no confirmed write. If quorum acts as the
 * lease, a third node could accept the former primary's replication record after the takeover.
 */
function isLeaseEnough(facts: ClassFacts, {hasStore, hasQuorumLease}: ProofMeans): boolean {
  const isByStore = facts.clusterNodes.length === 2 || (hasStore && !hasQuorumLease);
  return isByStore && isFencedByPromotion(facts);
}

/** Reports what a class other than `data` means for a service with data on several nodes. */
export function reportWeakClass(
  facts: ClassFacts,
  {
    serviceClass,
    place,
    means,
  }: {readonly serviceClass: ServiceClass; readonly place: Place; readonly means: ProofMeans},
  report: Report,
): void {
  if (serviceClass === 'data' || !facts.hasData || facts.nodes.length < 2) return;
  if (serviceClass === 'exclusive' && isLeaseEnough(facts, means)) {
    const hasDatabase = facts.resources.some(({part}) => part === 'primary');
    const ofVolume =
      'with class exclusive, a takeover loses no write that has reached the volume. But a node ' +
      'that was paused for longer than its lease runs on for a moment when it wakes up. In that ' +
      'moment it can serve stale files and hold the service address, and it is then reset';
    const ofDatabase =
      'with class exclusive, a takeover loses no confirmed commit. But a primary whose machine ' +
      'was paused for longer than its lease runs on for a moment when it wakes up. In that ' +
      'moment it can answer with stale data, hold the service address, archive WAL and run ' +
      'tasks, and it can report commits that are lost if they do not wait for the standby ' +
      '(synchronous_commit = off or local, or a cancelled wait)';
    return report('HA_CONF_CLASS_LEASE_ALONE', place, hasDatabase ? ofDatabase : ofVolume);
  }
  const start =
    `class ${serviceClass} allows a takeover without confirmation that the failed node is ` +
    'powered off, so';
  const harm = serviceClass === 'exclusive' ? harmOfLease(facts, means) : sharedWrites;
  if (harm !== null) return report('HA_CONF_CLASS_UNSAFE', place, `${start} ${harm}`);
  const brief = 'a node that wakes up from a long pause can briefly accept writes that are lost';
  report('HA_CONF_CLASS_WEAK', place, `${start} ${brief}`);
}

const sharedWrites = "two nodes could write to the service's data at the same time";

/**
 * Returns what a lease alone cannot protect. Returns null if each node writes only to a replica of
 * its own, or if only the operator knows what an agent does.
 */
function harmOfLease(facts: ClassFacts, means: ProofMeans): string | null {
  const data = dataResources(facts);
  const databases = data.filter((one) => traitsOf(one).isFencedByPromotion?.(one) === true);
  if (data.some((one) => usesSharedDisk(one) && !databases.includes(one))) return sharedWrites;
  return databases.length > 0 && !isLeaseEnough({...facts, resources: databases}, means)
    ? 'confirmed commits could be lost. A lease alone protects them only at one site, and only ' +
        'if a witness, bucket or disk grants it instead of quorum'
    : null;
}
