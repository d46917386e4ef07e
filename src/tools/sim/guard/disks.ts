/** How the guard's lease watcher accesses a simulated disk or bucket. */

import type {NodeName} from '../../../base/common/ids.ts';
import {requestRecord} from '../../../base/common/lease-request.ts';
import {drive, sleep, type Work} from '../../../base/common/work.ts';
import type {WatcherPorts} from '../../../guard/lease-watcher.ts';
import {Rounds} from '../../../heartbeat/store/round.ts';
import {BlockDevice} from '../block-device.ts';
import type {DiskUser, SharedDisk} from '../disk.ts';

type User = Omit<DiskUser, 'role'>;
type Listener = Parameters<WatcherPorts['readDisk']>[1];

/** Reads the slots of the peers at each renewal interval, until the process ends. */
export function watchDisk(
  disk: SharedDisk,
  user: User & {readonly peers: readonly NodeName[]},
  listener: Listener,
): void {
  const {node, peers, process} = user;
  if (!(disk instanceof BlockDevice))
    return drive(process, readRounds(disk, user, listener), () => undefined);
  // The read of a block device takes no time here.
  const fault = disk.mode(node) === 'ok' ? null : disk.mode(node);
  process.later(disk.config.renewMs, () => watchDisk(disk, user, listener));
  if (fault === null) for (const peer of peers) listener.onSlot(peer, disk.slot(peer, node));
  listener.onState({issuedMs: process.nowMs(), fault});
}

function* readRounds(
  disk: SharedDisk,
  {node, peers, process}: User & {readonly peers: readonly NodeName[]},
  listener: Listener,
): Work<void> {
  const open = disk.open({node, process, role: 'watcher'});
  const rounds = new Rounds(open.medium);
  if (open.prepare !== undefined) yield* open.prepare();
  for (;;) {
    const issuedMs = process.nowMs();
    const slots: [NodeName, Uint8Array][] = [];
    let fault: string | null = null;
    yield* rounds.run({write: null, untilMs: issuedMs, peers}, (report) => {
      if (report.type === 'slot') slots.push([report.node as NodeName, report.bytes]);
      if (report.type === 'failed') fault = report.text;
    });
    for (const slot of slots) listener.onSlot(...slot);
    listener.onState({issuedMs, fault});
    yield* sleep(process, Math.max(0, issuedMs + disk.config.renewMs - process.nowMs()));
  }
}

/** Writes the request for the long lease, and calls `done` if the write is confirmed. */
export function writeRequest(disk: SharedDisk, user: User, done: () => void): void {
  const {process} = user;
  const rounds = new Rounds(disk.open({...user, role: 'request'}).medium);
  const write = requestRecord(` ${process.nowMs()}`);
  const order = {write, untilMs: process.nowMs() + disk.config.ioMs, peers: []};
  const work = rounds.run(order, ({type}) => (type === 'wrote' ? process.soon(done) : undefined));
  drive(process, work, () => undefined);
}
