/**
 * Simulates the helper process of src/heartbeat/io that accesses one shared disk for the daemon. In
 * each round, the process writes this node's slot and then reads the slots of all other nodes. The
 * daemon checks how old the helper's last report is, and so also notices a hanging disk.
 */

import type {Input} from '../../state/types.ts';
import type {Chance} from '../../base/common/chance.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {SharedDisk} from './disk.ts';
import {frameOrder, sequenceOf} from './frame-order.ts';
import type {Life} from './life.ts';

/** A heartbeat on a shared disk that this daemon has not seen before. */
export interface SlotNews {
  readonly from: NodeName;
  readonly sentMs: number;
  readonly order: number;
  /**
   * True if the heartbeat is known to be recent, because the slot has changed since an earlier
   * read. False for the first heartbeat read from a slot, which could have been written long ago.
   */
  readonly isNews: boolean;
}

export interface HelperPorts {
  readonly life: Life;
  readonly disk: SharedDisk;
  readonly node: NodeName;
  readonly peers: () => readonly NodeName[];
  readonly chance: Chance;
  /** The monotonic clock of the machine. */
  readonly nowMs: () => number;
  /** False if the machine has no power. Then nothing is written any more. */
  readonly isPowered: () => boolean;
  readonly give: (input: Input) => void;
  readonly onHeard: (news: SlotNews) => void;
}

type Action = 'read' | 'write';

interface Round {
  readonly issuedMs: number;
  /** If the write can not begin before this time, it is skipped. */
  readonly untilMs: number;
  readonly bytes: Uint8Array | null;
  /** The disk accesses that were not reported yet. */
  actions: readonly Action[];
  /** True if the slot had a request of the guard after the write. */
  isAsked?: boolean;
  cancelTimer: () => void;
}

export class Helper {
  readonly #ports: HelperPorts;
  readonly #seenMs = new Map<NodeName, number>();
  #round: Round | null = null;
  #pending: {readonly bytes: Uint8Array; readonly issuedMs: number} | null = null;
  #readDue = true;
  #cancelRead: () => void = () => undefined;
  #closed = false;

  constructor(ports: HelperPorts) {
    this.#ports = ports;
    this.#next();
  }

  /**
   * Writes `bytes` to the slot of this node, after any running access has ended. If this is called
   * several times during that access, only the newest bytes are written.
   */
  write(bytes: Uint8Array): void {
    this.#pending = {bytes, issuedMs: this.#ports.life.nowMs()};
    this.#next();
  }

  /** Call this when the daemon has ended. Running disk accesses continue, but no new ones begin. */
  close(): void {
    this.#closed = true;
  }

  #next(): void {
    if (this.#round !== null || this.#closed) return;
    const pending = this.#pending;
    if (pending === null && !this.#readDue) return;
    this.#pending = null;
    this.#readDue = false;
    const {life, disk} = this.#ports;
    const {ioMs, renewMs} = disk.config;
    const round: Round = {
      issuedMs: pending?.issuedMs ?? life.nowMs(),
      untilMs: life.nowMs() + ioMs,
      bytes: pending?.bytes ?? null,
      actions: pending === null ? ['read'] : ['write', 'read'],
      cancelTimer: () => undefined,
    };
    this.#round = round;
    this.#watch(round);
    if (round.bytes === null) this.#read(round);
    else this.#write(round, round.bytes);
    this.#cancelRead();
    this.#cancelRead = life.later(renewMs, () => {
      this.#readDue = true;
      this.#next();
    });
  }

  #write(round: Round, bytes: Uint8Array): void {
    const {disk, node, life, chance, nowMs, isPowered} = this.#ports;
    // The real helper process first checks that the write's deadline has not passed, and then
    // writes. If the disk hangs after that check, the data still reaches the disk, no matter how
    // late. `isInside` simulates this race: half of the writes count as already past the check, and
    // ignore the deadline.
    const isInside = chance.percent(50);
    const work = (): string | null => {
      if (!isPowered()) return 'no power';
      if (!isInside && (this.#closed || nowMs() > round.untilMs))
        return 'the write timed out in the queue';
      disk.land(node, bytes);
      round.isAsked = disk.isAsked(node);
      return null;
    };
    disk.access(node, work, (error) => {
      life.event(() => this.#tell(round, 'write', error));
      if (!this.#closed) this.#read(round);
    });
  }

  #read(round: Round): void {
    const {disk, node, peers, life} = this.#ports;
    const looked = (): null => null;
    disk.access(node, looked, (error) => {
      const slots = error === null ? peers().map((peer) => ({peer, ...disk.slot(peer, node)})) : [];
      life.event(() => {
        for (const {peer, bytes, writtenMs} of slots) this.#handOver(peer, bytes, writtenMs);
        this.#tell(round, 'read', error);
        round.cancelTimer();
        this.#round = null;
        this.#next();
      });
    });
  }

  #handOver(from: NodeName, bytes: Uint8Array, writtenMs: number | null): void {
    const {give, onHeard, disk} = this.#ports;
    const seenMs = this.#seenMs.get(from);
    if (writtenMs !== null) this.#seenMs.set(from, writtenMs);
    if (writtenMs !== null && seenMs !== writtenMs) {
      const order = frameOrder(bytes);
      onHeard({from, sentMs: writtenMs, order, isNews: seenMs !== undefined});
    }
    give({type: 'slot', disk: disk.config.id, node: from, bytes});
  }

  /**
   * Reports the result of a disk access, even if `#watch` has already reported a timeout for it.
   */
  #tell(round: Round, action: Action, fault: string | null): void {
    if (!round.actions.includes(action)) return;
    round.actions = round.actions.filter((other) => other !== action);
    this.#state(action, round, fault);
    if (round.actions.length > 0) this.#watch(round);
  }

  #watch(round: Round): void {
    const {life, disk} = this.#ports;
    const {ioMs} = disk.config;
    round.cancelTimer();
    round.cancelTimer = life.later(ioMs, () => {
      if (this.#round !== round || this.#closed) return;
      const fault = `a ${round.actions[0]} takes longer than ${ioMs} ms`;
      for (const action of round.actions) this.#state(action, round, fault);
    });
  }

  #state(action: Action, {issuedMs, bytes, isAsked}: Round, fault: string | null): void {
    const {id} = this.#ports.disk.config;
    const sequence = bytes === null ? 0 : sequenceOf(frameOrder(bytes));
    const state = {action, issuedMs, fault, sequence, ...(isAsked === true && {isAsked})};
    this.#ports.give({type: 'disk-state', disk: id, ...state});
  }
}
