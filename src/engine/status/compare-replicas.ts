/**
 * Rates the replicas of a service for the status: whether each one has all confirmed writes, and
 * which one is the newest. The result is only displayed, and no decision depends on it.
 *
 * The main input is the replication `record`, which names the last primary (the `writer`) and the
 * replicas that have its writes (replica/record.ts). A replica's `reach` is its
 * position in the replication stream, such as a WAL position.
 *
 * The rating (`word`) is `complete`, `incomplete`, `unknown`, `asynchronous` (may lack the last
 * writes), or `in-quorum` (one of a group that together has every write).
 */

import type {DataPosition} from '../../replica/position.ts';
import {lackText} from '../../base/common/copy-readiness.ts';
import {isComplete, type ReplicationRecord} from '../../replica/record.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {AgedCheck, Reach} from '../../base/common/readiness.ts';
import type {CopyState} from '../../state/view-services.ts';
import type {ReplicationKind} from '../../replica/scheme.ts';

/** Everything that the rating is based on. copy-view.ts collects it. */
export interface ReplicaFacts {
  readonly record: ReplicationRecord | null;
  readonly kind: ReplicationKind;
  /** The reason why a newer record may exist on another node, or null if none can. */
  readonly doubt: string | null;
  /** True if two nodes were primary in the same epoch, so that positions cannot be compared. */
  readonly isDisputed: boolean;
  /** The nodes whose saved state was lost or restored. */
  readonly unsure: readonly NodeName[];
  /** The node that last started the service. It is used only if there is no record. */
  readonly owner: NodeName | null;
  /** The reachable node that runs the service, if any. */
  readonly active: NodeName | null;
  readonly nodes: readonly NodeName[];
  /** The nodes that get their data from the primary's node, rather than through a storage array. */
  readonly receivers: readonly NodeName[];
  /** The read replicas, and the standbys beside the named one (replica/named-standby.ts). */
  readonly unnamed: readonly NodeName[];
  /** The readiness check results of each reachable node. */
  readonly checks: ReadonlyMap<NodeName, readonly AgedCheck[]>;
  /**
   * The score with which each node stands in the election of a primary. It is a replication
   * position like `reach`, but comes from the election rather than from a readiness check.
   */
  readonly positions: ReadonlyMap<NodeName, number>;
  /** The reachable nodes whose driver bars the promotion, as measured since there is no primary. */
  readonly barred: readonly NodeName[];
  /** The newest confirmed position. Undefined unless the service has exactly one that is known. */
  readonly confirmed: DataPosition | undefined;
}

/** What a node has measured about its own replica. */
interface Measured {
  /** Why the replica is diverged or inconsistent. Null if it is neither. */
  readonly flaw: string | null;
  /** True if every resource reports that it is missing no data. */
  readonly hasAll: boolean;
  readonly reach: Reach | undefined;
  /** The number of bytes that the replica is known to lack. */
  readonly bytes: number;
  /** The age of the replica's data in ms, or 0 if it is not known. */
  readonly ms: number;
}

/**
 * One replica with its rating. `isNamed` is true if the record lists it as the primary or as up to
 * date, `isUnsure` if its node has lost its saved state, and `score` is its entry in `positions`.
 * `isUnverified` is true for the last primary if its data may have been restored.
 */
interface Copy extends Measured, Pick<CopyState, 'word' | 'why'> {
  readonly node: NodeName;
  readonly isNamed: boolean;
  readonly isUnsure: boolean;
  readonly score: number | undefined;
  readonly isUnverified: boolean;
}

/**
 * Ages that differ by at most this many ms count as equal, because two receivers of the same
 * transfer can report slightly different ages.
 */
const sameAgeMs = 2_000;

/** Returns the state of each node's replica. */
export function compareReplicas(facts: ReplicaFacts): ReadonlyMap<NodeName, CopyState> {
  const {record, nodes, checks, active, owner, positions} = facts;
  const measured = new Map(nodes.map((node) => [node, measure(checks.get(node) ?? [])]));
  const copies = nodes.map((node): Copy => {
    const isNamed = [record?.writer ?? owner, ...(record?.copies ?? [])].includes(node);
    const score = positions.get(node);
    const isUnsure = facts.unsure.includes(node);
    return {
      node,
      isNamed,
      isUnsure,
      score,
      isUnverified: isUnverifiedPrimary(facts, node, measured.get(node)!),
      ...measured.get(node)!,
      ...rateReplica(facts, node, measured),
    };
  });
  // Replicas are compared with each other only while the service runs nowhere, and only on
  // reachable nodes.
  const comparable = active === null ? copies.filter(({node}) => checks.has(node)) : [];
  const lead = facts.isDisputed ? () => null : compareFreshness;
  const viewOf = (own: Copy): CopyState => {
    const {word} = own;
    const why =
      active === null && own.reach ? `${own.why}; it ends ${placeOf(own.reach)}` : own.why;
    if (word === 'complete') return {word, why, lacks: {}, newer: [], uncompared: []};
    const others = comparable.includes(own) ? comparable.filter((other) => other !== own) : [];
    const newer = others.filter((other) => (lead(other, own) ?? 0) > 0);
    // The missing amount is the larger of what the replica reports and its distance from a newer
    // replica.
    const gaps = newer.map(({reach}) => (reach && own.reach ? reach.bytes - own.reach.bytes : 0));
    const [bytes, ms] = [Math.max(own.bytes, ...gaps), Math.round(own.ms)];
    return {
      word,
      why,
      lacks: bytes + ms === 0 ? null : {...(bytes > 0 && {bytes}), ...(ms > 0 && {ms})},
      newer: newer.map(({node}) => node),
      uncompared: others.filter((other) => lead(other, own) === null).map(({node}) => node),
      ...(own.isUnsure && {stateLost: true}),
    };
  };
  return new Map(copies.map((own) => [own.node, viewOf(own)]));
}

