/**
 * Checks the start condition `peersOut` (docs/reference/rules.md), which is the main protection
 * against split brain. Each other node of the service must either be reachable and report that it
 * does not run the service, or be proven to have stopped it. The verdict on an unreachable node
 * comes from src/judge.
 *
 * A *verdict* says whether the service may be taken over from that node (the decision `take`), and
 * on which proof, such as fencing or an expired lease. `reading` holds the current evidence, and
 * computes the verdicts.
 */

import type {Verdict} from '../judge/types.ts';
import {exitCodes} from '../base/common/exit-codes.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {ServiceState} from '../base/common/words.ts';
import {noteJudged, type TurnEvidence} from './evidence.ts';
import {isDown} from '../state/reports.ts';
import {cause} from '../state/emit.ts';
import {isAlive, isOff, type PeerRuntime} from '../state/peer.ts';
import type {Judged} from '../state/peer-verdicts.ts';
import {isTooOld} from '../state/peer-release.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {reportOf, type Engine} from '../state/state.ts';
import {isDownByReport, refuseWeakCrossSiteProof} from './other-site.ts';
import {asLocalRefusal, no, stallRefusal, type StoppedPeer, type Refusal} from './refusal.ts';
import {fenceCooldownMs} from '../state/fences.ts';
import {refuseUntilPeerProbe} from './fresh-probe.ts';
import {refuseIfDirectivesMissing} from './directives-rule.ts';
import {tooOldText} from '../base/common/too-old.ts';

/**
 * Checks that each other node of the service is either reachable and not running the service, or
 * proven to have stopped it. On success, `over` lists the nodes for which such a proof was used.
 */
export function checkPeersStopped(
  engine: Engine,
  service: ServiceRuntime,
  reading: TurnEvidence,
): Refusal | {readonly ok: true; readonly over: readonly StoppedPeer[]} {
  // First this node must know all of the operators' cluster-wide instructions (directives), such as
  // a freeze or a stop, that the reachable nodes have.
  const missingDirectives = refuseIfDirectivesMissing(engine);
  if (missingDirectives !== null) return missingDirectives;
  const over: StoppedPeer[] = [];
  for (const node of service.config.nodes) {
    const peer = engine.peers.get(node);
    if (peer === undefined) continue;
    const outcome = checkPeerStopped({engine, service, peer, reading});
    if (outcome.ok) {
      if (outcome.judged !== null) over.push({peer, ...outcome.judged});
      continue;
    }
    // While a peer runs the service, this node is a possible switchover target. A refusal that is
    // flagged as local tells the other nodes that it is not.
    const runsOnPeer = outcome.cause.reason === 'peer-runs-it';
    return runsOnPeer && wouldSwitchoverLackProof(engine, service, reading)
      ? asLocalRefusal(outcome)
      : outcome;
  }
  return {ok: true, over};
}

/**
 * Returns true if a switchover to this node would fail for lack of proof: an unreachable peer is
 * not proven to have stopped the service, and waiting will not bring that proof. This node then
 * reports that it is unable to start the service, so that no switchover chooses it as its target.
 */
function wouldSwitchoverLackProof(
  engine: Engine,
  service: ServiceRuntime,
  reading: TurnEvidence,
): boolean {
  const unproven = unprovenPeers(engine, service, {reading, target: engine.node});
  return unproven.some(({peer, judged, weak}) => {
    noteVerdict(engine, {service, peer, judged});
    return weak !== null || !isProofUnderWay(judged.verdict);
  });
}

/** An unreachable peer that is not proven to have stopped the service, with the verdict on it. */
interface Unproven {
  readonly peer: PeerRuntime;
  readonly judged: Judged;
  /**
   * A takeover from a node of the other site needs stronger proof than one within a site. If the
   * proof is too weak for that, this holds the reason. Null if this rule has no objection, in which
   * case the verdict in `judged` decides.
   */
  readonly weak: Refusal | null;
}

/**
 * Returns the unreachable peers in the service's node list for which there is not enough proof that
 * they have stopped the service. After a switchover, any of these peers would prevent the start on
 * `target`.
 */
