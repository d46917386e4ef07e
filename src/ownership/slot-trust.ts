/**
 * A disk proves only what it was seen to carry. If a peer's slot stands still while the peer is
 * heard and reports working disks, the two nodes do not share that disk: one of them may have a
 * copy. The slot would then look like an expired lease as soon as the links fail. So such a slot
 * proves nothing until it changes, even after a restart of this daemon.
 */

import type {DiskId, NodeName} from '../base/common/ids.ts';
import type {DiskConfig} from '../config/types.ts';
import {markAllDirty, type Engine, type MediumRuntime} from '../state/state.ts';
import type {PeerRuntime, SlotTrust} from '../state/peer.ts';
import {cause, notice, record} from '../state/emit.ts';
import {disqualifiedFor, distrustOf} from './medium-trust.ts';
import {remember} from './epoch.ts';

export function savedSlots({facts}: Engine, node: NodeName): Map<DiskId, SlotTrust> {
  const still = (facts.stillSlots ?? []).filter((one) => one.node === node);
  return new Map(still.map(({disk}) => [disk, {isStill: true, isCarried: false, owed: null}]));
}

/** Returns why the peer's slot on this disk proves nothing, or null. */
export function slotDoubt(engine: Engine, peer: PeerRuntime, disk: DiskId): string | null {
  return (
    disqualifiedFor(engine, disk, peer) ?? stillText(peer, disk) ?? distrustOf(engine, disk, peer)
  );
}

function stillText({name, slots}: PeerRuntime, disk: DiskId): string | null {
  const trust = slots.get(disk);
  if (trust === undefined || !(trust.isStill || (trust.owed !== null && !trust.isCarried))) {
    return null;
  }
  return (
    `the slot of ${name} did not change while ${name} was heard, so the two nodes may not have ` +
    'the same disk'
  );
}

/** True if a majority of the disks passes the test, and has nothing wrong in the peer's slot. */
export function readsSlotOf(
  engine: Engine,
  peer: PeerRuntime,
  test: (medium: MediumRuntime, disk: DiskConfig) => boolean,
): boolean {
  const {config, media, peerView, nowMs} = engine;
  const good = config.disks.filter((disk) => {
    const fault =
      peerView.health(peer.name, disk.id, nowMs).fault ?? slotDoubt(engine, peer, disk.id);
    return (
      fault === null &&
      test(
        media.find(({id}) => id === disk.id)!,
        disk,
      )
    );
  });
  return 2 * good.length > config.disks.length;
}

/** Call this when a new daemon of the peer is heard. It may have another disk than the last one. */
export function forgetCarried({slots}: PeerRuntime): void {
  for (const trust of slots.values()) Object.assign(trust, {isCarried: false, owed: null});
}

/**
 * Call this for each current heartbeat on a link. A peer that is `diskless` knows that it has no
 * lease, so its slot is expected to stand still.
 */
export function expectSlots({config, nowMs}: Engine, peer: PeerRuntime, diskless: boolean): void {
  for (const {id, deadMs} of config.disks) {
    const trust = trustOf(peer, id);
    trust.owed = diskless ? null : (trust.owed ?? {sinceMs: nowMs, overdueMs: null});
    if (trust.owed !== null && nowMs - trust.owed.sinceMs >= deadMs) trust.owed.overdueMs ??= nowMs;
  }
}

/** Call this for a record that the peer has certainly written since this daemon started. */
export function noteCarried(engine: Engine, peer: PeerRuntime, disk: DiskId): void {
  const trust = trustOf(peer, disk);
  trust.isCarried = true;
  trust.owed = null;
  if (trust.isStill) setStill(engine, {peer, disk, isStill: false});
}

/** Call this after a read of the disk, which began at `issuedMs`. */
export function noteSlotsRead(engine: Engine, disk: DiskId, issuedMs: number): void {
  for (const peer of engine.peers.values()) {
    const {isStill, owed} = trustOf(peer, disk);
    if (isStill || issuedMs <= (owed?.overdueMs ?? Infinity)) continue;
    setStill(engine, {peer, disk, isStill: true});
  }
}

/** True if this node has not written to a majority of its disks lately. */
export function isDiskless({config, media, nowMs}: Engine): boolean {
  const written = config.disks.filter(({id, renewMs, ioMs}) => {
    const writeMs = media.find((medium) => medium.id === id)?.writeMs ?? -Infinity;
    return nowMs - writeMs <= renewMs + 2 * ioMs;
  });
  return config.disks.length > 0 && written.length * 2 <= config.disks.length;
}

function trustOf({slots}: PeerRuntime, disk: DiskId): SlotTrust {
  const trust = slots.get(disk) ?? {isStill: false, isCarried: false, owed: null};
  slots.set(disk, trust);
  return trust;
}

function setStill(
  engine: Engine,
  change: {readonly peer: PeerRuntime; readonly disk: DiskId; readonly isStill: boolean},
): void {
  const {peer, disk, isStill} = change;
  trustOf(peer, disk).isStill = isStill;
  const stillSlots = [...engine.peers.values()].flatMap(({name, slots}) =>
    engine.config.disks
      .filter(({id}) => slots.get(id)?.isStill === true)
      .map(({id}) => ({node: name, disk: id})),
  );
  const text = stillText(peer, disk) ?? `the slot of ${peer.name} changes again`;
  const why = cause('disk-unreadable', `${disk}: ${text}`);
  record(engine, {kind: 'link', service: null, cause: why, data: {disk, peer: peer.name, isStill}});
  remember(engine, {stillSlots});
  notice(engine, isStill ? 'alarm' : 'info', null, why);
  markAllDirty(engine);
}
