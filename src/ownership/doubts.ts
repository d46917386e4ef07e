/**
 * Whether a node that is gone may have made a newer record of the copies than this node knows
 * (docs/reference/rules.md). The doubt is kept in `Replica`. It ends only with a later report of
 * that node: its own, or the last one that it has stored where this node has read all the time.
 */

import {isComplete} from '../base/common/copy-record.ts';
import {exitCodes} from '../base/common/exit-codes.ts';
import type {NodeName} from '../base/common/ids.ts';
import {isLeasedByMajority, leavesByStore} from '../config/times/inequalities.ts';
import {hasHeard} from '../state/claims.ts';
import type {Copying} from '../state/copies.ts';
import {isAlive, type PeerRuntime} from '../state/peer.ts';
import type {Doubt} from '../state/replica.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {claimOf, type Engine, type MediumRuntime} from '../state/state.ts';
import {markOf} from './arbiter.ts';
import {isUnbrokenSince, witnessVouches} from './medium-trust.ts';
import {no, ours, type Refusal} from './refusal.ts';
import {hasOtherConfig} from './skew.ts';
import {isDiskless, readsSlotOf} from './slot-trust.ts';

export interface Question {
  readonly engine: Engine;
  readonly service: ServiceRuntime;
  readonly copying: Copying;
}

export function unsafe(reason: 'copy-behind' | 'copy-unheard', detail: string): Refusal {
  return ours({...no(reason, detail), exit: exitCodes.unsafe});
}

/** The nodes in `gone` are out, with a proof. */
export function unheardOf(question: Question, gone: readonly PeerRuntime[]): Refusal | null {
  const {engine, service} = question;
  if (needsNoOtherNode(question)) return null;
  const doubted = [...service.replica.doubts.keys()].filter(
    (name) => isSource(question, name) && doubtAbout(question, name) !== null,
  );
  const lost = doubted.find(
    (name) => isListed(service, name) && hasForgotten(engine, service, name),
  );
  if (lost !== undefined) {
    const why = `${lost} has an old saved state or none, and its replica might have newer data`;
    return unsafe('copy-unheard', `${why}: compare the two`);
  }
  const removed = doubted.find((name) => !isListed(service, name) && wasInRecord(service, name));
  if (removed !== undefined) return unheard(removed, `${removed} was removed unheard`);
  const silent = gone.filter(({name}) => isSource(question, name));
  return silent.map((peer) => unseenOn(question, peer)).find((one) => one !== null) ?? null;
}

/**
 * True if this node, as a standby, promises the writer to read the stored record before a takeover.
 * It has its doubt BEFORE it announces the promise, and keeps the doubt until the writer has heard
 * the end of the promise.
 */
export function promisesToRead(engine: Engine, service: ServiceRuntime): boolean {
  const {record, doubts} = service.replica;
  const writer = record === null ? undefined : engine.peers.get(record.writer);
  return writer !== undefined && doubts.has(writer.name) && willRead(engine, service, writer);
}

/**
 * True if this node, as the writer, may rely on the peer to read the stored record before a
 * takeover. Only what the peer has announced counts, because its cluster.conf may differ from ours.
 */
export function hasPromisedToRead(
  engine: Engine,
  service: ServiceRuntime,
  peer: PeerRuntime,
): boolean {
  const report = service.copies.heard.get(peer.name);
  if (report?.readsStore === true && report.record?.writer === engine.node) return true;
  // peer 0.5: it announces no promise where the settings in its digest already oblige it to read.
  return takesOverByLease(engine, service) && !hasOtherConfig(engine, peer);
}

/** True if a takeover of the service can rest on a lease, by the settings in the digest alone. */
function takesOverByLease({config}: Engine, service: ServiceRuntime): boolean {
  const isExclusive = service.config.serviceClass === 'exclusive';
  const isLeased = isExclusive || isLeasedByMajority(config) || config.fences.length === 0;
  return isLeased && leavesByStore(config, service.config);
}

/**
 * Chooses whether this node will read the stored record before it takes over from `writer`. Either
 * choice is safe, because it is announced. A takeover by a lease needs the medium anyway. Where
 * only fencing is a proof, a takeover must not depend on a medium that is known to have failed.
 */
