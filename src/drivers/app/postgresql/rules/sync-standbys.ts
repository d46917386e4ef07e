/**
 * Chooses the primary's synchronous standbys. It also orders each change of them relative to the
 * change of the replication record, so that the record never promises more than is true.
 * replica/record.ts describes that protocol.
 *
 * The replication record resembles Patroni's `/sync` key: the nodes use it to decide which standby
 * may be promoted. It contains a `Quorum`, which states that at least `acks` of the nodes in
 * `copies` have every commit. `implies(a, b)` is true if quorum `a` is at least as strict as `b`.
 *
 * `synchronous_strict` changes neither the quorum nor the record. A lost standby is still dropped
 * from both, because it may come back with older data. Only the setting that stands for the empty
 * quorum differs: commits then wait for any one of the other nodes (`StrictFallback`).
 */

import {allOf, implies, type SyncSet} from '../../../../replica/record.ts';
import type {NodeName} from '../../../../base/common/ids.ts';
import {isSyncStandby, standbyOf, type PgStandbysStatus, type PgStatus} from './status.ts';
import {namesOf, type StrictFallback} from './settings.ts';

/** The quorum of a primary without synchronous standbys. */
export const noSyncStandbys = allOf([]);

/** The part of a primary's status that is needed to choose its synchronous standbys. */
export type SyncRepStatus = PgStandbysStatus & Pick<PgStatus, 'names' | 'commitLevel' | 'mark'>;

/** What the cluster knows about the primary's peers. */
export interface SyncRepPeers {
  /** The nodes that are eligible as synchronous standbys. */
  readonly others: readonly NodeName[];
  /** The current synchronous standbys. */
  readonly awaited: readonly NodeName[];
  /** The nodes that are reachable. */
  readonly living: readonly NodeName[];
  /** The nodes that are known to be powered off or shut down, even if they still seem connected. */
  readonly out: readonly NodeName[];
  /** The primary's WAL position at the previous probe. */
  readonly earlier: number;
  /** True if every synchronous standby must acknowledge every commit. */
  readonly needsAll: boolean;
}

/** A standby that lags by more than this is not made synchronous, because commits would stall. */
const lagBytesMax = 16 * 2 ** 20;

/**
 * Returns the quorum that commits should wait for. With several standbys, all but one must
 * acknowledge, so losing one standby delays no commit, and any two together have every commit.
 */
export function chooseSyncSet(primary: SyncRepStatus, peers: SyncRepPeers): SyncSet {
  const {others, awaited, living, out, earlier, needsAll} = peers;
  const streaming = others.filter((node) => {
    const one = standbyOf(primary, node);
    if (out.includes(node) || one?.streams !== true) return false;
    // The connection of a node that has lost power looks healthy for a while, so an unreachable
    // node is kept only while it keeps advancing.
    if (!living.includes(node)) return awaited.includes(node) && one.position >= earlier;
    return awaited.includes(node) || primary.position - one.position <= lagBytesMax;
  });
  // Reachable nodes are preferred. A takeover would have to fence an unreachable node, and could
  // then no longer compare WAL positions with it.
  const reachable = streaming.filter((node) => living.includes(node));
  const copies = reachable.length > 0 ? reachable : streaming;
  return needsAll || copies.length < 2 ? allOf(copies) : {copies, acks: copies.length - 1};
}

/** The quorum that is configured, and the one that is verified. */
export interface SyncSets {
  /** The quorum in `synchronous_standby_names`. */
  readonly awaited: SyncSet;
  /**
   * The quorum that is known to have every commit so far. It catches up with `awaited` once the
   * standbys' positions have been verified.
   */
  readonly shown: SyncSet;
}

/**
 * Takes one step from the current quorum towards `wanted`, and returns in `told` what to report for
 * the next replication record. The quorum may be tightened at any time, but relaxed only as far as
 * the current `record` allows. `record` is undefined while any node could still act on an older
 * one.
 *
 * For example, to drop node3, one call reports a quorum without node3 but still waits for it. A
 * later call gets that quorum as `record`, and only then stops waiting.
 */
export function stepToward(
  wanted: SyncSet,
  {awaited, shown}: SyncSets,
  record: SyncSet | undefined,
): SyncSets & {readonly told: SyncSet} {
  const mayChange = implies(wanted, awaited) || (record !== undefined && implies(wanted, record));
  const next = mayChange ? wanted : awaited;
  return {awaited: next, shown: commonGuarantee(shown, next), told: commonGuarantee(shown, wanted)};
}

/**
 * Returns a quorum that holds if some commits were acknowledged by `one`, and the rest by `other`.
 */
function commonGuarantee(one: SyncSet, other: SyncSet): SyncSet {
  if (implies(one, other)) return other;
  if (implies(other, one)) return one;
  const copies = [...new Set([...one.copies, ...other.copies])];
  return {copies, acks: Math.min(one.acks, other.acks)};
}

/**
 * Returns the name of a setting that keeps commits from waiting for `awaited`, or null if they wait
 * as ha has configured.
 */
export function overriddenSyncSetting(
  primary: SyncRepStatus,
  awaited: SyncSet,
  fallback: StrictFallback = null,
): string | null {
  if (primary.names !== namesOf(awaited, fallback)) return 'synchronous_standby_names';
  return ['on', 'remote_apply'].includes(primary.commitLevel) ? null : 'synchronous_commit';
}

/**
 * Returns true if strict mode blocks all commits, because none of the nodes in `fallback` is
 * streaming. This holds whether or not a client is waiting at the moment.
 */
export function lacksStrictStandby(
  primary: SyncRepStatus,
  fallback: StrictFallback,
  isStuck: (node: string) => boolean,
): boolean {
  // Commits do not wait at all if the user has overridden one of the settings.
  const isWaitConfigured = primary.names !== '' && !['off', 'local'].includes(primary.commitLevel);
  if (fallback === null || !isWaitConfigured) return false;
  return fallback.every((node) => standbyOf(primary, node)?.streams !== true || isStuck(node));
}

/** Returns true if enough synchronous standbys are streaming, and have the WAL up to `position`. */
export function isSyncSetStreaming(primary: PgStatus, awaited: SyncSet, position = 0): boolean {
  if (awaited.acks === 0 || overriddenSyncSetting(primary, awaited) !== null) return false;
  // Each WAL sender loads the setting by itself, and releases commits until it has done so.
  const isFormer = ({node, isAwaited}: PgStatus['standbys'][number]): boolean =>
    isAwaited && !awaited.copies.some((one) => one === node);
  if (primary.standbys.some(isFormer)) return false;
  return (
    awaited.copies.filter((node) => isSyncStandby(primary, node, position)).length >= awaited.acks
  );
}
