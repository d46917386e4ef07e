/**
 * Lets a restarted daemon detect that a shared disk was restored from an old image. On such a disk,
 * a peer's slot (the place where it writes its heartbeats) could be older than an important
 * announcement, for example that the peer has left its services running, or no longer has a
 * watchdog.
 *
 * To detect this, the daemon saves for each peer the sequence number of the heartbeat with the last
 * such announcement. A slot with a lower sequence number is outdated and proves nothing. The daemon
 * also saves when a peer's announced maintenance ends, so that it still respects it after a
 * restart.
 *
 * An *incarnation* is the number of one run of a daemon. `keeping` means that the peer's daemon has
 * exited for maintenance (`ha daemon stop --keep`), and has left its services running.
 */

import type {Frame} from '../../heartbeat/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import {dateOf, type Engine} from '../../state/state.ts';
import type {NodeFacts, PeerFacts} from '../../state/saved-state.ts';
import {remember} from '../../ownership/epoch.ts';
import {isConfigNews} from '../change/change.ts';

/** The longest maintenance period that a peer may announce: one day, in ms. */
export const keepingMsMax = 86_400_000;

/** Returns the saved data about a peer, or null if there is none. */
export function peerFactsOf(facts: NodeFacts, node: NodeName): PeerFacts | null {
  return facts.peers.find((one) => one.node === node) ?? null;
}

/**
 * Returns the time at which the announced maintenance of a node ends. Until then, the node's
 * services might still be running although its daemon is stopped. Null if no maintenance was
 * announced, or if that daemon has been started again since the announcement.
 */
export function keptUntilMs(engine: Engine, node: NodeName, incarnation: number): number | null {
  const known = peerFactsOf(engine.facts, node);
  if (known === null || known.keepingUntil === null) return null;
  return incarnation > known.incarnation
    ? null
    : Date.parse(known.keepingUntil) - engine.wallOffsetMs;
}

/**
 * Saves the data about another node that must survive a restart. Called for each valid heartbeat,
 * before the other data about its sender is changed.
 */
export function rememberPeer(
  engine: Engine,
  peer: PeerRuntime,
  heard: {readonly frame: Frame; readonly isCurrent: boolean},
): void {
  const {frame, isCurrent} = heard;
  const known = peerFactsOf(engine.facts, peer.name);
  const {incarnation, sequence, flags, nonce} = frame;
  // Compare the random nonce too, because a node whose state directory was restored can reuse an
  // incarnation number.
  const sameIncarnation = known?.incarnation === incarnation && (known.nonce ?? nonce) === nonce;
  // Ignore a heartbeat whose incarnation is lower than the saved one, because it is normally just
  // delayed. The exception is a heartbeat that acknowledges our current daemon (`isCurrent`), and
  // so is recent. Its incarnation is lower because the sender has lost its state directory.
  if (known !== null && incarnation < known.incarnation && !isCurrent) return;
  if (sameIncarnation && (sequence <= known.sequence || !isNews(peer, known, frame))) return;
  // During maintenance, the heartbeat's `leaseMs` is the length of the maintenance. Only the first
  // announcement sets its end.
  const kept = sameIncarnation ? known.keepingUntil : null;
  const keepingUntil = flags.keeping
    ? (kept ?? dateOf(engine, engine.nowMs + Math.min(frame.leaseMs, keepingMsMax)))
    : kept;
  // `since` is when this node first heard from this run of the peer's daemon.
  const since = sameIncarnation ? known.since : dateOf(engine, engine.nowMs);
  const run = {incarnation, nonce, ...(since !== undefined && {since})};
  const next: PeerFacts = {node: peer.name, ...run, sequence, keepingUntil};
  const others = engine.facts.peers.filter(
    ({node}) => node !== peer.name && engine.peers.has(node),
  );
  remember(engine, {peers: [...others, next]});
  // The maintenance that an earlier run of the peer's daemon announced is over.
  if (!sameIncarnation) peer.keepingUntilMs = null;
}

/**
 * True if the heartbeat has an announcement that must be saved: the start of maintenance, or a
 * changed lease, watchdog timeout or configuration.
 */
function isNews(peer: PeerRuntime, known: PeerFacts, frame: Frame): boolean {
  if (frame.flags.keeping) return known.keepingUntil === null;
  if (isConfigNews(peer, frame)) return true;
  return peer.watchdogMs !== frame.watchdogMs || peer.leaseMs !== frame.leaseMs;
}

/**
 * Returns the saved data about the peers, by node name. `PeerView` uses the saved incarnations and
 * sequence numbers to detect outdated slots on a shared disk.
 */
export function knownIncarnations(facts: NodeFacts): ReadonlyMap<NodeName, PeerFacts> {
  return new Map(facts.peers.map((one) => [one.node, one]));
}
