/**
 * The last node takes a long lease, and so rides out an outage of the disk or of etcd, or a pause
 * (docs/reference/rules.md). It says so in its slot and in its entry in etcd, which a node must
 * read before it takes over. So safety does not depend on whether the other nodes are really off.
 *
 * The long lease counts only from a write that has said so, and ends before anything else is said.
 */

import {formatDuration} from '../../base/common/duration.ts';
import type {DiskId} from '../../base/common/ids.ts';
import {extraLeaseMs, heldMs} from '../../config/times/inequalities.ts';
import {isLeased, NodeLease} from '../../ownership/node-lease.ts';
import {remember} from '../../ownership/epoch.ts';
import {isDown} from '../../state/claims.ts';
import {cause, notice, record} from '../../state/emit.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import {markAllDirty, type Engine} from '../../state/state.ts';

/** Begins or ends the long lease. Called in each turn, before anything reads this node's lease. */
export function tendLastLease(engine: Engine): void {
  const {config, services} = engine;
  if (!isWanted(engine)) {
    if (engine.lastLease === null) return;
    // A node that comes back during an outage must first acknowledge our heartbeats.
    const ordinary = new NodeLease({...engine, lastLease: null}, 'proven');
    if (!services.some((one) => !isDown(one.state) && ordinary.isOver(one))) endLastLease(engine);
    return;
  }
  if (engine.lastLease !== null || (config.arbiter === null && config.disks.length === 0)) return;
  engine.lastLease = {sequence: engine.sequence + 1, disksMs: new Map(), arbiterMs: -Infinity};
  const leaseMs = announcedLeaseMs(engine) || config.arbiter!.ttlMs + arbiterExtraMs(engine);
  const detail = `the lease of this node now lasts ${formatDuration(leaseMs)}`;
  notify(engine, `all other nodes have shut down, so ${detail}`);
}

export function endLastLease(engine: Engine): void {
  if (engine.lastLease === null) return;
  engine.lastLease = null;
  engine.guard.isStale = true;
  markAllDirty(engine);
  notify(engine, 'the lease of this node has its ordinary length again');
}

function notify(engine: Engine, detail: string): void {
  const why = cause('last-node', detail);
  const data = {isLong: engine.lastLease !== null};
  record(engine, {kind: 'daemon', service: null, cause: why, data});
  notice(engine, 'info', null, why);
  engine.announce = true;
}

function isWanted(engine: Engine): boolean {
  for (const peer of engine.peers.values()) if (!hasShutDown(engine, peer)) return false;
  if (engine.leaving === 'stopping' || engine.leaving === 'gone') return false;
  return engine.services.some(
    (one) => (one.state === 'STARTED' || one.state === 'STARTING') && isLeased(engine, one),
  );
}

/** Unlike the proof P4, this may rest on an old goodbye in a slot or in etcd. */
function hasShutDown(engine: Engine, peer: PeerRuntime): boolean {
  if (isAlive(peer)) return false;
  const isLastReport = peer.incarnation >= peer.latestIncarnation && peer.keepingUntilMs === null;
  return (peer.leaving && isLastReport) || hasLeftArbiter(engine, peer);
}

function hasLeftArbiter({arbiter}: Engine, {name, latestIncarnation}: PeerRuntime): boolean {
  const member = arbiter.rows.get(name)?.member;
  return member?.left === true && member.life >= latestIncarnation;
}

/** The disk lease that our heartbeats announce. Every release waits for that time (rule I5). */
export function announcedLeaseMs({config, lastLease}: Engine): number {
  const leaseMs = config.disks.reduce((most, disk) => Math.max(most, disk.leaseMs), 0);
  return lastLease === null ? leaseMs : leaseMs + extraLeaseMs(leaseMs);
}

/** How long our entry in etcd asks other nodes to wait after their takeover claim. */
export function arbiterExtraMs({config, lastLease}: Engine): number {
  return lastLease === null ? 0 : extraLeaseMs(config.arbiter?.ttlMs ?? 0);
}

/** Call this after a successful write of our slot, with the number of the heartbeat in it. */
export function noteSlotWritten(
  engine: Engine,
  write: {readonly disk: DiskId; readonly issuedMs: number; readonly sequence?: number},
): void {
  const {lastLease, config, nowMs} = engine;
  const {disk, issuedMs, sequence = 0} = write;
  if (lastLease === null || sequence < lastLease.sequence) return;
  const {leaseMs = 0} = config.disks.find(({id}) => id === disk) ?? {};
  // A write that has hung may have reached the disk after another node's wait had ended.
  if (nowMs >= Math.max(issuedMs + leaseMs / 2, lastLease.disksMs.get(disk) ?? 0)) return;
  lastLease.disksMs.set(disk, issuedMs + announcedLeaseMs(engine));
}

/** Call this when etcd has granted or renewed our lease. No claim is written before that ends. */
export function noteLeaseHeld(engine: Engine): void {
  const {lastLease, arbiter, config, node} = engine;
  if (lastLease === null) return;
  const extraMs = arbiter.rows.get(node)?.member?.extraMs ?? 0;
  lastLease.arbiterMs = arbiter.lease.untilMs + heldMs(extraMs, config.timing.clockErrorRatio);
}

/**
 * Call this with our goodbye. The last node may now take a long lease, and an older image of the
 * disk would hide that from our next daemon. So save how far each slot has come.
 */
export function rememberSlots(engine: Engine): void {
  const {facts, config, peerView} = engine;
  if (config.disks.length === 0) return;
  const peers = facts.peers.map((known) => {
    const {node, incarnation} = known;
    if (!engine.peers.has(node) || peerView.incarnationOf(node).incarnation !== incarnation)
      return known;
    const slots = peerView.tracksOf(node).filter(({medium}) => medium.kind === 'disk');
    const sequence = Math.min(...slots.map((slot) => slot.sequence));
    return {...known, sequence: Math.max(known.sequence, sequence)};
  });
  remember(engine, {peers});
}