export function unprovenPeers(
  engine: Engine,
  service: ServiceRuntime,
  {reading, target}: {readonly reading: TurnEvidence; readonly target: NodeName},
): readonly Unproven[] {
  const {config} = service;
  return config.nodes.flatMap((node): readonly Unproven[] => {
    const peer = engine.peers.get(node);
    if (peer === undefined || isAlive(peer)) return [];
    if (isDownByReport(engine, service, peer, target)) return [];
    const judged = reading.judgePeer(peer, config.name, config.serviceClass);
    const {verdict} = judged;
    const weak = refuseWeakCrossSiteProof(engine, service, {peer, verdict, movesTo: target});
    return weak === null && verdict.decision === 'take' ? [] : [{peer, judged, weak}];
  });
}

/**
 * True if waiting is enough to get the missing proof, for example because the peer's lease is about
 * to expire. Every other node would have to wait just as long, so the wait is no reason to prefer
 * another node for the start.
 */
function isProofUnderWay({decision}: Verdict): boolean {
  return decision === 'wait';
}

interface PeerQuestion {
  readonly engine: Engine;
  readonly service: ServiceRuntime;
  readonly peer: PeerRuntime;
  readonly reading: TurnEvidence;
}

type PeerAnswer = Refusal | {readonly ok: true; readonly judged: Judged | null};

/**
 * Checks `peersOut` for one peer. On success, `judged` holds the verdict that proves that the
 * peer has stopped the service, or null if the peer's own report was enough.
 */
export function checkPeerStopped(question: PeerQuestion): PeerAnswer {
  const {engine, service, peer, reading} = question;
  const passedByReport = {ok: true, judged: null} as const;
  if (isAlive(peer))
    return refuseIfReportsUnreliable(question) ?? refuseIfMayRunThere(question) ?? passedByReport;
  // A node at the disaster site needs no proof if it last reported the service as down.
  if (isDownByReport(engine, service, peer)) return passedByReport;
  // A service that an operator has frozen while it was running is never taken over, whatever has
  // happened to its node.
  if (lastStateOn(service, peer) === 'FROZEN_START') {
    const hint = `To end the freeze, run: ha unfreeze ${service.config.name}`;
    return no('peer-frozen', `the service was frozen while it ran on ${peer.name}. ${hint}`);
  }
  const judged = reading.judgePeer(peer, service.config.name, service.config.serviceClass);
  const {verdict} = judged;
  noteVerdict(engine, {service, peer, judged});
  // After a stall of this daemon, the refusal carries a timer, because an unreachable peer sends no
  // heartbeat that would trigger the next check.
  if (reading.own.stalled) return stallRefusal(engine);
  const refusal =
    refuseUnlessProven(question, verdict) ??
    refuseWeakCrossSiteProof(engine, service, {peer, verdict}) ??
    refuseIfServiceOutlivesProof(question);
  return refusal ?? {ok: true, judged};
}

/** Converts a verdict into a refusal, or returns null if the verdict permits the takeover. */
function refuseUnlessProven({engine, peer}: PeerQuestion, verdict: Verdict): Refusal | null {
  if (verdict.decision === 'take') return null;
  const {cause: why} = verdict;
  const waitMs = why.reason === 'fenced-recently' ? fenceCooldownMs(engine, peer) : verdict.waitMs;
  const refusal = {ok: false, cause: why, waitMs, exit: exitCodes.noProof} as const;
  return isProofUnderWay(verdict) ? refusal : asLocalRefusal(refusal);
}

/**
 * Refuses if the service may still run on the peer despite a positive verdict. An expired lease or
 * a clean shutdown of the daemon proves nothing about a service that the peer does not stop, for
 * example because its stop has failed.
 */
