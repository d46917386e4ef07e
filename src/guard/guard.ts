/**
 * The guard holds a deadline for each leased service, and lets nothing of the service run past it
 * (docs/safety.md). This class takes the orders of the daemon, and hold.ts acts on each deadline.
 * While all other nodes are off, a lease watcher moves the deadlines too, so they need no daemon.
 *
 * It has no clock and no operating system, so the simulator runs it too.
 */

import type {KillTarget} from '../base/common/kill-target.ts';
import type {ServiceName} from '../base/common/ids.ts';
import {Hold, lookMs, stalledMs, type HoldPorts, type Situation} from './hold.ts';
import type {Renewal} from './renewals.ts';
import type {Ask, FoundHold, Grant, KillTargets, GuardNews, GuardOrder, Term} from './types.ts';
import type {SavedDeadlines} from './types.ts';

export interface GuardPorts extends HoldPorts {
  /** The service is not held any more. Cancels its ordinary stop. */
  release(service: ServiceName): void;
}

/** The lease watcher gets its time after at most this many stalls in a row. */
const stallsMax = 3;

const nothingGranted = {service: -Infinity, addresses: -Infinity};

export class Guard {
  readonly #ports: GuardPorts;
  readonly #holds = new Map<ServiceName, Hold>();
  readonly #killTargets = new Map<ServiceName, Map<string, KillTarget>>();
  readonly #now: {-readonly [Field in keyof Situation]: Situation[Field]};
  #dueMs = Infinity;
  #resettableMs = Infinity;
  #stallCount = 0;
  #ask: Ask | undefined;
  /** When the lease last became short. */
  #shortMs = -Infinity;

  /** `lagMs`: the clock of a guard that stands in for another one is this much behind. */
  constructor(ports: GuardPorts, lagMs = 0) {
    this.#ports = ports;
    const never = {absentMs: -Infinity, keptMs: -Infinity, wokeMs: -Infinity};
    const unset = {isExpecting: false, mayReset: false, isAlone: false, grantedMs: nothingGranted};
    const verify = (service: ServiceName): void => this.#verify(service);
    this.#now = {ports, lagMs, killTargets: this.#killTargets, verify, ...never, ...unset};
  }

