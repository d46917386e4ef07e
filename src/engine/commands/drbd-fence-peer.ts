/**
 * Responds to DRBD's `fence-peer` handler. DRBD calls the handler when it has lost its peer, to ask
 * whether this node may continue writing alone. That needs proof that the peer is powered off or
 * was reset. This is what a takeover of a service of class `data` needs, and it applies here
 * whatever the service's own `class` is. A positive answer is recorded before DRBD receives it.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {refuseUnsafePromotion} from '../../ownership/promotion.ts';
import {answer, record, reply} from '../../state/emit.ts';
import {TurnEvidence, noteJudged} from '../../ownership/evidence.ts';
import {cancelHandOverAndRestart} from '../service/hand-over.ts';
import {probeAfterRunning} from '../service/plans.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {Command, CommandSender} from '../../state/commands.ts';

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
  // Ask for the same verdict as before a takeover from this peer.
  const judged = new TurnEvidence(engine).judgePeer(peer, name, 'data');
  noteJudged(engine, peer, judged);
  const {cause, decision, proof, clauses, evidence} = judged.verdict;
  // DRBD is allowed to go on writing without the peer only if there is enough proof for a takeover.
  // A verdict with the reason `manual-takeover` also has that proof: only the configuration forbids
  // the automatic takeover.
  if (decision !== 'take' && cause.reason !== 'manual-takeover') {
    reply(engine, asked.id, answer(exitCodes.noProof, cause.detail));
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
  record(engine, {kind: 'command', service: name, cause, data});
  reply(engine, asked.id, answer(exitCodes.done, cause.detail), {unrecorded: 'refuse'});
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
