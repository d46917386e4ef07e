/**
 * Makes all nodes probe a service again, that is, check whether it really runs there. This prevents
 * a split brain when an operator may have moved the service by hand, for example during a freeze,
 * so that the states that the nodes report may be wrong.
 *
 * Requests and answers travel in the heartbeats. For each service, the field `looks` has one number
 * for each node that is asking:
 * 1. node1 opens a request, and sends the request's id under its own name.
 * 2. Each node, including node1, now *owes* a probe (`reprobe.owed`). A probe that is already
 *    running does not count, because it may show the service as it was before the request.
 * 3. When node2's probe has given a clear result, node2 answers by sending the same id under
 *    node1's name.
 * 4. node1 does not start the service until every reachable node has answered
 *    (ownership/fresh-probe.ts). The request stays open until all of the service's nodes have, even
 *    across a restart of the daemon.
 *
 * A *lift* is the end of a freeze or drain, or the clearing of a failure. The id of a request shows
 * whether a lift has caused it. A node that learns of a lift in this way also opens a request of
 * its own, because its knowledge of the other nodes may be just as outdated.
 */

import type {Frame, ProbeNumber} from '../../heartbeat/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {announceService} from '../../state/reports.ts';
import {persistChanged} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import {requestProbe} from './plans.ts';
import {markDirty, type Engine} from '../../state/state.ts';

/** How many ms to wait before repeating a probe that gave no clear result. */
const againMs = 5_000;

/**
 * Asks all nodes to probe the service again because of a lift on this node. Call this when a freeze
 * or drain has ended here, or a failure was cleared.
 */
export function noteFreezeEnded(engine: Engine, service: ServiceRuntime): void {
  askAllToProbe(engine, service, {isLift: true});
}

/** Asks every node for a new probe. The request needs no answer from the `excused` nodes. */
export function askAllToProbe(
  engine: Engine,
  service: ServiceRuntime,
  {isLift = false, excused = []}: {isLift?: boolean; excused?: readonly NodeName[]} = {},
): void {
  service.reprobe.ask(engine.nowMs, {isLift});
  discardProbe(engine, service);
  announceRequests(engine, service);
  noteAnswers(engine, service, excused);
  persistChanged(engine, service);
}

/**
 * Discards the result of a running probe, which may show the service as it was before the request.
 */
function discardProbe(engine: Engine, service: ServiceRuntime): void {
  service.probes.follow('discard');
  markDirty(engine, service);
}

/** Starts the requested probe if it is due. Called before each decision about the service. */
export function tendReprobe(engine: Engine, service: ServiceRuntime): void {
  if (engine.nowMs < reprobeDueMs(service)) return;
  service.reprobe.postpone(engine.nowMs + againMs);
  requestProbe(engine, service);
}

/**
 * Returns when the service's pending probe is due. Returns Infinity if no probe is pending, or if
 * the probe must wait, for example for a running start or stop.
 */
export function reprobeDueMs({reprobe: {owed}, probes, plan, leftover}: ServiceRuntime): number {
  return owed !== null && !probes.isRunning && plan === null && leftover === null
    ? owed.dueMs
    : Infinity;
}

/**
 * Answers all pending probe requests. Call this after a probe has ended and the service's state has
 * been updated.
 */
export function noteReprobed(engine: Engine, service: ServiceRuntime): void {
  if (service.reprobe.owed === null) return;
  service.reprobe.noteProbed();
  announceRequests(engine, service);
}

/**
 * Handles one service's probe requests and responses in a peer's heartbeat. `heard` is the sequence
 * number of the last heartbeat that the peer has received from us.
 */
export function hearProbeRequests(
  engine: Engine,
  service: ServiceRuntime,
  word: {
    readonly peer: PeerRuntime;
    readonly report: Frame['reports'][number];
    readonly heard: number;
  },
): void {
  const {peer, report, heard: acknowledgedSequence} = word;
  hearRequest(engine, service, {peer, id: numberOf(report.looks, peer.hash)});
  // A peer that has acknowledged no heartbeat of this daemon cannot be answering its request.
  if (acknowledgedSequence !== 0)
    hearAnswer(engine, service, {peer, id: numberOf(report.looks, engine.hash)});
}

/** The id of a probe request, as a peer has sent it. It is 0 if the peer has sent none. */
interface HeardId {
  readonly peer: PeerRuntime;
  readonly id: number;
}

/** Handles the peer's own request. A new request makes this node owe a probe. */
function hearRequest(engine: Engine, service: ServiceRuntime, {peer, id}: HeardId): void {
  // `news` is `asked` for a new request, `lift` for a new one that follows a lift, `closed` if the
  // request has ended, and null if nothing has changed.
  const news = service.reprobe.hearRequest(peer.name, id, engine.nowMs);
  if (news !== null) announceRequests(engine, service);
  if (news === 'lift') askAllToProbe(engine, service);
  else if (news === 'asked') discardProbe(engine, service);
}

/** Records that the peer has probed the service, if it sends back the id of our open request. */
function hearAnswer(engine: Engine, service: ServiceRuntime, {peer, id}: HeardId): void {
  const {reprobe} = service;
  if (reprobe.hasProbed(peer.name) || !reprobe.isAnswer(id)) return;
  // The peer has now answered our probe request. If the restart of a failed resource was waiting
  // for that answer, probe again on this node, because only a probe result triggers a restart.
  const awaitsRestart =
    service.state === 'STARTED' && service.waiting?.reason === 'waiting-for-probe';
  if (awaitsRestart) service.probes.planAt(engine.nowMs);
  markDirty(engine, service);
  noteAnswers(engine, service, [peer.name]);
}

/**
 * Treats all probe requests for the service as answered. Call this when an operator confirms that
 * the service is stopped on all nodes. This is the way out if a probe never gives a clear result.
 */
export function confirmProbes(engine: Engine, service: ServiceRuntime): void {
  noteAnswers(engine, service, service.config.nodes);
  noteReprobed(engine, service);
}

/** Records that the nodes `answered` have probed, and closes our request once all nodes have. */
function noteAnswers(engine: Engine, service: ServiceRuntime, answered: readonly NodeName[]): void {
  const others = service.config.nodes.filter((node) => engine.peers.has(node));
  if (!service.reprobe.noteAnswers(answered, others)) return;
  announceRequests(engine, service);
  persistChanged(engine, service);
}

/**
 * Returns the request or answer number that `looks` holds for a node's hash, or 0 if it has none.
 */
function numberOf(looks: readonly ProbeNumber[], node: number): number {
  return looks.find((one) => one.node === node)?.number ?? 0;
}

/** Updates the probe requests and answers in our heartbeats, and announces them at once. */
function announceRequests(engine: Engine, service: ServiceRuntime): void {
  service.reprobe.send();
  announceService(engine, service);
}
