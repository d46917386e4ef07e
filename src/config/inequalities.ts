/**
 * Computes the times that appear in the timing rules of docs/safety.md (listed in rules.ts). The
 * engine uses the same functions to decide how long to wait and when to stop a service. So the
 * running daemon follows the same rules that the configuration was checked against.
 */

import type {ConfigCode} from './codes.ts';
import {proofNeeded} from '../kernel/proof.ts';
import type {Place} from './place.ts';
import type {
  ClusterConfig,
  DiskConfig,
  LinkConfig,
  ServiceClass,
  ServiceConfig,
  Timing,
} from './types.ts';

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
  /** The formula, written as in docs/safety.md: `dead >= 3h + d + S`. */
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

/** Maps a required rule to the code of the finding that is reported if the rule does not hold. */
export const inequalityCodes: Readonly<Partial<Record<RuleId, ConfigCode>>> = {
  I1: 'HA_CONF_I1_DEAD',
  I2: 'HA_CONF_I2_DISK_DEAD',
  I3: 'HA_CONF_I3_LEASE',
  I6: 'HA_CONF_I6_WATCHDOG',
  I7: 'HA_CONF_I7_GRACE',
  I12: 'HA_CONF_I12_ARBITER',
  I13: 'HA_CONF_I13_PROMISE',
};

/** How many heartbeats in a row may be lost without the link counting as down (timing rule I1). */
export const beatsTolerated = 3;
/** How many lease renewals in a row may time out without the lease expiring (timing rule I3). */
export const renewalsTolerated = 3;
/**
 * A safety margin that is added to the wait before a takeover (timing rule I5). It covers rounding
 * and delays on the waiting node.
 */
export const waitMarginMs = 1_000;

/** The parts of a configuration that the timing rules use. */
export interface TimedConfig {
  readonly timing: Timing;
  readonly links: readonly LinkConfig[];
  readonly disks: readonly DiskConfig[];
  readonly services: readonly ServiceConfig[];
  readonly watchdogs: ClusterConfig['watchdogs'];
  readonly fences: ClusterConfig['fences'];
  readonly arbiter: ClusterConfig['arbiter'];
  readonly quorum: ClusterConfig['quorum'];
  readonly place: Place;
}

/**
 * How long a node must wait before it takes over from a node without a watchdog, ms. This is the
 * lease time plus a safety margin, extended for the clock error of both nodes (timing rule I5).
 */
export function leaseWaitMs(leaseMs: number, clockErrorRatio: number): number {
  const rightMs = leaseMs * (1 + clockErrorRatio) + waitMarginMs;
  return Math.ceil(rightMs / (1 - clockErrorRatio));
}

/**
 * How long a node must wait before it takes over from a node with a watchdog, ms (timing rule I5).
 * The watchdog timeout is added to the lease twice. After the lease has expired, the failed node
 * may still feed its watchdog for one timeout. The reset comes one timeout after that.
 */
export function watchedWaitMs(
  leaseMs: number,
  watchdogMs: number,
  clockErrorRatio: number,
): number {
  return leaseWaitMs(leaseMs + 2 * watchdogMs, clockErrorRatio);
}

/** The longest daemon stall that is sure not to trigger the watchdog, ms (timing rule I6). */
export function feedSlackMs(watchdogMs: number): number {
  return Math.floor((watchdogMs * 2) / 3);
}

/**
 * The shortest allowed dead time of a disk heartbeat, ms (timing rule I2). It covers two renewal
 * intervals, one write and one read. A third interval is added, because the peers read the disk
 * only once per interval.
 */
export function diskDeadMsMin(disk: {readonly ioMs: number; readonly renewMs: number}): number {
  return 3 * disk.renewMs + 2 * disk.ioMs;
}

/**
 * Returns the leases that allow a node to run its services: one for each disk, and one for the
 * arbiter. With `no_quorum = stop` or `self-fence`, returns only the lease of the node majority.
 */
export function leasesOf({
  disks,
  arbiter,
  quorum = null,
}: Pick<ClusterConfig, 'disks' | 'arbiter'> & {
  readonly quorum?: ClusterConfig['quorum'];
}): readonly {readonly leaseMs: number}[] {
  if (quorum?.leaseMs != null) return [{leaseMs: quorum.leaseMs}];
  return arbiter === null ? disks : [...disks, {leaseMs: arbiter.ttlMs}];
}

/** The interval at which a node that wants to take over polls the arbiter, ms. */
export function markEveryMs(ttlMs: number): number {
  return Math.min(1_000, Math.floor(ttlMs / 8));
}

/**
 * How long a node treats its etcd lease as valid after it has sent a renewal, ms. This is slightly
 * less than the TTL, to allow for clock error.
 */
