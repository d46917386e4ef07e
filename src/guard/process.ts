/**
 * The main loop of the guard process, which suspends or stops services when the node's lease
 * expires, even if the daemon hangs.
 *
 * The process lives as follows:
 * 1. A daemon starts the guard, and any later daemon may connect to it.
 * 2. The daemon sets and postpones the deadlines with *deadline messages*. If a deadline message
 *    would only postpone the deadlines, the daemon may write the new times to shared memory instead
 *    (renewals.ts).
 * 3. When a deadline is due, guard.ts decides what to do.
 * 4. The guard exits when no daemon is connected and no deadline is left.
 *
 * For example, node1's daemon crashes while `db` runs. The guard stays, because it holds a deadline
 * for `db`. Unless a new daemon connects and postpones that deadline, the guard ends or suspends
 * `db` before node2 may start it.
 *
 * Work that may block on a disk or the network runs in a helper process:
 * - The stop helper runs the normal stop of a service (normal-stops.ts).
 * - The lease watcher postpones the deadlines while all other nodes are off.
 * - With `lease = short`, another instance of the lease watcher's program requests the full-length
 *   ("long") lease if the daemon fails.
 */

import {checkMs, noteMs} from '../base/common/ending.ts';
import {Guard} from './guard.ts';
import {resetNode, ticker} from './host.ts';
import {LongLeaseRequester} from './lease-request.ts';
import type {PackedInstructions, ToGuard} from './messages.ts';
import {RenewalReader} from './renewals.ts';
import type {GuardNews, DeadlineMessage} from './types.ts';
import {type ProcessPorts, type Connection, pauseMs} from './process-ports.ts';
import {NormalStops} from './normal-stops.ts';
import {SuspensionWatch} from './suspension-watch.ts';

/** How long the guard delays its exit for its first daemon, for a file write or for a reset, ms. */
const stayMsMax = 10_000;

/** Connects the `Guard` to the daemon, to the helper processes and to the timers. */
export class GuardProcess {
  /** Schedules a tick, in which the guard performs the actions that are due. */
  readonly wake: () => void;
  readonly #ports: ProcessPorts;
  readonly #guard: Guard;
  readonly #stops: NormalStops;
  readonly #requests: LongLeaseRequester;
  readonly #suspensions: SuspensionWatch;
  readonly #renewals: RenewalReader | null;
  readonly #reasonsToStay = new Set<() => void>();
  readonly #endInitialWait: () => void;
  #daemon: Connection | null = null;
  #stopLeaseWatcher: (() => void) | undefined;
  /**
   * The deadlines that this process has saved since its last deadline message, as text. It is empty
   * if nothing has been saved since then, and null until the first deadline message has arrived.
   */
  #savedText: string | null = null;

