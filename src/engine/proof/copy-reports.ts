/**
 * Sends the record of a service's copies, and takes newer ones from heartbeats, slots and the
 * arbiter. Whoever passes a record on, the newer one wins, because only a writer makes one.
 */

import type {StoredCopies} from '../../arbitration/arbiter.ts';
import {copyRecordField} from '../../base/common/copy-record-field.ts';
import {allOf, isComplete, isNewer, isRival, isSameQuorum} from '../../base/common/copy-record.ts';
import type {CopyRecord} from '../../base/common/copy-record.ts';
import {readOrNull} from '../../base/common/fields.ts';
import {hashName, hex32} from '../../base/common/hash.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isLeasedByMajority} from '../../config/times/inequalities.ts';
import type {CopyReport, ServiceClaim} from '../../heartbeat/types.ts';
import {
  hasForgotten,
  mayGoOnUnheard,
  promisesToRead,
  settleDoubts,
} from '../../ownership/doubts.ts';
import type {NodeLease} from '../../ownership/node-lease.ts';
import {announceService, isDown} from '../../state/claims.ts';
import type {HeardCopies} from '../../state/copies.ts';
import {persistChanged} from '../../state/emit.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import type {ServiceState} from '../../base/common/words.ts';

/** A request to a witness may have 32 KB, in base64. */
const entryCharsMax = 12_000;
/** Stands for a node that a record names, and the files of this node do not. */
const strangerPrefix = 'removed-';

export const runs = (state: ServiceState): boolean =>
  state === 'STARTED' || state === 'FROZEN_START';

export function otherNodes({node}: Engine, {config}: ServiceRuntime): readonly NodeName[] {
  return config.nodes.filter((name) => name !== node);
}

/** Brings what this node sends up to date. Returns true if it has changed. */
export function sendCopies(engine: Engine, service: ServiceRuntime): boolean {
  const {replica, copies, state, config} = service;
  const copying = replica.copyingOf(config);
  if (copying === null) {
    copies.sent = null;
    copies.isAhead = false;
    return false;
  }
  const {record, isUnsure} = replica;
  const word = {
    record: record && toWire(record),
    isUnsure,
    follows: copies.follows,
    ...(copies.isReloaded && {isReloaded: true as const}),
    ...(promisesToRead(engine, service) && {readsStore: true as const}),
  };
  copies.hasPromised ||= word.readsStore === true;
  const starts = state === 'START_READY' || state === 'STARTING';
  // peer 0.4: it may be 0.3, which only knows whether all other copies are complete.
  const isMisled = (node: NodeName): boolean =>
    !copies.heard.has(node) && (record === null || !isComplete(record, node));
  const isAhead = copying.isWhole && otherNodes(engine, service).some(isMisled);
  const {sent} = copies;
  const isSame = sent?.starts === starts && JSON.stringify(sent.word) === JSON.stringify(word);
  if (isSame && isAhead === copies.isAhead) return false;
  copies.sent = {word, starts, sequence: 0, stored: 'no'};
  copies.isAhead = isAhead;
  return true;
}

function toWire(record: CopyRecord): CopyReport['record'] {
  const hashOf = (node: NodeName): number =>
    /^removed-[\da-f]{8}$/.test(node) ? Number.parseInt(node.slice(-8), 16) : hashName(node);
  return {...record, writer: hashOf(record.writer), copies: record.copies.map(hashOf)};
}

function fromWire(engine: Engine, service: ServiceRuntime, word: CopyReport): HeardCopies {
  const {record: own} = service.replica;
  const known = [engine.node, ...(own === null ? [] : [own.writer, ...own.copies])];
  const nameOf = (hash: number): string =>
    engine.peersByHash.get(hash)?.name ??
    known.find((name) => hashName(name) === hash) ??
    strangerPrefix + hex32(hash);
  const {record} = word;
  const named = record && {
    ...record,
    writer: nameOf(record.writer),
    copies: record.copies.map(nameOf),
  };
  return {...word, record: readOrNull(copyRecordField, named)};
}

