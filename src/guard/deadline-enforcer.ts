/**
 * Enforces the deadline of one service. This code runs in the guard, a process next to the daemon
 * that makes sure that no service outlives the node's lease, even if the daemon hangs
 * (docs/safety.md). While the node is healthy, the daemon keeps postponing the deadline, and the
 * phase stays `held`.
 *
 * A service that can be suspended goes through these steps:
 * 1. At the deadline `endMs`, the guard pauses its processes with the cgroup freezer and removes
 *    its IP addresses (phase `suspended`).
 * 2. If the daemon permits it, the guard resumes the processes (back to `held`).
 * 3. If instead the service must stop or was taken over, the suspension lasts too long, or a
 *    process is not paused, the guard kills the service as in steps 2 and 3 below.
 *
 * Any other service is stopped:
 * 1. At `stopMs` the guard runs the normal stop, unless the daemon is already doing that
 *    (`stopping`). If the stop succeeds, the phase is `over`, and otherwise `tried`.
 * 2. At `endMs` it kills the processes and removes the addresses (`ending`).
 * 3. If anything is left `checkMs` later, it resets the node, if that is allowed (`over`).
 *
 * For example, node1 is cut off while it runs `web`, and its guard suspends `web` at the deadline.
 * If the network returns before node2 has taken over, the same processes continue. Otherwise they
 * are killed without running again.
 *
 * A service's *class* is a setting, whereas a deadline's *scope* says what the guard acts on. A
 * service of class `address` has no lease, so its deadline has the scope `addresses`, and the guard
 * only removes its IP addresses. The deadline of a leased service has the scope `service`.
 *
 * As an example of the times, take a suspension that begins punctually at `endMs` = 10,000, with
 * `suspendMs` = 60,000:
 * - At 10,000 the guard begins to pause the processes.
 * - At 10,300 (`#pauseDueMs`) it kills them if they have not all paused.
 * - At 10,600 (`#resetMs`) it resets the node if anything has survived that kill.
 * - At 70,000 (`#giveUpMs`) it kills a service that did pause but was never resumed. The reset then
 *   follows at 70,400 if anything is left.
 *
 * After a stall:
 * 1. `Guard.tick` notices that it runs more than `stalledMs` late, and records the time in
 *    `wokeMs`.
 * 2. If all other nodes are off, a stop or kill that is due waits up to `watcherGraceMs` for the
 *    lease watcher to postpone the deadline (`awaitLeaseWatcher`).
 * 3. If the deadline has passed and the guard woke less than `watcherGraceMs` ago, it pauses what
 *    it can, even of a service that it would normally kill. A service that is being stopped or was
 *    taken over is still killed at once (`#atDeadline`).
 * 4. If that pause begins more than `lastStepsMs` after the deadline, another node may already run
 *    the service. The daemon then gets `takeoverInquiryMs` to find out, before the guard kills a
 *    service that cannot stay suspended.
 * 5. A deadline with the scope `addresses` skips steps 2 to 4. If it was missed, the daemon gets
 *    `addressGraceMs`, once, to postpone it.
 *
 * Terms:
 * - A *kill target* lists the processes and addresses of one resource. It is complete (`isWhole`)
 *   if killing these leaves nothing of the resource running. The daemon obtains the kill targets
 *   from its drivers and sends them to the guard (kill-target-book.ts). A new daemon starts without
 *   them, so its backup guard, and any guard that it launches, has none at first.
 * - A *stall* is a time in which the guard did not run, for example in a paused virtual machine.
 * - The *lease watcher* is a helper process that postpones the deadlines while all other nodes are
 *   off.
 * - A *lease request* is the guard's request for the long lease in place of a failed daemon, with
 *   `lease = short`.
 * - The *backup guard* is this same code inside the daemon, which acts `backupMs` later.
 */

import {backupMs, checkMs, lastStepsMs} from '../base/common/ending.ts';
import {noKillTarget, type KillTarget} from '../base/common/kill-target.ts';
import type {ServiceName} from '../base/common/ids.ts';
import {canSuspend, deferredAddressRemoval, Suspension} from './suspension.ts';
import type {PendingDeadline, GuardNews, ServiceDeadline} from './types.ts';
import type {SharedGuardState} from './shared-state.ts';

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
const addressGraceMs = 500;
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
 * (`suspendedPollMs`).
 */
