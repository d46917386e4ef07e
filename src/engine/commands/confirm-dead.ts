/**
 * Handles `ha confirm-dead`, with which an operator confirms that a node is powered off. The
 * confirmation counts as the proof for a takeover (rule D23 in docs/reference/rules.md), and is
 * stored as a directive that all nodes receive. The command is refused if the node shows a sign of
 * life.
 *
 * A confirmation applies to one incarnation of the node, that is, to one run of its daemon. A dead
 * peer cannot take a service over, so the confirmation can also replace this node's lease. That
 * ends when this node reboots, because the peer may have returned unnoticed meanwhile. To "lift" a
 * confirmation is to cancel it for all nodes. `engine.standing` holds the stored directives, and
 * its map `learned` says when this node learned of each confirmation that it has yet to apply.
 */

import type {CommandSender, Command} from '../../state/commands.ts';
import {dateOf, heardAgeMs, type Engine} from '../../state/state.ts';
import type {Confirmation, Directive} from '../../state/saved-state.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import {NodeLease} from '../../ownership/node-lease.ts';
import {answer, reply} from '../../state/emit.ts';
import {
  recordDeathConfirmation,
  lastIncarnation,
  noteIncarnation,
  cancelDeathConfirmation,
} from '../../ownership/endings.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {peerEvidence} from '../../ownership/evidence.ts';
import {signOfLife} from '../../judge/signs-of-life.ts';
import {isExcludedAsDead} from '../../ownership/quorum.ts';
import {canStoreRecord, usesStorePromise} from '../../ownership/store-promise.ts';
import {awaitNodes, patienceMs} from '../directives/awaited.ts';
import {giveOrder, liftOf, markDirectiveCarriedOut, writeRows} from '../directives/write.ts';
import {nodeDirectives, directivesAbout} from '../../state/directive-record.ts';

/** Confirms a peer as dead and issues the directive, or refuses if the peer may be alive. */
export function confirmDead(
  engine: Engine,
  {node, on}: Command & {readonly verb: 'confirm-dead'},
  asked: CommandSender,
): void {
  const peer = engine.peers.get(node);
  if (peer === undefined) {
    reply(engine, asked.id, answer(exitCodes.noSuch, `${node} is not one of the other nodes`));
    return;
  }
  const refused = refusalOf(engine, peer, asked.actor);
  if (refused !== null) {
    reply(engine, asked.id, answer(exitCodes.unsafe, refused));
    return;
  }
  const nodeLease = new NodeLease(engine);
  const lacksLease = engine.services.some((service) => nodeLease.mustBeginStop(service));
  const incarnation = lastIncarnation(engine, peer);
  const since = dateOf(engine, engine.nowMs);
  const info = {by: asked.actor, why: '', since, untilMs: null, until: null};
  giveOrder(engine, {kind: 'confirm-dead', node, incarnation, info});
  markAsDead(engine, {node, by: asked.actor, incarnation, bootId: engine.bootId});
  const caution = lacksLease
    ? `. This node has no lease, so do not start ${node} again before its heartbeat links work`
    : '';
  const isUnrecorded =
    !canStoreRecord(engine) && engine.services.some((one) => usesStorePromise(engine, one));
  const bootOrder = isUnrecorded
    ? `. This node cannot record on the heartbeat disk or the witness that ${node}'s replica ` +
      `is falling behind, so boot ${node} only while this node is running`
    : '';
  const assumed = `${node} is treated as powered off until it sends a heartbeat again`;
  const text = `${assumed}${caution}${bootOrder}`;
  // If the command has `on`, the reply waits until all reachable nodes have the directive.
  if (on === undefined) reply(engine, asked.id, answer(exitCodes.done, text));
  else awaitNodes(engine, asked, answer(exitCodes.done, text), {dead: node});
}

/** Records that the peer counts as dead from now on. */
function markAsDead(engine: Engine, confirmation: Confirmation): void {
  recordDeathConfirmation(engine, engine.peers.get(confirmation.node)!, confirmation);
  // The operator has explained the loss of contact, so starts need not wait for a stable lease.
  for (const service of engine.services) service.lease.trust();
}

