/**
 * Holds the replicated set of cluster-wide directives (docs/reference/rules.md). A directive is an
 * operator's instruction that all nodes store and obey, such as a freeze, a stop or a drain. It is
 * "standing" until it is lifted, which leaves a tombstone.
 *
 * The set is a CRDT. Each directive has a unique id, and lifting affects only the ids that the
 * lifting node knows. So merging is a union, which can be done in any order and any number of
 * times, and needs no clock. A directive that the lifting node had not seen stays active, and an
 * old copy of a lifted directive does not revive it.
 */

import type {NodeName, ServiceName} from '../base/common/ids.ts';
import {liftedDirectivesMax} from '../base/common/limits.ts';
import {appliesToNode, digestOfRow, mergeRow, isActiveDirective} from './directive-row.ts';
import type {DirectiveKind, DirectiveRow, Directive} from './saved-state.ts';

/**
 * How many earlier digests are remembered. A peer with an older digest is sent the whole record.
 */
const historyMax = 1_024;

/** The set of directives as this node knows it. A row is a directive or a tombstone. */
export interface DirectiveRecord {
  /** Each row by its id, with the value that the counter `mark` had at the row's last change. */
  readonly rows: Map<string, {readonly row: DirectiveRow; readonly mark: number}>;
  /** The standing directives by service. Those about nodes or the cluster have the key null. */
  readonly bySubject: Map<ServiceName | null, readonly Directive[]>;
  /** The sum of the checksums of all rows. 0 for an empty record. */
  digest: number;
  /**
   * The highest version of any row. Versions are a logical clock: a new row gets a higher one than
   * any that its node has seen.
   */
  version: number;
  /**
   * Counts the changes since this daemon started. It serves as a local log position: a peer whose
   * digest we had at mark 7 needs only the rows that have changed after mark 7.
   */
  mark: number;
  /** For each recent digest, the `mark` at which the record had that digest. */
  readonly history: Map<number, number>;
}

/**
 * A change of one directive. `before` is null if the directive is new, and `now` is null if it was
 * lifted completely. Both are set if it still stands, for example after it was lifted for only one
 * of the nodes to which it applies.
 */
export interface DirectiveChange {
  readonly before: Directive | null;
  readonly now: Directive | null;
}

/** Creates the record from the saved rows. */
export function createRecord(saved: readonly DirectiveRow[]): DirectiveRecord {
  const record: DirectiveRecord = {
    rows: new Map(),
    bySubject: new Map(),
    digest: 0,
    version: 0,
    mark: 0,
    history: new Map(),
  };
  mergeRows(record, saved);
  return record;
}

/** Merges rows into the record as a single change, and returns the directives that have changed. */
export function mergeRows(
  record: DirectiveRecord,
  rows: readonly DirectiveRow[],
): readonly DirectiveChange[] {
  const changes: DirectiveChange[] = [];
  const mark = record.mark + 1;
  for (const heard of rows) {
    const known = record.rows.get(heard.id)?.row;
    const row = known === undefined ? heard : mergeRow(known, heard);
    if (row === known) continue;
    put(record, row, mark);
    record.mark = mark;
    const before = known !== undefined && isActiveDirective(known) ? known : null;
    if (before !== null || isActiveDirective(row))
      changes.push({before, now: isActiveDirective(row) ? row : null});
  }
  const hasChanged = record.mark === mark;
  if (!hasChanged) return changes;
  // Drop surplus tombstones, and remember the new digest as the newest entry of the history.
  forgetOldLifts(record);
  record.history.delete(record.digest);
  record.history.set(record.digest, mark);
  if (record.history.size > historyMax) record.history.delete(record.history.keys().next().value!);
  return changes;
}

/**
 * Notes that this node has carried out the directive, by removing its flag `isOwed`. The change is
 * local, and is not replicated.
 */
export function noteObeyed(record: DirectiveRecord, owed: Directive): void {
  const {isOwed: _, ...order} = owed;
  put(record, order, record.rows.get(order.id)!.mark);
}

