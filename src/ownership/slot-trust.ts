/**
 * Detects a heartbeat disk that two nodes do not really share, for example because one of them is
 * attached to a clone of the LUN.
 *
 * Each node writes its heartbeats to its own area of the disk, called its slot. If a peer's slot
 * stays unchanged while its network heartbeats arrive and report working disks, the peer must be
 * writing to a different disk. The slot would then look like an expired lease as soon as the
 * network fails. So such a slot proves nothing until it changes, even after a restart of this
 * daemon.
 *
 * A `SlotTrust` has three fields: `isStill` means that the slot is stuck, `hasSeenWrite` that the
 * peer's current daemon was seen to write to it, and `expectedChange` is set while a change of the
 * slot is expected.
 */

import type {DiskId, NodeName} from '../base/common/ids.ts';
import type {DiskConfig} from '../config/types.ts';
import {mediumOf, type Engine, type MediumRuntime} from '../state/state.ts';
import type {PeerRuntime, SlotTrust} from '../state/peer.ts';
import {cause, notice, record} from '../state/emit.ts';
import {disqualifiedFor, distrustOf} from './store-trust.ts';
import {remember} from './epoch.ts';
import {storesOf, inAnyGroup} from '../lease/groups.ts';
import {ignoresWitnessSlots} from '../state/peer-release.ts';
import {mediumHash} from '../heartbeat/medium-hash.ts';
import type {Frame} from '../heartbeat/types.ts';

/** Restores from the saved state which of the node's slots were found to be stuck. */
export function savedSlots({facts}: Engine, node: NodeName): Map<DiskId, SlotTrust> {
  const still = (facts.stillSlots ?? []).filter((one) => one.node === node);
  return new Map(
    still.map(({disk}) => [disk, {isStill: true, hasSeenWrite: false, expectedChange: null}]),
  );
}

/**
 * Returns why the peer's slot on this disk proves nothing, or null if it can be relied on. Besides
 * a stuck slot, the reason can be that the disk has failed the test of whether all nodes read the
 * same data, or has not passed it yet (store-trust.ts).
 */
export function slotDoubt(engine: Engine, peer: PeerRuntime, disk: DiskId): string | null {
  return (
    disqualifiedFor(engine, disk, peer) ??
    stuckSlotText(peer, disk) ??
    distrustOf(engine, disk, peer)
  );
}

/**
 * Returns a message if the slot is stuck (`isStill`), or if a write is expected (`expectedChange`)
 * and the peer's current daemon has never been seen to write to this disk. Returns null otherwise.
 */
function stuckSlotText({name, slots}: PeerRuntime, disk: DiskId): string | null {
  const trust = slots.get(disk);
  if (trust === undefined) return null;
  const awaitsFirstWrite = trust.expectedChange !== null && !trust.hasSeenWrite;
  if (!trust.isStill && !awaitsFirstWrite) return null;
  return (
    `${name}'s disk heartbeat did not change while its network heartbeats arrived, so the two ` +
    `nodes may not have ` +
    'the same disk'
  );
}

/**
 * Returns a test that a store passes if its slot of the peer is trustworthy, and it passes `test`.
 */
export function trustedSlot(
  engine: Engine,
  peer: PeerRuntime,
  test: (medium: MediumRuntime, store: DiskConfig) => boolean,
): (store: DiskConfig) => boolean {
  const {peerView, nowMs} = engine;
  return (store) => {
    const {id} = store;
    const fault = peerView.health(peer.name, id, nowMs).fault ?? slotDoubt(engine, peer, id);
    return fault === null && test(mediumOf(engine, id), store);
  };
}

/** Returns true if this node has read a heartbeat of the peer on the store, and can expect more. */
export function hasSlot({config, peerView, nowMs}: Engine, peer: PeerRuntime, id: string): boolean {
  if (id === config.witness?.id && ignoresWitnessSlots(config, peer)) return false;
  return peerView.health(peer.name, id as DiskId, nowMs).watchedMs > 0;
}

/**
 * Forgets that the peer was seen to write to the disks. Call this when a new daemon has started on
 * the peer, because it may use a different disk than the previous one.
 */
