/**
 * Changes the ownership of a service: its state, epoch, owner and freeze, and the freezes of the
 * node. These fields are read-only everywhere else, so this file contains every way in which they
 * can change.
 *
 * The epoch is a number that grows with each start of the service, like a term in Raft. A freeze is
 * an operator's maintenance mode, which turns off all automatic actions.
 */

import {reportOf, writable, type Engine} from '../state/state.ts';
import type {FreezeInfo, NodeFacts} from '../state/saved-state.ts';
import type {NodeName} from '../base/common/ids.ts';
import {isAlive, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {assert} from '../base/common/assert.ts';
import {isDown} from '../state/reports.ts';
import {stateOf} from '../fsm/service-machine.ts';

/** Copies the current state from the service's state machine, which alone decides that state. */
export function followMachine(service: ServiceRuntime): void {
  writable(service).state = stateOf(service.actor.getSnapshot());
}

/** Makes this node the owner under a new epoch, which is higher than any that it knows. */
export function takeOwnership(service: ServiceRuntime, epoch = service.epoch + 1): void {
  assert(epoch > service.epoch, 'a new epoch must be higher than the last one');
  const ownership = writable(service);
  ownership.epoch = epoch;
  ownership.owner = true;
}

/**
 * Records that another node has started the service under `epoch`. The epoch never decreases. This
 * node stops being the owner, unless the service is a clone whose local instance may still run.
 */
export function cedeOwnership(service: ServiceRuntime, epoch: number): void {
  const ownership = writable(service);
  ownership.epoch = Math.max(service.epoch, epoch);
  ownership.owner &&= service.config.flex !== undefined && !isDown(service.state);
}

/** Freezes the service on this node, or ends the freeze if `freeze` is null. */
export function setFreeze(service: ServiceRuntime, freeze: FreezeInfo | null): void {
  writable(service).freeze = freeze;
}

export type NodeFreezes = Pick<NodeFacts, 'frozen' | 'drained' | 'clusterFrozen'>;

/** Sets or ends the freeze or drain of this node, or the freeze of the cluster, and saves it. */
export function setNodeFreezes(engine: Engine, change: Partial<NodeFreezes>): void {
  saveFacts(engine, {...engine.facts, ...change});
  engine.announce = true;
}

/** Saves what the next daemon must know about the nodes. This function cannot change a freeze. */
export function remember(
  engine: Engine,
  change: Partial<Omit<NodeFacts, keyof NodeFreezes>>,
): void {
  saveFacts(engine, {...engine.facts, ...change});
}

/** Replaces the node's saved state (`facts`), and queues its write to disk. */
function saveFacts(engine: Engine, facts: NodeFacts): void {
  writable(engine).facts = facts;
  engine.out.push({type: 'persist-node', facts});
}

/**
 * Returns the node that last started the service, or null if no node reports that it did. After a
 * split brain two nodes may report this. The first of them in `nodes` is then returned.
 */
export function lastOwner(engine: Engine, service: ServiceRuntime): NodeName | null {
  if (service.config.flex !== undefined) return null;
  for (const node of service.config.nodes) {
    if (node === engine.node && service.owner) return node;
    const peer = engine.peers.get(node);
    const report = peer === undefined ? undefined : reportOf(service, peer);
    if (report?.owner === true && report.epoch === service.epoch) return node;
  }
  return null;
}

/**
 * Returns the reachable peer that has stopped the service in a switchover to this node, or null if
 * there is none.
 */
export function handedBy(engine: Engine, service: ServiceRuntime): PeerRuntime | null {
  // `handTo` in a peer's report is the switchover target's position in `nodes`, counted from 1.
  const own = service.config.nodes.indexOf(engine.node) + 1;
  const handed = (peer: PeerRuntime): boolean => reportOf(service, peer)?.handTo === own;
  return [...engine.peers.values()].find((peer) => isAlive(peer) && handed(peer)) ?? null;
}