/** Call this for each claim of a peer, BEFORE its epoch is taken. */
export function hearCopies(
  engine: Engine,
  service: ServiceRuntime,
  arrived: {readonly peer: PeerRuntime; readonly claim: ServiceClaim; readonly isCurrent: boolean},
): void {
  const {peer, claim, isCurrent} = arrived;
  const {replica, copies, config} = service;
  const before = {isInDoubt: replica.mayHaveMissed(), report: copies.heard.get(peer.name)};
  // A slot that stands still is read again and again.
  const isNews = isCurrent && peer.signMs === engine.nowMs;
  const reported = claim.copy && fromWire(engine, service, claim.copy);
  // An earlier daemon may have been sent the end of that promise.
  const report = reported && (isCurrent ? reported : {...reported, readsStore: undefined});
  const mayWrite = report !== undefined && config.nodes.includes(peer.name);
  const isLeased = mayWrite && mayGoOnUnheard(engine, service, peer);
  const heard = {nowMs: engine.nowMs, isLeased};
  if (replica.copyingOf(config) === null)
    return isNews ? replica.hear(peer.name, heard) : undefined;
  if (report === undefined) copies.heard.delete(peer.name);
  else copies.heard.set(peer.name, report);
  const record = report === undefined ? recordOfOld(engine, service, arrived) : report.record;
  const isWriter = isCurrent && record?.writer === peer.name;
  const isLive = isWriter && (runs(claim.state) || claim.state === 'STARTING');
  if (record !== null) take(engine, service, record, {isLive, isDerived: report === undefined});
  if (isNews && !hasForgotten(engine, service, peer.name)) replica.hear(peer.name, heard);
  const isNewest = isNews && isWriter && runs(claim.state) && !isNewer(replica.record!, record);
  const wasUnsure = replica.isUnsure;
  if (isNewest && !isRival(replica.record!, record)) replica.hearWriter();
  if (wasUnsure !== replica.isUnsure) persistChanged(engine, service);
  const isSame = JSON.stringify(before.report) === JSON.stringify(report);
  const isSent = promisesToRead(engine, service) === (copies.sent?.word.readsStore === true);
  if (!isSame || !isSent || before.isInDoubt || copies.open.length > 0 || wasUnsure)
    markDirty(engine, service);
}

/** peer 0.4: it may be 0.3, where `unable` of a running service says that the copies are behind. */
function recordOfOld(
  engine: Engine,
  service: ServiceRuntime,
  {peer, claim}: {readonly peer: PeerRuntime; readonly claim: ServiceClaim},
): CopyRecord | null {
  const {config, replica} = service;
  if (peer.configDigest !== engine.config.digest) return null;
  const run = {epoch: claim.epoch, version: 0, writer: peer.name};
  const others = config.nodes.filter((node) => node !== peer.name);
  if (runs(claim.state)) return {...run, ...allOf(claim.unable ? [] : others)};
  // A start on a scheduled copy is often refused, and takes an epoch all the same.
  const isMissed = claim.owner && claim.epoch > service.epoch && isDown(claim.state);
  return isMissed && replica.copyingOf(config)?.kind !== 'scheduled'
    ? {...run, ...allOf([])}
    : null;
}

function take(
  engine: Engine,
  service: ServiceRuntime,
  record: CopyRecord,
  {isLive = false, isDerived = false}: {readonly isLive?: boolean; readonly isDerived?: boolean},
): void {
  const {replica, copies} = service;
  const own = replica.record;
  const isRevised =
    isDerived && own?.epoch === record.epoch && !(own.version === 0 && isSameQuorum(own, record));
  if (!isRevised && (!isNewer(record, own) || isRival(record, own))) return;
  const isNamed = record.writer === engine.node || record.copies.includes(engine.node);
  // A power cut can cost the last record. If more is missing, it may have been a restore.
  const isGap =
    !isLive &&
    !isNext(engine, own, record) &&
    record.isBlank !== true &&
    [...replica.doubts.values()].some(({cause}) => cause === 'unheard');
  // A node that knows no record may have lost one that it held for a majority.
  const isVoter = own === null && isLeasedByMajority(engine.config) && awaitsCopies(service);
  replica.believe({record, isUnsure: replica.isUnsure || ((isNamed || isVoter) && isGap)});
  copies.open = record.writer === engine.node ? eachAlone(otherNodes(engine, service)) : [];
  // The drivers judge their copies by the last writer.
  if (!isLive && own?.epoch !== record.epoch) service.ready.dueMs = 0;
  persistChanged(engine, service);
  // The writer waits until this node sends the record too.
  if (sendCopies(engine, service)) announceService(engine, service);
  markDirty(engine, service);
}

