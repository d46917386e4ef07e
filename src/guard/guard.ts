/**
 * The guard holds a deadline for each leased service, and ends the service if the daemon does not
 * move that deadline (docs/safety.md). For one service:
 * 1. At `stopMs` it runs the ordinary stop, unless the daemon is doing that.
 * 2. At `endMs` it kills the processes and removes the addresses.
 * 3. If anything is left `checkMs` later, it resets the node.
 *
 * While all other nodes are off, a lookout moves the deadlines too, so they need no daemon.
 *
 * This class has no clock and no operating system, so the simulator runs it too.
 */

import {checkMs} from '../base/common/ending.ts';
import type {Grip} from '../base/common/grip.ts';
import type {ServiceName} from '../base/common/ids.ts';
import type {FoundHold, Grips, GuardNews, GuardOrder, Term} from './types.ts';

/** None of these functions may throw or wait. */
export interface GuardPorts {
  /**
   * Begins the ordinary stop, which reports to `stepDone` and `stopEnded`. Returns false if it can
   * not begin yet: call `tick` when it can.
   */
  stop(service: ServiceName): boolean;
  /** The service is not held any more. Cancels its ordinary stop. */
  release(service: ServiceName): void;
  /** Applies a grip. Returns a function that says what is left of the resource, or null. */
  strike(grip: Grip): () => string | null;
  reset(news: GuardNews): void;
  tell(news: GuardNews): void;
}

interface Hold {
  term: Term;
  /** `tried`: the ordinary stop has failed. `over`: nothing more is done about this deadline. */
  phase: 'held' | 'stopping' | 'tried' | 'ending' | 'over';
  /** From the deadline on: when the guard struck, and how to check each resource. */
  struckMs: number;
  readonly checks: Map<string, () => string | null>;
  /** After a stall of the guard: nothing is done until this time, whatever the term says. */
  sparedMs: number;
}

const pollMs = 10;
/** A guard that wakes this much too late was stalled, and probably the daemon with it. */
const stalledMs = 100;
/** After such a stall the daemon gets this time to keep an address of class `address`. */
const graceMs = 500;
/** After such a stall the lookout gets this time to find that the other nodes are still off. */
const lookMs = 1_000;
/** It gets that time for at most this many stalls in a row. */
const stallsMax = 3;

export class Guard {
  readonly #ports: GuardPorts;
  readonly #holds = new Map<ServiceName, Hold>();
  readonly #grips = new Map<ServiceName, Map<string, Grip>>();
  #absentMs = -Infinity;
  #mayReset = false;
  #isAlone = false;
  #isExpecting = false;
  #keptMs = -Infinity;
  #dueMs = Infinity;
  #resettableMs = Infinity;
  #stallCount = 0;

  constructor(ports: GuardPorts) {
    this.#ports = ports;
  }

  /** Another guard has dealt with the deadline of this service. */
  settle(service: ServiceName): void {
    const hold = this.#holds.get(service);
    if (hold !== undefined) hold.phase = 'over';
  }

