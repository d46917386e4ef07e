/**
 * Replicates the record of directives between the nodes. A *directive* is an operator's instruction
 * that all nodes store, such as a freeze, a stop, a drain or a confirmation that a node is dead.
 * Each directive is one row of the record, and `engine.standing` holds the record and what is known
 * about the peers' records.
 *
 * Every heartbeat carries the digest of the sender's record. While a peer lacks some rows, the
 * heartbeats also carry pieces of a *parcel*, which holds the changed rows. A parcel is merged
 * atomically, so there is no gap between a directive and the one that replaces it. For each peer,
 * this node tracks the progress in both directions:
 * - `agreed` is the latest version of *our* record that the peer is known to contain. It decides
 *   which rows we send. A version consists of a change counter (`mark`) and a digest.
 * - `merged` is the latest digest of the *peer's* record whose rows we all have. While a reachable
 *   peer announces a digest that is new to us, we may lack some directives, and so start no
 *   service.
 *
 * For example, a freeze on node1 raises the `mark` of its record from 7 to 8. node2 still reports
 * the digest of version 7, so `agreed` stays at 7, and node1 sends the new row until node2 reports
 * the digest of version 8.
 *
 * A node broadcasts only one parcel at a time, which it builds for one peer (`parcelDue`). The
 * other peers merge its rows too, but may need a later parcel for older rows that it omits.
 *
 * A parcel also says which `confirm-dead` directives its sender *vouches* for. Any such directive
 * allows a takeover from the dead node. One that is vouched for also removes that node from the
 * quorum, and can let the receiver run services without a lease. That is safe only if the dead
 * node's return would have been noticed. A node therefore stops vouching when it reboots, because
 * the dead node may have returned while it was off.
 */

import type {Frame, DirectivesPiece} from '../../heartbeat/types.ts';
import {hashName} from '../../base/common/hash.ts';
import {directiveParcelBytesMax} from '../../base/common/limits.ts';
import {markOfDigest, rowsSince} from '../../state/directive-record.ts';
import {readRow, isActiveDirective} from '../../state/directive-row.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {DirectiveRow, Directive} from '../../state/saved-state.ts';
import {hasDirectivesOf, type Inbox, type Parcel, type PeerRecord} from '../../state/standing.ts';
import {dateOf, type Engine} from '../../state/state.ts';
import {withOwnName} from './follow-renames.ts';

const emptyVersion = {mark: 0, digest: 0} as const;

/**
 * If a peer's record still differs from ours after this many dead times (heartbeat timeouts), the
 * peer is sent all rows.
 */
const resendAfterDeadTimes = 2;

/** A received remaining time of this many ms (about 139 years) or more is not used. */
const remainingMsMax = 2 ** 42;

/**
 * Processes the digest and the parcel piece that a peer's heartbeat carries. `isCurrent` is true if
 * the heartbeat is known to be recent, unlike an old one that was read from a disk.
 */
export function hearDirectives(
  engine: Engine,
  peer: PeerRuntime,
  {frame, isCurrent}: {readonly frame: Frame; readonly isCurrent: boolean},
): void {
  const {standing, nowMs} = engine;
  if (frame.directives === undefined) return void standing.peers.delete(peer.name);
  const {digest, piece} = frame.directives;
  const known = peerRecordOf(engine, peer);
  // `digestMs` is when the peer's digest last changed, or was last equal to ours.
  if (digest !== known.digest || digest === standing.record.digest) known.digestMs = nowMs;
  known.digest = digest;
  // If the records have differed for too long, reset `agreed`, so that the next parcel has all
  // rows.
  if (nowMs - known.digestMs > resendAfterDeadTimes * engine.config.timing.deadMs)
    known.agreed = emptyVersion;
  updateAgreedVersion(engine, known);
  // The records differ, so send our state again, as if the peer had asked for it.
  if (digest !== standing.record.digest && isAlive(peer)) engine.isResendRequested = true;
  // If we have all of the peer's rows, services that were waiting for them may proceed. Otherwise
  // collect the parcel, and have it merged as soon as it is complete.
  if (hasDirectivesOf(standing, peer.name)) {
    known.inbox = null;
  } else if (piece !== undefined && addPiece(known, piece, isCurrent)) standing.dueMs = nowMs;
}

