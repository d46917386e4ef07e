/**
 * The start rule of a service with copies: this node's copy is promoted without force only if the
 * newest record that can exist names it as complete (docs/reference/rules.md). How a record comes
 * to be is in base/common/copy-record.ts.
 */

import {isComplete, isRival, type CopyRecord} from '../base/common/copy-record.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {Bid} from '../base/common/roles.ts';
import {isAcross} from '../config/times/sites.ts';
import {isAlive, isShut, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {claimOf, type Engine} from '../state/state.ts';
import {unheardOf, unsafe, type Question} from './doubts.ts';
import {no, type Refusal} from './refusal.ts';

const noBid = {isFinal: false, score: 0};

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
  const {record} = replica;
  const lack = record && (contested(question, record) ?? lackOf(question, record));
  return lack ?? unheardOf(question, gone);
}

function contested({engine: {node}, service}: Question, record: CopyRecord): Refusal | null {
  const {writer} = record;
  for (const [name, {record: other}] of service.copies.heard) {
    if (!isRival(record, other)) continue;
    const both = `${node} has ${writer} as the last writer, and ${name} has ${other!.writer}`;
    return unsafe('copy-behind', `the records of the copies disagree: ${both}; compare the two`);
  }
  return null;
}

function lackOf(question: Question, record: CopyRecord): Refusal | null {
  const {engine, service, copying} = question;
  const {node} = engine;
  const {writer} = record;
  if (writer !== node && !copying.feeds.some((feed) => feed.reaches(writer, node))) return null;
  const isThere = livingPeer(question, writer) !== null;
  if (isThere && copying.kind === 'mirror') return null;
  if (service.replica.isUnsure) {
    const why = `the saved state of ${node} is older than the last run on ${writer}, or was lost`;
    return unsafe('copy-behind', `${why}, so its replica may be old too: check its data`);
  }
  if (isThere && copying.kind === 'scheduled') return null;
  if (writer === node) return lostInCrash(question, record);
  return incomplete(question, record) ?? behindWriter(question, writer);
}

/** A writer that has come back with an older file would overwrite a standby that has stayed up. */
function lostInCrash(question: Question, {copies}: CopyRecord): Refusal | null {
  const {engine, service} = question;
  if (!service.copies.isReloaded) return null;
  const standby = copies.find((name) => hasStayedUp(question, name));
  if (standby === undefined) return null;
  const what = `the instance on ${engine.node} has crashed, and may have lost writes`;
  return unsafe('copy-behind', `${what} that ${standby} still has: start the service there`);
}

/** Its agent may know better, and bar it or refuse its promotion. */
function hasStayedUp(question: Question, name: NodeName): boolean {
  const {engine, service} = question;
  const peer = livingPeer(question, name);
  if (peer === null || isAcross(service.config, engine.node, name)) return false;
  const bid = service.ready.election?.bids.get(name);
  const isRefused =
    claimOf(service, peer)?.state === 'START_FAILED' || (bid?.isFinal && bid.isBarred);
  return isRefused !== true && service.copies.heard.get(name)?.isReloaded !== true;
}

/**
 * A copy that was out of sight may have been put back to an older state, with its record. So it
 * must reach as far as a living writer. One that was watched lacks only what was never confirmed.
 */
function behindWriter(question: Question, writer: NodeName): Refusal | null {
  const {engine, service, copying} = question;
  const peer = livingPeer(question, writer);
  const bids = service.ready.election?.bids;
  if (peer === null || bids === undefined || !copying.isWhole || service.copies.isWatched)
    return null;
  const [own, theirs] = [bids.get(engine.node) ?? noBid, bids.get(writer) ?? noBid];
  if (!own.isFinal || (!theirs.isFinal && willMeasure(service, peer)))
    return no('waiting-for-probe', `the local replica is being compared with that of ${writer}`);
  if (own.score >= theirs.score) return null;
  const why = `the local replica ends before that of ${writer}, which has written last`;
  return unsafe('copy-behind', `${why}: start the service on ${writer}`);
}

/** True if the node starts its instance, or reads the position from its files. */
function willMeasure(service: ServiceRuntime, writer: PeerRuntime): boolean {
  const state = claimOf(service, writer)?.state;
  // peer 0.4: it reports no position after `ha stop`.
  const isAsked = state === 'STOPPED' || (state === 'FROZEN_STOP' && writer.storesClaims);
  return isAsked && !isShut(writer) && !writer.unfit;
}

function incomplete(question: Question, record: CopyRecord): Refusal | null {
  const {node} = question.engine;
  const {writer} = record;
  if (isComplete(record, node, positionsOf(question))) return null;
  const isThere = livingPeer(question, writer) !== null;
  const way = isThere ? `start the service on ${writer}` : `bring ${writer} back online`;
  if (!record.copies.includes(node)) {
    return unsafe('copy-behind', `the local replica lacks the last writes of ${writer}: ${way}`);
  }
  const others = record.copies.filter((name) => name !== node).join(', ');
  const detail = `the last writes of ${writer} may only be on ${others}`;
  return livingBids(question).every(([, bid]) => bid.isFinal)
    ? unsafe('copy-behind', `${detail}: start the service there, or ${way}`)
    : no('waiting-for-probe', `${detail}, and the copies are being compared`);
}

/** How far the copy of each living node reaches, if it has reported that. */
function positionsOf(question: Question): ReadonlyMap<NodeName, number> {
  const bids = question.copying.isWhole ? livingBids(question) : [];
  return new Map(
    bids.flatMap(([name, {isFinal, score}]) => (isFinal && score > 0 ? [[name, score]] : [])),
  );
}

function livingBids({engine: {node, peers}, service}: Question): readonly [NodeName, Bid][] {
  const bids = [...(service.ready.election?.bids ?? [])];
  return bids.filter(([name]) => name === node || (peers.has(name) && isAlive(peers.get(name)!)));
}

/** Null unless it is another node of the service, and is heard. */
function livingPeer({engine, service}: Question, name: NodeName): PeerRuntime | null {
  const peer = engine.peers.get(name);
  return peer !== undefined && isAlive(peer) && service.config.nodes.includes(name) ? peer : null;
}