  /** True if no deadline is pending. */
  get isIdle(): boolean {
    return [...this.#holds.values()].every(({phase}) => phase === 'over');
  }

  /** The first deadline that may lead to a reset, as of the tick that runs. Infinity if none. */
  get resettableMs(): number {
    return this.#resettableMs;
  }

  /** The last time that was given to `keep`. */
  get keptMs(): number {
    return this.#keptMs;
  }

  /**
   * The lookout has found that no node has taken anything over, and that none can until `untilMs`.
   * So this also moves a deadline that has passed, unless the guard has acted on it.
   */
  keep(untilMs: number): void {
    this.#keptMs = Math.max(this.#keptMs, untilMs);
    this.#stallCount = 0;
    for (const hold of this.#holds.values()) {
      if (hold.phase !== 'held' || hold.term.endMs >= untilMs) continue;
      hold.term = this.#kept(hold.term);
      if (hold.term.scope === 'service') this.#endWait(hold);
    }
  }

  #kept(term: Term): Term {
    const laterMs = this.#keptMs - term.endMs;
    if (term.scope !== 'service' || laterMs <= 0) return term;
    return {...term, stopMs: term.stopMs + laterMs, endMs: this.#keptMs};
  }

  isDaemonAbsent(nowMs: number): boolean {
    return nowMs >= this.#absentMs;
  }

  /** The pending deadlines, for a new daemon. */
  found(): readonly FoundHold[] {
    return [...this.#holds]
      .filter(([, {phase}]) => phase !== 'over')
      .map(([service, {term, phase}]) => ({
        service,
        endMs: term.endMs,
        isDoomed: phase !== 'held',
      }));
  }

  order({atMs, quietMs, mayReset, isAlone, terms, released}: GuardOrder): void {
    this.#absentMs = atMs + quietMs;
    this.#isExpecting = false;
    this.#mayReset = mayReset;
    this.#isAlone = isAlone === true;
    for (const term of terms) for (const name of term.services) this.#move(name, term, atMs);
    for (const name of released === 'others' ? this.#unnamed(terms) : released) this.#forget(name);
  }

  #forget(service: ServiceName): void {
    this.#holds.delete(service);
    this.#grips.delete(service);
    this.#ports.release(service);
  }

  /** A daemon is starting. Until its first order it gets half of the time for each stop. */
  expectDaemon(): void {
    this.#isExpecting = true;
  }

  daemonGone(): void {
    this.#absentMs = -Infinity;
  }

  /** The guard's own stop empties the cgroups, as if they had never held the service. */
  grip(service: ServiceName, grips: Grips): void {
    const phase = this.#holds.get(service)?.phase;
    const before = phase === 'stopping' || phase === 'tried' ? this.#grips.get(service) : undefined;
    if (before !== undefined) {
      for (const [rid, {isWhole}] of before) {
        const grip = grips[rid];
        if (grip === undefined) before.delete(rid);
        else if (grip.isWhole || !isWhole) before.set(rid, grip);
      }
      return;
    }
    this.#grips.set(service, new Map(Object.entries(grips)));
  }

  /** The guard's own stop has stopped a resource. */
  stepDone(service: ServiceName, rid: string): void {
    this.#grips.get(service)?.delete(rid);
  }

  stopEnded(service: ServiceName, isClean: boolean): void {
    const hold = this.#holds.get(service);
    if (hold?.phase === 'stopping' && !isClean) hold.phase = 'tried';
    if (!isClean || (hold?.phase !== 'stopping' && hold?.phase !== 'ending')) return;
    hold.phase = 'over';
    this.#ports.tell({service, kind: 'stopped', remains: [], lateMs: 0});
  }

  /** Does what is due. Returns when to call it again. Pass all waiting orders first. */
  tick(nowMs: number): number {
    const lateMs = nowMs - this.#dueMs;
    if (this.#isAlone && lateMs > stalledMs) this.#awaitLook(nowMs, lateMs);
    this.#resettableMs = Infinity;
    for (const {term, phase} of this.#mayReset ? this.#holds.values() : []) {
      if (term.scope !== 'service' || phase === 'over') continue;
      this.#resettableMs = Math.min(this.#resettableMs, term.endMs);
    }
    let dueMs = Infinity;
    for (const [name, hold] of this.#holds) dueMs = Math.min(dueMs, this.#tend(name, hold, nowMs));
    // A check takes longer than a kill, so none comes before the last kill.
    for (const [name, hold] of this.#holds) {
      if (hold.phase === 'ending') dueMs = Math.min(dueMs, this.#check(name, hold, nowMs));
    }
    this.#dueMs = dueMs;
    return dueMs;
  }

  /** A deadline that can still be met is met. Only a long stall renews a wait. */
  #awaitLook(nowMs: number, lateMs: number): void {
    this.#stallCount += 1;
    const isAgain = lateMs > lookMs && this.#stallCount <= stallsMax;
    for (const hold of this.#holds.values()) {
      const {scope, stopMs, endMs} = hold.term;
      if (scope !== 'service' || hold.phase !== 'held' || nowMs < stopMs) continue;
      if (hold.sparedMs > 0 && !isAgain) continue;
      hold.sparedMs = Math.min(nowMs + lookMs, nowMs < endMs ? endMs : Infinity);
    }
  }

  #unnamed(terms: readonly Term[]): readonly ServiceName[] {
    const named = new Set(terms.flatMap(({services}) => services));
    return [...this.#holds.keys()].filter((name) => !named.has(name));
  }

  #move(name: ServiceName, term: Term, atMs: number): void {
    const hold = this.#holds.get(name);
    if (hold === undefined || (hold.phase === 'over' && term.endMs > hold.term.endMs)) {
      this.#holds.set(name, {term, phase: 'held', struckMs: 0, checks: new Map(), sparedMs: 0});
      return;
    }
    // A lease that has ended stays ended: another node may have taken over in the gap.
    const hasLapsed = hold.term.scope === 'service' && atMs >= hold.term.endMs;
    if (hasLapsed || hold.phase === 'ending' || hold.phase === 'over') return;
    if (hold.phase === 'tried' && term.stopMs > atMs) hold.phase = 'held';
    hold.term = hold.phase === 'held' ? this.#kept(term) : term;
    this.#endWait(hold);
  }

  /** A term that was sent before a stall and arrives after it is no result of the awaited look. */
  #endWait(hold: Hold): void {
    const {scope, stopMs} = hold.term;
    if (scope !== 'service' || !this.#isAlone || stopMs > hold.sparedMs) hold.sparedMs = 0;
  }

  #tend(service: ServiceName, hold: Hold, nowMs: number): number {
    const {scope, stopMs, endMs, isStopping} = hold.term;
    if (hold.phase === 'over' || hold.phase === 'ending') return Infinity;
    if (scope === 'addresses') {
      if (nowMs - endMs > stalledMs && hold.sparedMs === 0) hold.sparedMs = nowMs + graceMs;
      const dueMs = Math.max(endMs, hold.sparedMs);
      return nowMs < dueMs ? dueMs : this.#strike(service, hold, nowMs);
    }
    if (nowMs < hold.sparedMs) return hold.sparedMs;
    if (nowMs >= endMs) return this.#strike(service, hold, nowMs);
    const idleMs = this.#isExpecting ? (stopMs + endMs) / 2 : stopMs;
    const beginMs = isStopping ? Math.max(stopMs, this.#absentMs) : idleMs;
    if (hold.phase === 'held' && nowMs >= beginMs && this.#ports.stop(service)) {
      hold.phase = 'stopping';
      this.#ports.tell({service, kind: 'stopping', remains: [], lateMs: nowMs - beginMs});
    }
    return hold.phase === 'held' && nowMs < beginMs ? Math.min(beginMs, endMs) : endMs;
  }

  #strike(service: ServiceName, hold: Hold, nowMs: number): number {
    hold.phase = 'ending';
    hold.struckMs = nowMs;
    for (const [rid, grip] of this.#grips.get(service) ?? []) {
      const isAll = hold.term.scope === 'service';
      const rest = isAll ? this.#ports.strike({...grip, addresses: []}) : () => null;
      const unheld = isAll && !grip.isWhole ? 'only its own stop ends it' : null;
      // The addresses go after the last kill, because a network driver that hangs can block that.
      let address: (() => string | null) | undefined;
      hold.checks.set(rid, () => {
        address ??= this.#ports.strike({addresses: grip.addresses ?? [], isWhole: true});
        return rest() ?? address() ?? unheld;
      });
    }
    return Infinity;
  }

  #check(service: ServiceName, hold: Hold, nowMs: number): number {
    const grips = this.#grips.get(service);
    const remains = [...hold.checks].flatMap(([rid, check]) => {
      const left = grips?.has(rid) === true ? check() : null;
      return left === null ? [] : [`${rid}: ${left}`];
    });
    if (grips === undefined) remains.push('the daemon has not described its resources');
    const untilMs = hold.struckMs + checkMs;
    if (remains.length > 0 && nowMs < untilMs) return Math.min(untilMs, nowMs + pollMs);
    hold.phase = 'over';
    const isService = hold.term.scope === 'service';
    const news = {service, remains, lateMs: hold.struckMs - hold.term.endMs};
    if (remains.length === 0) this.#ports.tell({...news, kind: isService ? 'ended' : 'unplugged'});
    else if (isService && this.#mayReset) this.#ports.reset({...news, kind: 'reset'});
    else this.#ports.tell({...news, kind: 'left'});
    return Infinity;
  }
}