/**
 * Combines the checks of one node's resources, taking the worst result. A position is used only if
 * exactly one resource reports one, because positions of different resources cannot be combined.
 */
function measure(checks: readonly AgedCheck[]): Measured {
  // A replica is flawed if it has diverged, or does not hold a consistent state of the data
  // (`isWhole`).
  const flawed = checks.find(({copy}) => copy?.isDiverged === true || copy?.isWhole === false);
  const reaches = checks.flatMap(({reach}) => reach ?? []);
  const lacks = checks.flatMap(({copy}) => (copy === undefined ? [] : [copy.lacks]));
  const ages = checks.map(({copy, reach, ageMs}) => {
    const ms = reach?.ms ?? copy?.lacks?.ms ?? 0;
    return ms === 0 ? 0 : ms + ageMs;
  });
  return {
    flaw: flawed === undefined ? null : `${flawed.about}: ${flawed.detail}`,
    hasAll: lacks.length > 0 && lacks.every((one) => one !== null && lackText(one) === null),
    reach: reaches.length === 1 ? reaches[0] : undefined,
    bytes: checks.reduce((sum, {copy}) => sum + (copy?.lacks?.bytes ?? 0), 0),
    ms: Math.max(0, ...ages),
  };
}

type Judged = Pick<CopyState, 'word' | 'why'>;

/** Rates the replica on one node, and gives the reason for the rating. */
function rateReplica(
  facts: ReplicaFacts,
  node: NodeName,
  measured: ReadonlyMap<NodeName, Measured>,
): Judged {
  const {record, kind, doubt, active, unsure} = facts;
  const {flaw, reach, hasAll} = measured.get(node)!;
  if (node === active) return {word: 'complete', why: 'the service runs on it'};
  const fault = flaw ?? missedWrites(facts, node, reach);
  if (fault !== null) return {word: 'incomplete', why: fault};
  if (record === null) return {word: 'unknown', why: 'there is no record of which node wrote last'};
  const {writer, copies} = record;
  const isNamed = node === writer || copies.includes(node);
  if (active !== null && facts.unnamed.includes(node))
    return {word: 'asynchronous', why: `commits on ${writer} do not wait for it`};
  // With continuous replication, a replica that the record does not list has missed writes.
  if (!isNamed && kind !== 'scheduled' && !facts.isDisputed) {
    const verb = active === null ? 'continued writing' : 'is writing';
    return {word: 'incomplete', why: `${writer} ${verb} without it`};
  }
  if (doubt !== null) return {word: 'unknown', why: doubt};
  if (unsure.includes(node)) {
    return {word: 'unknown', why: 'the saved state of its node was lost or restored'};
  }
  // If the last primary has lost its state, rate every replica as unknown. All nodes must show the
  // same rating, including the one that has forgotten what it wrote.
  if (active === null && unsure.includes(writer)) {
    return {word: 'unknown', why: `${writer} wrote last, and has lost its saved state`};
  }
  if (node === writer) return ratePrimary(facts, record, measured);
  // These two kinds are synchronous: `awaited` as in PostgreSQL, and `mirror` as in DRBD.
  if (kind === 'awaited' || kind === 'mirror') return bySyncSet(facts, record, node);
  // A storage array's last check counts only while the primary is reachable, because it may be
  // older than the last writes of a node that is gone.
  const isCurrent = facts.receivers.includes(node) || facts.checks.has(writer);
  if (kind === 'scheduled' && hasAll && isCurrent) {
    return {word: 'complete', why: `it has all writes of ${writer}`};
  }
  const why = `it may lack the last writes of ${writer}`;
  if (kind !== 'agent') return {word: 'asynchronous', why};
  // The check of an agent's standby has `copy` only if the daemon could query both servers.
  const check = facts.checks.get(node)?.find(({copy}) => copy !== undefined);
  return {word: 'asynchronous', why: check?.detail ?? `${why}, so a failover's loss is unknown`};
}

