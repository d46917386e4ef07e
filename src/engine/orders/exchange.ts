/**
 * Carries the record of orders over links and disks. Each heartbeat has its digest. While a peer
 * lacks rows, the heartbeats also carry a parcel with the rows that have changed since the two
 * last agreed. A parcel is merged whole, so an order that replaces another leaves no gap.
 */

import type {Frame, OrdersPiece} from '../../heartbeat/types.ts';
import {hashName} from '../../base/common/hash.ts';
import {orderParcelBytesMax} from '../../base/common/limits.ts';
import {markOfDigest, rowsSince} from '../../state/order-record.ts';
import {readRow, stands} from '../../state/order-row.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {OrderRow, StandingOrder} from '../../state/saved-state.ts';
import {hasOrdersOf, type Inbox, type Parcel, type PeerRecord} from '../../state/standing.ts';
import {dateOf, markAllDirty, type Engine} from '../../state/state.ts';
import {withOwnName} from './follow-renames.ts';

const nothing = {mark: 0, digest: 0} as const;

/** A peer whose record still differs after this many dead times is sent all rows. */
const differsDeads = 2;

/** Handles what a heartbeat says about the orders of its sender. */
export function hearOrders(
  engine: Engine,
  peer: PeerRuntime,
  {frame, isCurrent}: {readonly frame: Frame; readonly isCurrent: boolean},
): void {
  const {standing, nowMs} = engine;
  if (frame.orders === undefined) return void standing.peers.delete(peer.name);
  const {digest, piece} = frame.orders;
  const wasMerged = hasOrdersOf(standing, peer.name);
  const known = recordOf(engine, peer);
  if (digest !== known.digest || digest === standing.record.digest) known.digestMs = nowMs;
  known.digest = digest;
  if (nowMs - known.digestMs > differsDeads * engine.config.timing.deadMs) known.agreed = nothing;
  noteAgreed(engine, known);
  if (digest !== standing.record.digest && isAlive(peer)) engine.wanted = true;
  if (hasOrdersOf(standing, peer.name)) {
    known.inbox = null;
    if (!wasMerged) markAllDirty(engine);
  } else if (piece !== undefined && collect(known, piece, isCurrent)) standing.dueMs = nowMs;
}

function recordOf({standing, nowMs}: Engine, {name, incarnation}: PeerRuntime): PeerRecord {
  const known = standing.peers.get(name);
  if (known?.incarnation === incarnation) return known;
  const fresh = {incarnation, digest: 0, digestMs: nowMs, agreed: nothing, merged: 0, inbox: null};
  standing.peers.set(name, fresh);
  return fresh;
}

/** If our record once had the peer's digest, the peer has all that we had then. */
export function noteAgreed({standing}: Engine, peer: PeerRecord): void {
  const mark = markOfDigest(standing.record, peer.digest);
  if (mark === undefined) return;
  if (mark !== peer.agreed.mark) peer.agreed = {mark, digest: peer.digest};
  peer.merged = peer.digest;
}

