/**
 * Enforces the deadline of one service on behalf of the guard, the process that makes sure that no
 * service outlives the node's lease (docs/safety.md).
 *
 * If possible, the guard suspends the service at the deadline `endMs`: it pauses the processes with
 * the cgroup freezer and removes the IP addresses, until the daemon resumes the service or gives it
 * up. Otherwise it takes these steps:
 * 1. At `stopMs` it runs the normal stop, unless the daemon is already doing that.
 * 2. At `endMs` it kills the processes and removes the addresses.
 * 3. If anything is left `checkMs` later, it resets the node.
 *
 * A `Term` holds these times. A kill target describes how to suspend or kill one resource, and is
 * complete (`isNothingRunning`) if that leaves nothing running. The lease watcher is a helper
 * process that postpones the deadline while all other nodes are off. The daemon runs a backup guard
 * (the stand-in), which acts if the real guard is late.
 *
 * The daemon's messages are called orders. A term's `scope` is `service` for a lease deadline, and
 * `addresses` if only the IP addresses must be removed. The guard calls `tend`, `watch` and `check`
 * on every tick, and each returns when it must be called again, or Infinity if it has nothing to
 * do.
 */

import {backupMs, checkMs, lastStepsMs} from '../base/common/ending.ts';
import {noKillTarget, type KillTarget} from '../base/common/kill-target.ts';
import type {ServiceName} from '../base/common/ids.ts';
import {canSuspend, removalOf, Suspension, type ResourcePorts} from './suspension.ts';
import type {FoundHold, Grant, GuardNews, Term} from './types.ts';

/** The actions that a `Hold` can take. None of these functions may throw or block. */
export interface HoldPorts extends ResourcePorts {
  /**
   * Begins the normal stop, whose progress is reported to `Guard.stepDone` and `Guard.stopEnded`.
   * Returns false if the stop cannot begin yet. In that case, call `Guard.tick` when it can.
   */
  stop(service: ServiceName): boolean;
  reset(news: GuardNews): void;
  tell(news: GuardNews): void;
}

/** The guard's state that all services share. Only the class `Guard` changes it. */
export interface Situation {
  readonly ports: HoldPorts;
  /** How far the clock of the backup guard is set back. 0 for the real guard. */
  readonly lagMs: number;
  readonly killTargets: ReadonlyMap<ServiceName, ReadonlyMap<string, KillTarget>>;
  /**
   * Marks the kill targets as incomplete whose main process has left its cgroup. Only their normal
   * stop can then stop these resources.
   */
  readonly verify: (service: ServiceName) => void;
  /** From this time on the daemon counts as absent. */
  readonly absentMs: number;
  /** True from the start of a daemon until its first order. */
  readonly isExpecting: boolean;
  readonly mayReset: boolean;
  /** True while all other nodes are off. */
  readonly isAlone: boolean;
  /** The lease watcher has found that no node can take over before this time. */
  readonly keptMs: number;
  /** The deadlines that the guard has obtained by requesting the long lease itself. */
  readonly grantedMs: Grant['untilMs'];
  /** When the guard last woke from a stall. */
  readonly wokeMs: number;
}

/** A guard that wakes more than this many ms late was stalled, and the daemon probably was too. */
export const stalledMs = 100;
/**
 * After a stall, the lease watcher gets this many ms to confirm that the other nodes are still off.
 */
export const watcherGraceMs = 1_000;
/**
 * After a stall, the daemon gets this many ms to postpone the deadline of a service of class
 * `address`.
 */
const graceMs = 500;
/**
 * If the guard has missed a deadline in a stall, the daemon gets this many ms to find out from the
 * other nodes and the disk whether the service was taken over.
 */
const takeoverInquiryMs = 2_000;
/** A new daemon obtains the kill targets from its drivers within this many ms. */
const killTargetsWaitMs = 6_000;
/** This much of the time before a reset is reserved for killing processes that fail to pause. */
const killMsMin = 300;
/**
 * How often the guard checks an action in progress (`pollMs`), and a completed suspension
 * (`watchMs`).
 */
const pollMs = 10;
const watchMs = 500;