  /** Wires up the guard. The process then waits up to `stayMsMax` for its first daemon. */
  constructor(ports: ProcessPorts) {
    const {host} = ports;
    // Both a kill or pause and each later check of its result run under the reset timer.
    const underResetTimer = (step: () => () => string | null): (() => string | null) => {
      const check = this.#withResetTimer(step);
      return () => this.#withResetTimer(check);
    };
    this.#ports = ports;
    this.#renewals = ports.shared && new RenewalReader(ports.shared.memory);
    this.#guard = new Guard({
      stop: (service) => this.#withResetTimer(() => this.#stops.stop(service)),
      release: (service) => this.#stops.release(service),
      holds: (target) => host.resources.holds(target),
      kill: (target) => underResetTimer(() => host.resources.kill(target)),
      freeze: (target) => underResetTimer(() => host.resources.freeze(target)),
      thaw: (target) => host.resources.thaw(target),
      reset: (news) => this.#reset(news),
      tell: (news) => this.#reportAction(news),
    });
    this.wake = ticker(host, () => this.#tick());
    this.#stops = new NormalStops(ports, this.#guard, this.wake);
    this.#requests = new LongLeaseRequester({
      nowMs: () => host.nowMs(),
      start: (listener) => ports.startLeaseWatcher(listener),
      granted: (grant) => {
        this.#guard.extendByLeaseRequest(grant);
        this.#daemon?.say({grant});
        ports.publish?.(grant);
        this.wake();
      },
    });
    this.#suspensions = new SuspensionWatch({
      guard: this.#guard,
      start: (listener) => this.#withResetTimer(() => ports.startSuspensionWatcher?.(listener)),
      nowMs: () => host.nowMs(),
      wake: this.wake,
    });
    this.#endInitialWait = this.#delayExit();
  }

  /** Greets a daemon that has connected, and disconnects the previous one. */
  accept(daemon: Connection): void {
    const {version, shared} = this.#ports;
    const former = this.#daemon;
    this.#switchRenewals(null);
    this.#daemon = daemon;
    former?.close();
    this.#endInitialWait();
    daemon.say({
      hello: {
        version,
        found: this.#guard.pendingDeadlines(),
        ...(shared && {shared: shared.place}),
      },
    });
  }

  /**
   * Handles a message from the daemon, which is one of these: new deadlines (`order`), instructions
   * for requesting the long lease (`request`), instructions for the lease watcher (`watch`) or for
   * detecting a takeover (`lookout`), or how to kill the resources of one service (`grips`).
   */
  hear(message: ToGuard): void {
    const guard = this.#guard;
    if ('order' in message) {
      const ticket = this.#switchRenewals(message.order);
      guard.order(message.order);
      this.#savedText = '';
      // Tell the daemon if the lease watcher has ruled out a takeover until a future time
      // (`keptMs`), and acknowledge the deadline message.
      if (guard.keptMs > this.#ports.host.nowMs()) this.#daemon?.say({keptMs: guard.keptMs});
      this.#daemon?.say({alive: true, ...(ticket !== undefined && {ticket})});
    } else if ('request' in message) {
      this.#requests.order = message.request;
    } else if ('lookout' in message) {
      this.#suspensions.instructions = message.lookout;
    } else if ('watch' in message) {
      this.#replaceLeaseWatcher(message.watch);
    } else {
      guard.setKillTargets(message.service, message.grips);
      if (message.stop !== undefined) this.#stops.describe(message.service, message.stop);
    }
    this.wake();
  }

  /** Handles the end of a daemon's connection, unless a newer daemon has already replaced it. */
  closed(daemon: Connection): void {
    if (this.#daemon !== daemon) return;
    this.#daemon = null;
    this.#switchRenewals(null);
    this.#guard.daemonGone();
    this.wake();
  }

  /**
   * Handles the notice that a daemon is starting, which delays the guard's normal stops a little.
   */
  hearStartupNotice(): void {
    this.#applyRenewal();
    this.#guard.expectDaemon();
    this.wake();
  }

  /** Applies a lease renewal from the shared memory, if there is a new one. */
  #applyRenewal(nowMs = this.#ports.host.nowMs()): void {
    const renewal = this.#renewals?.read(nowMs) ?? null;
    if (renewal !== null) this.#guard.renew(renewal);
  }

  /**
   * Applies the last renewal of the previous deadline message, and then accepts only renewals of
   * `order`, or none if that is null. Returns the ticket, a number that the daemon must quote in
   * each renewal, so that a renewal cannot be applied to the wrong deadline message.
   */
  #switchRenewals(message: DeadlineMessage | null): number | undefined {
    this.#applyRenewal();
    return this.#renewals?.switchToOrder(message, this.#ports.host.nowMs());
  }

  /**
   * Performs the actions that are due, and exits the process if nothing needs it any more. Returns
   * when the next tick is due.
   */
  #tick(): number {
    // Read the clock before the renewal. In the other deadline message, a stall between the two
    // reads would compare an old renewal with a later time.
    const nowMs = this.#ports.host.nowMs();
    this.#applyRenewal(nowMs);
    const dueMs = this.#guard.tick(nowMs);
    this.#stops.endIdleHelper();
    this.#saveDeadlines();
    const askMs = this.#requests.requestIfDue(this.#guard.ask, this.#daemon === null);
    this.#suspensions.update();
    const isBusy = this.#stops.isBusy || this.#requests.isBusy(nowMs);
    const isNeeded = this.#daemon !== null || this.#reasonsToStay.size > 0 || isBusy;
    if (!isNeeded && this.#guard.isIdle) this.#ports.exit();
    return Math.min(dueMs, askMs, this.#renewals?.dueMs(nowMs) ?? Infinity);
  }

  /**
   * Saves the deadlines while no daemon is connected to do so. A guard that has not received a
   * deadline message yet knows less than the file, and so does not overwrite it.
   */
  #saveDeadlines(): void {
    if (this.#daemon !== null || this.#savedText === null) return;
    const saved = this.#guard.toSave();
    const text = JSON.stringify(saved);
    if (text === this.#savedText) return;
    this.#savedText = text;
    this.#ports.host.save(saved, this.#delayExit());
  }

  /**
   * Runs `call` under a kernel timer that resets the node. A system call that hangs must not delay
   * the reset that is due after a deadline.
   */
  #withResetTimer<Value>(call: () => Value): Value {
    const leftMs = Math.max(0, this.#guard.resettableMs - this.#ports.host.nowMs());
    return this.#ports.deadMan(leftMs + checkMs + noteMs, call);
  }

  /**
   * Reports an action to the daemon. If the daemon is absent, the action is also written to a file.
   */
  #reportAction(news: GuardNews): void {
    const {host} = this.#ports;
    host.observe?.(news);
    if (this.#guard.isDaemonAbsent(host.nowMs())) host.note(news, this.#delayExit());
    this.#daemon?.say({news, atMs: host.nowMs()});
  }

  /** Resets the node. If that fails, reports which resources may still be running. */
  #reset(news: GuardNews): void {
    const done = this.#delayExit();
    resetNode(this.#ports.host, news, (left) => {
      this.#reportAction(left);
      done();
    });
  }

  /**
   * Keeps the process from exiting until the returned function is called, or `stayMsMax` has
   * passed.
   */
  #delayExit(): () => void {
    const done = (): void => {
      if (this.#reasonsToStay.delete(done)) this.wake();
    };
    this.#reasonsToStay.add(done);
    this.#ports.host.later(stayMsMax, done);
    return done;
  }

  /**
   * Replaces the lease watcher with one that has these instructions, or stops it if they are null.
   * A watcher that exits is restarted after a pause. The watcher runs whenever all other nodes are
   * off, even while the daemon works, because a busy machine might not start it in time later.
   */
  #replaceLeaseWatcher(instructions: PackedInstructions | null): void {
    const {host} = this.#ports;
    this.#stopLeaseWatcher?.();
    this.#stopLeaseWatcher = undefined;
    if (instructions === null) return;
    const watcher = this.#ports.startLeaseWatcher({
      hear: (message) => {
        if (!('keptMs' in message)) return;
        const {keptMs} = message;
        this.#guard.extendByWatcher(keptMs);
        if (!this.#guard.isDaemonAbsent(host.nowMs())) this.#daemon?.say({keptMs});
        this.wake();
      },
      ended: () =>
        (this.#stopLeaseWatcher = host.later(pauseMs, () =>
          this.#replaceLeaseWatcher(instructions),
        )),
    });
    this.#stopLeaseWatcher = () => watcher.kill();
    watcher.tell(instructions);
  }
}
