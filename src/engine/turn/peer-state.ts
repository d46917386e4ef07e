/**
 * Computes the state of each peer, and writes its changes to the journal.
 *
 * The state follows from the heartbeats on each link and heartbeat disk (one *track* for each), and
 * from what is known about the peer's power. The first of these rules that applies decides:
 * 1. The peer is `left` if it has announced a clean shutdown.
 * 2. It is `dead` if its fence device has reported it off, and neither the links nor a later read
 *    of the disks have shown a heartbeat since.
 * 3. It is `alive` if heartbeats arrive, all tracks are up, and at least one works in both
 *    directions. If heartbeats arrive but the rest does not hold, it is `degraded`.
 * 4. It is `dead` if it was fenced, or if an operator has run `ha confirm-dead`.
 * 5. It is `silent`, which means unreachable, once this node has listened on every track for that
 *    track's dead time. Until then the peer keeps its state, or is `joining` if this daemon has
 *    never received a heartbeat from it.
 *
 * For example, node1 loses power. On node2, its state changes from `alive` to `silent` when the
 * dead time has passed, possibly by way of `degraded`, and to `dead` once node2 has fenced it.
 * `silent` alone does not prove that node1 has stopped its services.
 *
 * A *stall* is a period in which this daemon did not run.
 */

import type {ReasonCode} from '../../base/common/reasons.ts';
import {cause, notice, record} from '../../state/emit.ts';
import {rememberSlots} from '../lease/last-node.ts';
import {forgetJudged} from './verdict-log.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import {isReportedOffAndSilent} from '../../state/fences.ts';
import {countInstances} from '../../state/instances.ts';
import {heardAgeMs, type Engine} from '../../state/state.ts';
import {discardStaleShutdown} from '../../ownership/endings.ts';
import {notePeerConfigMatch} from '../change/change.ts';
import {endChecksIfBack} from '../service/takeover-check.ts';
import type {NodeState} from '../../base/common/words.ts';

/**
 * Determines a peer's state from its links and disks. If the state changes, all services are
 * re-evaluated.
 */
export function refreshPeer(engine: Engine, peer: PeerRuntime): void {
  // After a stall, do not update a peer's state until all queued packets have been read.
  if (engine.stall.isDraining) return;
  discardStaleShutdown(engine, peer);
  const next = nodeStateOf(engine, peer);
  if (peer.proven && !peer.wasEverConnected) peer.wasEverConnected = true;
  if (next === 'alive' || next === 'degraded') notePeerConfigMatch(engine, peer);
  const isYoung = engine.peerView.youngMs(peer.name, engine.nowMs) > 0;
  // `isYoung` means that the peer's daemon has just restarted, and the old daemon could still be
  // running. We do not acknowledge the peer's heartbeats during that period. Once it is over, send
  // the acknowledgement at once.
  if (peer.isYoung && !isYoung) engine.announce = true;
  peer.isYoung = isYoung;
  // Always pass through `silent`, because readers of the journal date a failure by that record. A
  // fence device can report a peer as off before its dead time has passed.
  if (next === 'dead' && isAlive(peer)) enterState(engine, peer, 'silent');
  if (next !== peer.state) enterState(engine, peer, next);
  endChecksIfBack(engine, peer);
}

/**
 * Computes a peer's state. It also sets `peer.proven`, which means that heartbeats travel in both
 * directions on at least one link or disk.
 */