const pollMs = 10;
const suspendedPollMs = 500;

/**
 * The state machine for one service's deadline. On every tick, the guard calls `enforceDeadline`,
 * `monitorSuspension` and `confirmKill`. Each returns when it must be called again, or Infinity if
 * it has nothing to do.
 */
export class DeadlineEnforcer {
  readonly #service: ServiceName;
  readonly #guard: SharedGuardState;
  #deadline: ServiceDeadline;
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
  /** During a suspension, all processes must be paused by this time. */
  #pauseDueMs = 0;
  /** When the suspension is checked next. */
  #nextCheckMs = 0;
  /** When the suspension is given up, and the processes are killed. */
  #giveUpMs = Infinity;
  /** When the daemon asked to resume the service. Null if no such request is pending. */
  #resumeMs: number | null = null;
  /** True if the guard was stalled for so long that another node may have started already. */
  #hasMissedDeadline = false;
  /** When the processes were killed. */
  #killedMs = 0;
  /**
   * For each killed resource, whether its kill target was complete, and a function that describes
   * what is left of it, or returns null.
   */
  readonly #leftoverChecks = new Map<string, {isWhole: boolean; check: () => string | null}>();
  /** When the node is reset if anything is left. */
  #resetMs = 0;

  constructor(
    guard: SharedGuardState,
    service: ServiceName,
    deadline: ServiceDeadline,
    atMs: number,
  ) {
    this.#guard = guard;
    this.#service = service;
    this.#deadline = deadline;
    this.#targetsDueMs = deadline.isSuspended === true ? atMs + killTargetsWaitMs : 0;
  }

  /** True if nothing more will be done about this deadline. */
  get isOver(): boolean {
    return this.#phase === 'over';
  }

  get endMs(): number {
    return this.#deadline.endMs;
  }

  /**
   * True if the deadline is the end of a lease (scope `service`), and the service is neither
   * completely suspended nor finished with. `Guard.toSave` saves these deadlines, so that they are
   * still enforced if both the guard and the daemon die.
   */
  get isPendingLease(): boolean {
    return this.#deadline.scope === 'service' && !this.isOver && this.suspension === null;
  }

  /** The suspension, from when all processes have paused until they are resumed or killed. */
  get suspension(): Suspension | null {
    return this.#phase === 'suspended' && this.#suspension!.hasTakenEffect
      ? this.#suspension
      : null;
  }

  /** True if the guard's own normal stop is running or has failed, and the kill has not begun. */
  get isInStop(): boolean {
    return this.#phase === 'stopping' || this.#phase === 'tried';
  }

  /**
   * The deadline from which the guard process computes its kernel timer, or Infinity if this
   * service needs no timer. That timer resets the node if the guard hangs in a system call
   * (`#withResetTimer` in process.ts).
   *
   * This differs from `isPendingLease` while a completely suspended service is being killed or is
   * about to resume. Its deadline must then be saved again, but it needs no timer, because its
   * processes are still paused.
   */
  get resettableMs(): number {
    const isSafe = this.isOver || this.#suspension?.hasTakenEffect === true;
    return this.#deadline.scope === 'service' && !isSafe ? this.endMs : Infinity;
  }

  /**
   * The deadline and its state. A new daemon that connects to a running guard receives these
   * through `Guard.pendingDeadlines`, and so learns which services the guard has already acted on.
   */
  get found(): PendingDeadline {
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

  /** The service's kill targets, or one incomplete placeholder if the daemon has sent none. */
  get #killTargets(): ReadonlyMap<string, KillTarget> {
    return this.#guard.killTargets.get(this.#service) ?? new Map([['all', noKillTarget]]);
  }

