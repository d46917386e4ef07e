/**
 * While this daemon did not run, the cluster may have got other files, which give a service to a
 * node that ours do not list for it. So a start also waits until such nodes report their
 * configuration, for a bounded time (docs/reference/rules.md). The listed nodes need a proof
 * anyway.
 */

import type {ServiceClass} from '../config/types.ts';
import {isOff, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {Engine} from '../state/state.ts';
import {isOutdated} from './endings.ts';
import {hasSuperseded} from './left-out.ts';
import {isCountedOut} from './quorum.ts';
import {no, ours, type Refusal} from './refusal.ts';
import {hasOtherConfig, isUnmet} from './skew.ts';

/** How long a switch may take to forward after a boot, ms. Spanning tree takes 30 s. */
const portsMs: Readonly<Record<ServiceClass, number>> = {
  none: 0,
  address: 10_000,
  exclusive: 30_000,
  data: 30_000,
};
/** Without a boot only the connections of this daemon need time, ms. */
const connectMs = 5_000;

export function uninformed(engine: Engine, {config}: ServiceRuntime): Refusal | null {
  for (const peer of engine.peers.values()) {
    if (peer.greeting === 'same' || isCountedOut(engine, peer)) continue;
    if (peer.greeting === 'turned-away') return ours(no('config-skew', turnedAwayText(peer)));
    const refusal = config.nodes.includes(peer.name)
      ? mayHaveRemovedUs(engine, peer)
      : mayHaveNewerFiles(engine, peer, config.serviceClass);
    if (refusal !== null) return refusal;
  }
  return null;
}

function mayHaveRemovedUs(engine: Engine, peer: PeerRuntime): Refusal | null {
  return hasSuperseded(engine, peer) ? ours(no('config-skew', supersededText(peer))) : null;
}

function supersededText({name}: PeerRuntime): string {
  return (
    `${name} changed the configuration while this node was away, and may have removed this node. ` +
    `Start ${name}. If this node is still a member and ${name} is off, type: ` +
    `ha confirm-dead ${name} --i-have-checked`
  );
}

function mayHaveNewerFiles(
  engine: Engine,
  peer: PeerRuntime,
  serviceClass: ServiceClass,
): Refusal | null {
  const {beatMs: waitMs} = engine.config.timing;
  const isEnded = (peer.left || isOff(peer)) && !isOutdated(engine, peer, serviceClass);
  const sign = isEnded ? null : signOfOtherFiles(engine, peer);
  if (sign !== null) return ours({...no('config-skew', sign), waitMs});
  if (peer.greeting !== null || reportsSameConfig(engine, peer)) return null;
  const restMs = listensUntilMs(engine, peer, serviceClass) - engine.nowMs;
  if (restMs <= 0) return null;
  const detail =
    `this daemon has just started, and listens a while for ${peer.name}, ` +
    'which may have newer files';
  return {...no('listening', detail), waitMs: Math.min(restMs, waitMs)};
}

export function turnedAwayText({name}: PeerRuntime): string {
  return (
    `the daemon on ${name} does not know this node or its key, ` +
    'as after "ha node remove" or "ha key change"'
  );
}

/** Only what shows a living daemon counts. A slot with other files may be of any age. */
function signOfOtherFiles(engine: Engine, peer: PeerRuntime): string | null {
  const {arbiter, config, peerView, nowMs} = engine;
  const {name} = peer;
  const holdsLease = (arbiter.rows.get(name)?.present ?? null) !== null;
  if (peer.greeting === 'other' || (holdsLease && hasOtherConfig(engine, peer)))
    return `the configuration of ${name} differs from ours`;
  if (reportsSameConfig(engine, peer)) return null;
  if (config.links.some(({id}) => peerView.health(name, id, nowMs).authFailing))
    return `the heartbeats of ${name} can not be read, so its configuration is unknown`;
  return peerView.drops['unknown-sender'] === 0
    ? null
    : `${name} is not heard, but a node is that cluster.conf does not list`;
}

/** True if a link, a slot or etcd shows our configuration. A change would have left its mark. */
function reportsSameConfig(engine: Engine, peer: PeerRuntime): boolean {
  const member = engine.arbiter.rows.get(peer.name)?.member ?? null;
  return (peer.configReport !== null || member !== null) && !hasOtherConfig(engine, peer);
}

/** One dead time after the network is known to work, or must be expected to. */
function listensUntilMs(engine: Engine, peer: PeerRuntime, serviceClass: ServiceClass): number {
  const {config, startedMs, change, peers} = engine;
  const limitMs = isUnmet(engine, peer) ? 0 : change.hasBooted ? Infinity : connectMs;
  const heard = [...peers.values()].filter(({addresses}) => addresses.size > 0);
  const upMs = startedMs + Math.min(limitMs, portsMs[serviceClass]);
  return Math.min(upMs, ...heard.map(({daemonSinceMs}) => daemonSinceMs)) + config.timing.deadMs;
}
