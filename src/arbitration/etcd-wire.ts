/**
 * Encodes requests to etcd's JSON gateway (API v3) and decodes the responses. 64-bit numbers are
 * sent as strings, and keys and values in base64. If any part of a response is not as expected, the
 * whole response is invalid.
 */

import {
  confirmedPositionField,
  replicationRecordField,
} from '../base/common/replication-record-field.ts';
import {choice, entries, object, optional, parseJson, readOrNull} from '../base/common/fields.ts';
import type {NodeName, ServiceName} from '../base/common/ids.ts';
import type {WitnessQuestion, WitnessRow, MarkEntry, MemberEntry} from './witness.ts';
import type {NodeEntry, TermEntry} from './witness.ts';

/**
 * Signs and verifies etcd entries with the cluster key. `close` returns the text with a signature.
 * `open` verifies a signed value and returns its text, or null if the signature is wrong. The
 * parameter `key` is the entry's name in etcd.
 */
export interface Seal {
  readonly close: (key: string, text: string) => string;
  readonly open: (key: string, value: string) => string | null;
}

export interface WireContext {
  /** The common prefix of this cluster's keys: `<prefix>/<cluster>`, without a trailing slash. */
  readonly root: string;
  readonly self: NodeName;
  readonly nodes: readonly NodeName[];
  readonly seal: Seal;
  readonly toBase64: (text: string) => string;
  readonly fromBase64: (text: string) => string;
}

export type Json = Readonly<Record<string, unknown>>;

/** The entries of a response as etcd has sent them. Keys and values are in base64. */
export type StoredEntries = ReadonlyMap<
  string,
  {readonly value: string; readonly revision: number; readonly leaseId: string}
>;

/** What a transaction is built from, besides the request itself. */
export interface WriteContext extends WireContext {
  /** A random text that identifies the request. It is written into each entry. */
  readonly stamp: string;
  /** The entries that this node has read last, with the revisions that a write replaces. */
  readonly stored: StoredEntries;
}

/** The content of the response to a transaction or a range request. */
export interface WireReading {
  readonly clusterId: string;
  readonly revision: number;
  /** The raft term (the number of etcd's current leader election) that the response reports. */
  readonly term: string;
  /** True if the conditions of the transaction were met. */
  readonly succeeded: boolean;
  readonly rows: readonly WitnessRow[];
}

/**
 * A decoded response, or an error. The error `foreign` means that an entry is not signed with this
 * cluster's key.
 */
export type WireResult =
  | {readonly ok: true; readonly reading: WireReading}
  | {readonly ok: false; readonly fault: 'unreachable' | 'foreign'; readonly detail: string};

/**
 * The entry types, as they appear in etcd keys. `out` is the etcd name of the takeover entry that
 * the rest of the code calls `mark`. Each node has at most one entry of each type.
 */
const kinds = ['node', 'member', 'out', 'term'] as const;
type Kind = (typeof kinds)[number];

export const keyOf = (context: WireContext, kind: Kind, node: NodeName): string =>
  `${context.root}/${kind}/${node}`;

/**
 * Returns the request that reads all entries of this cluster. By default, etcd confirms such a read
 * with a majority of its members, so the answer is never out of date.
 */
export function rangeBody(context: WireContext): Json {
  const key = `${context.root}/`;
  // The range ends at "ROOT0", because "0" follows "/" in ASCII. So it covers exactly the keys that
  // begin with "ROOT/".
  return {key: context.toBase64(key), range_end: context.toBase64(`${context.root}0`), limit: '64'};
}

/**
 * Returns the etcd transaction for a request, or null if the request needs none. The last operation
 * of the transaction reads all entries.
 *
 * Every transaction has a condition that its own success makes false, as does any later write of
 * the same entry. So a request that is delivered twice, or after a newer one, changes nothing.
 */
