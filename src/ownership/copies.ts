/**
 * The start rule of a service with copies: this node's copy is promoted without force only if the
 * newest record that can exist names it as complete (docs/reference/rules.md). How a record comes
 * to be is in base/common/copy-record.ts.
 */

import {isComplete, isRival, type CopyRecord} from '../base/common/copy-record.ts';
import {exitCodes} from '../base/common/exit-codes.ts';
import type {NodeName} from '../base/common/ids.ts';
import {isLeasedByMajority, leavesByLease} from '../config/times/inequalities.ts';
import type {Copying} from '../state/copies.ts';
import {isAlive, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {claimOf, type Engine} from '../state/state.ts';
import {markOf} from './arbiter.ts';
import {no, ours, type Refusal} from './refusal.ts';
import {slotDoubt} from './slot-trust.ts';

export interface Question {
  readonly engine: Engine;
  readonly service: ServiceRuntime;
  readonly copying: Copying;
}

/** Why a start here could lose writes, or null. The nodes in `gone` are out, with a proof. */
export function doubtCopy(
  engine: Engine,
  service: ServiceRuntime,
  gone: readonly PeerRuntime[],
): Refusal | null {
  const {config, replica, ordered} = service;
  const copying = replica.copyingOf(config);
  if (copying === null || ordered.isForced) return null;
  const question = {engine, service, copying};
  const lack = replica.record === null ? null : lackOf(question, replica.record);
  return lack ?? unheardOf(question, gone);
}

function unsafe(reason: 'copy-behind' | 'copy-unheard', detail: string): Refusal {
  return ours({...no(reason, detail), exit: exitCodes.unsafe});
}

function lackOf(question: Question, record: CopyRecord): Refusal | null {
  const {engine, service, copying} = question;
  const {node, peers} = engine;
  const {writer} = record;
  for (const [name, {record: other}] of service.copies.heard) {
    if (!isRival(record, other)) continue;
    const both = `${node} has ${writer} as the last writer, and ${name} has ${other!.writer}`;
    return unsafe('copy-behind', `the records of the copies disagree: ${both}; compare the two`);
  }
  if (writer !== node && !copying.feeds.some((feed) => feed.reaches(writer, node))) return null;
  const last = service.config.nodes.includes(writer) ? peers.get(writer) : undefined;
  const isThere = last !== undefined && isAlive(last);
  if (isThere && copying.kind === 'mirror') return null;
  if (service.replica.isUnsure) {
    const why = `the saved state of ${node} is older than the last run on ${writer}, or was lost`;
    return unsafe('copy-behind', `${why}, so its replica may be old too: check its data`);
  }
  if (isThere && copying.kind === 'scheduled') return null;
  const bids = [...(service.ready.election?.bids ?? [])].filter(([name]) => isLiving(engine, name));
  const sent = bids.filter(([, bid]) => bid.isFinal && bid.score > 0 && copying.isWhole);
  if (isComplete(record, node, new Map(sent.map(([name, {score}]) => [name, score])))) return null;
  const way = isThere ? `start the service on ${writer}` : `bring ${writer} back online`;
  if (!record.copies.includes(node)) {
    return unsafe('copy-behind', `the local replica lacks the last writes of ${writer}: ${way}`);
  }
  const others = record.copies.filter((name) => name !== node).join(', ');
  const detail = `the last writes of ${writer} may only be on ${others}`;
  return bids.every(([, bid]) => bid.isFinal)
    ? unsafe('copy-behind', `${detail}: start the service there, or ${way}`)
    : no('waiting-for-probe', `${detail}, and the copies are being compared`);
}

/** True if the node has lost its saved state, and so can not tell whether it has written. */
export function hasForgotten(engine: Engine, service: ServiceRuntime, node: NodeName): boolean {
  const {copies, replica, config} = service;
  const report = copies.heard.get(node);
  const copying = replica.copyingOf(config)!;
  // The two halves of a mirror compare themselves, by what is on their disks.
  if (report === undefined || copying.kind === 'mirror') return false;
  if (!isSource({engine, service, copying}, node)) return false;
  // Only force can have promoted a copy that every record leaves out.
  const {writer = node, copies: named = []} = replica.record ?? {};
  if (writer !== node && !named.includes(node) && copies.open.length === 0) return false;
  return report.isUnsure || (report.record === null && replica.record !== null);
}

/** True if this copy would need the writes of that node. The other site has its own rule. */
function isSource({engine, service, copying}: Question, name: NodeName): boolean {
  if (copying.kind === 'scheduled' && service.config.drpnodes.includes(name)) return false;
  return copying.feeds.some((feed) => feed.reaches(name, engine.node));
}

function isLiving({node, peers}: Engine, name: NodeName): boolean {
  return name === node || (peers.has(name) && isAlive(peers.get(name)!));
}

/** Looks for a node that may have made a newer record than this node knows. */
export function unheardOf(question: Question, gone: readonly PeerRuntime[]): Refusal | null {
  const {engine, service, copying} = question;
  const {record, doubts} = service.replica;
  const {nodes} = service.config;
  // Only force can have promoted another copy, and these kinds accept the loss of writes.
  const isAlone = record?.writer === engine.node && record.acks === 0;
  if (!copying.isWhole && isAlone && service.copies.open.length === 0) return null;
  const lost = nodes.find((name) => doubts.has(name) && hasForgotten(engine, service, name));
  if (lost !== undefined) {
    const why = `${lost} has lost its saved state, and its replica might have newer data`;
    return unsafe('copy-unheard', `${why}: compare the two`);
  }
  const named = record === null ? [] : [record.writer, ...record.copies];
  const removed = named.filter((name) => !nodes.includes(name));
  for (const name of [...gone.map((peer) => peer.name), ...removed]) {
    if (!isSource(question, name)) continue;
    const peer = gone.find((one) => one.name === name);
    const why =
      doubts.get(name) === 'unheard'
        ? `${name} has not been heard since this daemon started`
        : peer && unseenBy(question, peer);
    if (why === undefined || why === null) continue;
    if (typeof why !== 'string') return why;
    return unsafe(
      'copy-unheard',
      `${why}, and its replica might have newer data: bring ${name} back`,
    );
  }
  return null;
}

/** How the silent node may have gone on without this one, although this daemon has run. */
function unseenBy(question: Question, peer: PeerRuntime): Refusal | string | null {
  const {engine, service, copying} = question;
  const {record, doubts} = service.replica;
  const {name} = peer;
  const isWriter = record?.writer === name;
  if (peer.left || (isWriter && copying.kind !== 'awaited')) return null;
  const state = claimOf(service, peer)?.state;
  const entry = engine.arbiter.rows.get(name)?.member?.copies?.[service.config.name];
  const starts = state === 'START_READY' || state === 'STARTING' || entry?.starts === true;
  const isLapsed = doubts.has(name);
  // A start that this node has acknowledged keeps it in the record, if that names it as complete.
  const isKept = !isLapsed && (record === null || isComplete(record, engine.node));
  if (starts && !isKept && !(isWriter && !isLapsed))
    return `${name} was about to start the service`;
  const isTold = service.copies.heard.has(name);
  if (!isLapsed && !(isWriter && isTold && leavesByLease(engine.config, service.config, name)))
    return null;
  const hasEntry = engine.config.arbiter === null || entry !== undefined;
  const isKeptThere = isLeasedByMajority(engine.config) || (isTold && hasEntry);
  if (isLapsed && !isKeptThere) return `${name} may have taken over while this node had no lease`;
  if (hasRead(engine, peer)) return null;
  const detail = `${name} may have gone on alone, and what it has stored for the cluster`;
  if (engine.nowMs > peer.stateSinceMs + engine.config.timing.deadMs)
    return `${detail} can not be read`;
  return {...no('copy-unheard', `${detail} is being read`), waitMs: engine.config.timing.beatMs};
}

/**
 * True if this node knows each record that the silent node has stored. That is on the disks AND in
 * the arbiter, so one of them is enough. It must have been read AFTER the node was out.
 */
function hasRead(engine: Engine, peer: PeerRuntime): boolean {
  const {config, arbiter, media, peers} = engine;
  // A node that was off when the silent one was last heard has stored nothing since.
  const isKnown = (one: PeerRuntime): boolean =>
    isAlive(one) || (['dead', 'left'].includes(one.state) && one.stateSinceMs < peer.signMs);
  const knownCount = [...peers.values()].filter(isKnown).length + 1;
  if (isLeasedByMajority(config)) return 2 * knownCount > peers.size + 1;
  const isAfter = (atMs: number | null): boolean => (atMs ?? -Infinity) >= peer.stateSinceMs;
  const read = config.disks.filter(({id}) =>
    media.some((one) => one.id === id && isAfter(one.readMs) && slotDoubt(peer, id) === null),
  );
  if (2 * read.length > config.disks.length || markOf(engine, peer.name) !== null) return true;
  return peer.state === 'dead' && arbiter.fault === null && isAfter(arbiter.answeredMs);
}
