/** A simulated block device with one slot per node, and the accesses of the disk I/O process. */

import type {Chance} from '../../base/common/chance.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {mayHoldRequest, requestBytes} from '../../base/common/lease-request.ts';
import {wait, type Work} from '../../base/common/work.ts';
import {recordBytes} from '../../heartbeat/layout.ts';
import type {SlotStore, WriteSteps} from '../../heartbeat/store/round.ts';
import {SharedDisk, type DiskUser, type OpenDisk} from './disk.ts';

const ioError = 'input/output error';

export class BlockDevice extends SharedDisk<Uint8Array> {
  readonly acceptsLateWrites = true;
  readonly #empty = new Uint8Array(this.config.slotBlocks * recordBytes);
  /** The nodes whose next write will be incomplete. */
  readonly #tearing = new Set<NodeName>();

  open(user: DiskUser): OpenDisk {
    const writtenMs = new Map<string, number | null>();
    const {node, process} = user;
    const arrive = this.#sharedRead(user);
    const slot = (owner: string): Uint8Array => {
      writtenMs.set(owner, this.read(owner, node)?.writtenMs ?? null);
      return this.slot(owner, node);
    };
    const store: SlotStore = {
      timers: process,
      write: (bytes, steps) => this.#write(user, bytes, steps),
      // A write and its read-back are one access here, and so are all other reads of a round.
      *readOwn(isAfterWrite) {
        if (!isAfterWrite) yield* arrive();
        const bytes = user.role === 'request' ? slot(node).subarray(-requestBytes) : slot(node);
        return {bytes, isAsked: mayHoldRequest(bytes)};
      },
      *readPeer(peer) {
        yield* arrive();
        return slot(peer);
      },
    };
    return {medium: store, writtenMs};
  }

  identity(node: NodeName): string {
    return `${this.config.id}-${this.volumeNumber(node)}-${this.replacements}`;
  }

  forClone(node: NodeName, chance: Chance): SharedDisk {
    const copy = new BlockDevice(this.config, this.clock, chance);
    copy.attachCopy(node, this);
    return copy;
  }

  tearNextWrite(node: NodeName): void {
    this.#tearing.add(node);
    this.faults.isDamaged = true;
  }

  /** The slot of `node`, as `reader` gets it. */
  slot(node: string, reader: NodeName): Uint8Array {
    return this.read(node, reader)?.data ?? this.#empty;
  }

  *#write({node, process, role}: DiskUser, bytes: Uint8Array, steps: WriteSteps): Work<void> {
    // The real helper process first checks that the write's deadline has not passed, and then
    // writes. If the disk hangs after that check, the data still reaches the disk, no matter how
    // late. `isInside` simulates this race: half of the writes count as already past the check, and
    // ignore the deadline.
    const isInside = role === 'request' || this.userChance.percent(50);
    if (isInside) steps.sending();
    const error = yield* wait<string | null>((answer) => {
      const store = (): null =>
        role === 'request' ? this.#landRequest(node, bytes) : this.#land(node, bytes);
      // A block device enforces a rate limit by making the write wait.
      const submit = (): void => {
        const waitMs = this.faults.admit(node, node);
        if (waitMs > 0) this.clock.at(this.clock.nowMs() + waitMs, submit);
        else this.faults.write<null>(node, {store, pretend: () => null, answer});
      };
      this.access(node, (hasFailed) => {
        if (hasFailed || !process.isPowered) return answer(ioError);
        if (role !== 'request') steps.found(this.slot(node, node));
        if (!isInside && (!process.isAlive || process.nowMs() > steps.untilMs))
          return answer('the write timed out in the queue');
        if (!isInside) steps.sending();
        return submit();
      });
    });
    if (error !== null) throw new Error(error);
  }

  /** Returns a function that waits for the read in progress, and begins one if there is none. */
  #sharedRead({node, process}: DiskUser): () => Work<void> {
    const waiting: ((hasFailed: boolean) => void)[] = [];
    const begin = (): void =>
      this.access(node, (hasFailed) => {
        for (const done of waiting.splice(0)) done(hasFailed);
      });
    return function* () {
      const hasFailed = yield* wait<boolean>((done) => {
        if (waiting.push(done) === 1) process.soon(begin);
      });
      if (hasFailed) throw new Error(ioError);
    };
  }

  /** Writes `bytes` into the slot of `owner`, or only their beginning if the write is torn. */
  #land(owner: NodeName, bytes: Uint8Array): null {
    this.keepImage();
    const before = this.newest(owner, owner)?.data ?? this.#empty;
    const isTorn = this.#tearing.delete(owner);
    const part = isTorn ? bytes.subarray(0, this.chance.between(1, bytes.length - 1)) : bytes;
    const data = part.length < before.length ? over(before, part, 0) : part;
    // A slot holds two records, and the heartbeat is the first. So a partial write still shows that
    // the node is alive, provided that the first record was written completely.
    const isAlive = !isTorn || data.subarray(0, recordBytes).every((one, at) => one === bytes[at]);
    this.store(owner, {data, owner, writtenMs: isAlive ? this.clock.nowMs() : null});
    return null;
  }

  /** Writes the guard's request into the end of the slot of `owner`. */
  #landRequest(owner: NodeName, request: Uint8Array): null {
    const item = this.newest(owner, owner);
    const before = item?.data ?? this.#empty;
    const data = over(before, request, before.length - requestBytes);
    this.store(owner, {data, owner, writtenMs: item?.writtenMs ?? null});
    return null;
  }
}

function over(before: Uint8Array, bytes: Uint8Array, at: number): Uint8Array {
  const after = before.slice();
  after.set(bytes, at);
  return after;
}