export function heldMs(ttlMs: number, clockErrorRatio: number): number {
  return Math.floor(ttlMs * (1 - 2 * clockErrorRatio));
}

/**
 * How long before its lease expires a node must begin to stop a service, ms. This is the longest
 * time that the stop may take, but at most half of the shortest lease.
 */
export function stopReserveMs(
  service: Pick<ServiceConfig, 'resources'>,
  leases: readonly {readonly leaseMs: number}[],
): number {
  const leaseMs = leases.reduce((shortest, disk) => Math.min(shortest, disk.leaseMs), Infinity);
  return Math.min(stopBudgetMs(service), leaseMs / 2);
}

/** The longest time to stop a service. Its resources stop one after the other. */
export function stopBudgetMs(service: Pick<ServiceConfig, 'resources'>): number {
  return service.resources.reduce((sumMs, one) => sumMs + (one.disabled ? 0 : one.stopMs), 0);
}

/**
 * When a node acknowledges a peer's heartbeat, it guarantees that it will not take over from that
 * peer for some time. Returns this time, ms. It is the shortest configured dead time.
 */
export function promiseMs(config: Pick<TimedConfig, 'timing' | 'links'>): number {
  let shortestMs = config.timing.deadMs;
  for (const link of config.links) shortestMs = Math.min(shortestMs, link.deadMs);
  return shortestMs;
}

/**
 * Returns how early a node begins to stop a service, ms. The time counts back from the moment when
 * the peers' heartbeat acknowledgements expire and they may take over (see `promiseMs`).
 */
export function promiseReserveMs(stopMs: number, promisedMs: number): number {
  return Math.min(stopMs, promisedMs / 5);
}

/**
 * The lease time and watchdog timeout that the node which runs a service has announced to its
 * peers. They are 0 if it has announced none.
 */
export interface OwnersNumbers {
  readonly leaseMs: number;
  readonly watchdogMs: number;
  readonly clockErrorRatio: number;
}

/**
 * How long to wait before a takeover from the node `owner`, ms (timing rule I5). Normally this is
 * the configured time. It is longer if that node has announced a longer lease or watchdog timeout.
 */
export function contenderWaitMs(owner: OwnersNumbers, configuredMs: number): number {
  if (owner.leaseMs <= 0) return configuredMs;
  const ownersMs = watchedWaitMs(owner.leaseMs, owner.watchdogMs, owner.clockErrorRatio);
  return Math.max(configuredMs, ownersMs);
}

/**
 * How long the services of the node `owner` may keep running after the node has lost the right to
 * run them, ms. After this time, the node has stopped them or its watchdog has reset it.
 */
export function ownerEndsMs(owner: OwnersNumbers, configuredLeaseMs: number): number {
  const {leaseMs, watchdogMs, clockErrorRatio} = owner;
  const resetMs = watchdogMs === 0 ? 0 : watchedWaitMs(0, watchdogMs, clockErrorRatio);
  return Math.max(leaseMs / 2, configuredLeaseMs / 2, resetMs);
}

/** The data that decides whether a node must stop a service when its lease ends. */
export interface BoundQuestion {
  readonly serviceClass: ServiceClass;
  readonly nodeCount: number;
  readonly leaseCount: number;
  /** True if the other nodes may rely on the watchdog of this node. */
  readonly mayAttest: boolean;
  /** True with `no_quorum = stop` or `self-fence`: see `isLeasedByMajority`. */
  readonly byMajority: boolean;
}

/**
 * True if a node that loses the majority must stop its services of class `exclusive` and `data`. A
 * takeover by the other nodes relies on this stop. A node has the majority if, counting itself,
 * more than half of all nodes answer it.
 * Even a service that lists only this node is stopped, because the other nodes may already have a
 * newer configuration that lets them run it.
 */
export function isLeasedByMajority({quorum}: Pick<ClusterConfig, 'quorum'>): boolean {
  return quorum?.leaseMs != null;
}

/**
 * True if a node must stop the service before its lease expires, because another node may take the
 * service over after that.
 * - For class `address` this is false, because its takeover does not wait for a lease.
 * - For class `data` with a disk or etcd lease, it is true only if the node has a watchdog. Without
 *   a watchdog, an expired lease is not enough for a takeover of this class.
 */
export function isBoundByLease(question: BoundQuestion): boolean {
  const {serviceClass, nodeCount, leaseCount, mayAttest, byMajority} = question;
  const need = proofNeeded[serviceClass];
  if (byMajority) return need === 'P2' || need === 'P3';
  if (leaseCount === 0 || nodeCount < 2) return false;
  return need === 'P2' || (need === 'P3' && mayAttest);
}