export function forgetPeerWritesSeen({slots}: PeerRuntime): void {
  for (const trust of slots.values())
    Object.assign(trust, {hasSeenWrite: false, expectedChange: null});
}

/**
 * Notes that the peer's slots are expected to change, and flags a change as overdue once it has
 * been expected for the disk's dead time. Call this for each current heartbeat that arrives on a
 * network link. Nothing is expected of a peer that reports failing writes, because that peer knows
 * that it has no lease.
 */
export function expectSlots({config, nowMs}: Engine, peer: PeerRuntime, frame: Frame): void {
  for (const {id, deadMs} of storesOf(config)) {
    const trust = trustOf(peer, id);
    // The flag `diskless` covers the disks. For the witness, the peer's receipt shows its writes.
    const isFailing =
      id === config.witness?.id
        ? !frame.receipts?.some(({medium, position}) => medium === mediumHash(id) && position > 0)
        : frame.flags.diskless;
    trust.expectedChange = isFailing
      ? null
      : (trust.expectedChange ?? {sinceMs: nowMs, overdueMs: null});
    if (trust.expectedChange !== null && nowMs - trust.expectedChange.sinceMs >= deadMs)
      trust.expectedChange.overdueMs ??= nowMs;
  }
}

/**
 * Notes that the disk carries the peer's writes. Call this for a disk heartbeat that the peer has
 * certainly written since this daemon started.
 */
export function notePeerWriteSeen(engine: Engine, peer: PeerRuntime, disk: DiskId): void {
  const trust = trustOf(peer, disk);
  trust.hasSeenWrite = true;
  trust.expectedChange = null;
  if (trust.isStill) setStuck(engine, {peer, disk, isStill: false});
}

/**
 * Flags a peer's slot as stuck if its change was already overdue when the read began at `issuedMs`.
 * Call this after each read of the disk.
 */
export function noteSlotsRead(engine: Engine, disk: DiskId, issuedMs: number): void {
  for (const peer of engine.peers.values()) {
    const {isStill, expectedChange} = trustOf(peer, disk);
    if (isStill || issuedMs <= (expectedChange?.overdueMs ?? Infinity)) continue;
    setStuck(engine, {peer, disk, isStill: true});
  }
}

/**
 * Returns true if this node has shared disks, but has not recently written to a majority of them.
 */
export function isDiskless(engine: Engine): boolean {
  const {disks} = engine.config;
  const isWritten = (disk: DiskConfig): boolean => isRecentlyWritten(engine, disk);
  return disks.length > 0 && !inAnyGroup({disks, witness: null}, isWritten);
}

/** Returns true if this node's last write to the store is not overdue for renewal. */
export function isRecentlyWritten(
  {media, nowMs}: Engine,
  {id, renewMs, ioMs}: DiskConfig,
): boolean {
  const writeMs = media.find((medium) => medium.id === id)?.writeMs ?? -Infinity;
  return nowMs - writeMs <= renewMs + 2 * ioMs;
}

/** Returns what is known about the peer's slot on this disk, and creates the entry if needed. */
function trustOf({slots}: PeerRuntime, disk: DiskId): SlotTrust {
  const trust = slots.get(disk) ?? {isStill: false, hasSeenWrite: false, expectedChange: null};
  slots.set(disk, trust);
  return trust;
}

/** Records, saves and logs that a slot is stuck, or that it has changed again. */
function setStuck(
  engine: Engine,
  change: {readonly peer: PeerRuntime; readonly disk: DiskId; readonly isStill: boolean},
): void {
  const {peer, disk, isStill} = change;
  trustOf(peer, disk).isStill = isStill;
  const stillSlots = [...engine.peers.values()].flatMap(({name, slots}) =>
    storesOf(engine.config)
      .filter(({id}) => slots.get(id)?.isStill === true)
      .map(({id}) => ({node: name, disk: id})),
  );
  const text = stuckSlotText(peer, disk) ?? `${peer.name}'s disk heartbeat changes again`;
  const why = cause('disk-unreadable', `${disk}: ${text}`);
  record(engine, {kind: 'link', service: null, cause: why, data: {disk, peer: peer.name, isStill}});
  remember(engine, {stillSlots});
  notice(engine, isStill ? 'alarm' : 'info', null, why);
}
