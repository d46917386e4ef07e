/**
 * Computes the times that appear in the timing rules of docs/reference/rules.md (listed in
 * rules.ts). The engine uses the same functions to decide how long to wait and when to stop a
 * service. So the running daemon follows the same rules that the configuration was checked against.
 */

import {proofNeeded} from '../../base/common/proof.ts';
import type {Place} from '../findings/place.ts';
import type {
  ClusterConfig,
  DiskConfig,
  LinkConfig,
  ServiceClass,
  ServiceConfig,
  Timing,
} from '../types.ts';
import {hasStores, storesOf} from '../../lease/groups.ts';
import {leaseReserveMs} from '../../lease/margins.ts';

export const ruleIds = [
  ...(['I1', 'I2', 'I3', 'I4', 'I5', 'I6', 'I7', 'I8'] as const),
  ...(['I9', 'I10', 'I11', 'I12', 'I13', 'I14', 'I15', 'I16'] as const),
] as const;
export type RuleId = (typeof ruleIds)[number];

/** `REFUSED`: a required rule does not hold. `WARN`: a recommended rule does not hold. */
export type RuleStatus = 'OK' | 'WARN' | 'REFUSED';

/** One timing rule, with the numbers of one link, disk, node or service. */
export interface Inequality {
  readonly id: RuleId;
  /** The link, disk or node that the numbers belong to, or `cluster`. */
  readonly subject: string;
  /** The formula, written as in docs/reference/rules.md: `dead >= 3h + d + S`. */
  readonly formula: string;
  /** The formula with the numbers of this configuration: `5s >= 3 x 1s + 50ms + 1s`. */
  readonly numbers: string;
  readonly leftMs: number;
  readonly rightMs: number;
  /** The left side minus the right side. The rule holds if this is not negative. */
  readonly slackMs: number;
  readonly holds: boolean;
  readonly status: RuleStatus;
  /** The advice that `ha check` prints if the rule is broken: a fix, or the possible damage. */
  readonly remedy: string;
  readonly place: Place;
}

/** How many heartbeats in a row may be lost without the link counting as down (timing rule I1). */
export const beatsTolerated = 3;
/** How many lease renewals in a row may time out without the lease expiring (timing rule I3). */
export const renewalsTolerated = 3;
/** The parts of a configuration that the timing rules use. */
export interface TimedConfig {
  readonly timing: Timing;
  readonly links: readonly LinkConfig[];
  readonly disks: readonly DiskConfig[];
  readonly services: readonly ServiceConfig[];
  readonly watchdogs: ClusterConfig['watchdogs'];
  readonly fences: ClusterConfig['fences'];
  readonly witness: ClusterConfig['witness'];
  readonly quorum: ClusterConfig['quorum'];
  readonly place: Place;
}

/** How many times the watchdog is fed per timeout. This allows for one lost and one late feed. */
export const feedsPerTimeout = 4;

/**
 * How long the daemon can safely stall without a watchdog reset, in ms (timing rule I6). The
 * watchdog is fed every quarter of its timeout, so a stall that begins just before a feed has only
 * three quarters left. Two thirds stays below that.
 */
export function feedSlackMs(watchdogMs: number): number {
  return Math.floor((watchdogMs * 2) / 3);
}

/**
 * The minimum dead time of a disk heartbeat in ms (timing rule I2). It is the sum of:
 * - two renewal intervals and one disk write, for the sender to write a new heartbeat
 * - one renewal interval and one disk read, for the receiver to see that heartbeat, because the
 *   receiver reads the disk only once per interval
 */
export function diskDeadMsMin(disk: {readonly ioMs: number; readonly renewMs: number}): number {
  return 3 * disk.renewMs + 2 * disk.ioMs;
}

/**
 * Returns the leases that allow a node to run its services. Normally there is one for each
 * heartbeat disk and one for the witness. With `no_quorum = stop` or `self-fence`, there is a
 * single lease instead, which the node holds while a majority of the nodes answers it.
 */
export function leasesOf({
  disks,
  witness,
  quorum = null,
}: Pick<ClusterConfig, 'disks' | 'witness'> & {
  readonly quorum?: ClusterConfig['quorum'];
}): readonly {readonly leaseMs: number}[] {
  if (quorum?.leaseMs != null) return [{leaseMs: quorum.leaseMs}];
  return storesOf({disks, witness});
}