/** True if no record lies between the two. A node that lacks its own start may have written. */
function isNext({node}: Engine, own: CopyRecord | null, record: CopyRecord): boolean {
  if (own === null) return false;
  if (record.version === 0 && record.writer === own.writer) return true;
  if (record.epoch === own.epoch) return record.version <= own.version + 1;
  // peer 0.4: it counts from 1 in each epoch, so one of its later records may pass for the next.
  const isNextStart = record.epoch === own.epoch + 1 && record.version === own.version + 1;
  return isNextStart && record.writer !== node;
}

function awaitsCopies({replica, config}: ServiceRuntime): boolean {
  return replica.copyingOf(config)?.kind === 'awaited';
}

/** Stands for earlier records that are not known: any node may take itself for complete. */
export function eachAlone(nodes: readonly NodeName[]): ReturnType<typeof allOf>[] {
  return nodes.map((node) => allOf([node]));
}

/** Call this after each answer of the arbiter. */
export function hearStoredCopies(engine: Engine): void {
  for (const {node, member} of engine.arbiter.rows.values()) {
    for (const [name, {record}] of Object.entries(member?.copies ?? {})) {
      const service = engine.byName.get(name as never) ?? engine.byOldName.get(name as never);
      if (service === undefined || service.copies.sent === null) continue;
      if (record !== undefined) take(engine, service, record, {});
      const isUnmet = engine.peers.get(node)?.incarnation === 0;
      const word = {record: record ?? null, isUnsure: false, follows: false};
      if (isUnmet) service.copies.heard.set(node, word);
    }
  }
  wakeCopies(engine);
}

/** Call this when a disk or the arbiter was written or read. */
export function wakeCopies(engine: Engine): void {
  for (const service of engine.services) {
    const {copies, waiting} = service;
    if (copies.sent !== null) settleDoubts(engine, service);
    if (copies.sent?.stored === 'no' || waiting?.reason === 'copy-unheard')
      markDirty(engine, service);
  }
}

/** Has the disks and the arbiter written and read now. */
export function readStore(engine: Engine): void {
  const {arbiter} = engine;
  engine.readsAgain = true;
  if (arbiter.lease.id !== null && arbiter.fault === null) arbiter.nextMs = engine.nowMs;
}

/** What the entry of this node in the arbiter says. */
export function storedCopies(engine: Engine): Readonly<Record<string, StoredCopies>> {
  const stored: Record<string, StoredCopies> = {};
  let chars = 0;
  for (const {copies, replica, config} of engine.services) {
    if (copies.sent === null || !config.nodes.includes(engine.node)) continue;
    const {record} = replica;
    const entry = {...(record && {record}), ...(copies.sent.starts && {starts: true as const})};
    chars += config.name.length + JSON.stringify(entry).length;
    if (chars <= entryCharsMax) stored[config.name] = entry;
  }
  return stored;
}

/** Finds out whether what this node sends is on a majority of its disks, and in the arbiter. */
export function noteStored(engine: Engine, {copies: {sent}, config}: ServiceRuntime): void {
  if (sent?.stored !== 'no') return;
  const {disks, arbiter} = engine.config;
  const slots = engine.media.filter(({kind}) => kind === 'disk');
  const entry = arbiter === null ? null : storedCopies(engine)[config.name];
  const isNone = (disks.length === 0 && arbiter === null) || isLeasedByMajority(engine.config);
  if (isNone || entry === undefined || slots.some(({isCramped}) => isCramped === true)) {
    sent.stored = 'never';
    return;
  }
  const written = slots.filter(
    ({writeSequence = 0}) => writeSequence >= (sent.sequence || Infinity),
  );
  const isOnDisks = disks.length === 0 || 2 * written.length > disks.length;
  const there = engine.arbiter.written?.copies?.[config.name];
  const isInArbiter = entry === null || JSON.stringify(there) === JSON.stringify(entry);
  if (isOnDisks && isInArbiter) sent.stored = 'yes';
}

/** Without a lease, another node may take a service over and tell this one nothing. */
export function lapseCopies(engine: Engine, nodeLease: NodeLease): void {
  const isMarked = engine.arbiter.markedUs !== null;
  for (const service of engine.services) {
    if (service.copies.sent === null || !nodeLease.bind(service)) continue;
    if (isMarked || engine.nowMs >= nodeLease.untilMs(service))
      service.replica.lapse(otherNodes(engine, service), engine.nowMs);
  }
}