export function txnBody(context: WriteContext, question: WitnessQuestion): Json | null {
  const both = (compare: readonly Json[], changes: readonly Json[]): Json =>
    withRead(context, compare, changes);
  const own = keyOf(context, 'node', context.self);
  // A key that is absent again has revision 0 again, but `member` is never deleted. Each new lease
  // writes it, so its revision tells a node's leases apart.
  const sameMember = unchanged(context, keyOf(context, 'member', context.self));
  switch (question.kind) {
    case 'acquire': {
      const {nodeRevision, markRevision, entry, member, leaseId} = question;
      const mark = keyOf(context, 'out', context.self);
      return both(
        [
          compareRevision(context, own, nodeRevision),
          compareRevision(context, mark, markRevision),
          sameMember,
        ],
        [
          put(context, own, {entry, leaseId}),
          putMember(context, member),
          {request_delete_range: {key: context.toBase64(mark)}},
        ],
      );
    }
    case 'renew':
    case 'release': {
      const {member = null, leaseId} = question;
      if (member === null) return null;
      return both([compareLease(context, own, leaseId), sameMember], [putMember(context, member)]);
    }
    case 'term': {
      const {leaseId, entry, revision} = question;
      const term = keyOf(context, 'term', context.self);
      const same = compareRevision(context, term, revision ?? revisionOf(context, term));
      return both([compareLease(context, own, leaseId), same], [put(context, term, {entry})]);
    }
    case 'mark':
      return markBody(context, question);
    case 'read':
      return null;
  }
}

function markBody(context: WriteContext, question: WitnessQuestion & {kind: 'mark'}): Json {
  const {peer, leaseId, entry, short} = question;
  const key = (kind: Kind): string => keyOf(context, kind, peer);
  const always = [
    compareLease(context, keyOf(context, 'node', context.self), leaseId),
    unchanged(context, key('out')),
  ];
  const mark = put(context, key('out'), {entry});
  if (short === undefined) {
    // No key has revision 1, which is that of an empty etcd. So only a member can be marked.
    const member = compareRevision(context, key('member'), revisionOf(context, key('member')) || 1);
    return withRead(context, [compareRevision(context, key('node'), 0), member, ...always], [mark]);
  }
  return withRead(
    context,
    [
      compareRevision(context, key('term'), short.termRevision),
      compareRevision(context, key('member'), short.memberRevision),
      ...always,
    ],
    [{request_delete_range: {key: context.toBase64(key('node'))}}, mark],
  );
}

function withRead(context: WireContext, compare: readonly Json[], changes: readonly Json[]): Json {
  const read = {request_range: rangeBody(context)};
  return {compare, success: [...changes, read], failure: [read]};
}

/**
 * Returns the transaction that writes the entries of this node again, signed with the current
 * cluster key. It is needed after a change of the cluster key. Returns null if one of the entries
 * is missing.
 */
export function sealAnewBody(
  context: WriteContext,
  {present, member}: Pick<WitnessRow, 'present' | 'member'>,
): Json | null {
  if (present === null || member === null) return null;
  const {leaseId, revision: _present, ...entry} = present;
  const {revision, ...known} = member;
  const own = keyOf(context, 'node', context.self);
  const sameMember = compareRevision(context, keyOf(context, 'member', context.self), revision);
  return withRead(
    context,
    [compareLease(context, own, leaseId), sameMember],
    [put(context, own, {entry, leaseId}), putMember(context, known)],
  );
}

/**
 * Returns a transaction that tests a write to `key`, which is in base64. Its condition is never
 * true, so it adds no revision. But etcd treats it as a write: it needs the permission, goes
 * through the log of a majority, and is refused if the database is full.
 */
export function trialWriteBody(key: string): Json {
  return {
    compare: [{target: 'VERSION', key, result: 'LESS', version: '0'}],
    success: [{request_put: {key, value: key}}],
    failure: [],
  };
}

/**
 * Returns the condition that a key has this revision. Revision 0 means that the key does not exist.
 */
function compareRevision(context: WireContext, key: string, revision: number): Json {
  return {
    target: 'MOD',
    key: context.toBase64(key),
    result: 'EQUAL',
    mod_revision: String(revision),
  };
}

function revisionOf(context: WriteContext, key: string): number {
  return context.stored.get(context.toBase64(key))?.revision ?? 0;
}

/** Returns the condition that a key has not changed since this node read it. */
function unchanged(context: WriteContext, key: string): Json {
  return compareRevision(context, key, revisionOf(context, key));
}