function willRead(engine: Engine, service: ServiceRuntime, writer: PeerRuntime): boolean {
  const {config} = engine;
  if (takesOverByLease(engine, service)) return true;
  // peer 0.5: with a watchdog in its file it expects us to read, even if that watchdog has failed.
  const isWatched = writer.watchdogMs > 0 || config.watchdogs.has(writer.name);
  return isWatched ? leavesByStore(config, service.config) : canRead(engine, service, writer);
}

/** True if the peer, as the writer, may go on without this node and report only to a medium. */
export function mayGoOnUnheard(
  engine: Engine,
  service: ServiceRuntime,
  peer: PeerRuntime,
): boolean {
  const {sent, hasPromised} = service.copies;
  if (willRead(engine, service, peer)) return true;
  if (!hasPromised || sent === null) return false;
  // An acknowledged heartbeat may have had no room for this service.
  return (
    sent.word.readsStore === true || engine.isPartial || !hasHeard(engine, peer, sent.sequence)
  );
}

function canRead(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  const {config, arbiter} = engine;
  if (service.replica.copyingOf(service.config)?.kind !== 'awaited') return false;
  if (!leavesByStore(config, service.config)) return false;
  if (arbiter.fault === null && arbiter.rows.get(peer.name)?.member != null) return true;
  return !isDiskless(engine) && readsSlotOf(engine, peer, ({fault}) => fault === null);
}

/** Ends the doubts about nodes that are off, while their last report can still be read. */
export function settleDoubts(engine: Engine, service: ServiceRuntime): void {
  const {replica, config} = service;
  const question = {engine, service, copying: replica.copyingOf(config)!};
  for (const name of replica.doubts.keys()) {
    const peer = engine.peers.get(name);
    if (peer?.state !== 'dead' && peer?.state !== 'left') continue;
    if (!hasForgotten(engine, service, name) && unseenOn(question, peer) === null)
      replica.settle(name);
  }
}

/** True if the saved state of the node is old or lost, so it can not tell if it has written. */
export function hasForgotten(engine: Engine, service: ServiceRuntime, node: NodeName): boolean {
  const {copies, replica, config} = service;
  const report = copies.heard.get(node);
  const copying = replica.copyingOf(config);
  // The two halves of a mirror compare themselves, by what is on their disks.
  if (report === undefined || copying === null || copying.kind === 'mirror') return false;
  if (!isSource({engine, service, copying}, node) || isLeftOut(service, node)) return false;
  return report.isUnsure || (report.record === null && replica.record !== null);
}

/** Only force can have promoted a copy that every record leaves out. */
function isLeftOut(service: ServiceRuntime, node: NodeName): boolean {
  const {replica, copies} = service;
  return replica.record !== null && !isNamed(service, node) && copies.open.length === 0;
}

/** Only force can have promoted another copy, and these kinds accept the loss of writes. */
function needsNoOtherNode({engine, service: {replica, copies}, copying}: Question): boolean {
  const isAlone = replica.record?.writer === engine.node && replica.record.acks === 0;
  return !copying.isWhole && isAlone && copies.open.length === 0;
}

/** True if this copy would need the writes of that node. The other site has its own rule. */
function isSource({engine, service, copying}: Question, name: NodeName): boolean {
  if (copying.kind === 'scheduled' && service.config.drpnodes.includes(name)) return false;
  return copying.feeds.some((feed) => feed.reaches(name, engine.node));
}

function isListed({config}: ServiceRuntime, name: NodeName): boolean {
  return config.nodes.includes(name);
}

function isNamed({replica: {record}}: ServiceRuntime, name: NodeName): boolean {
  return record !== null && (record.writer === name || record.copies.includes(name));
}

/** Before the first record any node may have started, if this one had no lease. */
function wasInRecord(service: ServiceRuntime, name: NodeName): boolean {
  const {record, doubts} = service.replica;
  return record === null ? doubts.get(name)!.cause === 'lapsed' : isNamed(service, name);
}

/** The doubt about the node, if it could hide a confirmed write. */
function doubtAbout({service: {replica}, copying}: Question, name: NodeName): Doubt | null {
  const doubt = replica.doubts.get(name) ?? null;
  if (doubt === null || doubt.cause === 'unheard') return doubt;
  // Of the other kinds a takeover from the writer loses what had not arrived, in any case.
  if (replica.record?.writer === name) return copying.kind === 'awaited' ? doubt : null;
  return doubt.cause === 'lapsed' ? doubt : null;
}

function unheard(name: NodeName, why: string): Refusal {
  return unsafe(
    'copy-unheard',
    `${why}, and its replica might have newer data: bring ${name} back`,
  );
}

