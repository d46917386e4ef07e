/**
 * The core logic of the guard, a process that runs next to the daemon and enforces the node's lease
 * even if the daemon hangs (docs/safety.md). The guard keeps a deadline for each service that
 * depends on the lease, and lets no part of the service run past that deadline.
 *
 * The daemon sets and postpones the deadlines with *deadline messages*. Without the daemon, a
 * deadline can be postponed in two ways:
 * - While all other nodes are off, a helper process (the lease watcher) keeps confirming that no
 *   node has taken over.
 * - With `lease = short`, a healthy node has a short lease. If its daemon fails, the guard requests
 *   the full-length ("long") lease.
 *
 * To meet a deadline, the guard suspends (pauses) the service, runs its normal stop, or kills it
 * (deadline-enforcer.ts). A *kill target* describes the processes and addresses of one resource. A
 * *stall* is a period in which the guard itself did not run, for example in a paused machine.
 *
 * This class runs twice. The *real guard* is the separate process. The daemon runs a *backup guard*
 * with a clock that is set back, which therefore acts only if the real guard is late.
 *
 * This code uses no clock and no operating system, so the simulator can run it too.
 */

import type {KillTarget} from '../base/common/kill-target.ts';
import type {ServiceName} from '../base/common/ids.ts';
import {DeadlineEnforcer, watcherGraceMs, stalledMs} from './deadline-enforcer.ts';
import type {EnforcerPorts, SharedGuardState} from './shared-state.ts';
import type {Renewal} from './renewals.ts';
import type {Suspension} from './suspension.ts';
import type {
  LeaseRequestTimes,
  PendingDeadline,
  LeaseExtension,
  KillTargets,
  GuardNews,
  DeadlineMessage,
  ServiceDeadline,
} from './types.ts';
import type {SavedDeadlines} from './types.ts';

export interface GuardPorts extends EnforcerPorts {
  /**
   * Called when the service no longer has a deadline. It cancels a normal stop that the guard has
   * begun.
   */
  release(service: ServiceName): void;
}

/** The guard waits again for the lease watcher after at most this many stalls in a row. */
const stallsMax = 3;

const nothingGranted = {service: -Infinity, addresses: -Infinity};

/** Holds the deadlines of all services, and enforces them on each call of `tick`. */
export class Guard {
  readonly #ports: GuardPorts;
  readonly #enforcers = new Map<ServiceName, DeadlineEnforcer>();
  /** For each service and resource, which processes and addresses to suspend or kill. */
  readonly #killTargets = new Map<ServiceName, Map<string, KillTarget>>();
  /** The state that all enforcers read, and that only this class changes. */
  readonly #situation: {-readonly [Field in keyof SharedGuardState]: SharedGuardState[Field]};
  /** When the next tick is due. A tick that comes much later reveals a stall. */
  #dueMs = Infinity;
  #resettableMs = Infinity;
  #stallCount = 0;
  /** Set only while other nodes may believe that this node has the short lease. */
  #requestTimes: LeaseRequestTimes | undefined;
  /** When the node last changed from the long lease to the short one. */
  #shortSinceMs = -Infinity;