/** Describes the confirmed writes that a barred replica ends before. Null if there are none. */
function missedWrites(
  {confirmed, barred}: ReplicaFacts,
  node: NodeName,
  reach: Reach | undefined,
): string | null {
  if (confirmed === undefined || reach === undefined || !barred.includes(node)) return null;
  if (reach.era >= confirmed.era && reach.bytes >= confirmed.offset) return null;
  return `it lacks writes that were confirmed ${placeOf({...confirmed, bytes: confirmed.offset})}`;
}

/**
 * Returns true if the node is the last primary, and its driver withholds the score although it has
 * a position to compare. That happens if the data was restored, or could not be examined.
 */
function isUnverifiedPrimary(facts: ReplicaFacts, node: NodeName, {reach}: Measured): boolean {
  const {record, barred, positions, confirmed} = facts;
  const isRefused = node === record?.writer && barred.includes(node) && !positions.has(node);
  return isRefused && (reach ?? confirmed) !== undefined;
}

/** Rates the replica of the last primary, which is complete unless it was restored. */
function ratePrimary(
  facts: ReplicaFacts,
  {writer, copies}: ReplicationRecord,
  measured: ReadonlyMap<NodeName, Measured>,
): Judged {
  const own = measured.get(writer)!;
  const further = copies.find(
    (other) => (comparePositions(measured.get(other)?.reach, own.reach) ?? 0) > 0,
  );
  if (further !== undefined)
    return {word: 'unknown', why: `it wrote last, but ${further} has more, as after a restore`};
  if (isUnverifiedPrimary(facts, writer, own))
    return {word: 'unknown', why: 'it wrote last, but it may have been restored since'};
  return {word: 'complete', why: 'it wrote last'};
}

/** Names a position as PostgreSQL does, for example `at 0/3000148 on timeline 2`. */
function placeOf({era, bytes}: Pick<Reach, 'era' | 'bytes'>): string {
  const halves = [Math.floor(bytes / 2 ** 32), bytes % 2 ** 32];
  return `at ${halves.map((half) => half.toString(16).toUpperCase()).join('/')} on timeline ${era}`;
}

/**
 * Rates a synchronous replica by the synchronous set in the record: each confirmed write is on at
 * least `acks` of the replicas `copies`.
 */
function bySyncSet(
  {active, positions}: ReplicaFacts,
  record: ReplicationRecord,
  node: NodeName,
): Judged {
  const {writer, copies, acks} = record;
  if (isComplete(record, node, positions)) {
    return {word: 'complete', why: `it has every write that ${writer} has confirmed`};
  }
  const why = `each write of ${writer} is on ${acks} of ${copies.join(', ')}`;
  if (active !== null)
    return {word: 'in-quorum', why: `${why}; a takeover picks the most advanced replica`};
  const unsent = copies.filter((other) => !positions.has(other));
  if (unsent.length === 0)
    return {word: 'incomplete', why: `${why}, and it is not the most advanced replica`};
  return {word: 'unknown', why: `${why}, and it is not known how far ${unsent.join(' or ')} is`};
}

/**
 * Compares two replicas. Returns a positive number if `one` is newer, a negative one if it is
 * older, 0 if they are equal, and null if that is not known.
 */
function compareFreshness(one: Copy, other: Copy): number | null {
  // `prefer` returns 1 if only `one` has the property, -1 if only `other` has it, and otherwise 0.
  const prefer = (holds: (copy: Copy) => boolean): number =>
    Number(holds(one)) - Number(holds(other));
  const byRating = prefer(({word}) => word === 'complete') || prefer(({flaw}) => flaw === null);
  if (byRating !== 0) return byRating;
  // Restored data may have continued on a timeline of its own, whose number says nothing.
  const mayHaveForked = (copy: Copy, beside: Copy): boolean =>
    copy.isUnverified && (copy.reach?.era ?? Infinity) > (beside.reach?.era ?? 0);
  if (mayHaveForked(one, other) || mayHaveForked(other, one)) return null;
  const byReach = comparePositions(one.reach, other.reach);
  if (byReach !== null) return byReach;
  // Compare ages only if neither replica has a position. The age of a position says when the last
  // write happened, and not how much data the replica has.
  if (one.ms > 0 && other.ms > 0 && (one.reach ?? other.reach) === undefined) {
    return Math.abs(other.ms - one.ms) <= sameAgeMs ? 0 : other.ms - one.ms;
  }
  // A reinstalled node may have an empty replica, whatever the record and its agent say.
  if (one.isUnsure || other.isUnsure) return null;
  const scored =
    one.score === undefined || other.score === undefined ? null : one.score - other.score;
  return prefer(({isNamed}) => isNamed) || scored;
}

/**
 * Compares two positions by timeline (`era`), then by offset. The result is positive if `one` is
 * further, and null if either is unknown.
 */
function comparePositions(one: Reach | undefined, other: Reach | undefined): number | null {
  return one && other ? one.era - other.era || one.bytes - other.bytes : null;
}
