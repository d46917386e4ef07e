/**
 * Simulates the daemon's side of one shared disk or bucket, and the I/O process that accesses it.
 * The queue of rounds and each round are the real ones of src/heartbeat/store. The process writes
 * this node's slot, reads it back, and reads the slots of all other nodes.
 */

import type {Input} from '../../state/inputs.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {drive} from '../../base/common/work.ts';
import {RoundQueue, type AccessResult} from '../../heartbeat/store/round-queue.ts';
import {Rounds, type RoundReport} from '../../heartbeat/store/round.ts';
import type {OpenDisk, SharedDisk} from './disk.ts';
import {frameOrder} from './frame-order.ts';
import type {SimProcess} from './guard/process.ts';
import type {Life} from './life.ts';

/** A heartbeat on a shared disk that this daemon has not seen before. */
export interface SlotNews {
  readonly from: NodeName;
  readonly sentMs: number;
  readonly order: number;
  /**
   * True if the heartbeat is known to be recent, because the slot has changed since a recent
   * read. False for the first heartbeat read from a slot, and for the first after the store has
   * failed for its dead time, because either could have been written long ago.
   */
  readonly isNews: boolean;
}

export interface HelperPorts {
  readonly life: Life;
  readonly disk: SharedDisk;
  readonly node: NodeName;
  readonly peers: () => readonly NodeName[];
  /** The I/O process. Unlike the daemon, it is never paused. */
  readonly process: SimProcess;
  readonly give: (input: Input) => void;
  readonly onHeard: (news: SlotNews) => void;
}

export class Helper {
  readonly #ports: HelperPorts;
  readonly #open: OpenDisk;
  readonly #queue: RoundQueue;
  readonly #seenMs = new Map<NodeName, number>();
  /** When each slot was last read, on the local clock. */
  readonly #readMs = new Map<NodeName, number>();
  #rounds: Rounds;
  /** The volume that `#rounds` has written to. */
  #volume: number;

  constructor(ports: HelperPorts) {
    const {disk, node, process, life} = ports;
    this.#ports = ports;
    this.#open = disk.open({node, process, role: 'daemon'});
    this.#rounds = new Rounds(this.#open.medium);
    this.#volume = disk.volumeNumber(node);
    this.#queue = new RoundQueue({
      timers: life,
      ioMs: disk.config.ioMs,
      renewMs: disk.config.renewMs,
      begin: (write) => this.#run(write),
      onSlot: (from, bytes) => this.#handOver(from as NodeName, bytes),
      onResult: (result) => this.#tell(result),
    });
    if (this.#open.prepare === undefined) this.#queue.resume();
    else drive(process, this.#open.prepare(), () => life.event(() => this.#queue.resume()));
  }

  write(bytes: Uint8Array): void {
    this.#queue.write(bytes);
  }

  /** Reads the other nodes' slots now, or as soon as the running access has ended. */
  read(): void {
    this.#queue.read();
  }

  /** Call this when the daemon has ended. Running disk accesses continue, but no new ones begin. */
  close(): void {
    this.#queue.close();
    this.#ports.process.kill();
  }

  #run(write: Uint8Array | null): void {
    const {life, process, peers, disk, node} = this.#ports;
    // When the files name another device, the real daemon starts a new process for it.
    if (disk.volumeNumber(node) !== this.#volume) this.#rounds = new Rounds(this.#open.medium);
    this.#volume = disk.volumeNumber(node);
    // The round would catch a failed assertion of the engine, so the engine runs outside of it.
    // The slots and the end of the round reach the daemon together, as in one read of the pipe.
    const reports: RoundReport[] = [];
    const pass = (): void =>
      life.event(() => {
        for (const report of reports.splice(0)) this.#queue.take(report);
      });
    const order = {write, untilMs: life.nowMs() + disk.config.ioMs, peers: peers()};
    const work = this.#rounds.run(order, (report) => {
      reports.push(report);
      if (report.type !== 'slot') process.soon(pass);
    });
    drive(process, work, () => undefined);
  }

  #handOver(from: NodeName, bytes: Uint8Array): void {
    const writtenMs = this.#open.writtenMs.get(from) ?? null;
    const {give, onHeard, disk, life} = this.#ports;
    const isWatched = life.nowMs() - (this.#readMs.get(from) ?? -Infinity) < disk.config.deadMs;
    this.#readMs.set(from, life.nowMs());
    const seenMs = this.#seenMs.get(from);
    if (writtenMs !== null) this.#seenMs.set(from, writtenMs);
    if (writtenMs !== null && seenMs !== writtenMs) {
      const order = frameOrder(bytes);
      onHeard({from, sentMs: writtenMs, order, isNews: seenMs !== undefined && isWatched});
    }
    give({type: 'slot', disk: disk.config.id, node: from, bytes});
  }

  #tell(result: AccessResult): void {
    const {disk, node, give} = this.#ports;
    const isIdentified = result.fault === null || result.isRolledBack === true;
    const identity = isIdentified && {identity: disk.identity(node)};
    give({type: 'disk-state', disk: disk.config.id, ...result, ...identity});
  }
}