  /**
   * `lagMs` is how far the clock of the backup guard is set back. It is 0 for the real guard.
   */
  constructor(ports: GuardPorts, lagMs = 0) {
    this.#ports = ports;
    const never = {
      daemonAbsentMs: -Infinity,
      noTakeoverBeforeMs: -Infinity,
      wokeMs: -Infinity,
    } satisfies Partial<SharedGuardState>;
    const unset = {
      isDaemonStarting: false,
      mayReset: false,
      isAlone: false,
      grantedMs: nothingGranted,
    } satisfies Partial<SharedGuardState>;
    const verify = (service: ServiceName): void => this.#recheckMainProcesses(service);
    this.#situation = {
      ports,
      lagMs,
      killTargets: this.#killTargets,
      recheckMainProcesses: verify,
      ...never,
      ...unset,
    };
  }

  /** True if no deadline is pending. */
  get isIdle(): boolean {
    return [...this.#enforcers.values()].every(({isOver}) => isOver);
  }

  /**
   * The earliest deadline that may lead to a reset of the node, as computed at the start of the
   * current tick. Infinity if there is none.
   */
  get resettableMs(): number {
    return this.#resettableMs;
  }

  /** The earliest deadline of a leased service that is not completely suspended or stopped. */
  get nextActionMs(): number {
    return [...this.#enforcers.values()].reduce(
      (ms, one) => Math.min(ms, one.resettableMs),
      Infinity,
    );
  }

  /** The services that are completely suspended. */
  get suspensions(): ReadonlyMap<ServiceName, Suspension> {
    const all = new Map<ServiceName, Suspension>();
    for (const [name, {suspension}] of this.#enforcers) if (suspension) all.set(name, suspension);
    return all;
  }

  /** Has a suspended service killed at the next tick, because another node has taken it over. */
  endSuspension(service: ServiceName): void {
    this.#enforcers.get(service)?.endSuspension();
  }

  /** The time before which the lease watcher has ruled out a takeover. */
  get keptMs(): number {
    return this.#situation.noTakeoverBeforeMs;
  }

  /** When and how to request the long lease, according to the daemon's last deadline message. */
  get ask(): LeaseRequestTimes | undefined {
    return this.#requestTimes;
  }

  /** Returns true if the daemon has disconnected, or if its next deadline message is overdue. */
  isDaemonAbsent(nowMs: number): boolean {
    return nowMs >= this.#situation.daemonAbsentMs;
  }

  /** Returns the pending deadlines, so that a new daemon can adopt them. */
  pendingDeadlines(): readonly PendingDeadline[] {
    return [...this.#enforcers.values()].filter(({isOver}) => !isOver).map(({found}) => found);
  }

  /** Returns the deadlines that must be saved in case this process dies. */
  toSave(): SavedDeadlines {
    const deadlines = [...this.#enforcers]
      .filter(([, enforcer]) => enforcer.isPendingLease)
      .map(([service, {endMs}]) => ({service, endMs}));
    return {deadlines, isAlone: this.#situation.isAlone};
  }

  /**
   * Applies to the backup guard an action that the real guard has reported, so that the backup
   * guard does not repeat it.
   */
  mirrorRealGuard({service, kind}: GuardNews, nowMs: number): void {
    this.#enforcers.get(service)?.mirrorRealGuard(kind, nowMs);
  }

  /**
   * Postpones the deadlines to `untilMs`, because the lease watcher has found that no node has
   * taken anything over, and that none can before that time. The call is ignored while other nodes
   * may believe that this node has the short lease.
   */
  extendByWatcher(untilMs: number): void {
    if (this.#requestTimes !== undefined) return;
    this.#situation.noTakeoverBeforeMs = Math.max(this.#situation.noTakeoverBeforeMs, untilMs);
    this.#stallCount = 0;
    for (const enforcer of this.#enforcers.values()) enforcer.extendByWatcher(untilMs);
  }

  /**
   * Postpones the deadlines after the guard's own request for the long lease has succeeded. A
   * request from before the lease last became short does not count.
   */
  extendByLeaseRequest({askedMs, atMs, untilMs}: LeaseExtension): void {
    if (askedMs < this.#shortSinceMs) return;
    const {service, addresses} = this.#situation.grantedMs;
    this.#situation.grantedMs = {
      service: Math.max(service, untilMs.service),
      addresses: Math.max(addresses, untilMs.addresses),
    };
    for (const enforcer of this.#enforcers.values()) enforcer.extendByLeaseRequest(atMs);
  }

  /**
   * Stores when to request the long lease. If the lease has become short since the last deadline
   * message, all extensions that were gained under the long lease are discarded.
   */
  #storeRequestTimes(ask: LeaseRequestTimes | undefined): void {
    this.#requestTimes = ask;
    if (ask === undefined || ask.sinceMs <= this.#shortSinceMs) return;
    this.#shortSinceMs = ask.sinceMs;
    this.#situation.noTakeoverBeforeMs = -Infinity;
    this.#situation.grantedMs = nothingGranted;
  }

  /** Applies a deadline message from the daemon, which sets, postpones or releases deadlines. */
  order({atMs, quietMs, mayReset, isAlone, ask, terms, resumed, released}: DeadlineMessage): void {
    this.#storeRequestTimes(ask);
    // The daemon counts as absent if it sends no further deadline message within `quietMs`.
    this.#situation.daemonAbsentMs = atMs + quietMs;
    this.#situation.isDaemonStarting = false;
    this.#situation.mayReset = mayReset;
    // `isAlone` means that all other nodes are off.
    this.#situation.isAlone = isAlone === true;
    // Each entry of `terms` is one deadline, which several services may share.
    for (const deadline of terms) {
      for (const name of deadline.services) {
        const enforcer = this.#enforcers.get(name);
        // A later deadline for a service whose enforcement has finished gets a new enforcer.
        if (enforcer === undefined || (enforcer.isOver && deadline.endMs > enforcer.endMs)) {
          this.#enforcers.set(name, new DeadlineEnforcer(this.#situation, name, deadline, atMs));
        } else enforcer.applyNewDeadline(deadline, atMs, resumed?.includes(name) === true);
      }
    }
    // `others` releases every service that this deadline message gives no deadline.
    for (const name of released === 'others' ? this.#servicesMissingFrom(terms) : released) {
      this.#enforcers.get(name)?.release(resumed?.includes(name) === true);
      this.#forget(name);
    }
  }

  /** Applies a renewal, which is the last deadline message with later times (renewals.ts). */
  renew({order: message, atMs, movedMs}: Renewal): void {
    this.order(message);
    this.#situation.daemonAbsentMs = atMs + message.quietMs;
    // The next tick is due later as well. Otherwise it would seem late, and be mistaken for a
    // stall.
    this.#dueMs += movedMs;
  }

  /** Returns the services that have a deadline but do not appear in `terms`. */
  #servicesMissingFrom(terms: readonly ServiceDeadline[]): readonly ServiceName[] {
    const named = new Set(terms.flatMap(({services}) => services));
    return [...this.#enforcers.keys()].filter((name) => !named.has(name));
  }

  /** Drops the service's deadline and kill targets, and cancels the guard's own stop of it. */
  #forget(service: ServiceName): void {
    this.#enforcers.delete(service);
    this.#killTargets.delete(service);
    this.#ports.release(service);
  }

  /**
   * Notes that a daemon is starting. Until its first deadline message, the guard delays each normal
   * stop by half of the time reserved for it, so that the daemon has a chance to renew the lease.
   */
  expectDaemon(): void {
    this.#situation.isDaemonStarting = true;
  }

  /** Notes that the daemon has disconnected, so that it counts as absent at once. */
  daemonGone(): void {
    this.#situation.daemonAbsentMs = -Infinity;
  }

  /**
   * Stores the kill targets of a service. During the guard's own stop, a complete target
   * (`isWhole`) is not replaced by an incomplete one, because the stop empties the cgroups, which
   * then look as if they had never contained the service.
   */
  setKillTargets(service: ServiceName, killTargets: KillTargets): void {
    const isInStop = this.#enforcers.get(service)?.isInStop === true;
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

  /** Marks each kill target as incomplete whose main process is no longer in its cgroup. */
  #recheckMainProcesses(service: ServiceName): void {
    const killTargets = this.#killTargets.get(service);
    for (const [rid, killTarget] of killTargets ?? []) {
      // `mains` identifies the main processes. An incomplete target also loses its `suspend` field.
      const {mains, suspend: _, ...rest} = killTarget;
      if (mains !== undefined && !this.#ports.holds(killTarget))
        killTargets!.set(rid, {...rest, isWhole: false});
    }
  }

  /** Notes that the guard's own stop has stopped a resource, which then need not be killed. */
  resourceStopped(service: ServiceName, rid: string): void {
    this.#killTargets.get(service)?.delete(rid);
  }

  /** Records the result of the guard's own normal stop. `isClean` is true if it succeeded. */
  stopEnded(service: ServiceName, isClean: boolean): void {
    this.#enforcers.get(service)?.stopEnded(isClean);
  }

  /**
   * Performs the actions that are due, and returns when to call it again. Pass all waiting deadline
   * messages to the guard before calling this.
   */
  tick(nowMs: number): number {
    const enforcers = [...this.#enforcers.values()];
    if (nowMs - this.#dueMs > stalledMs) this.#handleStall(nowMs);
    const first = (time: (enforcer: DeadlineEnforcer) => number): number =>
      enforcers.reduce((ms, enforcer) => Math.min(ms, time(enforcer)), Infinity);
    this.#resettableMs = this.#situation.mayReset
      ? first((enforcer) => enforcer.resettableMs)
      : Infinity;
    // Checking the result takes longer than suspending or killing, so all services are suspended or
    // killed before any of them is checked.
    this.#dueMs = Math.min(
      first((enforcer) => enforcer.enforceDeadline(nowMs)),
      first((enforcer) => enforcer.monitorSuspension(nowMs)),
      first((enforcer) => enforcer.confirmKill(nowMs)),
    );
    return this.#dueMs;
  }

  /**
   * Handles a stall of the guard. If all other nodes are off, the lease watcher gets time to
   * confirm that before the guard acts. After a further stall it gets that time again only if the
   * stall was longer than that time (`watcherGraceMs`), and only up to `stallsMax` stalls in a row.
   */
  #handleStall(nowMs: number): void {
    this.#situation.wokeMs = nowMs;
    if (!this.#situation.isAlone) return;
    this.#stallCount += 1;
    const isAgain = nowMs - this.#dueMs > watcherGraceMs && this.#stallCount <= stallsMax;
    for (const enforcer of this.#enforcers.values()) enforcer.awaitLeaseWatcher(nowMs, isAgain);
  }
}
