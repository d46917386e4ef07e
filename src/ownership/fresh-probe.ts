/**
 * Blocks the start of a service until every reachable node has probed it again, that is, has
 * checked whether the service runs there. This is required after a freeze (maintenance mode),
 * before a takeover, and when all resources of the service have stopped by themselves, because in
 * these cases an operator may have moved the service by hand.
 *
 * This file only checks the answers. engine/service/probe-freshness.ts requests the probes.
 *
 * `reprobe.owed` is set while this node's own new probe is still missing, and `reprobe.request` is
 * the request that it has sent to the peers.
 */

import type {Engine} from '../state/state.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {Refusal} from './refusal.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {cause} from '../state/emit.ts';
import {exitCodes} from '../base/common/exit-codes.ts';

/**
 * How long a start waits for the peers to answer a probe request, as a multiple of the dead time
 * (the heartbeat timeout). After that, the start is refused.
 */
const probeWaitInDeadTimes = 2;

/**
 * True if `peer` has answered this node's request to probe the service again, or if no such request
 * is open.
 */
export function hasProbed({reprobe}: ServiceRuntime, peer: PeerRuntime): boolean {
  return reprobe.hasProbed(peer.name);
}

/** Returns how many more ms a start may wait for a peer's probe result. 0 after the timeout. */
export function remainingProbeWaitMs({nowMs, config}: Engine, {reprobe}: ServiceRuntime): number {
  const sinceMs = Math.max(reprobe.request.askedMs, reprobe.owed?.sinceMs ?? -Infinity);
  return Math.max(0, sinceMs + probeWaitInDeadTimes * config.timing.deadMs - nowMs);
}

/**
 * Refuses the start if probes were requested and this node's own probe is still missing. Returns
 * null otherwise.
 */
export function refuseUntilOwnProbe({reprobe}: ServiceRuntime): Refusal | null {
  if (reprobe.owed === null) return null;
  const why = cause(
    'waiting-for-probe',
    'the service might have been moved by hand, so this node must check it before it can start',
  );
  return {ok: false, cause: why, waitMs: null, exit: exitCodes.noProof};
}

/**
 * Refuses the start until `peer` has probed the service, because the service might have been moved
 * there by hand. Returns null once `peer` has probed it.
 */
export function refuseUntilPeerProbe(
  engine: Engine,
  service: ServiceRuntime,
  peer: PeerRuntime,
): Refusal | null {
  if (hasProbed(service, peer)) return null;
  const {name} = service.config;
  const answer = `no clear answer about whether ${name} runs there`;
  const detail = `the service might have been moved by hand, and ${peer.name} has given ${answer}`;
  const waitMs = remainingProbeWaitMs(engine, service);
  const exit = exitCodes.noProof;
  if (waitMs > 0) return {ok: false, exit, cause: cause('waiting-for-probe', detail), waitMs};
  const whose = isLastToProbe(engine, service, peer) ? ({isOurs: true} as const) : {};
  const way =
    `check whether ${name} is running on ${peer.name}. If it is not, run: ` +
    `ha clear ${name} --confirm-stopped`;
  const why = cause('peer-state-unknown', `${detail}; ${way}`);
  return {ok: false, exit, ...whose, cause: why, waitMs: null};
}

/**
 * True if `peer` is the only node that has not answered our probe request. Its missing answer
 * prevents a start on this node. It does not prevent a start on `peer`, which needs no answer from
 * itself. In that case `peer` should not wait for this node to start the service.
 */
function isLastToProbe(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  const others = service.config.nodes.flatMap((node) => engine.peers.get(node) ?? []);
  return others.every((other) => other === peer || hasProbed(service, other));
}