function compareLease(context: WireContext, key: string, leaseId: string): Json {
  return {target: 'LEASE', key: context.toBase64(key), result: 'EQUAL', lease: leaseId};
}

function put(
  context: WriteContext,
  key: string,
  {entry, leaseId}: {readonly entry: object; readonly leaseId?: string},
): Json {
  const text = JSON.stringify({...entry, stamp: context.stamp});
  const value = context.toBase64(context.seal.close(key, text));
  const lease = leaseId === undefined ? {} : {lease: leaseId};
  return {request_put: {key: context.toBase64(key), value, ...lease}};
}

/** Omits `extraMs` if `keeping` is set, because a reader ignores `keeping` if both are present. */
function putMember(context: WriteContext, member: MemberEntry): Json {
  const entry = member.keeping ? {...member, extraMs: undefined} : member;
  return put(context, keyOf(context, 'member', context.self), {entry});
}

/** Decodes the response to a request that was built by `rangeBody` or `txnBody`. */
export function readAnswer(context: WireContext, body: unknown): WireResult {
  const header = field(body, 'header');
  const clusterId = textIn(header, 'cluster_id');
  const revision = numberIn(header, 'revision');
  const term = textIn(header, 'raft_term');
  const range = lastRange(body);
  const kvs = field(range, 'kvs') ?? [];
  const isWhole = Array.isArray(kvs) && isCounted(range, kvs.length);
  if (clusterId === null || revision === null || term === null || !isWhole) {
    return broken("the server's response is incomplete, or does not come from etcd");
  }
  const rows = new Map<NodeName, Row>(
    context.nodes.map((node) => [node, {node, present: null, member: null, mark: null}]),
  );
  for (const kv of kvs as readonly unknown[]) {
    const fault = readEntry(context, kv, rows);
    if (fault !== null) return fault;
  }
  const succeeded = field(body, 'succeeded') === true;
  const reading = {clusterId, revision, term, succeeded, rows: [...rows.values()]};
  return {ok: true, reading};
}

/**
 * True if the number of entries in the response matches its `count` field. An incomplete response
 * is dangerous: a node whose entry is missing would seem to have lost its lease.
 */
function isCounted(range: unknown, length: number): boolean {
  if (typeof range !== 'object' || range === null) return false;
  return field(range, 'count') === undefined || numberIn(range, 'count') === length;
}

type Row = {-readonly [Key in keyof WitnessRow]: WitnessRow[Key]};

/**
 * Returns the part of a response that contains the entries: the last result of a transaction, or
 * the whole response to a plain read.
 */
export function lastRange(body: unknown): unknown {
  const responses = field(body, 'responses');
  if (!Array.isArray(responses)) return body;
  return field((responses as readonly unknown[]).at(-1), 'response_range');
}

function readEntry(
  context: WireContext,
  kv: unknown,
  rows: ReadonlyMap<NodeName, Row>,
): (WireResult & {readonly ok: false}) | null {
  const key = context.fromBase64(textIn(kv, 'key') ?? '');
  const [kind = '', name = ''] = key.slice(context.root.length + 1).split('/');
  const row = rows.get(name as NodeName);
  // Entries of a node that is no longer in the configuration are ignored.
  if (row === undefined || !isKind(kind)) return null;
  const revision = numberIn(kv, 'mod_revision');
  const text = context.seal.open(key, context.fromBase64(textIn(kv, 'value') ?? ''));
  if (text === null) return foreignEntry(row, kind, {key, revision: revision ?? 0});
  const value = parsed(text);
  if (revision === null || value === null) return broken(`the etcd entry ${key} is malformed`);
  if (kind === 'node') {
    row.present = {...nodeEntry(value), revision, leaseId: textIn(kv, 'lease') ?? '0'};
  } else if (kind === 'member') row.member = {...memberEntry(value), revision};
  else if (kind === 'term') row.term = {...termEntry(value), revision};
  else row.mark = {...markEntry(value), revision};
  return null;
}

/**
 * Handles an entry whose signature is not valid for this cluster. What happens depends on its type:
 * - `node` (a lease): the whole response is rejected. Another cluster uses the same prefix, or a
 *   node has a different cluster key.
 * - `member`: the entry is ignored. It may have been signed with an old cluster key.
 * - `out` (a takeover mark): the entry still counts, because ignoring a takeover would be unsafe.
 *   It too may have been signed with an old key.
 * - `term`: it counts as a request for the long lease.
 */
