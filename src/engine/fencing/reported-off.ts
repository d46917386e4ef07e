/**
 * Shares fencing results between the nodes. Each node's heartbeats list the peers that a fence
 * device has shown to be powered off. A node reports only what it has verified itself, so a proof
 * cannot keep circulating after it has become invalid.
 *
 * A reported proof is accepted only if it was obtained while this daemon was running. With an older
 * proof, the fenced node might have come back since, found this node off, and taken its services.
 */

import type {Frame, OffReport} from '../../heartbeat/types.ts';
import {offReportsMax} from '../../heartbeat/layout.ts';
import {lastIncarnation} from '../../ownership/endings.ts';
import {cause, notice, record} from '../../state/emit.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';
import {whyNotSilent} from './fencing.ts';
import {lacksProof, noteOff} from './power-check.ts';

/** Returns the heartbeat field that lists the peers that this node has verified to be off. */
export function offReports(engine: Engine): Pick<Frame, 'off'> {
  if (engine.peers.size < 2) return {};
  const off: OffReport[] = [];
  for (const peer of engine.peers.values()) {
    const {state, reportedBy, begunMs} = peer.fence;
    // Skip a peer that is not known to be off, or that only another node has verified
    // (`reportedBy`).
    if (state !== 'confirmed' || reportedBy !== null || off.length >= offReportsMax) continue;
    off.push({
      node: peer.hash,
      incarnation: lastIncarnation(engine, peer),
      ageMs: engine.nowMs - begunMs,
    });
  }
  return off.length === 0 ? {} : {off};
}

/**
 * Accepts the fencing results in a heartbeat from the peer `teller`. Call this with that peer's
 * newest heartbeat, and only if it acknowledges a heartbeat of this daemon. Nothing is accepted
 * while this daemon reads the packets that queued up during a stall (`isDraining`).
 */
export function hearOff(engine: Engine, teller: PeerRuntime, {off = []}: Frame): void {
  for (const {node, incarnation, ageMs} of engine.stall.isDraining ? [] : off) {
    const peer = engine.peersByHash.get(node);
    if (peer === undefined || !lacksProof(engine, peer)) continue;
    // Ignore a result that concerns an earlier run of the fenced node's daemon.
    if (incarnation < lastIncarnation(engine, peer)) continue;
    // Compute the earliest possible time of the proof. The teller's heartbeat cannot be older than
    // our heartbeat that it acknowledges.
    const madeMs = engine.peerView.echoSentMs(teller.name) ?? -Infinity;
    const begunMs = madeMs - ageMs * (1 + 2 * engine.config.timing.clockErrorRatio);
    // Reject the proof if the fenced node is unreachable but shows another sign of life. If that
    // node still counts as alive, the proof takes effect only after the dead time, and any
    // heartbeat before then cancels it.
    const showsLife = !isAlive(peer) && whyNotSilent(engine, peer) !== null;
    if (begunMs < engine.startedMs || showsLife) continue;
    const detail = `${teller.name} has verified it`;
    noteOff(engine, peer, {begunMs, detail, reportedBy: teller.name});
    const why = cause('fenced', `${peer.name} is off: ${detail}`);
    const data = {over: peer.name, off: true, found: true, by: teller.name, incarnation};
    record(engine, {kind: 'fence', service: null, cause: why, data});
    notice(engine, 'info', null, why);
  }
}
