/**
 * Builds the status of the nodes, and of the network links and disks (the *media*) that carry their
 * heartbeats. A *peer* is another node. `engine.standing` holds the stored directives, such as
 * freezes and drains.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {fenceView} from '../fencing/fence-view.ts';
import {guardFlags} from '../guard/guard-abilities.ts';
import {leaseFlags} from '../lease/own-lease.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import {isTooOld} from '../../state/peer-release.ts';
import {heardAgeMs, type Engine, type MediumRuntime} from '../../state/state.ts';
import {isOverdue, isToBlame} from './link-losses.ts';
import type {MediumView, NodeView} from '../../state/view-nodes.ts';
import {agreesOnFiles} from './change-view.ts';
import {isNodeFrozen, nodeDirectives} from '../../state/directive-record.ts';
import {hasDirectivesOf} from '../../state/standing.ts';
import {byAddition} from '../../base/common/proof.ts';

/** Returns the status of a node, which may be this one. */
export function nodeView(engine: Engine, name: NodeName): NodeView {
  const peer = engine.peers.get(name);
  return peer === undefined ? ownNodeView(engine) : peerNodeView(engine, peer);
}

/** Returns this node's entry in the list of nodes. */
function ownNodeView(engine: Engine): NodeView {
  const {facts, nowMs} = engine;
  return {
    name: engine.node,
    local: true,
    state: 'alive',
    stateAgeMs: nowMs - engine.startedMs,
    heardAgeMs: 0,
    incarnation: engine.incarnation,
    frozen: facts.frozen !== null || facts.clusterFrozen !== null,
    drained: facts.drained !== null,
    leaving: engine.leaving === 'stopping' || engine.leaving === 'gone',
    keeping: engine.leaving === 'keeping',
    configSkew: false,
    decisionAgeMs: 0,
    addresses: {},
    peerPort: engine.config.peerPort.get(engine.node) ?? 0,
    ...guardFlags(engine),
    ...leaseFlags(engine),
    ...(engine.ownLease.why !== '' && {leaseReason: engine.ownLease.why}),
  };
}

/** Returns a peer's entry in the list of nodes, mostly from its last heartbeat. */
function peerNodeView(engine: Engine, peer: PeerRuntime): NodeView {
  const {nowMs} = engine;
  return {
    name: peer.name,
    local: false,
    state: peer.state,
    stateAgeMs: nowMs - peer.stateSinceMs,
    heardAgeMs: heardAgeMs(engine, peer),
    incarnation: peer.incarnation,
    ...modesOf(engine, peer),
    leaving: peer.leaving,
    keeping: peer.keepingUntilMs !== null,
    // A node that was added to the cluster counts as off until it joins, and is shown as new.
    ...(peer.confirmedDead?.by === byAddition && {isNew: true}),
    configSkew: peer.configDigest !== '' && !agreesOnFiles(engine, peer),
    decisionAgeMs: peer.decisionAgeMs,
    addresses: Object.fromEntries(peer.addresses),
    peerPort: peer.peerPort,
    fence: fenceView(engine, peer),
    ...(isOverdue(engine, peer) && {isOverdue: true}),
    ...(isTooOld(peer) && {takesNoOrders: true}),
    ...(peer.guard !== null && {guard: peer.guard}),
    ...(peer.lease !== null && {lease: peer.lease}),
  };
}

/**
 * Returns whether a peer is frozen or drained. For an unreachable peer the stored directives are
 * used, because a freeze or drain that it last reported may have been lifted since.
 */
function modesOf(engine: Engine, peer: PeerRuntime): Pick<NodeView, 'frozen' | 'drained'> {
  const {standing} = engine;
  // The stored directives count only if a daemon of the peer is known (`incarnation` is not 0), and
  // this node has every directive that the peer has announced.
  const isKnown = peer.incarnation !== 0 && hasDirectivesOf(standing, peer.name);
  if (isAlive(peer) || !isKnown) return {frozen: peer.frozen, drained: peer.drained};
  const drained = nodeDirectives(standing.record, 'drain', peer.name).length > 0;
  return {frozen: isNodeFrozen(standing.record, peer.name), drained};
}

/** Returns the state of one link or heartbeat disk, with its health towards each peer. */
export function mediumView(engine: Engine, medium: MediumRuntime): MediumView {
  const {nowMs} = engine;
  return {
    id: medium.id,
    kind: kindOf(engine, medium),
    label: labelOf(engine, medium),
    fault: medium.fault,
    sentAgeMs: medium.sentMs === null ? null : nowMs - medium.sentMs,
    peers: [...engine.peers.values()].map((peer) => {
      const health = engine.peerView.health(peer.name, medium.id, nowMs);
      const {rx, tx, state, ageMs, deadMs} = health;
      const link = {node: peer.name, rx, tx, state, ageMs, deadMs};
      // Show a link as working in only one direction only if a later heartbeat has arrived on this
      // very link. Until then its state is unknown, because the peer may simply have died.
      if (state !== 'degraded' || isToBlame(peer, health, [health])) return link;
      return {...link, tx: tx === 'down' ? 'unknown' : tx, state: 'unknown'};
    }),
  };
}

/** Returns `disk` for a heartbeat disk, and otherwise the link's configured type. */
function kindOf(engine: Engine, medium: MediumRuntime): MediumView['kind'] {
  if (medium.kind === 'disk') return 'disk';
  return engine.config.links.find((link) => link.id === medium.id)?.kind ?? 'unicast';
}

/**
 * Returns the name of a link or disk in OpenHA's format: INTERFACE:ADDRESS:PORT for a link
 * (`eth0:239.131.50.10:1234`), and DEVICE:BLOCK for a disk (`/dev/sdb:0`).
 */
function labelOf(engine: Engine, medium: MediumRuntime): string {
  const link = engine.config.links.find((entry) => entry.id === medium.id);
  if (link !== undefined) {
    const end = link.ends.get(engine.node);
    const to = end?.sendTo[0];
    return `${end?.iface ?? 'any'}:${to?.address ?? '-'}:${to?.port ?? 0}`;
  }
  const disk = engine.config.disks.find((entry) => entry.id === medium.id);
  if (disk?.bucket !== undefined) return disk.device.get(engine.node) ?? '-';
  return `${disk?.device.get(engine.node) ?? '-'}:${disk?.slotBlock.get(engine.node) ?? 0}`;
}
