/**
 * Manages the guard from inside the daemon. The guard is a separate process that suspends or stops
 * each service at a deadline, so that none outlives the node's lease.
 *
 * The supervisor makes sure that some process always enforces the deadlines:
 * 1. When the daemon starts, the supervisor adopts the previous daemon's guard if that has the same
 *    version, and otherwise starts a new one (`open`). Any other guard keeps running until the
 *    current one has answered a deadline message.
 * 2. It sends the guard each service's *kill targets*, which list the processes and addresses of
 *    its resources (`grips` in the message).
 * 3. It passes on each *deadline message* of the engine, which sets the deadlines, and saves these
 *    for the next daemon (`order`). A deadline message that only postpones deadlines can be written
 *    to shared memory instead, as a *renewal*, if the guard has permitted that with a *ticket*.
 * 4. It reports the guard's actions to the engine (`hear`).
 * 5. It replaces a guard that has exited, or that does not answer a deadline message in time.
 *
 * In addition, the daemon runs the guard's logic itself, as a *backup guard*. That gets the same
 * deadline messages, but acts `backupMs` later. For example, node1's guard hangs just as node1's
 * lease expires. The backup guard then suspends `db`, still before node2 may start it.
 *
 * The guard can also postpone a deadline without the daemon, in two ways. With `lease = short`, it
 * can request the long lease (lease-request.ts). And while all other nodes are off, a helper
 * process, the *lease watcher*, keeps confirming that no takeover is possible. The supervisor sends
 * the guard the instructions for both.
 *
 * The guard's clock differs from the engine's by `offsetMs`, so all times are converted on the way.
 */

import {backupMs} from '../base/common/ending.ts';
import type {ServiceName} from '../base/common/ids.ts';
import {needsGuard} from '../config/times/guard.ts';
import type {ClusterConfig, ServiceConfig} from '../config/types.ts';
import type {PlanProgress} from '../failover/types.ts';
import {Guard} from './guard.ts';
import {resetNode, ticker} from './host.ts';
import {remeasureMs, KillTargetBook, reportOf} from './kill-target-book.ts';
import type {LeaseRequestInstructions} from './lease-request.ts';
import type {GuardUpdate, PackedInstructions} from './messages.ts';
import {RenewalWriter} from './renewals.ts';
import type {PendingDeadline, GuardNews, DeadlineMessage, KillTargets} from './types.ts';
import type {GuardConnection, SupervisorPorts} from './supervisor-ports.ts';
import {shifted, shiftedGrant} from './clock-shift.ts';

export type GuardConnectionListener = Pick<Supervisor, 'hear' | 'closed'>;

/**
 * A guard counts as hung if it has not answered for `silentPollsMax` polls in a row. Polls are
 * counted instead of time, because a stall of the whole machine is not the guard's fault. If the
 * guard has already left renewals unread for a while, it gets correspondingly fewer polls.
 */
const pollMs = 500;
const silentPollsMax = 4;
/** The pause before the next attempt to start a guard, ms. */
const retryMs = 2_000;

/** Keeps one guard process running, and mirrors everything that it is told to the backup guard. */
export class Supervisor {
  readonly #ports: SupervisorPorts;
  readonly #killTargetBook: KillTargetBook;
  readonly #backupGuard: Guard;
  readonly #wakeBackupGuard: () => void;
  /** The configuration of each service, as it was last sent to the guard for its normal stop. */
  readonly #sentConfigs = new Map<ServiceName, ServiceConfig>();
  /**
   * The saved deadlines that no guard held when this daemon started, for the services whose kill
   * targets are not known yet. The guard gets a later, provisional deadline for these services, and
   * that one must not be saved for the next daemon.
   */
  readonly #recoveredMs = new Map<ServiceName, number>();
  #connection: GuardConnection | null = null;
  #renewals: RenewalWriter | null = null;
  /**
   * Earlier guards, which keep running until their successor has answered its first deadline
   * message.
   */
  #former: GuardConnection[] = [];
  /** How many deadline messages the current guard has not answered yet. */
  #unanswered = 0;
  /** The instructions that the guard has for its lease watcher. Undefined if that is not known. */
  #sentWatcherInstructions: PackedInstructions | null | undefined;
  /** The instructions that the guard has for requesting the long lease. */
  #sentRequestInstructions: LeaseRequestInstructions | undefined;
  /** The instructions that the guard has for detecting a takeover. */
  #sentLookoutInstructions: PackedInstructions | undefined;
  #isGuardNeeded = false;
  /**
   * False until the first deadline message. Until then the backup guard knows less than the saved
   * deadlines, and must not overwrite them.
   */
  #hasDeadlines = false;
  #lastStartError = '';
  /** Cancels the next poll, or the next attempt to start a guard. */
  #cancelWait: (() => void) | undefined;
  #cancelTargetRefresh: (() => void) | undefined;

