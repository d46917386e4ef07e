/**
 * What the guard does about the deadline of one service (docs/safety.md). If it can, it suspends
 * the service at `endMs`, until the daemon resumes it or gives it up. Otherwise:
 * 1. At `stopMs` it runs the ordinary stop, unless the daemon is doing that.
 * 2. At `endMs` it kills the processes and removes the addresses.
 * 3. If anything is left `checkMs` later, it resets the node.
 */

import {backupMs, checkMs, lastStepsMs} from '../base/common/ending.ts';
import {noKillTarget, type KillTarget} from '../base/common/kill-target.ts';
import type {ServiceName} from '../base/common/ids.ts';
import {canSuspend, removalOf, Suspension, type ResourcePorts} from './suspension.ts';
import type {FoundHold, Grant, GuardNews, Term} from './types.ts';

/** None of these functions may throw or wait. */
export interface HoldPorts extends ResourcePorts {
  /**
   * Begins the ordinary stop, which reports to `stepDone` and `stopEnded`. Returns false if it can
   * not begin yet: call `tick` when it can.
   */
  stop(service: ServiceName): boolean;
  reset(news: GuardNews): void;
  tell(news: GuardNews): void;
}

/** What the guard knows for all its services. Only the guard changes it. */
export interface Situation {
  readonly ports: HoldPorts;
  /** The clock of a guard that stands in for another one is this much behind. */
  readonly lagMs: number;
  readonly killTargets: ReadonlyMap<ServiceName, ReadonlyMap<string, KillTarget>>;
  /** Finds the resources that have lost a main process. Only their own stop ends them then. */
  readonly verify: (service: ServiceName) => void;
  /** From this time on the daemon counts as absent. */
  readonly absentMs: number;
  /** True from the start of a daemon until its first order. */
  readonly isExpecting: boolean;
  readonly mayReset: boolean;
  readonly isAlone: boolean;
  /** The lease watcher has found that no node can take over until this time. */
  readonly keptMs: number;
  /** The deadlines that the guard's own request for the long lease has gained. */
  readonly grantedMs: Grant['untilMs'];
  /** When the guard last woke from a stall. */
  readonly wokeMs: number;
}

/** A guard that wakes this much too late was stalled, and probably the daemon with it. */
export const stalledMs = 100;
/**
 * After such a stall the lease watcher gets this time to find that the other nodes are still off.
 */
export const lookMs = 1_000;
/** After such a stall the daemon gets this time to keep an address of class `address`. */
const graceMs = 500;
/** After a missed deadline the daemon gets this time to ask the other nodes and the disk. */
const secondLookMs = 2_000;
/** A new daemon has asked its drivers for the kill targets within this time. */
const describeMs = 6_000;
/** Of the time until the reset, this much is kept for the kill of what does not freeze. */
const killMsMin = 300;
/** How often the guard checks what it has just done, and a suspension that is complete. */
const pollMs = 10;
const watchMs = 500;

export class Hold {
  readonly #service: ServiceName;
  readonly #guard: Situation;
  #term: Term;
  /** `tried`: the ordinary stop has failed. `over`: nothing more is done about this deadline. */
  #phase: 'held' | 'stopping' | 'tried' | 'suspended' | 'ending' | 'over' = 'held';
  /** After a stall of the guard: nothing is done until this time, whatever the term says. */
  #sparedMs = 0;
  /** For a service that was found suspended: until when the guard waits for its kill targets. */
  #describedMs: number;
  /** Set from the freeze until the thaw. */
  #suspension: Suspension | null = null;
  /** In a suspension: by when nothing may run, when that is checked, and when it becomes a kill. */
  #lookEndMs = 0;
  #watchMs = 0;
  #giveUpMs = Infinity;
  /** When the daemon has ordered to resume. Null once that is done. */
  #resumeMs: number | null = null;
  /** True if the guard was stalled for so long that another node may have started already. */
  #isMissed = false;
  /** From the kill on: when it came, how to check each resource, and when the reset follows. */
  #killedMs = 0;
  readonly #checks = new Map<string, () => string | null>();
  #resetMs = 0;

  constructor(guard: Situation, service: ServiceName, term: Term, atMs: number) {
    this.#guard = guard;
    this.#service = service;
    this.#term = term;
    this.#describedMs = term.isSuspended === true ? atMs + describeMs : 0;
  }

  get isOver(): boolean {
    return this.#phase === 'over';
  }

  get endMs(): number {
    return this.#term.endMs;
  }