  /** True if no deadline is pending. */
  get isIdle(): boolean {
    return [...this.#holds.values()].every(({isOver}) => isOver);
  }

  /** The first deadline that may lead to a reset, as of the tick that runs. Infinity if none. */
  get resettableMs(): number {
    return this.#resettableMs;
  }

  /** The last time that was given to `keep`. */
  get keptMs(): number {
    return this.#now.keptMs;
  }

  /** Of the last order. */
  get ask(): Ask | undefined {
    return this.#ask;
  }

  isDaemonAbsent(nowMs: number): boolean {
    return nowMs >= this.#now.absentMs;
  }

  /** The pending deadlines, for a new daemon. */
  found(): readonly FoundHold[] {
    return [...this.#holds.values()].filter(({isOver}) => !isOver).map(({found}) => found);
  }

  /** The deadlines that must survive this process. */
  toSave(): SavedDeadlines {
    const deadlines = [...this.#holds]
      .filter(([, hold]) => hold.isPendingLease)
      .map(([service, {endMs}]) => ({service, endMs}));
    return {deadlines, isAlone: this.#now.isAlone};
  }

  /** Takes the news of another guard. */
  settle({service, kind}: GuardNews, nowMs: number): void {
    this.#holds.get(service)?.settle(kind, nowMs);
  }

  /**
   * The lease watcher has found that no node has taken anything over, and none can until `untilMs`.
   */
  keep(untilMs: number): void {
    if (this.#ask !== undefined) return;
    this.#now.keptMs = Math.max(this.#now.keptMs, untilMs);
    this.#stallCount = 0;
    for (const hold of this.#holds.values()) hold.keep(untilMs);
  }

  grant({askedMs, atMs, untilMs}: Grant): void {
    if (askedMs < this.#shortMs) return;
    const {service, addresses} = this.#now.grantedMs;
    this.#now.grantedMs = {
      service: Math.max(service, untilMs.service),
      addresses: Math.max(addresses, untilMs.addresses),
    };
    for (const hold of this.#holds.values()) hold.grant(atMs);
  }

  /** The end of a long lease leaves no deadline beyond the short one. */
  #follow(ask: Ask | undefined): void {
    this.#ask = ask;
    if (ask === undefined || ask.sinceMs <= this.#shortMs) return;
    this.#shortMs = ask.sinceMs;
    this.#now.keptMs = -Infinity;
    this.#now.grantedMs = nothingGranted;
  }

  order({atMs, quietMs, mayReset, isAlone, ask, terms, resumed, released}: GuardOrder): void {
    this.#follow(ask);
    this.#now.absentMs = atMs + quietMs;
    this.#now.isExpecting = false;
    this.#now.mayReset = mayReset;
    this.#now.isAlone = isAlone === true;
    for (const term of terms) {
      for (const name of term.services) {
        const hold = this.#holds.get(name);
        if (hold === undefined || (hold.isOver && term.endMs > hold.endMs)) {
          this.#holds.set(name, new Hold(this.#now, name, term, atMs));
        } else hold.move(term, atMs, resumed?.includes(name) === true);
      }
    }
    for (const name of released === 'others' ? this.#unnamed(terms) : released) {
      this.#holds.get(name)?.letGo(resumed?.includes(name) === true);
      this.#forget(name);
    }
  }

  renew({order, atMs, movedMs}: Renewal): void {
    this.order(order);
    this.#now.absentMs = atMs + order.quietMs;
    // To be late for a time that had moved is no stall.
    this.#dueMs += movedMs;
  }

  #unnamed(terms: readonly Term[]): readonly ServiceName[] {
    const named = new Set(terms.flatMap(({services}) => services));
    return [...this.#holds.keys()].filter((name) => !named.has(name));
  }

  #forget(service: ServiceName): void {
    this.#holds.delete(service);
    this.#killTargets.delete(service);
    this.#ports.release(service);
  }

  /** A daemon is starting. Until its first order it gets half of the time for each stop. */
  expectDaemon(): void {
    this.#now.isExpecting = true;
  }

  daemonGone(): void {
    this.#now.absentMs = -Infinity;
  }

  /** The guard's own stop empties the cgroups, as if they had never held the service. */
  killTarget(service: ServiceName, killTargets: KillTargets): void {
    const isInStop = this.#holds.get(service)?.isInStop === true;
    const before = isInStop ? this.#killTargets.get(service) : undefined;
    if (before !== undefined) {
      for (const [rid, {isWhole}] of before) {
        const killTarget = killTargets[rid];
        if (killTarget === undefined) before.delete(rid);
        else if (killTarget.isWhole || !isWhole) before.set(rid, killTarget);
      }
      return;
    }
    this.#killTargets.set(service, new Map(Object.entries(killTargets)));
  }

  #verify(service: ServiceName): void {
    const killTargets = this.#killTargets.get(service);
    for (const [rid, killTarget] of killTargets ?? []) {
      const {mains, suspend: _, ...rest} = killTarget;
      if (mains !== undefined && !this.#ports.holds(killTarget))
        killTargets!.set(rid, {...rest, isWhole: false});
    }
  }

  /** The guard's own stop has stopped a resource. */
  stepDone(service: ServiceName, rid: string): void {
    this.#killTargets.get(service)?.delete(rid);
  }

  stopEnded(service: ServiceName, isClean: boolean): void {
    this.#holds.get(service)?.stopEnded(isClean);
  }

  /** Does what is due. Returns when to call it again. Pass all waiting orders first. */
  tick(nowMs: number): number {
    const holds = [...this.#holds.values()];
    if (nowMs - this.#dueMs > stalledMs) this.#wake(nowMs);
    const first = (time: (hold: Hold) => number): number =>
      holds.reduce((ms, hold) => Math.min(ms, time(hold)), Infinity);
    this.#resettableMs = this.#now.mayReset ? first((hold) => hold.resettableMs) : Infinity;
    // A check takes longer than a freeze or a kill, so none comes before the last of those.
    this.#dueMs = Math.min(
      first((hold) => hold.tend(nowMs)),
      first((hold) => hold.watch(nowMs)),
      first((hold) => hold.check(nowMs)),
    );
    return this.#dueMs;
  }

  /** Only a long stall renews the wait for the lease watcher. */
  #wake(nowMs: number): void {
    this.#now.wokeMs = nowMs;
    if (!this.#now.isAlone) return;
    this.#stallCount += 1;
    const isAgain = nowMs - this.#dueMs > lookMs && this.#stallCount <= stallsMax;
    for (const hold of this.#holds.values()) hold.awaitLook(nowMs, isAgain);
  }
}