function foreignEntry(
  row: Row,
  kind: Kind,
  {key, revision}: {readonly key: string; readonly revision: number},
): (WireResult & {readonly ok: false}) | null {
  if (kind === 'node') {
    const detail =
      `the etcd entry ${key} was written by another cluster, ` +
      'or by a node with a different secret.key';
    return {ok: false, fault: 'foreign', detail};
  }
  if (kind === 'term') row.term = {life: 0, isShort: false, revision};
  if (kind === 'out') row.mark = {by: '' as NodeName, life: 0, revision};
  return null;
}

function isKind(text: string): text is Kind {
  return kinds.some((kind) => kind === text);
}

function nodeEntry(value: Json): NodeEntry {
  return {life: numberIn(value, 'life') ?? 0, nonce: numberIn(value, 'nonce') ?? 0};
}

const storedReplication = entries(
  object({record: optional(replicationRecordField), starts: optional(choice([true]))}),
);

/**
 * Decodes a `member` entry. If a field is missing, assume the worst about the node, so that no
 * unsafe takeover follows: it has no watchdog, and its services keep running after its lease has
 * expired.
 */
function memberEntry(value: Json): MemberEntry {
  const {held, keeping, config, left} = value;
  const extraMs = numberIn(value, 'extraMs');
  const copies = readOrNull(storedReplication, value['copies']);
  const confirmed = readOrNull(entries(entries(confirmedPositionField)), value['confirmed']);
  const isList = Array.isArray(held) && held.every((name) => typeof name === 'string');
  return {
    life: numberIn(value, 'life') ?? 0,
    ttlMs: numberIn(value, 'ttlMs') ?? 0,
    watchdogMs: numberIn(value, 'watchdogMs') ?? 0,
    // Releases 0.4 and 0.5 write `keeping: true` along with `extraMs`, for readers that ignore it.
    keeping: (keeping !== false && extraMs === null) || !isList,
    held: isList ? (held as ServiceName[]) : [],
    ...(typeof config === 'string' && {config}),
    ...(extraMs !== null && {extraMs}),
    ...(left === true && {left}),
    ...(copies !== null && {copies}),
    ...(confirmed !== null && {confirmed}),
    // Release 0.6 was the first to add a stamp to each entry (see `put`).
    ...(textIn(value, 'stamp') === null && {isTooOld: true}),
  };
}

function termEntry(value: Json): TermEntry {
  return {life: numberIn(value, 'life') ?? 0, isShort: value['isShort'] === true};
}

function markEntry(value: Json): MarkEntry {
  return {by: (textIn(value, 'by') ?? '') as NodeName, life: numberIn(value, 'life') ?? 0};
}

/**
 * Decodes a keep-alive response: the raft term, and the lease's remaining time (0 if the lease is
 * gone).
 */
export function readKeepAlive(
  body: unknown,
): {readonly term: string; readonly ttlMs: number} | null {
  const result = field(body, 'result');
  const term = textIn(field(result, 'header'), 'raft_term');
  if (term === null) return null;
  return {term, ttlMs: (numberIn(result, 'TTL') ?? 0) * 1_000};
}

function broken(detail: string): WireResult & {readonly ok: false} {
  return {ok: false, fault: 'unreachable', detail};
}

export function parsed(text: string): Json | null {
  const value = parseJson(text);
  return typeof value === 'object' && value !== null ? (value as Json) : null;
}

export function field(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null ? (value as Json)[name] : undefined;
}

export function textIn(value: unknown, name: string): string | null {
  const found = field(value, name);
  return typeof found === 'string' ? found : null;
}

/**
 * Reads an integer that may be a number or a string, because etcd writes 64-bit numbers as strings.
 */
export function numberIn(value: unknown, name: string): number | null {
  const found = field(value, name);
  const number = typeof found === 'string' && /^\d{1,16}$/.test(found) ? Number(found) : found;
  return typeof number === 'number' && Number.isSafeInteger(number) && number >= 0 ? number : null;
}