/** Returns what is known about the peer's record. This is reset when the peer's daemon restarts. */
function peerRecordOf({standing, nowMs}: Engine, {name, incarnation}: PeerRuntime): PeerRecord {
  const known = standing.peers.get(name);
  if (known?.incarnation === incarnation) return known;
  const fresh = {
    incarnation,
    digest: 0,
    digestMs: nowMs,
    agreed: emptyVersion,
    merged: 0,
    inbox: null,
  };
  standing.peers.set(name, fresh);
  return fresh;
}

/**
 * Records how much of our record the peer has (`agreed`). If our record once had the peer's digest,
 * then the peer has every row that we had at that time. We then also have all of its rows
 * (`merged`).
 */
export function updateAgreedVersion({standing}: Engine, peer: PeerRecord): void {
  const mark = markOfDigest(standing.record, peer.digest);
  if (mark === undefined) return;
  if (mark !== peer.agreed.mark) peer.agreed = {mark, digest: peer.digest};
  peer.merged = peer.digest;
}

/**
 * Adds a piece to the parcel that is being received from a peer. Returns true if the parcel is now
 * complete.
 */
function addPiece(peer: PeerRecord, piece: DirectivesPiece, isCurrent: boolean): boolean {
  const {id, total, from, bytes} = piece;
  if (total > directiveParcelBytesMax || from + bytes.length > total) return false;
  const {digest} = peer;
  if (peer.inbox?.id !== id || peer.inbox.bytes.length !== total || peer.inbox.digest !== digest) {
    const [whole, have] = [new Uint8Array(total), new Uint8Array(total)];
    peer.inbox = {id, bytes: whole, have, missing: total, digest, isCurrent};
  }
  const {inbox} = peer;
  inbox.bytes.set(bytes, from);
  inbox.isCurrent ||= isCurrent;
  for (let index = from; index < from + bytes.length; index += 1) {
    inbox.missing -= 1 - inbox.have[index]!;
    inbox.have[index] = 1;
  }
  return inbox.missing === 0;
}

/** The contents of a completely received parcel. */
export interface Delivery {
  readonly rows: readonly DirectiveRow[];
  /** The ids of the `confirm-dead` directives that the sender vouches for (see the file header). */
  readonly vouched: readonly unknown[];
}

/**
 * Removes the peer's parcel from the inbox and returns its contents, or null if the parcel is
 * incomplete or malformed. It also records in `peer.merged` that this node has the rows, so the
 * caller must merge them at once.
 */
export function acceptParcel(engine: Engine, peer: PeerRecord): Delivery | null {
  const {inbox} = peer;
  if (inbox === null || inbox.missing > 0) return null;
  peer.inbox = null;
  const {base, rows, vouched} = contentOf(inbox);
  if (typeof base !== 'number' || !Array.isArray(rows)) return null;
  const read = rows.flatMap((row) => rowFromWire(engine, row) ?? []);
  // `merged` may advance only if we also have the version that the parcel builds on (`base`),
  // because a parcel that was built for a third node may omit rows that this node lacks.
  const hasBase = base === peer.merged || markOfDigest(engine.standing.record, base) !== undefined;
  if (hasBase && read.length === rows.length) peer.merged = inbox.digest;
  // An old parcel from a disk vouches for nothing, because its sender may have rebooted since.
  return {rows: read, vouched: inbox.isCurrent && Array.isArray(vouched) ? vouched : []};
}

function contentOf({bytes}: Inbox): Readonly<Record<string, unknown>> {
  try {
    return {...(JSON.parse(new TextDecoder().decode(bytes)) as object)};
  } catch {
    // A malformed parcel is treated as if it had not arrived.
    return {};
  }
}

/**
 * Converts a received row to its local form. On the wire, `untilMs` is the remaining time rather
 * than a point in time, so the nodes' clocks need not agree.
 */
function rowFromWire(engine: Engine, value: unknown): DirectiveRow | null {
  const row = readRow(value, (_, {untilMs}) =>
    typeof untilMs === 'number' && Math.abs(untilMs) < remainingMsMax
      ? engine.nowMs + untilMs
      : null,
  );
  // A row that is not active is the tombstone of a cancelled directive, and needs no conversion.
  if (row === null || !isActiveDirective(row)) return row;
  const {untilMs} = row.info;
  // `isOwed` means that this node has yet to carry the directive out.
  const isOwed = row.kind === 'stop' || row.kind === 'confirm-dead';
  return {
    ...withOwnName(engine, row),
    ...(untilMs !== null && {endsAt: dateOf(engine, untilMs)}),
    ...(isOwed && {isOwed}),
  };
}