function refuseIfServiceOutlivesProof({service, peer}: PeerQuestion): Refusal | null {
  if (isOff(peer)) return null;
  const last = lastStateOn(service, peer);
  if (peer.left && !isDown(last)) {
    return no(
      'peer-state-unknown',
      `the daemon on ${peer.name} exited without stopping the service. ${confirmDeadHint(peer)}`,
    );
  }
  if (last !== 'STOP_FAILED') return null;
  return no(
    'peer-stop-failed',
    `${peer.name} failed to stop the service and then became unreachable, ` +
      `so the service may still run there. ${confirmDeadHint(peer)}`,
  );
}

/**
 * Returns the hint to use `ha confirm-dead`. That command affects all services, so the operator
 * must check that the whole node is off.
 */
export function confirmDeadHint({name}: PeerRuntime): string {
  return `If ${name} is powered off, run: ha confirm-dead ${name} --i-have-checked`;
}

/**
 * Returns the last known state of the service on the peer. A reported FROZEN_START or STOP_FAILED
 * is latched until a fresh report replaces it. The latched state takes precedence, because a report
 * that contradicts it must be an old one from a shared disk.
 */
export function lastStateOn(service: ServiceRuntime, peer: PeerRuntime): ServiceState | undefined {
  const {latch} = service.holders;
  return latch?.node === peer.name ? latch.state : reportOf(service, peer)?.state;
}

/** Returns a refusal if the reports of a reachable peer cannot be relied on, and null otherwise. */
function refuseIfReportsUnreliable({engine, peer}: PeerQuestion): Refusal | null {
  const name = peer.name;
  if (isTooOld(peer)) return no('config-skew', tooOldText(name));
  if (peer.configDigest !== engine.config.digest) {
    return no('config-skew', `${name}'s configuration differs from this node's`);
  }
  if (engine.peerView.hasStranger(name, engine.nowMs)) {
    // Two machines send heartbeats under this peer's name. One may report the service as stopped
    // while the other runs it. So refuse the start until the duplicate has been gone for some time.
    const detail = `two machines, or two daemons on one machine, use the name ${name}`;
    const why = cause('duplicate-node', detail);
    const waitMs = engine.config.timing.holdDownMsMax;
    return {ok: false, cause: why, waitMs, exit: exitCodes.failed};
  }
  const youngMs = engine.peerView.youngMs(name, engine.nowMs);
  if (youngMs > 0) {
    const detail =
      `the daemon on ${name} has just restarted, and this node waits briefly to rule out a ` +
      `second machine ` +
      'with the same name';
    const why = cause('duplicate-node', detail);
    return {ok: false, cause: why, waitMs: youngMs, exit: exitCodes.failed};
  }
  if (!peer.wasEverConnected) {
    return asLocalRefusal(no('peer-unheard', `${name} has not answered this daemon yet`));
  }
  if (peer.proven) return null;
  return asLocalRefusal(
    no('one-way', `${name} has not acknowledged this node's recent heartbeats`),
  );
}

/** Refuses unless a reachable peer reports that it does not run the service. */
function refuseIfMayRunThere({engine, service, peer}: PeerQuestion): Refusal | null {
  const {name} = peer;
  const state = reportOf(service, peer)?.state ?? 'UNKNOWN';
  if (isDown(state) || state === 'START_READY') return refuseUntilPeerProbe(engine, service, peer);
  switch (state) {
    case 'UNKNOWN':
      return no(
        'peer-state-unknown',
        `${name} has not reported yet whether the service runs there`,
      );
    case 'STOP_FAILED':
      return no(
        'peer-stop-failed',
        `the service failed to stop on ${name}, and may still run there`,
      );
    case 'FROZEN_START':
      return no('peer-frozen', `the service is STARTED (frozen) on ${name}`);
    default:
      return no('peer-runs-it', `the service is ${state} on ${name}`);
  }
}

/** Stores the verdict for `ha explain` and for the journal. */
function noteVerdict(
  engine: Engine,
  note: {readonly service: ServiceRuntime; readonly peer: PeerRuntime; readonly judged: Judged},
): void {
  const {service, peer, judged} = note;
  service.verdicts.set(peer.name, {verdict: judged.verdict, atMs: engine.nowMs});
  noteJudged(engine, peer, judged);
}
