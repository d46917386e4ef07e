/**
 * The guard holds a deadline for each leased service, and lets nothing of the service run past it
 * (docs/safety.md). If it can, it suspends the service at `endMs`, until the daemon resumes it or
 * gives it up. Otherwise:
 * 1. At `stopMs` it runs the ordinary stop, unless the daemon is doing that.
 * 2. At `endMs` it kills the processes and removes the addresses.
 * 3. If anything is left `checkMs` later, it resets the node.
 *
 * While all other nodes are off, a lookout moves the deadlines too, so they need no daemon.
 *
 * This class has no clock and no operating system, so the simulator runs it too.
 */

import {backupMs, checkMs, lastStepsMs} from '../base/common/ending.ts';
import {noGrip, type Grip} from '../base/common/grip.ts';
import type {ServiceName} from '../base/common/ids.ts';
import {canSuspend, removalOf, Suspension, type ResourcePorts} from './suspension.ts';
import type {FoundHold, Grips, GuardNews, GuardOrder, Term} from './types.ts';

/** None of these functions may throw or wait. */
export interface GuardPorts extends ResourcePorts {
  /**
   * Begins the ordinary stop, which reports to `stepDone` and `stopEnded`. Returns false if it can
   * not begin yet: call `tick` when it can.
   */
  stop(service: ServiceName): boolean;
  /** The service is not held any more. Cancels its ordinary stop. */
  release(service: ServiceName): void;
  reset(news: GuardNews): void;
  tell(news: GuardNews): void;
}

interface Hold {
  term: Term;
  /** `tried`: the ordinary stop has failed. `over`: nothing more is done about this deadline. */
  phase: 'held' | 'stopping' | 'tried' | 'suspended' | 'ending' | 'over';
  /** From the deadline on: when the guard struck, and how to check each resource. */
  struckMs: number;
  readonly checks: Map<string, () => string | null>;
  /** After a stall of the guard: nothing is done until this time, whatever the term says. */
  sparedMs: number;
  /** For a service that was found suspended: until when the guard waits for its grips. */
  describedMs: number;
  /** If anything is left at this time, the node is reset. */
  resetMs: number;
  /** Set from the freeze until the thaw. */
  suspension: Suspension | null;
  /** In a suspension: by when nothing may run, when that is checked, and when it becomes a kill. */
  lookEndMs: number;
  watchMs: number;
  giveUpMs: number;
  /** When the daemon has ordered to resume. Null once that is done. */
  resumeMs: number | null;
  /** True if the guard was stalled for so long that another node may have started already. */
  isMissed: boolean;
  /** True if `term` is the time for a stop after a missed deadline. Nothing moves it. */
  isOvertime: boolean;
}

const untouched = {
  phase: 'held',
  struckMs: 0,
  sparedMs: 0,
  describedMs: 0,
  resetMs: 0,
  suspension: null,
  lookEndMs: 0,
  watchMs: 0,
  giveUpMs: Infinity,
  resumeMs: null,
  isMissed: false,
  isOvertime: false,
} as const;

interface Moment {
  readonly nowMs: number;
  /** True if the service may be suspended, and all of it can be. */
  readonly suspends: boolean;
}