  /**
   * Applies the new deadline that the daemon sent at `atMs`. `isResumed` is true if the daemon
   * permits a suspended service to resume.
   */
  applyNewDeadline(deadline: ServiceDeadline, atMs: number, isResumed: boolean): void {
    if (isResumed && (this.#phase === 'suspended' || this.#hasNotActed)) {
      this.#deadline = deadline;
      this.#phase = 'held';
      this.#delayedUntilMs = this.#targetsDueMs = 0;
      this.#resumeMs = atMs;
      return;
    }
    if (this.#phase === 'ending' || this.#phase === 'over') return;
    // An expired lease is not revived by a later renewal, because another node may have taken over
    // in the gap.
    const hasLapsed = this.#deadline.scope === 'service' && atMs >= this.endMs;
    if (hasLapsed || this.#phase === 'suspended') this.#noteTakenOrStopping(deadline, atMs);
    else this.#adoptTimes(deadline, atMs);
  }

  /** Ignores the new times, and only notes whether the service was taken over or must stop. */
  #noteTakenOrStopping({isTaken, isStopping}: ServiceDeadline, atMs: number): void {
    if (isTaken === true) this.#deadline = {...this.#deadline, isTaken};
    if (isStopping) this.#giveUpMs = Math.min(this.#giveUpMs, atMs);
  }

  /**
   * Adopts the new times. If the guard's normal stop has failed and the new `stopMs` lies in the
   * future, the stop may be tried again then.
   */
  #adoptTimes(deadline: ServiceDeadline, atMs: number): void {
    if (this.#phase === 'tried' && deadline.stopMs > atMs) this.#phase = 'held';
    this.#deadline = this.#hasNotActed ? this.#withExtensions(deadline) : deadline;
    this.#endStallDelay();
  }

  /**
   * Applies the extension that the caller has stored in `noTakeoverBeforeMs` of the shared state.
   * `untilMs` is the time before which the lease watcher has just ruled out a takeover, and serves
   * only to skip a deadline that is already that late. This also moves a deadline that has already
   * passed, unless the guard has acted on it.
   */
  extendByWatcher(untilMs: number): void {
    if (!this.#hasNotActed || this.endMs >= untilMs) return;
    this.#deadline = this.#withExtensions(this.#deadline);
    if (this.#deadline.scope === 'service') this.#endStallDelay();
  }

  /**
   * Applies the extension that the caller has stored in `grantedMs` of the shared state, after the
   * guard's request for the long lease completed at `atMs`. A request that completed after the
   * deadline does not count, because another node may by then have looked for it, found none, and
   * taken over.
   */
  extendByLeaseRequest(atMs: number): void {
    if (this.#hasNotActed && atMs < this.endMs)
      this.#deadline = this.#withExtensions(this.#deadline);
  }

  /** Returns the deadline, postponed as far as the lease watcher or a lease request allows. */
  #withExtensions(deadline: ServiceDeadline): ServiceDeadline {
    const {noTakeoverBeforeMs, grantedMs} = this.#guard;
    const endMs = Math.max(
      grantedMs[deadline.scope],
      deadline.scope === 'service' ? noTakeoverBeforeMs : -Infinity,
    );
    if (endMs <= deadline.endMs) return deadline;
    return {...deadline, stopMs: deadline.stopMs + (endMs - deadline.endMs), endMs};
  }

  /**
   * Delays the guard's action after a stall, so that the lease watcher can report first. A deadline
   * that has not passed yet is still met.
   *
   * An earlier delay is renewed only if `isAgain` is true. The caller sets it if this stall lasted
   * longer than `watcherGraceMs`, so that it may have used up the whole delay, and if there have
   * been at most `stallsMax` stalls since the watcher last postponed the deadlines (guard.ts).
   */
  awaitLeaseWatcher(nowMs: number, isAgain: boolean): void {
    const {scope, stopMs, endMs} = this.#deadline;
    if (scope !== 'service' || !this.#hasNotActed || nowMs < stopMs) return;
    if (this.#delayedUntilMs > 0 && !isAgain) return;
    this.#delayedUntilMs = Math.min(nowMs + watcherGraceMs, nowMs < endMs ? endMs : Infinity);
  }

  /**
   * Ends the delay after a stall, because new times have arrived. There is one exception: if the
   * guard is waiting for the lease watcher, and the new `stopMs` lies within the delay, the delay
   * continues. Such times may have been sent before the stall, and so do not show that the other
   * nodes are still off.
   */
  #endStallDelay(): void {
    const {scope, stopMs} = this.#deadline;
    const awaitsLeaseWatcher = scope === 'service' && this.#guard.isAlone;
    if (!awaitsLeaseWatcher || stopMs > this.#delayedUntilMs) this.#delayedUntilMs = 0;
  }

  /**
   * Applies to the backup guard an action that the real guard has reported, so that the backup
   * guard does not repeat it.
   */
  mirrorRealGuard(kind: GuardNews['kind'], nowMs: number): void {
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

  /** Gives up a suspension, so that `monitorSuspension` kills the service. */
  endSuspension(): void {
    if (this.#phase === 'suspended') this.#giveUpMs = -Infinity;
  }

  /** Records the result of the guard's normal stop. `isClean` is true if it succeeded. */
  stopEnded(isClean: boolean): void {
    if (this.#phase === 'stopping' && !isClean) this.#phase = 'tried';
    const isBeingEnded = this.#phase === 'stopping' || this.#phase === 'ending';
    if (!isClean || !isBeingEnded) return;
    this.#phase = 'over';
    this.#report('stopped', 0);
  }

  /**
   * Cleans up when the service no longer needs a deadline. Paused processes are resumed if
   * `isResumed` is true, as after `ha freeze` or `ha daemon stop --keep`. Otherwise they are
   * killed, because nobody would resume them later.
   */
  release(isResumed: boolean): void {
    if (this.#phase === 'suspended' && isResumed) this.#resume(0);
    else if (this.#phase === 'suspended') this.#suspension!.killFrozen();
    else if (this.#phase === 'held' && this.#resumeMs !== null) this.#resume(0);
  }

  /** Resumes, stops, suspends or kills the service if one of these actions is due. */
  enforceDeadline(nowMs: number): number {
    if (!this.#hasNotActed && !this.isInStop) return Infinity;
    if (this.#deadline.scope === 'addresses') return this.#enforceAddressDeadline(nowMs);
    if (nowMs < this.#delayedUntilMs) return this.#delayedUntilMs;
    if (nowMs >= this.#deadline.stopMs && this.#expectsMainProcesses)
      this.#guard.recheckMainProcesses(this.#service);
    // A service that is already suspended is not killed merely because a new daemon has not sent
    // its kill targets yet.
    const canSuspendAll = canSuspend(this.#killTargets.values());
    if (!canSuspendAll && nowMs < this.#targetsDueMs) return this.#targetsDueMs;
    const willSuspend = canSuspendAll && this.#deadline.suspendMs !== undefined;
    return nowMs >= this.endMs
      ? this.#atDeadline(nowMs, willSuspend)
      : this.#beforeDeadline(nowMs, willSuspend);
  }

  /** True if the main processes should still exist, because no stop or suspension has begun. */
  get #expectsMainProcesses(): boolean {
    return this.#hasNotActed && !this.#deadline.isStopping && this.#deadline.isSuspended !== true;
  }

  /**
   * Removes the IP addresses at the deadline. That is all that a service of class `address` needs.
   */
  #enforceAddressDeadline(nowMs: number): number {
    const {endMs} = this.#deadline;
    // A pending resume means that the service's class was changed to `address` during a suspension.
    if (this.#resumeMs !== null && nowMs < endMs) this.#resume(0);
    // If the guard is late, the daemon has probably stalled too, and gets one chance to catch up.
    if (nowMs - endMs > stalledMs && this.#delayedUntilMs === 0)
      this.#delayedUntilMs = nowMs + addressGraceMs;
    const dueMs = Math.max(endMs, this.#delayedUntilMs);
    return nowMs < dueMs ? dueMs : this.#kill(nowMs);
  }

  /** Takes the steps before the deadline: a pending resume, or the start of the normal stop. */
  #beforeDeadline(nowMs: number, willSuspend: boolean): number {
    const {stopMs, endMs} = this.#deadline;
    if (this.#resumeMs !== null && nowMs < this.#resumeMs) return this.#resumeMs;
    if (this.#resumeMs !== null) this.#resume(nowMs - this.#resumeMs);
    if (!willSuspend) return this.#beginStopIfDue(nowMs);
    // Wake at `stopMs` to verify the main processes. A server that was restarted outside its cgroup
    // cannot be suspended, and must be noticed while there is still time for a normal stop.
    const hasMainProcesses = [...this.#killTargets.values()].some(({mains}) => mains !== undefined);
    return hasMainProcesses && nowMs < stopMs ? stopMs : endMs;
  }

  /**
   * Begins the normal stop when it is due. If the daemon is stopping the service itself, the guard
   * steps in only when the daemon is absent.
   */
  #beginStopIfDue(nowMs: number): number {
    const {stopMs, endMs, isStopping} = this.#deadline;
    const {isDaemonStarting, daemonAbsentMs, ports} = this.#guard;
    // A daemon that is just starting gets half of the stop time to renew the lease.
    const usualBeginMs = isDaemonStarting ? (stopMs + endMs) / 2 : stopMs;
    const beginMs = isStopping ? Math.max(stopMs, daemonAbsentMs) : usualBeginMs;
    if (this.#phase !== 'held') return endMs;
    if (nowMs < beginMs) return Math.min(beginMs, endMs);
    if (ports.stop(this.#service)) {
      this.#phase = 'stopping';
      this.#report('stopping', nowMs - beginMs);
    }
    return endMs;
  }

  /**
   * Suspends or kills the service at its deadline. Right after a stall, the guard pauses what it
   * can even of a service that it would normally kill. That gives the daemon time to find out
   * whether another node has taken over.
   */
  #atDeadline(nowMs: number, willSuspend: boolean): number {
    const {endMs, isStopping, isTaken, suspendMs = 0} = this.#deadline;
    const lateMs = nowMs + this.#guard.lagMs - endMs;
    const hasJustWoken = nowMs - this.#guard.wokeMs < watcherGraceMs;
    this.#resumeMs = null;
    this.#hasMissedDeadline = lateMs > lastStepsMs && hasJustWoken;
    // A service that is being stopped, or was taken over, is killed rather than suspended.
    const maySuspend = this.#hasNotActed && !isStopping && isTaken !== true;
    if (!maySuspend || !(willSuspend || hasJustWoken)) return this.#kill(nowMs);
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
    this.#pauseDueMs = this.#hasMissedDeadline ? nowMs + takeoverInquiryMs : killMs;
    // A suspension that the daemon has allowed lasts up to `suspendMs`. One that only follows a
    // stall ends at `#pauseDueMs`.
    const limitMs = Math.max(this.#pauseDueMs, willSuspend ? nowMs + suspendMs : 0);
    this.#giveUpMs = Math.min(this.#giveUpMs, limitMs);
    this.#report('suspended', nowMs - endMs);
    return Infinity;
  }

  /**
   * Monitors a suspension. The service is killed if the suspension has lasted too long, if a
   * process does not pause in time, or if a paused process runs again.
   */
  monitorSuspension(nowMs: number): number {
    if (this.#phase !== 'suspended') return Infinity;
    const suspension = this.#suspension!;
    if (nowMs >= this.#giveUpMs) return this.#kill(nowMs);
    if (nowMs >= this.#nextCheckMs) {
      // Something that still runs is tolerated only while the pause is first taking effect.
      if (suspension.isNothingRunning()) suspension.hasTakenEffect = true;
      else if (suspension.hasTakenEffect || nowMs >= this.#pauseDueMs) return this.#kill(nowMs);
      const soonMs = Math.min(nowMs + pollMs, this.#pauseDueMs);
      this.#nextCheckMs = suspension.hasTakenEffect ? nowMs + suspendedPollMs : soonMs;
    }
    return Math.min(this.#nextCheckMs, this.#giveUpMs);
  }

  /** Resumes the paused processes, including those that an earlier guard has paused. */
  #resume(lateMs: number): void {
    for (const killTarget of (this.#suspension?.killTargets ?? this.#killTargets).values()) {
      if (killTarget.suspend === 'freeze') this.#guard.ports.thaw(killTarget);
    }
    this.#clearSuspension();
    this.#report('resumed', lateMs);
  }

  /** Returns to the phase `held`, and forgets the suspension and all delays. */
  #clearSuspension(): void {
    this.#phase = 'held';
    this.#delayedUntilMs = this.#targetsDueMs = this.#nextCheckMs = 0;
    this.#suspension = this.#resumeMs = null;
    this.#giveUpMs = Infinity;
    this.#hasMissedDeadline = false;
  }

  /** Kills the service's processes, and prepares the checks that `confirmKill` runs afterwards. */
  #kill(nowMs: number): number {
    const suspension = this.#suspension;
    this.#phase = 'ending';
    this.#killedMs = nowMs;
    // The reset normally follows `checkMs` after the kill. After a failed attempt to pause the
    // processes, the earlier reset time stands, but a kill that can succeed gets at least
    // `killMsMin`.
    const hasPauseFailed = suspension !== null && !suspension.hasTakenEffect;
    if (!hasPauseFailed || this.#hasMissedDeadline) this.#resetMs = nowMs + checkMs;
    else if (!hasIncompleteTarget(suspension.killTargets))
      this.#resetMs = Math.max(this.#resetMs, nowMs + killMsMin);
    this.#applyKillTargets(suspension?.killTargets ?? this.#guard.killTargets.get(this.#service));
    return Infinity;
  }

  /**
   * Kills the processes of each resource, unless that was already done with a target that is at
   * least as complete. Each check then removes the addresses on its first call.
   */
  #applyKillTargets(killTargets: ReadonlyMap<string, KillTarget> | undefined): void {
    const {ports} = this.#guard;
    const killsProcesses = this.#deadline.scope === 'service';
    for (const [rid, killTarget] of killTargets ?? []) {
      const {isWhole} = killTarget;
      const applied = this.#leftoverChecks.get(rid);
      if (applied !== undefined && (applied.isWhole || !isWhole)) continue;
      const processesLeft = killsProcesses
        ? ports.kill({...killTarget, addresses: []})
        : () => null;
      const unkillable =
        killsProcesses && !isWhole ? 'it can only be stopped by its own stop action' : null;
      const removal = deferredAddressRemoval(ports, killTarget);
      const check = (): string | null => {
        const address = removal();
        return processesLeft() ?? address ?? unkillable;
      };
      this.#leftoverChecks.set(rid, {isWhole, check});
    }
  }

  /**
   * After the kill, waits until nothing of the service is left. If that takes too long, it resets
   * the node, or reports the leftovers if a reset is not allowed.
   */
  confirmKill(nowMs: number): number {
    if (this.#phase !== 'ending') return Infinity;
    const {ports, mayReset} = this.#guard;
    const killTargets = this.#guard.killTargets.get(this.#service);
    // The backup guard of a new daemon may receive its kill targets only after the kill. A resource
    // that was not killed must not count as ended.
    this.#applyKillTargets(killTargets);
    const remains = [...this.#leftoverChecks].flatMap(([rid, {check}]) => {
      const left = killTargets?.has(rid) === true ? check() : null;
      return left === null ? [] : [`${rid}: ${left}`];
    });
    if (killTargets === undefined) remains.push('the daemon has not described its resources');
    if (remains.length > 0 && nowMs < this.#resetMs) return Math.min(this.#resetMs, nowMs + pollMs);
    this.#phase = 'over';
    const isService = this.#deadline.scope === 'service';
    const lateMs = this.#suspension === null ? Math.max(0, this.#killedMs - this.endMs) : 0;
    const news = {service: this.#service, remains, lateMs};
    if (remains.length === 0) ports.tell({...news, kind: isService ? 'ended' : 'unplugged'});
    else if (isService && mayReset) ports.reset({...news, kind: 'reset'});
    else ports.tell({...news, kind: 'left'});
    return Infinity;
  }

  /** Reports an action to the daemon. `lateMs` is how long after its due time it began. */
  #report(kind: GuardNews['kind'], lateMs: number): void {
    this.#guard.ports.tell({service: this.#service, kind, remains: [], lateMs});
  }
}

/** Returns true if the guard cannot completely stop at least one of the resources. */
function hasIncompleteTarget(killTargets: ReadonlyMap<string, KillTarget>): boolean {
  return [...killTargets.values()].some(({isWhole}) => !isWhole);
}
