/**
 * Lets the guard request the long lease on behalf of the daemon (docs/reference/rules.md).
 *
 * With `lease = short`, a healthy node's lease ends within the heartbeat timeout, and a node that
 * is in trouble must request the long lease before then. If the daemon has exited or has not done
 * so in time, the guard, the process that enforces the lease, makes the request once. A helper
 * process writes it to the stores, because any of them may hang.
 */

import type {NodeName} from '../base/common/ids.ts';
import type {ClusterConfig, DiskConfig} from '../config/types.ts';
import {isMajority} from '../lease/majority.ts';
import type {Child, ChildListener, FromLeaseWatcher, PackedInstructions} from './messages.ts';
import type {LeaseRequestTimes, LeaseExtension} from './types.ts';
import {groupsOf} from '../lease/groups.ts';

/** What the helper process needs in order to write the request. */
export interface LeaseRequestInstructions {
  readonly node: NodeName;
  readonly config: Pick<ClusterConfig, 'name' | 'nodes' | 'timing' | 'disks' | 'witness'>;
}

/** The helper's access to the stores and to the guard. */
export interface RequestPorts {
  /** Calls `done` when the request has been written to this node's slot and read back. */
  writeRequest(store: DiskConfig, done: () => void): void;
  say(message: FromLeaseWatcher): void;
}

/**
 * Writes the request, and reports each group of stores of which a majority has it. This runs in the
 * helper process.
 */
export function storeRequest({config}: LeaseRequestInstructions, ports: RequestPorts): void {
  for (const group of groupsOf(config)) {
    const stored = group[0] === config.witness ? 'arbiter' : 'disks';
    let count = 0;
    for (const store of group) {
      ports.writeRequest(store, () => {
        count += 1;
        if (isMajority(count, group.length)) ports.say({stored});
      });
    }
  }
}

/**
 * The helper is killed after this many ms, because a later result would be too late for any short
 * lease.
 */
const helperMsMax = 5_000;

/**
 * What `LongLeaseRequester` needs from the guard: its clock, a helper process, and a result
 * callback.
 */
interface GuardSide {
  nowMs(): number;
  start(listener: ChildListener<FromLeaseWatcher>): Child<PackedInstructions>;
  granted(grant: LeaseExtension): void;
}

/**
 * Starts the helper process when a request is due, and reports its success. This runs in the guard.
 */
export class LongLeaseRequester {
  /** The packed `LeaseRequestInstructions` from the daemon, which is passed on to the helper. */
  order: PackedInstructions | null = null;
  readonly #ports: GuardSide;
  /** The `LeaseRequestTimes.atMs` of the last request, so that each request is made only once. */
  #madeMs = -Infinity;
  /** Until when the guard waits for the helper's answer, and so must not exit. */
  #busyMs = -Infinity;
  #killHelper: (() => void) | undefined;

  constructor(ports: GuardSide) {
    this.#ports = ports;
  }

  /** Returns true while the helper may still answer, so that the guard must not exit. */
  isBusy(nowMs: number): boolean {
    return nowMs < this.#busyMs;
  }

  /**
   * Makes the request if it is due (`ask.atMs`) or the daemon has exited, and kills a helper whose
   * time is up. Returns when to call this again.
   */
  requestIfDue(ask: LeaseRequestTimes | undefined, isDaemonGone: boolean): number {
    const nowMs = this.#ports.nowMs();
    if (ask !== undefined && this.order !== null && ask.atMs > this.#madeMs) {
      if (nowMs < ask.atMs && !isDaemonGone) return ask.atMs;
      this.#startRequest(ask, this.order, nowMs);
    }
    if (this.isBusy(nowMs)) return this.#busyMs;
    this.#killHelper?.();
    this.#killHelper = undefined;
    return Infinity;
  }

  /**
   * Starts a helper that writes the request. Each success that it reports becomes a
   * `LeaseExtension` with the new deadlines that the daemon has computed for that medium.
   */
  #startRequest(
    {atMs, diskMs, arbiterMs, addressesMs}: LeaseRequestTimes,
    order: PackedInstructions,
    askedMs: number,
  ): void {
    this.#killHelper?.();
    this.#madeMs = atMs;
    this.#busyMs = askedMs + helperMsMax;
    const untilMs = {
      disks: {service: diskMs, addresses: addressesMs},
      arbiter: {service: arbiterMs, addresses: addressesMs},
    };
    const helper = this.#ports.start({
      hear: (message) => {
        if (!('stored' in message)) return;
        this.#ports.granted({askedMs, atMs: this.#ports.nowMs(), untilMs: untilMs[message.stored]});
      },
      ended: () => undefined, // If the helper dies, the short deadline still applies.
    });
    this.#killHelper = () => helper.kill();
    helper.tell(order);
  }
}