/** How a node that is out may have gone on without this one. */
function unseenOn(question: Question, peer: PeerRuntime): Refusal | null {
  const {name} = peer;
  const doubt = doubtAbout(question, name);
  if (doubt?.cause === 'unheard')
    return unheard(name, `${name} has not been heard since this daemon started`);
  if (peer.left) return null;
  const isLapsed = doubt?.cause === 'lapsed';
  if (mayHaveStartedAlone(question, peer, isLapsed))
    return unheard(name, `${name} was about to start the service`);
  if (isLapsed && !storesRecords(question, name))
    return unheard(name, `${name} may have taken over while this node had no lease`);
  return doubt === null ? null : unread(question, peer, doubt);
}

function mayHaveStartedAlone(question: Question, peer: PeerRuntime, isLapsed: boolean): boolean {
  const {engine, service} = question;
  const {record} = service.replica;
  const state = claimOf(service, peer)?.state;
  const wasStarting =
    state === 'START_READY' ||
    state === 'STARTING' ||
    entryOf(question, peer.name)?.starts === true;
  if (!wasStarting) return false;
  // Without a lease we may have missed a whole run of the peer.
  if (isLapsed) return true;
  // A start that this node has acknowledged keeps it in the record, if that names it as complete.
  return record !== null && record.writer !== peer.name && !isComplete(record, engine.node);
}

function entryOf({engine, service}: Question, name: NodeName) {
  return engine.arbiter.rows.get(name)?.member?.copies?.[service.config.name];
}

function storesRecords(question: Question, name: NodeName): boolean {
  const {config} = question.engine;
  const hasEntry = config.arbiter === null || entryOf(question, name) !== undefined;
  return isLeasedByMajority(config) || (question.service.copies.heard.has(name) && hasEntry);
}

/** Null if this node knows each record that the silent node has stored. */
function unread(question: Question, peer: PeerRuntime, {sinceMs}: Doubt): Refusal | null {
  const {config, nowMs, viewSinceMs, arbiter} = question.engine;
  const {name} = peer;
  const detail = `${name} may have gone on alone, and what it has stored for the cluster`;
  if (Math.max(viewSinceMs, arbiter.bornMs) > sinceMs)
    return unheard(name, `${detail} was not read before the cluster was changed`);
  if (hasRead(question, peer, sinceMs)) return null;
  const broken = [...question.engine.trust.keys()].find(
    (id) => !isUnbrokenSince(question.engine, id, sinceMs),
  );
  if (broken !== undefined)
    return unheard(name, `${detail} may be lost, because ${broken} was replaced or restored`);
  if (nowMs > peer.stateSinceMs + config.timing.deadMs)
    return unheard(name, `${detail} can not be read`);
  return {...no('copy-unheard', `${detail} is being read`), waitMs: config.timing.beatMs};
}

/**
 * A record is on the disks AND in the arbiter, so one of them is enough. It must have been read
 * AFTER the node was out, from a medium whose history is unbroken since `sinceMs`.
 */
function hasRead(question: Question, peer: PeerRuntime, sinceMs: number): boolean {
  const {engine} = question;
  const {config, arbiter} = engine;
  if (isLeasedByMajority(config)) return hasHeardMajority(question, peer);
  const isRead = ({id, readMs}: MediumRuntime): boolean =>
    (readMs ?? -Infinity) >= peer.stateSinceMs && isUnbrokenSince(engine, id, sinceMs);
  if (readsSlotOf(engine, peer, isRead)) return true;
  if (!witnessVouches(engine, peer, sinceMs)) return false;
  if (arbiter.rows.get(peer.name)?.member == null || arbiter.fault?.kind === 'foreign')
    return false;
  const isAnswered = arbiter.fault === null && arbiter.answeredMs! >= peer.stateSinceMs;
  return markOf(engine, peer.name) !== null || (peer.state === 'dead' && isAnswered);
}

function hasHeardMajority({engine: {peers}, service}: Question, peer: PeerRuntime): boolean {
  const knowing = [...peers.values()].filter((one) => {
    if (isAlive(one)) return service.copies.heard.get(one.name)?.isUnsure !== true;
    // A node that was off when the silent one was last heard has stored nothing since.
    return (one.state === 'dead' || one.state === 'left') && one.stateSinceMs < peer.signMs;
  });
  return 2 * (knowing.length + 1) > peers.size + 1;
}