/** The state machine for one service's deadline. */
export class Hold {
  readonly #service: ServiceName;
  readonly #guard: Situation;
  #term: Term;
  /**
   * How far the enforcement has progressed:
   * - `held`: the guard has not acted.
   * - `stopping`, `tried`: the guard's normal stop is running, or has failed.
   * - `suspended`: the guard has suspended the service.
   * - `ending`: the guard has killed the service, and checks whether anything is left.
   * - `over`: nothing more is done about this deadline.
   */
  #phase: 'held' | 'stopping' | 'tried' | 'suspended' | 'ending' | 'over' = 'held';
  /**
   * After a stall of the guard, nothing is done before this time, even if the deadline has passed.
   */
  #delayedUntilMs = 0;
  /** For a service that was already suspended, until when the guard waits for its kill targets. */
  #targetsDueMs: number;
  /** Set from when the processes are paused until they are resumed. */
  #suspension: Suspension | null = null;
  /**
   * The times of a suspension. Everything must be paused by `#pauseDueMs`, the next check is due at
   * `#watchMs`, and the processes are killed at `#giveUpMs`.
   */
  #pauseDueMs = 0;
  #watchMs = 0;
  #giveUpMs = Infinity;
  /** When the daemon gave the order to resume. Null if no such order is pending. */
  #resumeMs: number | null = null;
  /** True if the guard was stalled for so long that another node may have started already. */
  #isMissed = false;
  /** Set by the kill: when it happened, how to check each resource, and when the reset follows. */
  #killedMs = 0;
  readonly #checks = new Map<string, () => string | null>();
  #resetMs = 0;

  constructor(guard: Situation, service: ServiceName, term: Term, atMs: number) {
    this.#guard = guard;
    this.#service = service;
    this.#term = term;
    this.#targetsDueMs = term.isSuspended === true ? atMs + killTargetsWaitMs : 0;
  }

  /** True if nothing more will be done about this deadline. */
  get isOver(): boolean {
    return this.#phase === 'over';
  }

  get endMs(): number {
    return this.#term.endMs;
  }

  /** True if the deadline is the end of a lease, and some part of the service may still run. */
  get isPendingLease(): boolean {
    const isFrozen = this.#phase === 'suspended' && this.#suspension!.isSettled;
    return this.#term.scope === 'service' && !this.isOver && !isFrozen;
  }

  /** True if the guard's own normal stop is running or has failed, and the kill has not begun. */
  get isInStop(): boolean {
    return this.#phase === 'stopping' || this.#phase === 'tried';
  }

  /** The deadline if it may still lead to a reset, else Infinity. */
  get resettableMs(): number {
    const isSafe = this.isOver || this.#suspension?.isSettled === true;
    return this.#term.scope === 'service' && !isSafe ? this.endMs : Infinity;
  }

  /** The deadline and its state, as they are reported to a new daemon. */
  get found(): FoundHold {
    return {
      service: this.#service,
      endMs: this.endMs,
      isDoomed: !this.#hasNotActed,
      ...(this.#phase === 'suspended' && {isSuspended: true as const}),
    };
  }

  /** True if the guard has not acted on this deadline yet. */
  get #hasNotActed(): boolean {
    return this.#phase === 'held';
  }