/** Adds a piece to the parcel of a peer. Returns true if the parcel is complete. */
function collect(peer: PeerRecord, piece: OrdersPiece, isCurrent: boolean): boolean {
  const {id, total, from, bytes} = piece;
  if (total > orderParcelBytesMax || from + bytes.length > total) return false;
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

export interface Delivery {
  readonly rows: readonly OrderRow[];
  /** The ids of the confirmations that replace the lease on the sender. */
  readonly vouched: readonly unknown[];
}

/** Opens the parcel of a peer if it is complete. The caller must merge its rows at once. */
export function takeParcel(engine: Engine, peer: PeerRecord): Delivery | null {
  const {inbox} = peer;
  if (inbox === null || inbox.missing > 0) return null;
  peer.inbox = null;
  const {base, rows, vouched} = contentOf(inbox);
  if (typeof base !== 'number' || !Array.isArray(rows)) return null;
  const read = rows.flatMap((row) => arrived(engine, row) ?? []);
  // The parcel may have been made for a third node, which has rows that we lack.
  const hasBase = base === peer.merged || markOfDigest(engine.standing.record, base) !== undefined;
  if (hasBase && read.length === rows.length) peer.merged = inbox.digest;
  return {rows: read, vouched: inbox.isCurrent && Array.isArray(vouched) ? vouched : []};
}

function contentOf({bytes}: Inbox): Readonly<Record<string, unknown>> {
  try {
    return {...(JSON.parse(new TextDecoder().decode(bytes)) as object)};
  } catch {
    // It counts as not received.
    return {};
  }
}

/** On the way, `untilMs` is the time that is left, so the clocks need not agree. */
function arrived(engine: Engine, value: unknown): OrderRow | null {
  const row = readRow(value, (_, {untilMs}) =>
    typeof untilMs === 'number' && Math.abs(untilMs) < 2 ** 42 ? engine.nowMs + untilMs : null,
  );
  if (row === null || !stands(row)) return row;
  const {untilMs} = row.info;
  const isOwed = row.kind === 'stop' || row.kind === 'confirm-dead';
  return {
    ...withOwnName(engine, row),
    ...(untilMs !== null && {endsAt: dateOf(engine, untilMs)}),
    ...(isOwed && {isOwed}),
  };
}

function leaving({nowMs}: Engine, row: OrderRow): OrderRow {
  if (!stands(row)) return row;
  const {isOwed: _, endsAt: __, info, ...order} = row;
  const untilMs = info.untilMs === null ? null : Math.ceil(info.untilMs - nowMs);
  return {...order, info: {...info, untilMs}};
}

/**
 * The parcel for the nodes that lack rows, or null. Nodes that hear us come first. `isUrgent` is
 * false if only absent nodes lack them: they find the parcel on the disks, also if we are off then.
 */
export function parcelDue(engine: Engine): {parcel: Parcel; isUrgent: boolean} | null {
  const {record, peers} = engine.standing;
  if (record.mark === 0) return null;
  const needs = [...engine.peers.values()].flatMap((peer) => {
    // An absent node may come back with an empty state directory.
    if (!isAlive(peer)) return [{rank: 0, agreed: nothing}];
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
  engine.standing.parcel = kept?.key === key ? kept : pack(engine, best.agreed, key);
  return {parcel: engine.standing.parcel, isUrgent: best.rank > 0};
}

function pack(engine: Engine, agreed: PeerRecord['agreed'], key: string): Parcel {
  const rows = rowsSince(engine.standing.record, agreed.mark);
  const vouched = rows.filter((row) => stands(row) && isVouched(engine, row)).map(({id}) => id);
  const sent = rows.map((row) => leaving(engine, row));
  const text = JSON.stringify({base: agreed.digest, rows: sent, vouched});
  return {id: hashName(text), bytes: new TextEncoder().encode(text), key, cursors: new Map()};
}

/** True if this node has counted the confirmation without a reboot since it was given. */
function isVouched({peers, bootId}: Engine, {kind, node, isOwed}: StandingOrder): boolean {
  if (kind !== 'confirm-dead' || node === undefined || isOwed === true) return false;
  return peers.get(node)?.confirmedDead?.bootId === bootId;
}

/** What is left of the parcel for the links, or for one disk. */
export function nextPiece({id, bytes, cursors}: Parcel, way: string): OrdersPiece {
  const from = cursors.get(way) ?? 0;
  return {id, total: bytes.length, from, bytes: bytes.subarray(from)};
}

/** Returns true if more of the parcel is left. Otherwise it begins anew. */
export function notePieceSent({bytes, cursors}: Parcel, way: string, written: number): boolean {
  const next = (cursors.get(way) ?? 0) + written;
  cursors.set(way, next % bytes.length);
  return next < bytes.length;
}

/** The living nodes with a record that are not known to have what ours had at `mark`. */
export function lacking(engine: Engine, mark: number): readonly PeerRuntime[] {
  return [...engine.peers.values()].filter(
    (peer) => isAlive(peer) && (engine.standing.peers.get(peer.name)?.agreed.mark ?? mark) < mark,
  );
}