/**
 * Applies the confirmations that operators have given on other nodes. If a sign of life contradicts
 * one, it is lifted for all nodes. Called once per turn.
 */
export function obeyConfirmations(engine: Engine): void {
  for (const directive of directivesAbout(engine.standing.record, null)) {
    const peer = directive.kind === 'confirm-dead' ? engine.peers.get(directive.node!) : undefined;
    if (peer === undefined) continue;
    // `isOwed` marks a confirmation from another node that this node has not applied yet. One that
    // was applied stays valid until a sign of life resets `confirmedDead`.
    const isStillValid =
      directive.isOwed === true
        ? applyForeignConfirmation(engine, peer, directive)
        : peer.confirmedDead !== null;
    if (isStillValid) continue;
    engine.standing.learned.delete(directive.id);
    writeRows(engine, [liftOf(engine, directive)]);
  }
}

/**
 * Applies a confirmation from another node if that is safe. Returns true if the confirmation
 * stands, even if it cannot be applied yet. Returns false if it must be lifted, because the peer
 * has shown a new sign of life or still seems alive after `patienceMs`.
 *
 * This node may have received the peer's last heartbeat a moment later than the confirming node
 * did. A sign of life that is older than the confirmation therefore only delays it.
 */
function applyForeignConfirmation(
  engine: Engine,
  peer: PeerRuntime,
  directive: Directive,
): boolean {
  const {standing, nowMs} = engine;
  const {id, incarnation = 0, info} = directive;
  const learned = standing.learned.get(id) ?? {atMs: nowMs, isVouched: false};
  standing.learned.set(id, learned);
  if (refusalOf(engine, peer, info.by) !== null) {
    const ageMs = nowMs - learned.atMs;
    // Keep waiting only if the peer's last heartbeat is older than our knowledge of the
    // confirmation, and for at most `patienceMs`.
    return ageMs <= Math.min(heardAgeMs(engine, peer) ?? Infinity, patienceMs(engine));
  }
  // The confirmation is not applied to a daemon that the peer has started since. It is left in
  // place, because only a sign of life lifts a confirmation.
  if (incarnation < lastIncarnation(engine, peer)) return true;
  // The dead peer may have returned while the sender of the confirmation was off. The confirmation
  // therefore replaces a lease only if the sender has run without a reboot since it received the
  // confirmation (`isVouched`), or if this node already runs without a lease for that reason.
  // Otherwise the confirmation is stored with an empty boot id, which never matches.
  const replacesLease = learned.isVouched || isExcludedAsDead(engine, peer);
  standing.learned.delete(id);
  markDirectiveCarriedOut(engine, directive);
  noteIncarnation(engine, peer, incarnation);
  markAsDead(engine, {
    node: peer.name,
    by: info.by,
    incarnation,
    bootId: replacesLease ? engine.bootId : '',
  });
  return true;
}

/**
 * Withdraws a confirmation that another node has lifted after a sign of life, unless a newer
 * confirmation has replaced it.
 */
export function onConfirmationLifted(engine: Engine, {id, node}: Directive): void {
  const peer = engine.peers.get(node!);
  engine.standing.learned.delete(id);
  if (peer === undefined || nodeDirectives(engine.standing.record, 'confirm-dead', node).length > 0)
    return;
  cancelDeathConfirmation(engine, peer);
  engine.peerDueMs = engine.nowMs;
}

/** Returns the sign of life that forbids confirming the peer as dead, as a message, or null. */
function refusalOf(engine: Engine, peer: PeerRuntime, by: string): string | null {
  if (isAlive(peer)) {
    return (
      `${peer.name} has sent a heartbeat recently. If it is powered off, wait until ha ` +
      'status shows that its heartbeats have stopped, then repeat this command'
    );
  }
  const sign = signOfLife({...peerEvidence(engine, peer), confirmedDead: {by}});
  if (sign === null) return null;
  return (
    `${sign.detail}, so it may still be running. If it is powered off, wait a moment and ` +
    'repeat this command'
  );
}
