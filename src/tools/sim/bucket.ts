/**
 * A simulated object store. The nodes access it with the real bucket logic of src/heartbeat/store,
 * so only the HTTP requests are imitated.
 */

import type {Chance} from '../../base/common/chance.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';
import {wait, type Work} from '../../base/common/work.ts';
import type {DiskConfig} from '../../config/types.ts';
import {recordBytes} from '../../heartbeat/layout.ts';
import {StoreFault, BusyFault} from '../../heartbeat/store/object-port.ts';
import type {
  Matching,
  ObjectPort,
  Stored,
  Writing,
  Written,
} from '../../heartbeat/store/object-port.ts';
import {ObjectSlots} from '../../heartbeat/store/object-slots.ts';
import {SharedDisk, type DiskUser, type OpenDisk} from './disk.ts';

/** Whether the store obeys the preconditions of a write, or ignores them. */
export const bucketKinds = ['conditional', 'unconditional'] as const;
export type BucketKind = (typeof bucketKinds)[number];

/** What a gateway returns with status 200 while it can not reach the store. */
const apology: Stored = {text: 'Back soon.\n', tag: '"apology"'};

export class SimBucket extends SharedDisk<Stored> {
  acceptsLateWrites = false;
  /** The preconditions that the nodes need not test. */
  protected readonly matching?: Matching;
  #count = 0;

  static of(kind: BucketKind, ...args: [DiskConfig, VirtualClock, Chance]): SimBucket {
    return Object.assign(new SimBucket(...args), {acceptsLateWrites: kind === 'unconditional'});
  }

  open(user: DiskUser): OpenDisk {
    const {node, process, role} = user;
    const writtenMs = new Map<string, number | null>();
    const port: ObjectPort = {
      timers: process,
      ...(this.matching && {matching: this.matching}),
      get: (name, withinMs) =>
        this.#request(user, withinMs, (answer) => {
          if (this.faults.modeOf(node) === 'gateway') return answer(apology);
          const item = this.read(name, node);
          if (item && name === `${item.owner}.slot`) writtenMs.set(item.owner, item.writtenMs);
          return answer(item?.data ?? null);
        }),
      put: (name, text, how) => this.#put(user, {name, text}, how),
      uniqueId: () => `id-${(this.#count += 1)}`,
    };
    const {ioMs, renewMs, slotBlocks} = this.config;
    const seat = {node, slotBytes: slotBlocks * recordBytes, ioMs, renewMs};
    const medium = new ObjectSlots(port, {...seat, isWatcher: role === 'watcher'});
    function* prepare(): Work<void> {
      try {
        yield* medium.prepare();
      } catch (error) {
        // As in the real process, the first write reports a trial that has failed.
        if (!(error instanceof StoreFault)) throw error;
      }
    }
    const needsTrial = role !== 'request' && this.matching === undefined;
    return {medium, writtenMs, ...(needsTrial && {prepare})};
  }

  /** A bucket has no identifier but its URL, so a replacement always has the same one. */
  identity(node: NodeName): string {
    return this.config.device.get(node)!;
  }

  override replace(_isOther: boolean, ageMs: number | null): void {
    super.replace(false, ageMs);
  }

  /** A cloned machine has the same URL in its configuration, so it uses the same bucket. */
  forClone(): SharedDisk {
    this.faults.isDamaged = true;
    return this;
  }

  /** Returns true if the next response to this node is lost. */
  protected isLost(_node: NodeName): boolean {
    return false;
  }

  /** Returns after how long the client gives up a request that was permitted `withinMs`. */
  protected deadlineMs(withinMs: number): number {
    return withinMs;
  }

  *#put(user: DiskUser, {name, text}: {name: string; text: string}, how: Writing): Work<Written> {
    const {node} = user;
    how.beforeSending?.();
    const data = {text, tag: `"${(this.#count += 1)}"`};
    const store = (): Written => {
      if (!this.#meets(node, name, how)) return 'unmet';
      this.keepImage();
      this.store(name, {data, owner: node, writtenMs: this.clock.nowMs()});
      return data;
    };
    return yield* this.#request<Written>(user, how.withinMs, (answer) => {
      if (this.faults.admit(node, name) > 0)
        answer(new BusyFault('the store throttles (429)', {isThrottled: true}));
      else this.faults.write<Written>(node, {store, pretend: () => data, answer});
    });
  }

  #meets(node: NodeName, name: string, {precondition}: Writing): boolean {
    if (precondition === undefined || this.acceptsLateWrites) return true;
    return this.newest(name, node)?.data?.tag === precondition.replaces?.tag;
  }

  /** A request that has timed out still reaches the store if its path recovers. */
  *#request<Answer>(
    {node, process}: DiskUser,
    withinMs: number,
    serve: (answer: (value: Answer | StoreFault) => void) => void,
  ): Work<Answer> {
    let cancel: (() => void) | undefined;
    const result = yield* wait<Answer | StoreFault>((answer) => {
      cancel = process.later(this.deadlineMs(withinMs), () =>
        answer(new StoreFault('the store does not answer in time', true)),
      );
      this.access(node, (hasFailed) => {
        if (hasFailed) answer(new StoreFault('the store is not reached (ECONNREFUSED)'));
        else if (process.isPowered) serve(this.isLost(node) ? () => undefined : answer);
      });
    });
    cancel?.();
    if (result instanceof StoreFault) throw result;
    return result;
  }
}
