/**
 * Decides from the simulated world whether a node is entitled to start a service, following "When a
 * takeover is allowed" in docs/reference/rules.md. It deliberately shares no code with the engine's
 * verdict, so that a verdict that wrongly refuses a takeover cannot excuse itself.
 */

import type {NodeName} from '../../../base/common/ids.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import type {World} from '../world.ts';
import type {Contact} from './contact.ts';
import type {History} from './history.ts';
import type {Ledger} from './ledger.ts';

export interface Candidate {
  readonly ledger: Ledger;
  readonly contact: Contact;
  readonly history: History;
  readonly node: NodeName;
  readonly service: ServiceConfig;
}

/**
 * How a node can know that a peer does not run a service. With `report`, the peer is reachable and
 * says so itself, and with `disk report` it does so only on a heartbeat disk. With `silence`, the
 * class of the service requires no proof.
 */
export type Ground =
  'report' | 'disk report' | 'confirmation' | 'shutdown' | 'silence' | 'lease' | 'fencing';

/** Returns the ground for each peer, or null if the node is not entitled to start the service. */
export function groundsOf(candidate: Candidate): ReadonlyMap<NodeName, Ground> | null {
  const {ledger, node} = candidate;
  const grounds = new Map<NodeName, Ground>();
  for (const peer of ledger.world.config.nodes) {
    if (peer === node) continue;
    const ground = groundFor(candidate, peer);
    if (ground === null) return null;
    grounds.set(peer, ground);
  }
  return mayRunIt(candidate, grounds) ? grounds : null;
}

function groundFor(candidate: Candidate, peer: NodeName): Ground | null {
  const {ledger, contact, history, node, service} = candidate;
  const {world} = ledger;
  if (world.machine(peer).isActive(service.name)) return null;
  const {deadMs} = world.config.timing;
  if (contact.contactMs(node, [peer]) >= deadMs) {
    return reportsStopped(candidate, peer) ? 'report' : null;
  }
  if (!world.connects(node, peer) && ledger.contactMs(node, peer) >= 2 * deadMs) {
    const isReliable = history.known(node, peer).isFamiliar && reachesStores(world, node);
    return isReliable && reportsStopped(candidate, peer) ? 'disk report' : null;
  }
  const known = history.known(node, peer);
  if (known.isConfirmedDead) return 'confirmation';
  if (!isOut(world, peer) || !known.isFamiliar) return null;
  if (history.mayOutlastLease(peer, service.name)) return null;
  if (known.hasLeft) return 'shutdown';
  if (world.config.takeover !== 'proven') return null;
  if (service.serviceClass === 'none' || service.serviceClass === 'address') {
    const hasPing = service.serviceClass === 'none' || reachesPingTarget(world, node);
    return world.hasCarrier(node) && hasPing ? 'silence' : null;
  }
  if (leaseProves(candidate, peer)) return 'lease';
  return mayFence(candidate, peer) ? 'fencing' : null;
}

/** A peer that is not in the service's `nodes` has no state for it, unless it was started there. */
function reportsStopped({ledger, service}: Candidate, peer: NodeName): boolean {
  const state = ledger.state(peer, service.name)?.state;
  if (state === undefined) return !service.nodes.includes(peer);
  return ['STOPPED', 'START_READY', 'START_FAILED', 'FROZEN_STOP'].includes(state);
}

/** True if no heartbeat of the node can reach a peer, a disk or the witness. */
function isOut(world: World, node: NodeName): boolean {
  if (world.daemon(node)?.paused !== false) return true;
  const isCut = (peer: NodeName): boolean =>
    peer === node || world.config.links.every(({id}) => world.network.path(id, node, peer).cut);
  return (
    world.nodes.every(isCut) &&
    world.disks.every((disk) => disk.mode(node) === 'hang' || disk.mode(node) === 'eio') &&
    (world.etcd?.mode(node) ?? 'hang') === 'hang'
  );
}

function reachesPingTarget(world: World, node: NodeName): boolean {
  return !world.config.pings.has(node) || world.machine(node).hasPing;
}

/** True if the node can use the witness and most heartbeat disks, as far as there are any. */
function reachesStores({disks, etcd}: World, node: NodeName): boolean {
  const usable = disks.filter((disk) => disk.serves(node));
  return etcd?.serves(node) !== false && (disks.length === 0 || 2 * usable.length > disks.length);
}

function hasLeases({disks, etcd, config}: World): boolean {
  return disks.length > 0 || etcd !== null || config.quorum?.leaseMs != null;
}

/** True if the peer's lease will expire, and that is proof enough for the service's class. */
function leaseProves({ledger: {world}, history, service}: Candidate, peer: NodeName): boolean {
  if (!hasLeases(world)) return false;
  const {virtual, watchdogKind = 'magic-close', reset} = world.shape;
  if (service.serviceClass === 'data') {
    const isReliable = virtual !== true && watchdogKind === 'magic-close';
    return isReliable && history.wasArmed(peer) && world.config.quorum?.leaseMs == null;
  }
  // A guard that may not reset its node cannot end a resource that it is unable to kill.
  const resources = world.machine(peer).resourcesOf(service.name);
  return reset !== 'no' || resources.every(({behaviour}) => behaviour.nature !== 'loose');
}

function mayFence({ledger: {world}, history, node}: Candidate, peer: NodeName): boolean {
  const {trustsFence, hasMet} = history.known(node, peer);
  return trustsFence && hasMet && world.hasCarrier(node) && reachesPingTarget(world, node);
}

/** True if the node has the quorum and the lease that it needs in order to run the service. */
function mayRunIt(
  {ledger: {world}, node, service}: Candidate,
  grounds: ReadonlyMap<NodeName, Ground>,
): boolean {
  const all = [...grounds.values()];
  const unreachable = all.filter((one) => one !== 'report' && one !== 'confirmation').length;
  if (unreachable === 0) return true;
  const present = 1 + all.filter((one) => one === 'report').length;
  if (world.config.quorum !== null && 2 * present <= present + unreachable) return false;
  const isLeased = service.serviceClass === 'exclusive' || service.serviceClass === 'data';
  return !isLeased || reachesStores(world, node);
}