const pollMs = 10;
/** How often the guard checks that nothing of a suspended service runs. */
const watchMs = 500;
/** Of the time until the reset, this much is kept for the kill of what does not freeze. */
const killMsMin = 300;
/** The reset comes this long before another node may start, because clocks differ. */
const spareMs = 50;
/** After a missed deadline the daemon gets this time to ask the other nodes and the disk. */
const secondLookMs = 2_000;
/** A new daemon has asked its drivers for the grips within this time. */
const describeMs = 6_000;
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
  /** When the guard last woke from a stall. */
  #wokeMs = -Infinity;
  readonly #lagMs: number;

  /** `lagMs`: the clock of a guard that stands in for another one is this much behind. */
  constructor(ports: GuardPorts, lagMs = 0) {
    this.#ports = ports;
    this.#lagMs = lagMs;
  }

  /** Takes the news of another guard. What that one has finished is not done again. */
  settle({service, kind}: GuardNews): void {
    const hold = this.#holds.get(service);
    if (hold === undefined || kind === 'suspended' || kind === 'stopping') return;
    if (kind !== 'resumed') hold.phase = 'over';
    else if (hold.resumeMs !== null) Object.assign(hold, untouched);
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
      if (hold.phase !== 'held' || hold.isOvertime || hold.term.endMs >= untilMs) continue;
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
      .map(([service, {term, phase, isOvertime}]) => ({
        service,
        endMs: term.endMs,
        isDoomed: phase !== 'held' || isOvertime,
        ...(phase === 'suspended' && {isSuspended: true as const}),
      }));
  }

  order(order: GuardOrder): void {
    const {atMs, quietMs, mayReset, isAlone, terms, released} = order;
    this.#absentMs = atMs + quietMs;
    this.#isExpecting = false;
    this.#mayReset = mayReset;
    this.#isAlone = isAlone === true;
    for (const term of terms) for (const name of term.services) this.#move(name, term, order);
    for (const name of released === 'others' ? this.#unnamed(terms) : released) this.#forget(name);
  }

  /** Nobody would ever thaw the processes of a service that is not held. */
  #forget(service: ServiceName): void {
    const hold = this.#holds.get(service);
    if (hold?.phase === 'suspended') hold.suspension!.killFrozen();
    else if (hold?.phase === 'held' && hold.resumeMs !== null)
      this.#resume(service, hold, hold.resumeMs);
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
    if (lateMs > stalledMs) this.#wokeMs = nowMs;
    if (this.#isAlone && lateMs > stalledMs) this.#awaitLook(nowMs, lateMs);
    this.#resettableMs = Infinity;
    for (const {term, phase, suspension} of this.#mayReset ? this.#holds.values() : []) {
      if (term.scope !== 'service' || phase === 'over' || suspension?.isSettled === true) continue;
      this.#resettableMs = Math.min(this.#resettableMs, term.endMs);
    }
    let dueMs = Infinity;
    for (const [name, hold] of this.#holds) dueMs = Math.min(dueMs, this.#tend(name, hold, nowMs));
    // A check takes longer than a kill, so none comes before the last kill.
    for (const [name, hold] of this.#holds) {
      if (hold.phase === 'suspended') dueMs = Math.min(dueMs, this.#watch(name, hold, nowMs));
    }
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
      if (scope !== 'service' || hold.phase !== 'held' || hold.isOvertime || nowMs < stopMs)
        continue;
      if (hold.sparedMs > 0 && !isAgain) continue;
      hold.sparedMs = Math.min(nowMs + lookMs, nowMs < endMs ? endMs : Infinity);
    }
  }

  #unnamed(terms: readonly Term[]): readonly ServiceName[] {
    const named = new Set(terms.flatMap(({services}) => services));
    return [...this.#holds.keys()].filter((name) => !named.has(name));
  }

  #move(name: ServiceName, term: Term, {atMs, resumed}: GuardOrder): void {
    const hold = this.#holds.get(name);
    if (hold === undefined || (hold.phase === 'over' && term.endMs > hold.term.endMs)) {
      const describedMs = term.isSuspended === true ? atMs + describeMs : 0;
      this.#holds.set(name, {...untouched, term, describedMs, checks: new Map()});
      return;
    }
    const isResumed = resumed?.includes(name) === true && !hold.isOvertime;
    if (isResumed && (hold.phase === 'suspended' || hold.phase === 'held')) {
      Object.assign(hold, {term, phase: 'held', sparedMs: 0, describedMs: 0, resumeMs: atMs});
      return;
    }
    if (hold.phase === 'ending' || hold.phase === 'over') return;
    // A lease that has ended stays ended: another node may have taken over in the gap.
    const hasLapsed = hold.term.scope === 'service' && atMs >= hold.term.endMs;
    if (hasLapsed || hold.phase === 'suspended' || hold.isOvertime) {
      if (term.isTaken === true) hold.term = {...hold.term, isTaken: true};
      if (term.isStopping) hold.giveUpMs = Math.min(hold.giveUpMs, atMs);
      return;
    }
    if (hold.phase === 'tried' && term.stopMs > atMs) hold.phase = 'held';
    hold.term = hold.phase === 'held' ? this.#kept(term) : term;
    this.#endWait(hold);
  }

  /** A term that was sent before a stall and arrives after it is no result of the awaited look. */
  #endWait(hold: Hold): void {
    const {scope, stopMs} = hold.term;
    if (scope !== 'service' || !this.#isAlone || stopMs > hold.sparedMs) hold.sparedMs = 0;
  }

  #gripsOf(service: ServiceName): ReadonlyMap<string, Grip> {
    return this.#grips.get(service) ?? new Map([['all', noGrip]]);
  }

  #tend(service: ServiceName, hold: Hold, nowMs: number): number {
    const {scope, stopMs, endMs, isStopping, suspendMs, isTaken} = hold.term;
    if (hold.phase === 'over' || hold.phase === 'ending' || hold.phase === 'suspended')
      return Infinity;
    if (scope === 'addresses') {
      if (nowMs - endMs > stalledMs && hold.sparedMs === 0) hold.sparedMs = nowMs + graceMs;
      const dueMs = Math.max(endMs, hold.sparedMs);
      return nowMs < dueMs ? dueMs : this.#strike(service, hold, nowMs);
    }
    if (nowMs < hold.sparedMs) return hold.sparedMs;
    if (hold.isOvertime && (isTaken === true || hold.phase === 'tried')) {
      return this.#strike(service, hold, nowMs);
    }
    const isAble = canSuspend(this.#gripsOf(service).values());
    if (!isAble && nowMs < hold.describedMs) return hold.describedMs;
    const suspends = isAble && suspendMs !== undefined;
    if (nowMs >= endMs) return this.#atDeadline(service, hold, {nowMs, suspends});
    if (hold.resumeMs !== null && nowMs < hold.resumeMs) return hold.resumeMs;
    if (hold.resumeMs !== null) this.#resume(service, hold, nowMs);
    if (suspends) return endMs;
    const idleMs = this.#isExpecting ? (stopMs + endMs) / 2 : stopMs;
    const beginMs = isStopping ? Math.max(stopMs, this.#absentMs) : idleMs;
    if (hold.phase === 'held' && nowMs >= beginMs && this.#ports.stop(service)) {
      hold.phase = 'stopping';
      this.#ports.tell({service, kind: 'stopping', remains: [], lateMs: nowMs - beginMs});
    }
    return hold.phase === 'held' && nowMs < beginMs ? Math.min(beginMs, endMs) : endMs;
  }

  /** A guard that has just woken suspends what it can of any service, for a second look. */
  #atDeadline(service: ServiceName, hold: Hold, {nowMs, suspends}: Moment): number {
    const {endMs, isStopping, isTaken, suspendMs = 0} = hold.term;
    const lateMs = nowMs + this.#lagMs - endMs;
    hold.resumeMs = null;
    hold.isMissed = lateMs > lastStepsMs && !hold.isOvertime && nowMs - this.#wokeMs < lookMs;
    const isIdle = hold.phase === 'held' && !isStopping && !hold.isOvertime && isTaken !== true;
    if (!isIdle || !(suspends || nowMs - this.#wokeMs < lookMs)) {
      return this.#giveUp(service, hold, nowMs);
    }
    const grips = this.#gripsOf(service);
    hold.phase = 'suspended';
    hold.suspension = new Suspension(this.#ports, grips);
    // The time that the daemon would need to stand in for this guard is free for the freeze.
    hold.resetMs = nowMs + checkMs + Math.max(0, backupMs - spareMs - lateMs);
    const killMs = hasLoose(grips) ? hold.resetMs : hold.resetMs - killMsMin;
    hold.lookEndMs = hold.isMissed ? nowMs + secondLookMs : killMs;
    hold.giveUpMs = Math.min(
      hold.giveUpMs,
      Math.max(hold.lookEndMs, suspends ? nowMs + suspendMs : 0),
    );
    this.#ports.tell({service, kind: 'suspended', remains: [], lateMs: nowMs - endMs});
    return Infinity;
  }

  /** Whatever runs after the freeze has had its time, ends the suspension. */
  #watch(service: ServiceName, hold: Hold, nowMs: number): number {
    const suspension = hold.suspension!;
    if (nowMs >= hold.giveUpMs) return this.#giveUp(service, hold, nowMs);
    if (nowMs < hold.watchMs) return Math.min(hold.watchMs, hold.giveUpMs);
    if (suspension.isWhole()) suspension.isSettled = true;
    else if (suspension.isSettled || nowMs >= hold.lookEndMs) {
      return this.#giveUp(service, hold, nowMs);
    }
    hold.watchMs = suspension.isSettled
      ? nowMs + watchMs
      : Math.min(nowMs + pollMs, hold.lookEndMs);
    return Math.min(hold.watchMs, hold.giveUpMs);
  }

  /** It also thaws what an earlier guard has frozen. */
  #resume(service: ServiceName, hold: Hold, nowMs: number): void {
    const grips = hold.suspension?.grips ?? this.#gripsOf(service);
    const lateMs = nowMs - hold.resumeMs!;
    for (const grip of grips.values()) if (grip.suspend === 'freeze') this.#ports.thaw(grip);
    Object.assign(hold, untouched);
    this.#ports.tell({service, kind: 'resumed', remains: [], lateMs});
  }

  /**
   * A reset can not bring back a deadline that was missed. So if nobody is known to have taken
   * over, what only its own stop ends gets the time for that stop, as overtime.
   */
  #giveUp(service: ServiceName, hold: Hold, nowMs: number): number {
    const {stopMs, endMs, isTaken} = hold.term;
    const grips = this.#gripsOf(service);
    if (!hold.isMissed || isTaken === true || hold.phase === 'tried' || !hasLoose(grips)) {
      return this.#strike(service, hold, nowMs);
    }
    hold.suspension?.killFrozen();
    for (const grip of grips.values()) removalOf(this.#ports, grip)();
    const times = {stopMs: nowMs, endMs: nowMs + Math.max(lookMs, endMs - stopMs)};
    hold.term = {...hold.term, ...times, isStopping: true};
    const phase = hold.phase === 'stopping' ? 'stopping' : 'held';
    Object.assign(hold, {...untouched, phase, isOvertime: true});
    this.#ports.tell({service, kind: 'stopping', remains: [], lateMs: nowMs - endMs});
    return nowMs;
  }

  #strike(service: ServiceName, hold: Hold, nowMs: number): number {
    const {suspension} = hold;
    hold.phase = 'ending';
    hold.struckMs = nowMs;
    if (suspension?.isSettled !== false || hold.isMissed) hold.resetMs = nowMs + checkMs;
    else if (!hasLoose(suspension.grips)) hold.resetMs = Math.max(hold.resetMs, nowMs + killMsMin);
    for (const [rid, grip] of suspension?.grips ?? this.#grips.get(service) ?? []) {
      const isAll = hold.term.scope === 'service';
      const rest = isAll ? this.#ports.strike({...grip, addresses: []}) : () => null;
      const unheld = isAll && !grip.isWhole ? 'only its own stop ends it' : null;
      const removal = removalOf(this.#ports, grip);
      hold.checks.set(rid, () => {
        const address = removal();
        return rest() ?? address ?? unheld;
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
    if (remains.length > 0 && nowMs < hold.resetMs) return Math.min(hold.resetMs, nowMs + pollMs);
    hold.phase = 'over';
    const isService = hold.term.scope === 'service';
    const lateMs = hold.suspension === null ? Math.max(0, hold.struckMs - hold.term.endMs) : 0;
    const news = {service, remains, lateMs};
    if (remains.length === 0) this.#ports.tell({...news, kind: isService ? 'ended' : 'unplugged'});
    else if (isService && this.#mayReset) this.#ports.reset({...news, kind: 'reset'});
    else this.#ports.tell({...news, kind: 'left'});
    return Infinity;
  }
}

function hasLoose(grips: ReadonlyMap<string, Grip>): boolean {
  return [...grips.values()].some(({isWhole}) => !isWhole);
}
