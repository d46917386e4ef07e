/**
 * The guard's request for the long lease (docs/reference/rules.md). It is made once when the daemon
 * has ended, or has not asked in time. A disk or etcd may hang, so a helper process writes it.
 */

import type {ArbiterAnswer, ArbiterQuestion} from '../arbitration/arbiter.ts';
import type {NodeName} from '../base/common/ids.ts';
import {drive, type Timers, type Work} from '../base/common/work.ts';
import type {ClusterConfig, DiskConfig} from '../config/types.ts';
import type {Child, ChildListener, FromLeaseWatcher, Parcel} from './messages.ts';
import type {Ask, Grant} from './types.ts';

export interface RequestOrder {
  readonly node: NodeName;
  readonly config: Pick<ClusterConfig, 'name' | 'nodes' | 'timing' | 'disks' | 'arbiter'>;
  /** The daemon's lease in etcd. A takeover claim would have ended it. */
  readonly leaseId: string | null;
}

/** What `requestOf` reads of the engine. */
interface Known extends Pick<RequestOrder, 'node' | 'config'> {
  readonly arbiter: {readonly lease: {readonly id: string | null}};
}

export function requestOf({node, config, arbiter}: Known): RequestOrder {
  return {node, config, leaseId: arbiter.lease.id};
}

export interface RequestPorts {
  readonly timers: Timers;
  /** Calls `done` when the request has been written to this node's slot and read back. */
  writeRequest(disk: DiskConfig, done: () => void): void;
  /** Null if this node can not ask etcd. */
  readonly ask: ((question: ArbiterQuestion) => Work<ArbiterAnswer>) | null;
  say(message: FromLeaseWatcher): void;
}

/** The helper's part. */
export function storeRequest({config: {disks}, leaseId}: RequestOrder, ports: RequestPorts): void {
  let count = 0;
  for (const disk of disks) {
    ports.writeRequest(disk, () => {
      count += 1;
      if (2 * count > disks.length) ports.say({stored: 'disks'});
    });
  }
  if (ports.ask === null || leaseId === null) return;
  const asked = ports.ask({kind: 'term', leaseId, entry: {life: 0, isShort: false}});
  drive(ports.timers, asked, ({outcome}) => {
    if (outcome.ok && outcome.done) ports.say({stored: 'arbiter'});
  });
}

/** The helper is ended after this time, ms. No short lease waits longer for it. */
const helperMsMax = 5_000;

interface GuardSide {
  nowMs(): number;
  start(listener: ChildListener<FromLeaseWatcher>): Child<Parcel>;
  granted(grant: Grant): void;
}

/** The guard's part. */
export class Requests {
  /** A `RequestOrder`. */
  order: Parcel | null = null;
  readonly #ports: GuardSide;
  /** `Ask.atMs` of the last request. */
  #madeMs = -Infinity;
  /** Until when the guard stays for an answer. */
  #busyMs = -Infinity;
  #end: (() => void) | undefined;

  constructor(ports: GuardSide) {
    this.#ports = ports;
  }

  isBusy(nowMs: number): boolean {
    return nowMs < this.#busyMs;
  }

  /** Returns when to call it again. */
  tend(ask: Ask | undefined, isDaemonGone: boolean): number {
    const nowMs = this.#ports.nowMs();
    if (ask !== undefined && this.order !== null && ask.atMs > this.#madeMs) {
      if (nowMs < ask.atMs && !isDaemonGone) return ask.atMs;
      this.#make(ask, this.order, nowMs);
    }
    if (this.isBusy(nowMs)) return this.#busyMs;
    this.#end?.();
    this.#end = undefined;
    return Infinity;
  }

  #make({atMs, diskMs, arbiterMs, addressesMs}: Ask, order: Parcel, askedMs: number): void {
    this.#end?.();
    this.#madeMs = atMs;
    this.#busyMs = askedMs + helperMsMax;
    const untilMs = {
      disks: {service: diskMs, addresses: addressesMs},
      arbiter: {service: arbiterMs, addresses: 0},
    };
    const helper = this.#ports.start({
      hear: (message) => {
        if (!('stored' in message)) return;
        this.#ports.granted({askedMs, atMs: this.#ports.nowMs(), untilMs: untilMs[message.stored]});
      },
      ended: () => undefined, // The short deadline stays.
    });
    this.#end = () => helper.kill();
    helper.tell(order);
  }
}
