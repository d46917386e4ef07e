/**
 * Tells the other nodes which nodes a fence device has shown to be off, and learns that from them.
 * A node only sends its own proofs, so none goes round after its end.
 *
 * A proof is only learned if it was made while this daemon was running. An older one may be about a
 * node that has come back since, has found this node off, and has taken its services.
 */

import type {Frame, OffReport} from '../../heartbeat/types.ts';
import {offReportsMax} from '../../heartbeat/layout.ts';
import {lastIncarnation} from '../../ownership/endings.ts';
import {cause, notice, record} from '../../state/emit.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';
import {whyNotSilent} from './fencing.ts';
import {lacksProof, noteOff} from './power-check.ts';

export function offReports(engine: Engine): Pick<Frame, 'off'> {
  if (engine.peers.size < 2) return {};
  const off: OffReport[] = [];
  for (const peer of engine.peers.values()) {
    const {state, reportedBy, begunMs} = peer.fence;
    if (state !== 'confirmed' || reportedBy !== null || off.length >= offReportsMax) continue;
    off.push({
      node: peer.hash,
      incarnation: lastIncarnation(engine, peer),
      ageMs: engine.nowMs - begunMs,
    });
  }
  return off.length === 0 ? {} : {off};
}

/** Call this with the newest heartbeat of `teller`, if it acknowledges one of this daemon. */
export function hearOff(engine: Engine, teller: PeerRuntime, {off = []}: Frame): void {
  for (const {node, incarnation, ageMs} of engine.stall.isDraining ? [] : off) {
    const peer = engine.peersByHash.get(node);
    if (peer === undefined || !lacksProof(engine, peer)) continue;
    if (incarnation < lastIncarnation(engine, peer)) continue;
    // The heartbeat was made after the one that it acknowledges was sent.
    const madeMs = engine.peerView.echoSentMs(teller.name) ?? -Infinity;
    const begunMs = madeMs - ageMs * (1 + 2 * engine.config.timing.clockErrorRatio);
    // The proof counts after the dead time, and any sign of life before that ends it.
    const isHeard = !isAlive(peer) && whyNotSilent(engine, peer) !== null;
    if (begunMs < engine.startedMs || isHeard) continue;
    const detail = `${teller.name} has verified it`;
    noteOff(engine, peer, {begunMs, detail, reportedBy: teller.name});
    const why = cause('fenced', `${peer.name} is off: ${detail}`);
    const data = {over: peer.name, off: true, found: true, by: teller.name, incarnation};
    record(engine, {kind: 'fence', service: null, cause: why, data});
    notice(engine, 'info', null, why);
  }
}