  constructor(ports: SupervisorPorts) {
    const {host} = ports;
    const tell = (news: GuardNews): void => {
      host.observe?.(news);
      this.#saveDeadlines();
      ports.report({kind: 'news', news});
    };
    const reset = (news: GuardNews): void => resetNode(host, news, tell);
    const noStops = {stop: () => false, release: () => undefined};
    this.#ports = ports;
    this.#killTargetBook = new KillTargetBook({
      service: (name) => ports.service(name)?.config,
      ask: (...question) => ports.ask(...question),
      changed: (...change) => this.#sendKillTargets(...change),
    });
    this.#backupGuard = new Guard({...host.resources, ...noStops, reset, tell}, backupMs);
    this.#wakeBackupGuard = ticker(
      host,
      () => this.#backupGuard.tick(host.nowMs() - backupMs) + backupMs,
    );
  }

  /**
   * Adopts an existing guard or starts a new one. `connections` lead to the guards that
   * earlier daemons have left, normally one or none. The first report is made before `done` is
   * called.
   */
  open(config: ClusterConfig, connections: readonly GuardConnection[], done?: () => void): void {
    if (connections.length > 0 || needsGuard(config)) this.#reportOrphanedDeadlines(connections);
    if (connections.length === 0) return this.apply(config, done);
    const {offsetMs, version} = this.#ports;
    // Collect the deadlines that the existing guards hold, and convert them to the engine's clock.
    const found = connections
      .flatMap(({hello}) => hello?.found ?? [])
      .map((one) => ({...one, endMs: one.endMs - offsetMs}));
    // Only a guard of our own version is adopted. The others run until their replacement answers.
    const own = connections.find(({hello}) => hello?.version === version);
    this.#former = connections.filter((connection) => connection !== own);
    this.#enable();
    if (own === undefined) return this.#start(found, done);
    for (const {service} of found) this.#killTargetBook.inherit(service);
    this.#adopt(own, found);
    done?.();
  }

  /**
   * Starts a guard if the configuration needs one and none is running. A guard that was needed once
   * keeps running until the daemon exits.
   */
  apply(config: ClusterConfig, done?: () => void): void {
    if (this.#isGuardNeeded || !needsGuard(config)) return done?.();
    this.#enable();
    this.#start([], done);
  }

  /**
   * Passes a deadline message of the engine to the guard and to the backup guard, and saves the
   * deadlines. It also updates the guard's instructions for the lease request and the lease
   * watcher.
   */
  order(message: DeadlineMessage): void {
    for (const name of this.#killTargetBook.trackOrder(message)) this.#sentConfigs.delete(name);
    // `ask` is set while the lease is short, and `isAlone` while all other nodes are off.
    if (message.ask !== undefined) this.#sendLeaseRequestInstructions();
    this.#sendDeadlines(shifted(message, this.#ports.offsetMs));
    const watch = message.isAlone === true ? this.#ports.watch() : null;
    if (watch !== this.#sentWatcherInstructions) this.#connection?.send({watch});
    this.#sentWatcherInstructions = watch;
    if (message.terms.some(({suspendMs}) => suspendMs !== undefined))
      this.#sendLookoutInstructions();
    const wasIdle = this.#backupGuard.isIdle;
    this.#backupGuard.order(message);
    this.#hasDeadlines = true;
    this.#saveDeadlines();
    if (message.terms.length > 0 || !wasIdle) this.#wakeBackupGuard();
  }

  /** Updates the kill targets when the daemon starts or stops a resource. */
  step(progress: PlanProgress): void {
    this.#killTargetBook.step(progress);
  }

  /** Disconnects from all guards, and returns the result of each connection's `close`. */
  close(): readonly unknown[] {
    this.#isGuardNeeded = false;
    this.#cancelWait?.();
    this.#cancelTargetRefresh?.();
    return this.#allConnections.map((connection) => connection.close());
  }

  /**
   * Handles a message from a guard: an action that it has taken (`news`), a deadline that it has
   * extended with the long lease (`grant`) or through the lease watcher (`keptMs`), or its answer
   * to a deadline message.
   */
  hear(connection: GuardConnection, message: GuardUpdate): void {
    if ('news' in message) {
      const {news, atMs} = message;
      const ageMs = this.#ports.host.nowMs() + this.#ports.offsetMs - atMs;
      // If the daemon seems to hang, the guard also writes its action to a file for the next
      // daemon. That note is no longer needed, because this daemon has now received the report.
      this.#ports.dropNotes();
      this.#renewals?.setTicket(undefined);
      this.#backupGuard.mirrorRealGuard(news, this.#ports.host.nowMs() - backupMs);
      this.#saveDeadlines();
      this.#ports.report({kind: 'news', news, ...(ageMs > pollMs && {ageMs})});
    } else if ('grant' in message) {
      this.#backupGuard.extendByLeaseRequest(shiftedGrant(message.grant, -this.#ports.offsetMs));
      this.#saveDeadlines();
      this.#wakeBackupGuard();
    } else if ('keptMs' in message) {
      this.#backupGuard.extendByWatcher(message.keptMs - this.#ports.offsetMs);
      this.#saveDeadlines();
      this.#wakeBackupGuard();
    } else if (connection === this.#connection) {
      // The current guard has answered a deadline message. Once it has answered all of them, its
      // ticket permits renewals through shared memory. The earlier guards are no longer needed.
      this.#unanswered -= 1;
      if (this.#unanswered === 0) this.#renewals?.setTicket(message.ticket);
      this.#awaitAnswer(silentPollsMax);
      for (const former of this.#former.splice(0)) former.kill();
    }
  }

  /** Starts a new guard if the connection to the current one has ended. */
  closed(connection: GuardConnection): void {
    if (connection === this.#connection && this.#isGuardNeeded) this.#replace();
  }

  get #allConnections(): readonly GuardConnection[] {
    return this.#connection === null ? this.#former : [this.#connection, ...this.#former];
  }

  /** Reports to the engine the saved deadlines that none of the existing guards holds. */
  #reportOrphanedDeadlines(connections: readonly GuardConnection[]): void {
    const ports = this.#ports;
    const saved = ports.saved();
    if (saved === null) {
      if (connections.length === 0) ports.report({kind: 'recovered', saved});
      return;
    }
    const held = new Set(
      connections.flatMap(({hello}) => hello?.found ?? []).map((one) => one.service),
    );
    const rest = saved.deadlines.filter(({service}) => !held.has(service));
    for (const {service, endMs} of rest) this.#recoveredMs.set(service, endMs);
    const deadlines = rest.map(({service, endMs}) => ({service, endMs: endMs - ports.offsetMs}));
    if (deadlines.length > 0) ports.report({kind: 'recovered', saved: {...saved, deadlines}});
  }

  /**
   * Saves the deadlines. The daemon does this instead of the guard for two reasons: the guard reads
   * renewals with a delay, and a deadline that moves earlier must be saved before the heartbeat
   * that announces the short lease.
   */
  #saveDeadlines(): void {
    if (!this.#hasDeadlines) return;
    const saved = this.#backupGuard.toSave();
    const deadlines = saved.deadlines.map(({service, endMs}) => ({
      service,
      endMs: Math.min(endMs + this.#ports.offsetMs, this.#recoveredMs.get(service) ?? Infinity),
    }));
    this.#ports.host.save({...saved, deadlines});
  }

  /** Sends the guard the instructions for requesting the long lease, if they have changed. */
  #sendLeaseRequestInstructions(): void {
    const order = this.#ports.request();
    if (order.config === this.#sentRequestInstructions?.config) return;
    this.#sentRequestInstructions = order;
    this.#connection?.send({request: this.#ports.packRequest(order)});
  }

  /** Sends the guard the instructions for detecting a takeover, if they have changed. */
  #sendLookoutInstructions(): void {
    const lookout = this.#ports.lookout?.();
    if (lookout === undefined || lookout === this.#sentLookoutInstructions) return;
    this.#sentLookoutInstructions = lookout;
    this.#connection?.send({lookout});
  }

  /**
   * Sends a deadline message as a renewal in shared memory if possible, and otherwise through the
   * socket.
   */
  #sendDeadlines(message: DeadlineMessage): void {
    const nowMs = this.#ports.host.nowMs() + this.#ports.offsetMs;
    if (this.#renewals?.write(message, nowMs) === true) return;
    const silentMs = this.#renewals?.silentMs(nowMs) ?? 0;
    this.#renewals?.noteSentAsMessage(message);
    if (this.#connection !== null) this.#unanswered += 1;
    // Earlier guards get the deadline message too. One of a different version may not understand
    // it, but without it the guard would act on outdated deadlines.
    for (const connection of this.#allConnections) connection.send({order: message});
    if (this.#unanswered === 1) this.#awaitAnswer(silentPollsMax - Math.floor(silentMs / pollMs));
    this.#scheduleTargetRefresh();
  }

  /** Notes that a guard must run from now on, and prepares the backup guard. */
  #enable(): void {
    this.#isGuardNeeded = true;
    this.#ports.prepare();
  }

  /**
   * Schedules a refresh of the kill targets. The timer repeats only while a target may change by
   * itself.
   */
  #scheduleTargetRefresh(): void {
    if (!this.#isGuardNeeded) return;
    this.#cancelTargetRefresh ??= this.#ports.host.later(remeasureMs, () => {
      this.#cancelTargetRefresh = undefined;
      if (this.#killTargetBook.mayChange) this.#scheduleTargetRefresh();
      this.#killTargetBook.measureNext();
    });
  }

  /** Replaces the guard if it does not answer within `pollsLeft` polls. */
  #awaitAnswer(pollsLeft: number): void {
    this.#cancelWait?.();
    if (this.#unanswered === 0 || !this.#isGuardNeeded) return;
    if (pollsLeft === 0) return this.#replace();
    this.#cancelWait = this.#ports.host.later(pollMs, () => this.#awaitAnswer(pollsLeft - 1));
  }

  /**
   * Replaces the guard. The old one is killed first, because if it woke up later, it would act on
   * outdated deadlines.
   */
  #replace(): void {
    const old = this.#connection;
    this.#connection = this.#renewals = null;
    this.#unanswered = 0;
    this.#cancelWait?.();
    try {
      old?.kill();
    } finally {
      this.#start([]);
    }
  }

  /**
   * Starts a guard process and adopts it. `found` lists the deadlines of the earlier guards. `done`
   * is called whether or not the start succeeds.
   */
  #start(found: readonly PendingDeadline[], done?: () => void): void {
    this.#ports.start((started) => {
      try {
        if (!started.ok) this.#retryStartLater(started.error);
        else if (this.#isGuardNeeded) this.#adopt(started.value, found);
        else started.value.close();
      } finally {
        done?.();
      }
    });
  }

  /** Schedules another attempt to start a guard, and reports the failure unless it is a repeat. */
  #retryStartLater(detail: string): void {
    if (this.#isGuardNeeded)
      this.#cancelWait = this.#ports.host.later(retryMs, () => this.#start([]));
    if (detail !== this.#lastStartError) this.#ports.report({kind: 'failed', detail});
    this.#lastStartError = detail;
  }

  /** Makes this the current guard, sends it all kill targets, and reports it to the engine. */
  #adopt(connection: GuardConnection, found: readonly PendingDeadline[]): void {
    const ports = this.#ports;
    this.#connection = connection;
    this.#renewals = connection.memory && new RenewalWriter(connection.memory);
    this.#lastStartError = '';
    this.#sentConfigs.clear();
    this.#sentWatcherInstructions = this.#sentRequestInstructions = undefined;
    this.#sentLookoutInstructions = undefined;
    this.#killTargetBook.resendAll();
    ports.report({kind: 'holding', pid: connection.pid, resetFault: ports.resetFault(), found});
  }

  /**
   * Sends a service's kill targets to the guard and to the backup guard. If the service's
   * configuration has changed, the guard also gets it for its normal stop. `isMeasured` is true if
   * the targets come from the resource drivers, and they are then reported to the engine too.
   */
  #sendKillTargets(service: ServiceName, targets: KillTargets, isMeasured: boolean): void {
    const known = this.#ports.service(service);
    const hasNewConfig = known !== undefined && this.#sentConfigs.get(service) !== known.config;
    if (hasNewConfig) this.#sentConfigs.set(service, known.config);
    const stop = hasNewConfig && {
      stop: this.#ports.pack({config: known.config, epoch: known.epoch}),
    };
    this.#connection?.send({service, grips: targets, ...stop});
    this.#backupGuard.setKillTargets(service, targets);
    this.#scheduleTargetRefresh();
    if (isMeasured) this.#recoveredMs.delete(service);
    if (isMeasured) this.#ports.report(reportOf(service, targets));
  }
}