/**
 * A node must begin to stop a service this many ms before the shortest of its leases expires.
 */
export function stopReserveMs(
  service: Pick<ServiceConfig, 'resources'>,
  leases: readonly {readonly leaseMs: number}[],
): number {
  const leaseMs = leases.reduce((shortest, disk) => Math.min(shortest, disk.leaseMs), Infinity);
  return leaseReserveMs(stopBudgetMs(service), leaseMs);
}

/**
 * The longest time to stop a service. Its resources stop one after the other. The hand-over of
 * copied folders does not count, because a stop that can not wait leaves it out.
 */
export function stopBudgetMs(service: Pick<ServiceConfig, 'resources'>): number {
  return service.resources
    .filter(({disabled, type}) => !disabled && type !== 'fs.handover')
    .reduce((sumMs, one) => sumMs + one.stopMs, 0);
}

/**
 * How long the acknowledgement of a heartbeat is valid, ms. By acknowledging, a node promises not
 * to take over from the sender for this time. It is the shortest configured dead time.
 */
export function promiseMs(config: Pick<TimedConfig, 'timing' | 'links'>): number {
  let shortestMs = config.timing.deadMs;
  for (const link of config.links) shortestMs = Math.min(shortestMs, link.deadMs);
  return shortestMs;
}

/** The data that decides whether a node must stop a service when its lease ends. */
export interface BoundQuestion {
  readonly serviceClass: ServiceClass;
  readonly nodeCount: number;
  readonly leaseCount: number;
  /**
   * True if this node has a hardware watchdog that its peers may accept as proof: they then assume
   * that the node was reset after its lease expired.
   */
  readonly mayAttest: boolean;
  /** True with `no_quorum = stop` or `self-fence`: see `isLeasedByMajority`. */
  readonly byMajority: boolean;
}

/**
 * True if the majority acts as a lease (`no_quorum = stop` or `self-fence`). A node then may run
 * services of class `exclusive` and `data` only while more than half of the nodes, counting itself,
 * answer it. Otherwise it must stop them, and a takeover relies on that.
 *
 * This applies even to a service that lists only this node, because the other nodes may have a
 * newer configuration that lets them run the service.
 */
export function isLeasedByMajority({quorum}: Pick<ClusterConfig, 'quorum'>): boolean {
  return quorum?.leaseMs != null;
}

/**
 * True if a writer may leave a silent copy behind, once the cluster has stored its record. A weaker
 * class takes over while the writer may live, and may store its record too late.
 */
export function leavesByStore(config: ClusterConfig, {serviceClass}: ServiceConfig): boolean {
  const hasStore = isLeasedByMajority(config) || hasStores(config);
  return hasStore && (serviceClass === 'exclusive' || serviceClass === 'data');
}

/**
 * True if a node must stop the service before its lease expires, because the peers would accept the
 * expired lease as proof for a takeover. With a lease and at least two nodes, this applies to:
 * - class `exclusive`
 * - class `data`, if the node has a watchdog or the lease comes from the majority. A disk or etcd
 *   lease alone is too weak a proof for this class.
 *
 * It never applies to class `address` or `none`, whose takeover does not wait for a lease.
 */
export function isBoundByLease(question: BoundQuestion): boolean {
  const {serviceClass, nodeCount, leaseCount, mayAttest, byMajority} = question;
  const need = proofNeeded[serviceClass];
  if (byMajority) return need === 'P2' || need === 'P3';
  if (leaseCount === 0 || nodeCount < 2) return false;
  return need === 'P2' || (need === 'P3' && mayAttest);
}

/** The addresses of class `address` go this long before another node may add them. */
const addressLeadMs = 150;

/**
 * How long the addresses of class `address` stay after the last heartbeat of the daemon. `stores`
 * are those for whose dead time the other nodes wait.
 */
export function addressHoldMs({links}: ClusterConfig, stores: readonly DiskConfig[]): number {
  const silencesMs = [
    ...links.map(({deadMs}) => deadMs),
    ...stores.map(({deadMs, renewMs}) => deadMs - renewMs),
  ];
  return Math.max(...silencesMs) - addressLeadMs;
}

/**
 * A ping target counts as reachable for this many ping intervals after its last reply. So two
 * replies in a row may be lost without effect.
 */
export const pingIntervalsKept = 3;