/**
 * Replaces a directive with a copy that has the name under which this node knows the service after
 * a rename. The change is local, and is not replicated.
 */
export function noteName(record: DirectiveRecord, directive: Directive): void {
  put(record, directive, record.rows.get(directive.id)!.mark);
}

/** Adds or replaces a row, and updates the digest, the version and the index by service. */
function put(record: DirectiveRecord, row: DirectiveRow, mark: number): void {
  const known = record.rows.get(row.id)?.row;
  if (known !== undefined) drop(record, known);
  record.rows.set(row.id, {row, mark});
  record.digest = (record.digest + digestOfRow(row)) >>> 0;
  record.version = Math.max(record.version, row.version);
  if (!isActiveDirective(row)) return;
  const subject = row.service ?? null;
  record.bySubject.set(subject, [...directivesAbout(record, subject), row].toSorted(byVersion));
}

/** Removes a row, and updates the digest and the index by service. */
function drop(record: DirectiveRecord, row: DirectiveRow): void {
  record.rows.delete(row.id);
  record.digest = (record.digest - digestOfRow(row)) >>> 0;
  if (!isActiveDirective(row)) return;
  const subject = row.service ?? null;
  const left = directivesAbout(record, subject).filter(({id}) => id !== row.id);
  if (left.length === 0) record.bySubject.delete(subject);
  else record.bySubject.set(subject, left);
}

/**
 * Drops the oldest tombstones beyond the limit. All nodes drop the same ones, so their digests stay
 * equal.
 */
function forgetOldLifts(record: DirectiveRecord): void {
  if (record.rows.size <= liftedDirectivesMax) return;
  const lifted = rowsSince(record, 0).filter((row) => !isActiveDirective(row));
  for (const row of lifted.toSorted(byVersion).slice(0, -liftedDirectivesMax)) drop(record, row);
}

function byVersion(one: DirectiveRow, other: DirectiveRow): number {
  return one.version - other.version || (one.id < other.id ? -1 : 1);
}

/** Returns the rows that have changed after `mark`. */
export function rowsSince({rows}: DirectiveRecord, mark: number): readonly DirectiveRow[] {
  const found: DirectiveRow[] = [];
  for (const one of rows.values()) if (one.mark > mark) found.push(one.row);
  return found;
}

/**
 * Returns the `mark` at which the record had this digest. Returns undefined if it never had that
 * digest, or had it too long ago.
 */
export function markOfDigest({history}: DirectiveRecord, digest: number): number | undefined {
  return digest === 0 ? 0 : history.get(digest);
}

/** Returns all directives that have not been lifted. */
export function activeDirectives({bySubject}: DirectiveRecord): readonly Directive[] {
  return [...bySubject.values()].flat();
}

const none: readonly Directive[] = [];

/**
 * Returns the standing directives about a service, oldest first. If `service` is null, it returns
 * those about nodes and the cluster.
 */
export function directivesAbout(
  {bySubject}: DirectiveRecord,
  service: ServiceName | null,
): readonly Directive[] {
  return bySubject.get(service) ?? none;
}

/** Returns the directives of one kind about a node, or about the cluster if `node` is undefined. */
export function nodeDirectives(
  record: DirectiveRecord,
  kind: DirectiveKind,
  node: NodeName | undefined,
): readonly Directive[] {
  const all = directivesAbout(record, null);
  return all === none ? none : all.filter((one) => one.kind === kind && one.node === node);
}

/** Returns true if a freeze of the given node, or of the whole cluster, applies to that node. */
export function isNodeFrozen(record: DirectiveRecord, node: NodeName): boolean {
  return directivesAbout(record, null).some(
    (one) => one.kind === 'freeze' && appliesToNode(one, node),
  );
}

/**
 * Returns the directive that lasts longest. If several end at the same time, it returns the latest.
 */
export function longestOf(directives: readonly Directive[]): Directive | null {
  const endMs = ({info}: Directive): number => info.untilMs ?? Infinity;
  return directives.reduce<Directive | null>(
    (best, one) => (best !== null && endMs(best) > endMs(one) ? best : one),
    null,
  );
}