function nodeStateOf(engine: Engine, peer: PeerRuntime): NodeState {
  let anyFresh = false;
  let allUp = true;
  let allSilent = true;
  peer.proven = false;
  if (isReportedOffAndSilent(engine, peer) && !peer.left) return 'dead';
  const {nowMs} = engine;
  const tracks = engine.peerView.tracksOf(peer.name);
  for (let index = 0; index < tracks.length; index += 1) {
    const track = tracks[index]!;
    const fresh = track.isFresh(nowMs);
    anyFresh ||= fresh;
    if (fresh && track.isProven(nowMs)) peer.proven = true;
    // The witness has an alarm of its own, and its faults do not make a peer `degraded`.
    if (!track.isUp(nowMs) && track.medium.id !== engine.config.witness?.id) allUp = false;
    const watchedMs = nowMs - engine.media[index]!.watchedSinceMs;
    if (watchedMs < track.medium.deadMs && !track.isGivenUp) allSilent = false;
  }
  if (peer.left) return 'left';
  if (anyFresh) return peer.proven && allUp ? 'alive' : 'degraded';
  if (peer.confirmedDead !== null || peer.fence.state === 'confirmed') return 'dead';
  if (peer.incarnation === 0 && !allSilent) return 'joining';
  // A peer only becomes `silent` after we have listened on every link and disk for a full dead time
  // (`allSilent`). Until then, for example just after a stall, the peer keeps its state.
  return allSilent || peer.state === 'silent' ? 'silent' : peer.state;
}

/** Changes a peer's state, and records and logs the change. */
function enterState(engine: Engine, peer: PeerRuntime, next: NodeState): void {
  const from = peer.state;
  peer.state = next;
  peer.stateSinceMs = engine.nowMs;
  if (next === 'silent') {
    forgetJudged(peer);
    rememberSlots(engine);
  }
  const why = cause(stateReason(next, peer), `${peer.name} ${from} -> ${next}`);
  record(engine, {
    kind: 'peer',
    service: null,
    cause: why,
    data: {peer: peer.name, from, to: next, ...lastKnownServices(engine, peer)},
  });
  // A peer is briefly `degraded` whenever two daemons start, because heartbeats arrive in only one
  // direction at first. That is normal, so warn about `degraded` only if the peer was `alive`
  // before.
  const bad = next === 'silent' || (next === 'degraded' && from === 'alive');
  notice(engine, bad ? 'warning' : 'info', null, why);
}

/** Returns the reason code that the journal gives for a peer's new state. */
function stateReason(state: NodeState, {proven, confirmedDead}: PeerRuntime): ReasonCode {
  switch (state) {
    case 'alive':
    case 'joining':
      return 'peer-alive';
    case 'degraded':
      return proven ? 'links-degraded' : 'one-way';
    case 'silent':
      return 'peer-not-proven-dead';
    case 'left':
      return 'clean-leave';
    case 'dead':
      return confirmedDead === null ? 'fenced' : 'operator-confirmed-dead';
  }
}

/** The maximum number of service names in one journal record, so that it fits the line limit. */
const serviceNamesMax = 300;

/**
 * Returns journal fields that say which services an unreachable peer was running, and for how long.
 * They go into our journal because the peer's own journal cannot be read.
 */
function lastKnownServices(engine: Engine, peer: PeerRuntime): Record<string, unknown> {
  if (peer.state !== 'silent' && peer.state !== 'dead') return {};
  const ageMs = heardAgeMs(engine, peer);
  if (ageMs === null) return {};
  const ran = [...peer.reports].filter(([, {state}]) =>
    ['STARTING', 'STARTED', 'FROZEN_START'].includes(state),
  );
  const heard = {heardAgeMs: Math.round(ageMs)};
  if (ran.length > serviceNamesMax) return heard;
  const ranAgesMs = ran.map(([, {state, sinceMs}]) =>
    state === 'STARTING' ? 0 : Math.round(engine.nowMs - sinceMs),
  );
  // `goOn` lists the services that run on several nodes at once (`flex`) and are still up on one.
  const goOn = ran.flatMap(([name]) => {
    const service = engine.byName.get(name);
    return service?.config.flex && countInstances(engine, service).up.length > 0 ? name : [];
  });
  return {...heard, ran: ran.map(([name]) => name), ranAgesMs, ...(goOn.length > 0 && {goOn})};
}
