/**
 * Powers on a node that has not booted by itself after a blackout (docs/reference/rules.md).
 *
 * For example, both nodes lose power, and only node2 boots by itself. Its replica may be outdated,
 * so `db` waits for node1. node2 finds node1 powered off, and powers it on. This needs none of the
 * precautions of fencing, because a node that boots takes nothing over without a proof. But a node
 * that an operator has taken out of service must stay off, because somebody may be working on it.
 */

import {nodeDirectives} from '../../state/directive-record.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {isFrozenPeer} from '../../ownership/directives-rule.ts';
import {trustedDevices} from './power-check.ts';
import {switchOn} from './switch-on.ts';
import {namesNode} from '../../replica/record.ts';

/** Updates whether the peer is supposed to be running. Call this once per step. */
export function noteExpectedPower({standing}: Engine, peer: PeerRuntime): void {
  const {fence, name} = peer;
  // `leaving` may also come from the peer's last heartbeat on a disk, which can be of any age.
  const hasShutDown = peer.leaving && peer.keepingUntilMs === null;
  const isDrained = peer.drained || nodeDirectives(standing.record, 'drain', name).length > 0;
  if (hasShutDown || isDrained || peer.confirmedDead !== null || fence.boot?.staysOff === true)
    fence.expected = 'off';
  else if (isAlive(peer) && peer.proven) fence.expected = 'on';
}

/**
 * Powers the peer on if it is off, is supposed to be running, and a service needs it. The service
 * either waits for the peer's data, or has started alone and has the peer as its failover target.
 */
export function powerOnIfAwaited(
  engine: Engine,
  peer: PeerRuntime,
  reliesOnFencing: (engine: Engine, service: ServiceRuntime, peer: PeerRuntime) => boolean,
): void {
  const {state, boot, expected} = peer.fence;
  if (state !== 'confirmed' || boot !== null || engine.config.takeover === 'manual') return;
  // A heartbeat on a disk that announces no shutdown shows that the peer has lost power.
  const hasFailed = expected === 'on' || (expected === 'unknown' && peer.incarnation > 0);
  if (!hasFailed || isFrozenPeer(engine, peer)) return;
  // The service starts first, because the peer's first heartbeat ends the proof that it is off.
  const hasStartedAlone = (service: ServiceRuntime): boolean =>
    service.state === 'STARTED' && !peer.wasEverConnected && reliesOnFencing(engine, service, peer);
  if (!engine.services.some((one) => awaitsDataOf(one, peer) || hasStartedAlone(one))) return;
  const test = trustedDevices(engine, peer).find(({device}) => device.action === 'reboot');
  if (test !== undefined) switchOn(engine, peer, {device: test.device, hasFailed});
}

/** Returns true if the service cannot start here, because the peer may have newer data. */
function awaitsDataOf(service: ServiceRuntime, {name}: PeerRuntime): boolean {
  const {state, waiting, waitUntilMs, replica, config, ready} = service;
  if (state !== 'STOPPED' || !config.nodes.includes(name)) return false;
  // A driver that has measured its data and bars it, as after a restore, waits for a better
  // replica.
  const isDataBarred =
    waiting?.reason === 'not-promotable' &&
    [...ready.answers.values()].some(({check}) => check.bars === true && check.reach !== undefined);
  if (waiting?.reason === 'copy-behind' || isDataBarred) return namesNode(replica.record, name);
  // A wait with a timer is for the read of a medium, which may make the peer unnecessary.
  return waiting?.reason === 'copy-unheard' && waitUntilMs === null && replica.doubts.has(name);
}
