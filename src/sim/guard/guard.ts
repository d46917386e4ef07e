/** The process of a simulated guard. It runs the real `Guard`, and outlives its daemon. */

import {Guard} from '../../guard/guard.ts';
import type {FoundHold, KillTargets, GuardNews, GuardOrder} from '../../guard/types.ts';
import {noteMs} from '../../base/common/ending.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {Machine} from '../machine.ts';
import {resourcePorts, ticker, wakesOf} from './last-steps.ts';
import {beginLeaseWatcher, type LeaseWatcherPorts, type Watch} from './lease-watcher.ts';
import type {SimProcess} from './process.ts';
import {SimStopHelper, type StopOrder} from './stop-helper.ts';

/** What a guard needs from its machine. */
export interface GuardHost {
  readonly machine: Machine;
  readonly media: Pick<LeaseWatcherPorts, 'disks' | 'etcd'>;
  spawn(): SimProcess;
  /** Called for all that a guard does. */
  acted(news: GuardNews): void;
  /** Leaves a note for the next daemon. */
  note(news: GuardNews): void;
  reset(): void;
}

/** The daemon's end of the connection. */
export interface Line {
  news(news: GuardNews): void;
  kept(untilMs: number): void;
  closed(): void;
}

export class SimGuard {
  readonly pid: number;
  readonly process: SimProcess;
  readonly #host: GuardHost;
  readonly #guard: Guard;
  readonly #wake: (byMs: number) => void;
  readonly #orders = new Map<ServiceName, StopOrder>();
  #stopHelper: SimStopHelper | null = null;
  #leaseWatcher: SimProcess | null = null;
  #line: Line | null = null;
  #isResetting = false;

  constructor(host: GuardHost, pid: number) {
    this.pid = pid;
    this.#host = host;
    this.process = host.spawn();
    this.#guard = new Guard({
      stop: (service) => this.#stop(service),
      release: (service) => {
        this.#orders.delete(service);
        this.#stopHelper?.cancel(service);
      },
      ...resourcePorts(host.machine),
      reset: (news) => {
        this.#isResetting = true;
        host.acted(news);
        host.note(news);
        this.process.later(noteMs, () => host.reset());
      },
      tell: (news) => {
        host.acted(news);
        if (this.#guard.isDaemonAbsent(this.process.nowMs())) host.note(news);
        this.#line?.news(news);
      },
    });
    this.#wake = ticker(this.process, () => this.#tick());
  }

  connect(line: Line): readonly FoundHold[] {
    this.#line = line;
    return this.#guard.found();
  }

  disconnect(): void {
    this.#line = null;
    this.#hear(() => this.#guard.daemonGone());
  }

  order(order: GuardOrder): void {
    this.process.event(() => {
      this.#guard.order(order);
      if (this.#guard.keptMs > this.process.nowMs()) this.#line?.kept(this.#guard.keptMs);
      for (const ms of wakesOf(order, 'stopMs')) this.#wake(ms);
    });
  }

  describe(service: ServiceName, killTargets: KillTargets, stop: StopOrder | undefined): void {
    this.#hear(() => {
      this.#guard.killTarget(service, killTargets);
      if (stop !== undefined) this.#orders.set(service, stop);
    });
  }

  /** Replaces the lease watcher by one with this order, or by none. */
  watch(watch: Watch | null): void {
    const keep = (untilMs: number): void => {
      if (untilMs <= this.process.nowMs()) return;
      this.#hear(() => {
        this.#guard.keep(untilMs);
        if (!this.#guard.isDaemonAbsent(this.process.nowMs())) this.#line?.kept(untilMs);
      });
    };
    this.process.event(() => {
      this.#leaseWatcher?.kill();
      if (watch === null) return;
      this.#leaseWatcher = this.#host.spawn();
      beginLeaseWatcher(watch, {...this.#host.media, life: this.#leaseWatcher, keep});
    });
  }

  /** The stops that have begun still run to their end. */
  kill(): void {
    if (!this.process.isAlive) return;
    this.process.kill();
    this.#leaseWatcher?.kill();
    this.#line?.closed();
  }

  #hear(take: () => void): void {
    this.process.event(() => {
      take();
      this.#wake(this.process.nowMs());
    });
  }

  #stop(service: ServiceName): boolean {
    const order = this.#orders.get(service);
    if (order === undefined) return false;
    this.#stopHelper ??= new SimStopHelper(this.#host.spawn(), this.#host.machine, {
      ready: () => this.#hear(() => undefined),
      stepDone: (name, rid) => this.#hear(() => this.#guard.stepDone(name, rid)),
      stopEnded: (name, isClean) => this.#hear(() => this.#guard.stopEnded(name, isClean)),
    });
    if (this.#stopHelper.isReady) this.#stopHelper.stop(order);
    return this.#stopHelper.isReady;
  }

  #tick(): number {
    const dueMs = this.#guard.tick(this.process.nowMs());
    const isBusy = this.#stopHelper?.isBusy === true;
    if (this.#stopHelper?.isReady === true && !isBusy) {
      this.#stopHelper.process.kill();
      this.#stopHelper = null;
    }
    if (this.#line === null && !isBusy && !this.#isResetting && this.#guard.isIdle) this.kill();
    return dueMs;
  }
}
