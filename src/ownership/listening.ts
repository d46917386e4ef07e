/**
 * Delays the start of a service after the daemon has started, until this node knows that its
 * configuration is still current (docs/reference/rules.md).
 *
 * While the daemon was down, the cluster may have applied a new configuration that moves the
 * service to a node that our configuration does not list for it. So a start waits, for a limited
 * time, until the unlisted nodes have reported their configuration. The listed nodes need no such
 * wait, because a start already requires their report or a proof that they are down.
 *
 * `peer.greeting` is what a running daemon on the peer has told us: that its configuration is the
 * `same` or an `other` one, or that it rejects this node (`turned-away`). It is null until then.
 *
 * The wait depends on the service's *class*, which says how harmful it would be to run the service
 * on two nodes.
 */

import type {ServiceClass} from '../config/types.ts';
import {isAlive, isOff, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {Engine} from '../state/state.ts';
import {isEndingOutdated} from './outdated-endings.ts';
import {hasSuperseded} from './left-out.ts';
import {isExcludedAsDead} from './quorum.ts';
import {no, asLocalRefusal, type Refusal} from './refusal.ts';
import {isUnmet} from './skew.ts';

/**
 * How long a network switch may take to forward packets after this machine has booted, in ms for
 * each service class. Spanning tree takes 30 s.
 */
const switchForwardDelayMs: Readonly<Record<ServiceClass, number>> = {
  none: 0,
  address: 10_000,
  exclusive: 30_000,
  data: 30_000,
};
/** How long the daemon needs to connect to its peers if the machine has not just booted, in ms. */
const connectMs = 5_000;

/**
 * Refuses the start if a peer may have a newer configuration than this node, or has rejected this
 * node as unknown. Returns null otherwise.
 */
export function refuseIfConfigMayBeStale(engine: Engine, {config}: ServiceRuntime): Refusal | null {
  for (const peer of engine.peers.values()) {
    if (peer.greeting === 'same' || isExcludedAsDead(engine, peer)) continue;
    if (peer.greeting === 'turned-away')
      return asLocalRefusal(no('config-skew', turnedAwayText(peer)));
    const refusal = config.nodes.includes(peer.name)
      ? refuseIfWeMayBeRemoved(engine, peer)
      : refuseIfPeerMayBeNewer(engine, peer, config.serviceClass);
    if (refusal !== null) return refusal;
  }
  return null;
}

/** Refuses if one of the service's nodes has changed the configuration without this node. */
function refuseIfWeMayBeRemoved(engine: Engine, peer: PeerRuntime): Refusal | null {
  return hasSuperseded(engine, peer)
    ? asLocalRefusal(no('config-skew', supersededText(peer)))
    : null;
}

/** Returns the message for a peer that has changed the configuration without this node. */
function supersededText({name}: PeerRuntime): string {
  return (
    `${name} changed the configuration while this node was down, and may have removed this node. ` +
    `Start ${name}. If this node is still a member and ${name} is powered off, run: ` +
    `ha confirm-dead ${name} --i-have-checked`
  );
}

/**
 * Checks a peer that is not among the service's nodes. Refuses if the peer appears to have a
 * different configuration, or if this node must still wait for its report.
 */
function refuseIfPeerMayBeNewer(
  engine: Engine,
  peer: PeerRuntime,
  serviceClass: ServiceClass,
): Refusal | null {
  const {beatMs: waitMs} = engine.config.timing;
  // A peer that is known to be shut down or powered off runs nothing, whatever its configuration,
  // unless that knowledge is outdated.
  const isEnded = (peer.left || isOff(peer)) && !isEndingOutdated(engine, peer, serviceClass);
  const sign = isEnded ? null : signOfOtherConfig(engine, peer);
  if (sign !== null) return asLocalRefusal({...no('config-skew', sign), waitMs});
  if (peer.greeting !== null || reportsSameConfig(peer)) return null;
  const restMs = listensUntilMs(engine, peer, serviceClass) - engine.nowMs;
  if (restMs <= 0) return null;
  const detail =
    `this daemon has just started, and waits briefly for ${peer.name}, ` +
    'which may have newer files';
  return {...no('listening', detail), waitMs: Math.min(restMs, waitMs)};
}

/** Returns the message for a peer whose daemon rejects this node as unknown. */
export function turnedAwayText({name}: PeerRuntime): string {
  return (
    `the daemon on ${name} does not know this node or its key, ` +
    'as after "ha node remove" or "ha key change"'
  );
}

/**
 * Returns a description of the evidence that a running daemon has a different configuration, or
 * null if there is none. A slot that does not change is not enough, because it may be of any age.
 */
function signOfOtherConfig(engine: Engine, peer: PeerRuntime): string | null {
  const {config, peerView, nowMs} = engine;
  const {name} = peer;
  if (peer.greeting === 'other' || (isAlive(peer) && peer.isSkewed))
    return `${name}'s configuration differs from this node's`;
  if (reportsSameConfig(peer)) return null;
  if (config.links.some(({id}) => peerView.health(name, id, nowMs).authFailing))
    return `the heartbeats of ${name} cannot be read, so its configuration is unknown`;
  // Heartbeats from a node that we do not know suggest that the cluster has a newer list of nodes.
  return peerView.drops['unknown-sender'] === 0
    ? null
    : `${name} is unreachable, but heartbeats arrive from a node that cluster.conf does not list`;
}

/**
 * Returns true if a heartbeat shows that the peer has our configuration. Even an old one in a slot
 * is enough, because a change of the configuration would have updated it.
 */
function reportsSameConfig({configReport, isSkewed}: PeerRuntime): boolean {
  return configReport !== null && !isSkewed;
}

/**
 * Returns when this node stops waiting for the peer's report. That is one dead time (the heartbeat
 * timeout) after the first heartbeat from any node has shown that the network works, or after the
 * network must be expected to work, whichever comes first.
 */
function listensUntilMs(engine: Engine, peer: PeerRuntime, serviceClass: ServiceClass): number {
  const {config, startedMs, change, peers} = engine;
  // The network gets no time for a peer that was never seen, the switch's full delay after a boot,
  // and at most `connectMs` after a mere restart of the daemon.
  const limitMs = isUnmet(engine, peer) ? 0 : change.isFirstRunSinceBoot ? Infinity : connectMs;
  // A peer has `addresses` once one of its heartbeats has arrived over the network.
  const heard = [...peers.values()].filter(({addresses}) => addresses.size > 0);
  const upMs = startedMs + Math.min(limitMs, switchForwardDelayMs[serviceClass]);
  return Math.min(upMs, ...heard.map(({daemonSinceMs}) => daemonSinceMs)) + config.timing.deadMs;
}