/**
 * Converts a row to the form in which it is sent, without the fields that are local to this node.
 */
function rowToWire({nowMs}: Engine, row: DirectiveRow): DirectiveRow {
  if (!isActiveDirective(row)) return row;
  const {isOwed: _, endsAt: __, info, ...order} = row;
  const untilMs = info.untilMs === null ? null : Math.ceil(info.untilMs - nowMs);
  return {...order, info: {...info, untilMs}};
}

/**
 * Returns the one parcel to broadcast, or null if no peer lacks rows. Peers that receive our
 * heartbeats are served first. `isUrgent` is false if only unreachable peers lack rows. Those find
 * the parcel on the heartbeat disks, even if this node is powered off by then. The parcel is kept
 * in `standing.parcel`, so that the next call continues with its next piece.
 */
export function parcelDue(engine: Engine): {parcel: Parcel; isUrgent: boolean} | null {
  const {record, peers} = engine.standing;
  if (record.mark === 0) return null;
  // Rank the peers that lack rows: 2 if heartbeats pass both ways (`proven`), 1 if the peer is only
  // reachable, and 0 if it is not. Within a rank, the peer that is furthest behind wins.
  const needs = [...engine.peers.values()].flatMap((peer) => {
    // An unreachable node may return with an empty state directory, so it is offered all rows.
    if (!isAlive(peer)) return [{rank: 0, agreed: emptyVersion}];
    const agreed = peers.get(peer.name)?.agreed;
    const lacks = agreed !== undefined && agreed.mark < record.mark;
    return lacks ? [{rank: 1 + Number(peer.proven), agreed}] : [];
  });
  const [best] = needs.toSorted(
    (one, other) => other.rank - one.rank || one.agreed.mark - other.agreed.mark,
  );
  if (best === undefined) return null;
  const key = `${record.mark} ${best.agreed.mark} ${best.rank}`;
  const kept = engine.standing.parcel;
  engine.standing.parcel = kept?.key === key ? kept : buildParcel(engine, best.agreed, key);
  return {parcel: engine.standing.parcel, isUrgent: best.rank > 0};
}

/** Builds a parcel of the rows that have changed since `agreed`. `key` identifies it for reuse. */
function buildParcel(engine: Engine, agreed: PeerRecord['agreed'], key: string): Parcel {
  const rows = rowsSince(engine.standing.record, agreed.mark);
  const vouched = rows
    .filter((row) => isActiveDirective(row) && isConfirmedSinceBoot(engine, row))
    .map(({id}) => id);
  const sent = rows.map((row) => rowToWire(engine, row));
  const text = JSON.stringify({base: agreed.digest, rows: sent, vouched});
  return {id: hashName(text), bytes: new TextEncoder().encode(text), key, cursors: new Map()};
}

/**
 * Returns true if this node can vouch for the directive: it is a `confirm-dead` directive that this
 * node has applied, and its confirmation of that peer's death dates from the current boot.
 */
function isConfirmedSinceBoot({peers, bootId}: Engine, {kind, node, isOwed}: Directive): boolean {
  if (kind !== 'confirm-dead' || node === undefined || isOwed === true) return false;
  return peers.get(node)?.confirmedDead?.bootId === bootId;
}

/**
 * Returns the part of the parcel that has not been sent yet over `way`, which names either the
 * network links or one disk.
 */
export function nextPiece({id, bytes, cursors}: Parcel, way: string): DirectivesPiece {
  const from = cursors.get(way) ?? 0;
  return {id, total: bytes.length, from, bytes: bytes.subarray(from)};
}

/**
 * Advances the parcel's cursor for `way`. Returns true if more of the parcel remains. Otherwise the
 * cursor returns to the beginning.
 */
export function notePieceSent({bytes, cursors}: Parcel, way: string, written: number): boolean {
  const next = (cursors.get(way) ?? 0) + written;
  cursors.set(way, next % bytes.length);
  return next < bytes.length;
}

/**
 * Returns the reachable peers that are not yet known to have every row that our record had at
 * `mark`. Peers that report no record are ignored.
 */
export function peersLackingDirectives(engine: Engine, mark: number): readonly PeerRuntime[] {
  return [...engine.peers.values()].filter(
    (peer) => isAlive(peer) && (engine.standing.peers.get(peer.name)?.agreed.mark ?? mark) < mark,
  );
}