  /** True if the deadline is the end of a lease, and something of the service may still run. */
  get isPendingLease(): boolean {
    const isFrozen = this.#phase === 'suspended' && this.#suspension!.isSettled;
    return this.#term.scope === 'service' && !this.isOver && !isFrozen;
  }

  /** True from the begin of the guard's own stop until the deadline. */
  get isInStop(): boolean {
    return this.#phase === 'stopping' || this.#phase === 'tried';
  }

  /** The deadline if it may still lead to a reset, else Infinity. */
  get resettableMs(): number {
    const isSafe = this.isOver || this.#suspension?.isSettled === true;
    return this.#term.scope === 'service' && !isSafe ? this.endMs : Infinity;
  }

  get found(): FoundHold {
    return {
      service: this.#service,
      endMs: this.endMs,
      isDoomed: !this.#isWaiting,
      ...(this.#phase === 'suspended' && {isSuspended: true as const}),
    };
  }

  /** True if the guard has done nothing about this deadline. */
  get #isWaiting(): boolean {
    return this.#phase === 'held';
  }

  get #killTargets(): ReadonlyMap<string, KillTarget> {
    return this.#guard.killTargets.get(this.#service) ?? new Map([['all', noKillTarget]]);
  }

  /** Takes the term of an order that was decided at `atMs`. */
  move(term: Term, atMs: number, isResumed: boolean): void {
    if (isResumed && (this.#phase === 'suspended' || this.#isWaiting)) {
      this.#term = term;
      this.#phase = 'held';
      this.#sparedMs = this.#describedMs = 0;
      this.#resumeMs = atMs;
      return;
    }
    if (this.#phase === 'ending' || this.#phase === 'over') return;
    // A lease that has ended stays ended: another node may have taken over in the gap.
    const hasLapsed = this.#term.scope === 'service' && atMs >= this.endMs;
    if (hasLapsed || this.#phase === 'suspended') this.#noteFate(term, atMs);
    else this.#prolong(term, atMs);
  }

  #noteFate({isTaken, isStopping}: Term, atMs: number): void {
    if (isTaken === true) this.#term = {...this.#term, isTaken};
    if (isStopping) this.#giveUpMs = Math.min(this.#giveUpMs, atMs);
  }

  #prolong(term: Term, atMs: number): void {
    if (this.#phase === 'tried' && term.stopMs > atMs) this.#phase = 'held';
    this.#term = this.#isWaiting ? this.#kept(term) : term;
    this.#endWait();
  }

  /** The lease watcher also moves a deadline that has passed, unless the guard has acted on it. */
  keep(untilMs: number): void {
    if (!this.#isWaiting || this.endMs >= untilMs) return;
    this.#term = this.#kept(this.#term);
    if (this.#term.scope === 'service') this.#endWait();
  }

  /** A request counts only if it has ended before the deadline. Another node reads after that. */
  grant(atMs: number): void {
    if (this.#isWaiting && atMs < this.endMs) this.#term = this.#kept(this.#term);
  }

  #kept(term: Term): Term {
    const {keptMs, grantedMs} = this.#guard;
    const endMs = Math.max(grantedMs[term.scope], term.scope === 'service' ? keptMs : -Infinity);
    if (endMs <= term.endMs) return term;
    return {...term, stopMs: term.stopMs + (endMs - term.endMs), endMs};
  }

  /** Waits for the lease watcher after a stall. A deadline that can still be met is met. */
  awaitLook(nowMs: number, isAgain: boolean): void {
    const {scope, stopMs, endMs} = this.#term;
    if (scope !== 'service' || !this.#isWaiting || nowMs < stopMs) return;
    if (this.#sparedMs > 0 && !isAgain) return;
    this.#sparedMs = Math.min(nowMs + lookMs, nowMs < endMs ? endMs : Infinity);
  }

  /** A term that was sent before a stall and arrives after it is no result of the awaited look. */
  #endWait(): void {
    const {scope, stopMs} = this.#term;
    if (scope !== 'service' || !this.#guard.isAlone || stopMs > this.#sparedMs) this.#sparedMs = 0;
  }

  /** What another guard has finished is not done again. */
  settle(kind: GuardNews['kind'], nowMs: number): void {
    if (kind === 'stopping') return;
    if (kind === 'suspended') this.#awaitKillTargets(nowMs);
    else if (kind !== 'resumed') this.#phase = 'over';
    else if (this.#resumeMs !== null) this.#beginAnew();
  }

  /**
   * The stand-in of a new daemon may know no kill targets yet. Without them it would end what the
   * guard has just suspended, or reset the node.
   */
  #awaitKillTargets(nowMs: number): void {
    if (this.#guard.killTargets.has(this.#service)) return;
    if (this.#phase === 'suspended') this.#beginAnew();
    this.#describedMs = nowMs + describeMs;
  }

  stopEnded(isClean: boolean): void {
    if (this.#phase === 'stopping' && !isClean) this.#phase = 'tried';
    if (!isClean || (this.#phase !== 'stopping' && this.#phase !== 'ending')) return;
    this.#phase = 'over';
    this.#tell('stopped', 0);
  }

  /** Nobody would thaw the processes later. A freeze or `--keep` resumes and releases at once. */
  letGo(isResumed: boolean): void {
    if (this.#phase === 'suspended' && isResumed) this.#resume(0);
    else if (this.#phase === 'suspended') this.#suspension!.killFrozen();
    else if (this.#phase === 'held' && this.#resumeMs !== null) this.#resume(0);
  }

  /** The steps up to the deadline. Like `watch` and `check`, it returns when it is due again. */
  tend(nowMs: number): number {
    if (!this.#isWaiting && !this.isInStop) return Infinity;
    if (this.#term.scope === 'addresses') return this.#tendAddresses(nowMs);
    if (nowMs < this.#sparedMs) return this.#sparedMs;
    if (nowMs >= this.#term.stopMs && this.#isUntouched) this.#guard.verify(this.#service);
    const isAble = canSuspend(this.#killTargets.values());
    if (!isAble && nowMs < this.#describedMs) return this.#describedMs;
    const suspends = isAble && this.#term.suspendMs !== undefined;
    return nowMs >= this.endMs ? this.#atDeadline(nowMs, suspends) : this.#early(nowMs, suspends);
  }

  /** True if neither a stop nor a suspension can have ended a main process. */
  get #isUntouched(): boolean {
    return this.#isWaiting && !this.#term.isStopping && this.#term.isSuspended !== true;
  }

  #tendAddresses(nowMs: number): number {
    const {endMs} = this.#term;
    // The service has got this class while it was suspended.
    if (this.#resumeMs !== null && nowMs < endMs) this.#resume(0);
    if (nowMs - endMs > stalledMs && this.#sparedMs === 0) this.#sparedMs = nowMs + graceMs;
    const dueMs = Math.max(endMs, this.#sparedMs);
    return nowMs < dueMs ? dueMs : this.#kill(nowMs);
  }

  #early(nowMs: number, suspends: boolean): number {
    const {stopMs, endMs} = this.#term;
    if (this.#resumeMs !== null && nowMs < this.#resumeMs) return this.#resumeMs;
    if (this.#resumeMs !== null) this.#resume(nowMs - this.#resumeMs);
    if (!suspends) return this.#stopInTime(nowMs);
    // A server that was restarted from outside is found while there is still time for its stop.
    const hasMains = [...this.#killTargets.values()].some(({mains}) => mains !== undefined);
    return hasMains && nowMs < stopMs ? stopMs : endMs;
  }

  #stopInTime(nowMs: number): number {
    const {stopMs, endMs, isStopping} = this.#term;
    const {isExpecting, absentMs, ports} = this.#guard;
    const idleMs = isExpecting ? (stopMs + endMs) / 2 : stopMs;
    const beginMs = isStopping ? Math.max(stopMs, absentMs) : idleMs;
    if (this.#phase !== 'held') return endMs;
    if (nowMs < beginMs) return Math.min(beginMs, endMs);
    if (ports.stop(this.#service)) {
      this.#phase = 'stopping';
      this.#tell('stopping', nowMs - beginMs);
    }
    return endMs;
  }

  /** A guard that has just woken suspends what it can of any service, for a second look. */
  #atDeadline(nowMs: number, suspends: boolean): number {
    const {endMs, isStopping, isTaken, suspendMs = 0} = this.#term;
    const lateMs = nowMs + this.#guard.lagMs - endMs;
    const hasWoken = nowMs - this.#guard.wokeMs < lookMs;
    this.#resumeMs = null;
    this.#isMissed = lateMs > lastStepsMs && hasWoken;
    const isIdle = this.#isWaiting && !isStopping && isTaken !== true;
    if (!isIdle || !(suspends || hasWoken)) return this.#kill(nowMs);
    this.#phase = 'suspended';
    this.#suspension = new Suspension(this.#guard.ports, this.#killTargets);
    // The time that the daemon would need to stand in for this guard is free for the freeze.
    this.#resetMs = nowMs + checkMs + Math.max(0, backupMs - lateMs);
    const killMs = hasLoose(this.#killTargets) ? this.#resetMs : this.#resetMs - killMsMin;
    this.#lookEndMs = this.#isMissed ? nowMs + secondLookMs : killMs;
    const limitMs = Math.max(this.#lookEndMs, suspends ? nowMs + suspendMs : 0);
    this.#giveUpMs = Math.min(this.#giveUpMs, limitMs);
    this.#tell('suspended', nowMs - endMs);
    return Infinity;
  }

  /** Whatever runs after the freeze has had its time, ends the suspension. */
  watch(nowMs: number): number {
    if (this.#phase !== 'suspended') return Infinity;
    const suspension = this.#suspension!;
    if (nowMs >= this.#giveUpMs) return this.#kill(nowMs);
    if (nowMs >= this.#watchMs) {
      if (suspension.isWhole()) suspension.isSettled = true;
      else if (suspension.isSettled || nowMs >= this.#lookEndMs) return this.#kill(nowMs);
      const soonMs = Math.min(nowMs + pollMs, this.#lookEndMs);
      this.#watchMs = suspension.isSettled ? nowMs + watchMs : soonMs;
    }
    return Math.min(this.#watchMs, this.#giveUpMs);
  }

  /** It also thaws what an earlier guard has frozen. */
  #resume(lateMs: number): void {
    for (const killTarget of (this.#suspension?.killTargets ?? this.#killTargets).values()) {
      if (killTarget.suspend === 'freeze') this.#guard.ports.thaw(killTarget);
    }
    this.#beginAnew();
    this.#tell('resumed', lateMs);
  }

  #beginAnew(): void {
    this.#phase = 'held';
    this.#sparedMs = this.#describedMs = this.#watchMs = 0;
    this.#suspension = this.#resumeMs = null;
    this.#giveUpMs = Infinity;
    this.#isMissed = false;
  }

  #kill(nowMs: number): number {
    const {ports} = this.#guard;
    const suspension = this.#suspension;
    this.#phase = 'ending';
    this.#killedMs = nowMs;
    // A freeze that has failed has used up a part of the time.
    if (suspension?.isSettled !== false || this.#isMissed) this.#resetMs = nowMs + checkMs;
    else if (!hasLoose(suspension.killTargets))
      this.#resetMs = Math.max(this.#resetMs, nowMs + killMsMin);
    const isAll = this.#term.scope === 'service';
    for (const [rid, killTarget] of suspension?.killTargets ??
      this.#guard.killTargets.get(this.#service) ??
      []) {
      const rest = isAll ? ports.kill({...killTarget, addresses: []}) : () => null;
      const unheld = isAll && !killTarget.isWhole ? 'only its own stop ends it' : null;
      const removal = removalOf(ports, killTarget);
      this.#checks.set(rid, () => {
        const address = removal();
        return rest() ?? address ?? unheld;
      });
    }
    return Infinity;
  }

  /** After the kill: waits until nothing is left, or resets the node. */
  check(nowMs: number): number {
    if (this.#phase !== 'ending') return Infinity;
    const {ports, mayReset} = this.#guard;
    const killTargets = this.#guard.killTargets.get(this.#service);
    const remains = [...this.#checks].flatMap(([rid, check]) => {
      const left = killTargets?.has(rid) === true ? check() : null;
      return left === null ? [] : [`${rid}: ${left}`];
    });
    if (killTargets === undefined) remains.push('the daemon has not described its resources');
    if (remains.length > 0 && nowMs < this.#resetMs) return Math.min(this.#resetMs, nowMs + pollMs);
    this.#phase = 'over';
    const isService = this.#term.scope === 'service';
    const lateMs = this.#suspension === null ? Math.max(0, this.#killedMs - this.endMs) : 0;
    const news = {service: this.#service, remains, lateMs};
    if (remains.length === 0) ports.tell({...news, kind: isService ? 'ended' : 'unplugged'});
    else if (isService && mayReset) ports.reset({...news, kind: 'reset'});
    else ports.tell({...news, kind: 'left'});
    return Infinity;
  }

  #tell(kind: GuardNews['kind'], lateMs: number): void {
    this.#guard.ports.tell({service: this.#service, kind, remains: [], lateMs});
  }
}

function hasLoose(killTargets: ReadonlyMap<string, KillTarget>): boolean {
  return [...killTargets.values()].some(({isWhole}) => !isWhole);
}
