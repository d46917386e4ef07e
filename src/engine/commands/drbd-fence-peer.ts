/**
 * Responds to DRBD's `fence-peer` handler. DRBD calls the handler when it has lost its peer, to ask
 * whether this node may continue writing alone. A positive answer is recorded before DRBD receives
 * it, and needs one of the following:
 * - For a volume on a lease alone, the replication record has dropped the peer, exactly as it drops
 *   the standby of a database (replica/earlier-sets.ts).
 * - Otherwise, the peer is proven to be powered off or reset. This is what a takeover of a service
 *   of class `data` needs, and it applies whatever the service's own `class` is.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {refuseUnsafePromotion} from '../../ownership/promotion.ts';
import {answer, cause, record, reply} from '../../state/emit.ts';
import {TurnEvidence, noteJudged} from '../../ownership/evidence.ts';
import {cancelHandOverAndRestart} from '../service/hand-over.ts';
import {probeAfterRunning} from '../service/plans.ts';
import {schemeOf, type ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import type {Command, CommandSender} from '../../state/commands.ts';
import {NodeLease} from '../../ownership/node-lease.ts';
import {allOf} from '../../replica/record.ts';
import {hasAwaitingMirror} from '../../replica/scheme.ts';
import {dropReplica} from '../replication/record.ts';

/** The handler's request. `node` is the lost peer, and `writes` is true if this node is primary. */
export type Vouch = Command & {readonly verb: 'vouch'};

/**
 * Replies with success if DRBD may write on this node without the peer, and otherwise refuses. If
 * this node is primary, it also records that replication is interrupted, whatever the reply.
 */
export function vouch(
  engine: Engine,
  service: ServiceRuntime,
  command: Vouch,
  asked: CommandSender,
): void {
  const {name} = service.config;
  if (command.writes) noteReplicationCut(engine, service);
  const peer = engine.peers.get(command.node);
  if (peer === undefined) {
    const text = `${command.node} is not one of the other nodes`;
    reply(engine, asked.id, answer(exitCodes.noSuch, text));
    return;
  }
  if (command.writes && hasAwaitingMirror(schemeOf(service)))
    return vouchByRecord(engine, service, command, asked);
  // Ask for the same verdict as before a takeover from this peer.
  const judged = new TurnEvidence(engine).judgePeer(peer, name, 'data');
  noteJudged(engine, peer, judged);
  const {cause: why, decision, proof, clauses, evidence} = judged.verdict;
  // DRBD is allowed to go on writing without the peer only if there is enough proof for a takeover.
  // A verdict with the reason `manual-takeover` also has that proof: only the configuration forbids
  // the automatic takeover.
  if (decision !== 'take' && why.reason !== 'manual-takeover') {
    reply(engine, asked.id, answer(exitCodes.noProof, why.detail));
    return;
  }
  // Refuse if the local replica may be outdated. Skip this check if this node is already the
  // writer, because its replica then has the latest data.
  const stale = command.writes ? null : refuseUnsafePromotion(engine, service, [peer]);
  if (stale !== null) {
    reply(engine, asked.id, answer(exitCodes.unsafe, stale.cause.detail));
    return;
  }
  const data = {command, actor: asked.actor, proof, clauses, evidence};
  record(engine, {kind: 'command', service: name, cause: why, data});
  reply(engine, asked.id, answer(exitCodes.done, why.detail), {unrecorded: 'refuse'});
}

/** Drops the peer from the record. Replies `busy` while the peer could still miss that. */
function vouchByRecord(
  engine: Engine,
  service: ServiceRuntime,
  command: Vouch,
  asked: CommandSender,
): void {
  const {node} = command;
  // A node without a lease is about to be replaced, and its peer must remain able to do that.
  if (new NodeLease(engine).mustBeginStop(service))
    return reply(engine, asked.id, answer(exitCodes.busy, "this node's lease has expired"));
  for (const {rid, kind} of schemeOf(service)!.feeds)
    if (kind === 'mirror') service.replication.reports.set(rid, allOf([]));
  markDirty(engine, service);
  if (!dropReplica(engine, service, node)) {
    const text = `neither ${node} nor a store has confirmed that its replica is outdated`;
    return reply(engine, asked.id, answer(exitCodes.busy, text));
  }
  // A probe that is running may have seen the replicas still connected, and would add the peer again.
  service.probes.follow('discard');
  const why = cause('copy-outdated', `the replica on ${node} is recorded as outdated`);
  const data = {command, actor: asked.actor};
  record(engine, {kind: 'command', service: service.config.name, cause: why, data});
  reply(engine, asked.id, answer(exitCodes.done, why.detail), {unrecorded: 'refuse'});
}

/**
 * Records that replication was interrupted, so the peer's replica may fall behind. The service is
 * not moved until a probe shows that the replicas are in sync again. A move in progress is
 * cancelled.
 */
function noteReplicationCut(engine: Engine, service: ServiceRuntime): void {
  if (service.state === 'STOPPING') cancelHandOverAndRestart(engine, service);
  if (service.replication.isInterrupted) return;
  service.replication.isInterrupted = true;
  // Probe now, unless an action is running. Every action ends with a probe anyway.
  if (service.plan === null) probeAfterRunning(engine, service);
}