  get #killTargets(): ReadonlyMap<string, KillTarget> {
    return this.#guard.killTargets.get(this.#service) ?? new Map([['all', noKillTarget]]);
  }

  /**
   * Applies new times from an order that the daemon issued at `atMs`. `isResumed` is true if the
   * daemon permits a suspended service to resume.
   */
  move(term: Term, atMs: number, isResumed: boolean): void {
    if (isResumed && (this.#phase === 'suspended' || this.#hasNotActed)) {
      this.#term = term;
      this.#phase = 'held';
      this.#delayedUntilMs = this.#targetsDueMs = 0;
      this.#resumeMs = atMs;
      return;
    }
    if (this.#phase === 'ending' || this.#phase === 'over') return;
    // An expired lease is not revived by a later renewal, because another node may have taken over
    // in the gap.
    const hasLapsed = this.#term.scope === 'service' && atMs >= this.endMs;
    if (hasLapsed || this.#phase === 'suspended') this.#noteTakenOrStopping(term, atMs);
    else this.#prolong(term, atMs);
  }

  /** Takes from a term only whether the service was taken over, and whether it must stop. */
  #noteTakenOrStopping({isTaken, isStopping}: Term, atMs: number): void {
    if (isTaken === true) this.#term = {...this.#term, isTaken};
    if (isStopping) this.#giveUpMs = Math.min(this.#giveUpMs, atMs);
  }

  /**
   * Adopts the new times. If the guard's normal stop has failed and the new `stopMs` lies in the
   * future, the stop may be tried again then.
   */
  #prolong(term: Term, atMs: number): void {
    if (this.#phase === 'tried' && term.stopMs > atMs) this.#phase = 'held';
    this.#term = this.#hasNotActed ? this.#withExtensions(term) : term;
    this.#endStallDelay();
  }

  /**
   * Postpones the deadline to `untilMs`, the time before which the lease watcher has ruled out a
   * takeover. This also moves a deadline that has already passed, unless the guard has acted on it.
   */
  keep(untilMs: number): void {
    if (!this.#hasNotActed || this.endMs >= untilMs) return;
    this.#term = this.#withExtensions(this.#term);
    if (this.#term.scope === 'service') this.#endStallDelay();
  }

  /**
   * Applies the long lease that the guard has requested. The request counts only if it completed
   * (`atMs`) before the deadline, because another node looks for it only once the deadline has
   * passed.
   */
  grant(atMs: number): void {
    if (this.#hasNotActed && atMs < this.endMs) this.#term = this.#withExtensions(this.#term);
  }

  /** Returns the term with the extensions from the lease watcher and the lease request applied. */
  #withExtensions(term: Term): Term {
    const {keptMs, grantedMs} = this.#guard;
    const endMs = Math.max(grantedMs[term.scope], term.scope === 'service' ? keptMs : -Infinity);
    if (endMs <= term.endMs) return term;
    return {...term, stopMs: term.stopMs + (endMs - term.endMs), endMs};
  }

  /**
   * Delays the guard's action after a stall, so that the lease watcher can report first. A deadline
   * that has not passed yet is still met. An earlier delay is renewed only if `isAgain` is true.
   */
  awaitLeaseWatcher(nowMs: number, isAgain: boolean): void {
    const {scope, stopMs, endMs} = this.#term;
    if (scope !== 'service' || !this.#hasNotActed || nowMs < stopMs) return;
    if (this.#delayedUntilMs > 0 && !isAgain) return;
    this.#delayedUntilMs = Math.min(nowMs + watcherGraceMs, nowMs < endMs ? endMs : Infinity);
  }

  /**
   * Ends the delay after a stall. While the guard waits for the lease watcher, only a term that
   * reaches beyond the delay ends it, because any other may have been sent before the stall.
   */
  #endStallDelay(): void {
    const {scope, stopMs} = this.#term;
    if (scope !== 'service' || !this.#guard.isAlone || stopMs > this.#delayedUntilMs)
      this.#delayedUntilMs = 0;
  }

  /**
   * Applies to the backup guard an action that the real guard has reported, so that the backup
   * guard does not repeat it.
   */
  settle(kind: GuardNews['kind'], nowMs: number): void {
    if (kind === 'stopping') return;
    if (kind === 'suspended') this.#awaitKillTargets(nowMs);
    else if (kind !== 'resumed') this.#phase = 'over';
    else if (this.#resumeMs !== null) this.#clearSuspension();
  }

  /**
   * Makes the backup guard of a new daemon wait for the kill targets, if it has none yet. Without
   * them it would kill what the real guard has just suspended, or reset the node.
   */
  #awaitKillTargets(nowMs: number): void {
    if (this.#guard.killTargets.has(this.#service)) return;
    if (this.#phase === 'suspended') this.#clearSuspension();
    this.#targetsDueMs = nowMs + killTargetsWaitMs;
  }

  /** Records the result of the guard's normal stop. */
  stopEnded(isClean: boolean): void {
    if (this.#phase === 'stopping' && !isClean) this.#phase = 'tried';
    if (!isClean || (this.#phase !== 'stopping' && this.#phase !== 'ending')) return;
    this.#phase = 'over';
    this.#tell('stopped', 0);
  }

  /**
   * Cleans up when the deadline is released. Paused processes are resumed if `isResumed` is true,
   * and are otherwise killed, because nobody would resume them later. An order both resumes and
   * releases a service after `ha freeze` or `ha daemon stop --keep`.
   */
  letGo(isResumed: boolean): void {
    if (this.#phase === 'suspended' && isResumed) this.#resume(0);
    else if (this.#phase === 'suspended') this.#suspension!.killFrozen();
    else if (this.#phase === 'held' && this.#resumeMs !== null) this.#resume(0);
  }

  /**
   * Takes the steps that are due up to and including the deadline. Like `watch` and `check`, it
   * returns when it must be called again.
   */
  tend(nowMs: number): number {
    if (!this.#hasNotActed && !this.isInStop) return Infinity;
    if (this.#term.scope === 'addresses') return this.#tendAddresses(nowMs);
    if (nowMs < this.#delayedUntilMs) return this.#delayedUntilMs;
    if (nowMs >= this.#term.stopMs && this.#isUntouched) this.#guard.verify(this.#service);
    // A service that is already suspended is not killed merely because a new daemon has not sent
    // its kill targets yet.
    const isAble = canSuspend(this.#killTargets.values());
    if (!isAble && nowMs < this.#targetsDueMs) return this.#targetsDueMs;
    const suspends = isAble && this.#term.suspendMs !== undefined;
    return nowMs >= this.endMs
      ? this.#atDeadline(nowMs, suspends)
      : this.#beforeDeadline(nowMs, suspends);
  }

  /** True if neither a stop nor a suspension can have terminated a main process. */
  get #isUntouched(): boolean {
    return this.#hasNotActed && !this.#term.isStopping && this.#term.isSuspended !== true;
  }

  /** Handles a service of class `address`, of which the guard only removes the IP addresses. */
  #tendAddresses(nowMs: number): number {
    const {endMs} = this.#term;
    // A pending resume means that the service's class was changed to `address` during a suspension.
    if (this.#resumeMs !== null && nowMs < endMs) this.#resume(0);
    if (nowMs - endMs > stalledMs && this.#delayedUntilMs === 0)
      this.#delayedUntilMs = nowMs + graceMs;
    const dueMs = Math.max(endMs, this.#delayedUntilMs);
    return nowMs < dueMs ? dueMs : this.#kill(nowMs);
  }

  /** Takes the steps before the deadline: a pending resume, or the start of the normal stop. */
  #beforeDeadline(nowMs: number, suspends: boolean): number {
    const {stopMs, endMs} = this.#term;
    if (this.#resumeMs !== null && nowMs < this.#resumeMs) return this.#resumeMs;
    if (this.#resumeMs !== null) this.#resume(nowMs - this.#resumeMs);
    if (!suspends) return this.#stopInTime(nowMs);
    // Wake at `stopMs` to verify the main processes. A server that was restarted outside its cgroup
    // cannot be suspended, and must be noticed while there is still time for a normal stop.
    const hasMains = [...this.#killTargets.values()].some(({mains}) => mains !== undefined);
    return hasMains && nowMs < stopMs ? stopMs : endMs;
  }

  /**
   * Begins the normal stop when it is due. If the daemon is stopping the service itself, the guard
   * steps in only when the daemon is absent.
   */
  #stopInTime(nowMs: number): number {
    const {stopMs, endMs, isStopping} = this.#term;
    const {isExpecting, absentMs, ports} = this.#guard;
    // A daemon that is just starting (`isExpecting`) gets half of the stop time to renew the lease.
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

  /**
   * Suspends or kills the service at its deadline. A guard that has just woken from a stall first
   * suspends what it can of any service, so that the daemon can find out whether there was a
   * takeover.
   */
  #atDeadline(nowMs: number, suspends: boolean): number {
    const {endMs, isStopping, isTaken, suspendMs = 0} = this.#term;
    const lateMs = nowMs + this.#guard.lagMs - endMs;
    const hasWoken = nowMs - this.#guard.wokeMs < watcherGraceMs;
    this.#resumeMs = null;
    this.#isMissed = lateMs > lastStepsMs && hasWoken;
    // A service that is being stopped, or was taken over, is killed rather than suspended.
    const isIdle = this.#hasNotActed && !isStopping && isTaken !== true;
    if (!isIdle || !(suspends || hasWoken)) return this.#kill(nowMs);
    this.#phase = 'suspended';
    this.#suspension = new Suspension(this.#guard.ports, this.#killTargets);
    // If the guard is on time, the pause may also use the margin that is reserved for the backup
    // guard.
    this.#resetMs = nowMs + checkMs + Math.max(0, backupMs - lateMs);
    // Processes that fail to pause are killed shortly before the reset. If a kill could not stop
    // everything anyway, the pause gets all the time.
    const killMs = hasIncompleteTarget(this.#killTargets)
      ? this.#resetMs
      : this.#resetMs - killMsMin;
    this.#pauseDueMs = this.#isMissed ? nowMs + takeoverInquiryMs : killMs;
    // A suspension that the daemon has allowed lasts up to `suspendMs`. One that only follows a
    // stall ends at `#pauseDueMs`.
    const limitMs = Math.max(this.#pauseDueMs, suspends ? nowMs + suspendMs : 0);
    this.#giveUpMs = Math.min(this.#giveUpMs, limitMs);
    this.#tell('suspended', nowMs - endMs);
    return Infinity;
  }

  /**
   * Monitors a suspension. The service is killed if the suspension has lasted too long, if a
   * process does not pause in time, or if a paused process runs again.
   */
  watch(nowMs: number): number {
    if (this.#phase !== 'suspended') return Infinity;
    const suspension = this.#suspension!;
    if (nowMs >= this.#giveUpMs) return this.#kill(nowMs);
    if (nowMs >= this.#watchMs) {
      // Check that nothing of the service runs right now. `isSettled` records that this was once
      // so.
      if (suspension.isNothingRunning()) suspension.isSettled = true;
      else if (suspension.isSettled || nowMs >= this.#pauseDueMs) return this.#kill(nowMs);
      const soonMs = Math.min(nowMs + pollMs, this.#pauseDueMs);
      this.#watchMs = suspension.isSettled ? nowMs + watchMs : soonMs;
    }
    return Math.min(this.#watchMs, this.#giveUpMs);
  }

  /** Resumes the paused processes, including those that an earlier guard has paused. */
  #resume(lateMs: number): void {
    for (const killTarget of (this.#suspension?.killTargets ?? this.#killTargets).values()) {
      if (killTarget.suspend === 'freeze') this.#guard.ports.thaw(killTarget);
    }
    this.#clearSuspension();
    this.#tell('resumed', lateMs);
  }

  /** Returns to the phase `held`, and forgets the suspension and all delays. */
  #clearSuspension(): void {
    this.#phase = 'held';
    this.#delayedUntilMs = this.#targetsDueMs = this.#watchMs = 0;
    this.#suspension = this.#resumeMs = null;
    this.#giveUpMs = Infinity;
    this.#isMissed = false;
  }

  /** Kills the service's processes, and prepares the checks that `check` runs afterwards. */
  #kill(nowMs: number): number {
    const {ports} = this.#guard;
    const suspension = this.#suspension;
    this.#phase = 'ending';
    this.#killedMs = nowMs;
    // A failed attempt to pause the processes has already used part of the time before the reset.
    if (suspension?.isSettled !== false || this.#isMissed) this.#resetMs = nowMs + checkMs;
    else if (!hasIncompleteTarget(suspension.killTargets))
      this.#resetMs = Math.max(this.#resetMs, nowMs + killMsMin);
    // Kill the processes of every resource first. Each check then removes the addresses on its
    // first call, and returns a description of what is left, or null.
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

  /**
   * After the kill, waits until nothing of the service is left. If that takes too long, it resets
   * the node, or reports the leftovers if a reset is not allowed.
   */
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

  /** Reports an action to the daemon. `lateMs` is how long after its due time it began. */
  #tell(kind: GuardNews['kind'], lateMs: number): void {
    this.#guard.ports.tell({service: this.#service, kind, remains: [], lateMs});
  }
}

/** Returns true if the guard cannot completely stop at least one of the resources. */
function hasIncompleteTarget(killTargets: ReadonlyMap<string, KillTarget>): boolean {
  return [...killTargets.values()].some(({isWhole}) => !isWhole);
}
