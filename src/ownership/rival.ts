/**
 * Detects a split brain, in which another node also runs a service, and decides which of the two
 * nodes keeps the service. The decision rests on the epoch, a number that grows with each start of
 * the service, like a term in Raft.
 */

import {reportOf, type Engine} from '../state/state.ts';
import {reportsRunning} from '../state/reports.ts';
import {isAlive, type PeerReport, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {hasProbed, remainingProbeWaitMs} from './fresh-probe.ts';

/** A peer that also runs the service. */
interface Rival {
  readonly peer: PeerRuntime;
  readonly report: PeerReport;
}

/**
 * Finds another node that also runs the service. If there are several, returns the one with the
 * highest epoch. In a tie, the order of `nodes` decides.
 */
export function findRival(engine: Engine, service: ServiceRuntime): Rival | null {
  let strongest: Rival | null = null;
  for (const peer of engine.peers.values()) {
    // FROZEN_START also counts: the service was running when it was frozen, and a freeze does not
    // stop it.
    if (!isAlive(peer) || !reportsRunning(service, peer) || isReportOutdated(engine, service, peer))
      continue;
    const rival = {peer, report: reportOf(service, peer)!};
    if (strongest === null || isStronger(service, rival, strongest)) strongest = rival;
  }
  return strongest;
}

/**
 * Returns true if the peer's report may be outdated, because this node has asked for a new probe
 * (for example after a freeze) and the peer has not answered yet. A report of STARTING is never
 * outdated.
 */
function isReportOutdated(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  if (reportOf(service, peer)?.state === 'STARTING' || hasProbed(service, peer)) return false;
  return remainingProbeWaitMs(engine, service) > 0;
}

/** Returns true if `left` has the higher epoch, or the same epoch and comes first in `nodes`. */
function isStronger(service: ServiceRuntime, left: Rival, right: Rival): boolean {
  const [leftEpoch, rightEpoch] = [epochOfInstance(left), epochOfInstance(right)];
  if (leftEpoch !== rightEpoch) return leftEpoch > rightEpoch;
  const {nodes} = service.config;
  return nodes.indexOf(left.peer.name) < nodes.indexOf(right.peer.name);
}

/**
 * Returns the epoch of the other node's instance of the service. An instance that was started by
 * hand gets epoch 0, so it loses the conflict against an instance that a daemon has started.
 */
function epochOfInstance({report}: Rival): number {
  return report.owner ? report.epoch : 0;
}

/**
 * True if this node keeps the service, and the other node must stop it. The higher epoch wins. Two
 * nodes that were disconnected may have used the same epoch. Then the order of `nodes` decides,
 * because it is the same on both.
 */
export function outranks(engine: Engine, service: ServiceRuntime, rival: Rival): boolean {
  const ownEpoch = service.owner ? service.epoch : 0;
  const rivalEpoch = epochOfInstance(rival);
  if (ownEpoch !== rivalEpoch) return ownEpoch > rivalEpoch;
  // If the two configurations differ, the order of `nodes` may differ too, and both nodes could
  // think that they win. In that case, the node whose name sorts first wins. `endsWith` ignores the
  // prefix that `digestOf` adds for a release that is too old, because such a peer does not know
  // that it is rejected, and still decides by `nodes`.
  if (!rival.peer.configDigest.endsWith(engine.config.digest)) return engine.node < rival.peer.name;
  const {nodes} = service.config;
  return nodes.indexOf(engine.node) < nodes.indexOf(rival.peer.name);
}
