/**
 * The daemon's side of the guard. It keeps a guard process, and passes the engine's orders to it.
 * It adopts the guard of the previous daemon, and replaces one that has ended, hangs, or is of
 * another version. If the guard misses a deadline all the same, a stand-in takes the last steps.
 */

import {backupMs} from '../base/common/ending.ts';
import type {ServiceName} from '../base/common/ids.ts';
import type {Result} from '../base/common/result.ts';
import {needsGuard} from '../config/times/guard.ts';
import type {ClusterConfig, ServiceConfig} from '../config/types.ts';
import type {PlanProgress} from '../failover/types.ts';
import {Guard} from './guard.ts';
import {resetNode, ticker, type GuardHost} from './host.ts';
import {againMs, KillTargetBook, reportOf, type KillTargetsPorts} from './kill-target-book.ts';
import type {RequestOrder} from './lease-request.ts';
import type {GuardUpdate, Hello, Parcel, ToGuard} from './messages.ts';
import {RenewalWriter, type SharedMemory} from './renewals.ts';
import type {StopOrder} from './stop-helper.ts';
import {askTimes, type Grant, type SavedDeadlines} from './types.ts';
import type {FoundHold, GuardNews, GuardOrder, GuardReport, KillTargets} from './types.ts';

/** The daemon's end of the connection to one guard process. */
export interface Line {
  readonly pid: number;
  /** Null if the guard has not greeted in time. */
  readonly hello: Hello | null;
  /** Null if the guard shares none, or if it can not be reached. */
  readonly memory: SharedMemory | null;
  send(message: ToGuard): void;
  kill(): void;
  /** The guard ends if it holds no deadline. */
  close(): unknown;
}

export type LineListener = Pick<Supervisor, 'hear' | 'closed'>;

export interface SupervisorPorts extends Pick<KillTargetsPorts, 'ask'> {
  /** With the engine's clock. */
  readonly host: GuardHost;
  /** The guard's clock less the engine's. */
  readonly offsetMs: number;
  readonly version: string;
  service(name: ServiceName): StopOrder | undefined;
  pack(order: StopOrder): Parcel;
  /** The order for the lease watcher. It is the same value for as long as nothing has changed. */
  watch(): Parcel;
  /** The order for a request, and how it is packed. */
  request(): RequestOrder;
  packRequest(order: RequestOrder): Parcel;
  /** Loads what the stand-in needs, because a disk may hang by the time of a deadline. */
  prepare(): void;
  /** Starts a guard process. It never throws. */
  start(done: (line: Result<Line, string>) => void): void;
  /** Why this daemon could not reset its machine, or null. */
  resetFault(): string | null;
  dropNotes(): void;
  /** What earlier processes have saved since the boot. Null if there is no such file. */
  saved(): SavedDeadlines | null;
  report(report: GuardReport): void;
}

/**
 * A guard hangs if it has not answered for this many polls in a row. Polls are counted, not time,
 * because a stall of the whole machine is not the guard's fault. The time for which it has left the
 * renewals unread is taken off.
 */
const pollMs = 500;
const silentPollsMax = 4;
/** The pause before the next try to start a guard, ms. */
const retryMs = 2_000;

export class Supervisor {
  readonly #ports: SupervisorPorts;
  readonly #book: KillTargetBook;
  readonly #standIn: Guard;
  readonly #wakeStandIn: () => void;
  /** The configuration of each service that the guard has for its stop helper. */
  readonly #described = new Map<ServiceName, ServiceConfig>();
  /**
   * The recovered deadlines of the services whose kill targets are not measured yet. The guard has
   * a provisional deadline for these, which must not reach the next daemon.
   */
  readonly #recoveredMs = new Map<ServiceName, number>();
  #line: Line | null = null;
  #renewals: RenewalWriter | null = null;
  /** Guards that stay until their successor has answered its first order. */
  #former: Line[] = [];
  /** The orders that `#line` has not answered yet. */
  #unanswered = 0;
  /** What the guard has for its lease watcher. Undefined if that is not known. */
  #watch: Parcel | null | undefined;
  /** What the guard has for a request. */
  #request: RequestOrder | undefined;
  #isWanted = false;
  /** Until the first order the stand-in knows less than the saved deadlines. */
  #hasOrder = false;
  #fault = '';
  /** Cancels the next poll, or the next try to start a guard. */
  #cancelWait: (() => void) | undefined;
  #cancelMeasuring: (() => void) | undefined;

  constructor(ports: SupervisorPorts) {
    const {host} = ports;
    const tell = (news: GuardNews): void => {
      host.observe?.(news);
      this.#save();
      ports.report({kind: 'news', news});
    };
    const reset = (news: GuardNews): void => resetNode(host, news, tell);
    const noStops = {stop: () => false, release: () => undefined};
    this.#ports = ports;
    this.#book = new KillTargetBook({
      service: (name) => ports.service(name)?.config,
      ask: (...question) => ports.ask(...question),
      changed: (...change) => this.#describe(...change),
    });
    this.#standIn = new Guard({...host.resources, ...noStops, reset, tell}, backupMs);
    this.#wakeStandIn = ticker(host, () => this.#standIn.tick(host.nowMs() - backupMs) + backupMs);
  }

  /**
   * Adopts or starts the guard. `lines` lead to the guards that earlier daemons have left: normally
   * one, or none. The first report is made before `done`.
   */
  open(config: ClusterConfig, lines: readonly Line[], done?: () => void): void {
    if (lines.length > 0 || needsGuard(config)) this.#recover(lines);
    if (lines.length === 0) return this.apply(config, done);
    const {offsetMs, version} = this.#ports;
    const found = lines
      .flatMap(({hello}) => hello?.found ?? [])
      .map((one) => ({...one, endMs: one.endMs - offsetMs}));
    const own = lines.find(({hello}) => hello?.version === version);
    this.#former = lines.filter((line) => line !== own);
    this.#want();
    if (own === undefined) return this.#start(found, done);
    for (const {service} of found) this.#book.inherit(service);
    this.#use(own, found);
    done?.();
  }

  /** A guard that was needed once stays until the daemon ends. */
  apply(config: ClusterConfig, done?: () => void): void {
    if (this.#isWanted || !needsGuard(config)) return done?.();
    this.#want();
    this.#start([], done);
  }

  order(order: GuardOrder): void {
    for (const name of this.#book.follow(order)) this.#described.delete(name);
    if (order.ask !== undefined) this.#describeRequest();
    this.#pass(shifted(order, this.#ports.offsetMs));
    const watch = order.isAlone === true ? this.#ports.watch() : null;
    if (watch !== this.#watch) this.#line?.send({watch});
    this.#watch = watch;
    const wasIdle = this.#standIn.isIdle;
    this.#standIn.order(order);
    this.#hasOrder = true;
    this.#save();
    if (order.terms.length > 0 || !wasIdle) this.#wakeStandIn();
  }

  step(progress: PlanProgress): void {
    this.#book.step(progress);
  }

  /** Returns what the `close` of each line returns. */
  close(): readonly unknown[] {
    this.#isWanted = false;
    this.#cancelWait?.();
    this.#cancelMeasuring?.();
    return this.#lines.map((line) => line.close());
  }

  hear(line: Line, message: GuardUpdate): void {
    if ('news' in message) {
      const {news, atMs} = message;
      const ageMs = this.#ports.host.nowMs() + this.#ports.offsetMs - atMs;
      // A daemon that has hung gets the news from the guard itself.
      this.#ports.dropNotes();
      this.#renewals?.allow(undefined);
      this.#standIn.settle(news, this.#ports.host.nowMs() - backupMs);
      this.#save();
      this.#ports.report({kind: 'news', news, ...(ageMs > pollMs && {ageMs})});
    } else if ('grant' in message) {
      this.#standIn.grant(shiftedGrant(message.grant, -this.#ports.offsetMs));
      this.#save();
      this.#wakeStandIn();
    } else if ('keptMs' in message) {
      this.#standIn.keep(message.keptMs - this.#ports.offsetMs);
      this.#save();
      this.#wakeStandIn();
    } else if (line === this.#line) {
      this.#unanswered -= 1;
      if (this.#unanswered === 0) this.#renewals?.allow(message.ticket);
      this.#awaitAnswer(silentPollsMax);
      for (const former of this.#former.splice(0)) former.kill();
    }
  }

  closed(line: Line): void {
    if (line === this.#line && this.#isWanted) this.#replace();
  }

  get #lines(): readonly Line[] {
    return this.#line === null ? this.#former : [this.#line, ...this.#former];
  }

  /** Reports the saved deadlines that none of the guards behind `lines` holds. */
  #recover(lines: readonly Line[]): void {
    const ports = this.#ports;
    const saved = ports.saved();
    if (saved === null) {
      if (lines.length === 0) ports.report({kind: 'recovered', saved});
      return;
    }
    const held = new Set(lines.flatMap(({hello}) => hello?.found ?? []).map((one) => one.service));
    const rest = saved.deadlines.filter(({service}) => !held.has(service));
    for (const {service, endMs} of rest) this.#recoveredMs.set(service, endMs);
    const deadlines = rest.map(({service, endMs}) => ({service, endMs: endMs - ports.offsetMs}));
    if (deadlines.length > 0) ports.report({kind: 'recovered', saved: {...saved, deadlines}});
  }

  /**
   * The daemon saves the deadlines itself, because the guard reads a renewal late, and because an
   * earlier deadline must be saved before the heartbeat that announces the short lease.
   */
  #save(): void {
    if (!this.#hasOrder) return;
    const saved = this.#standIn.toSave();
    const deadlines = saved.deadlines.map(({service, endMs}) => ({
      service,
      endMs: Math.min(endMs + this.#ports.offsetMs, this.#recoveredMs.get(service) ?? Infinity),
    }));
    this.#ports.host.save({...saved, deadlines});
  }

  #describeRequest(): void {
    const order = this.#ports.request();
    if (order.config === this.#request?.config && order.leaseId === this.#request.leaseId) return;
    this.#request = order;
    this.#line?.send({request: this.#ports.packRequest(order)});
  }

  #pass(order: GuardOrder): void {
    const nowMs = this.#ports.host.nowMs() + this.#ports.offsetMs;
    if (this.#renewals?.write(order, nowMs) === true) return;
    const silentMs = this.#renewals?.silentMs(nowMs) ?? 0;
    this.#renewals?.sent(order);
    if (this.#line !== null) this.#unanswered += 1;
    // A former guard of another version may not understand this, but must not act on old times.
    for (const line of this.#lines) line.send({order});
    if (this.#unanswered === 1) this.#awaitAnswer(silentPollsMax - Math.floor(silentMs / pollMs));
    this.#measureLater();
  }

  #want(): void {
    this.#isWanted = true;
    this.#ports.prepare();
  }

  /** The timer runs only while a kill target may change by itself. */
  #measureLater(): void {
    if (!this.#isWanted) return;
    this.#cancelMeasuring ??= this.#ports.host.later(againMs, () => {
      this.#cancelMeasuring = undefined;
      if (this.#book.mayChange) this.#measureLater();
      this.#book.again();
    });
  }

  #awaitAnswer(pollsLeft: number): void {
    this.#cancelWait?.();
    if (this.#unanswered === 0 || !this.#isWanted) return;
    if (pollsLeft === 0) return this.#replace();
    this.#cancelWait = this.#ports.host.later(pollMs, () => this.#awaitAnswer(pollsLeft - 1));
  }

  /** The old one is killed first: if it woke later, it would act on deadlines that have moved. */
  #replace(): void {
    const old = this.#line;
    this.#line = this.#renewals = null;
    this.#unanswered = 0;
    this.#cancelWait?.();
    try {
      old?.kill();
    } finally {
      this.#start([]);
    }
  }

  #start(found: readonly FoundHold[], done?: () => void): void {
    this.#ports.start((begun) => {
      try {
        if (!begun.ok) this.#fail(begun.error);
        else if (this.#isWanted) this.#use(begun.value, found);
        else begun.value.close();
      } finally {
        done?.();
      }
    });
  }

  #fail(detail: string): void {
    if (this.#isWanted) this.#cancelWait = this.#ports.host.later(retryMs, () => this.#start([]));
    if (detail !== this.#fault) this.#ports.report({kind: 'failed', detail});
    this.#fault = detail;
  }

  #use(line: Line, found: readonly FoundHold[]): void {
    const ports = this.#ports;
    this.#line = line;
    this.#renewals = line.memory && new RenewalWriter(line.memory);
    this.#fault = '';
    this.#described.clear();
    this.#watch = this.#request = undefined;
    this.#book.repeat();
    ports.report({kind: 'holding', pid: line.pid, resetFault: ports.resetFault(), found});
  }

  #describe(service: ServiceName, targets: KillTargets, isMeasured: boolean): void {
    const known = this.#ports.service(service);
    const isNews = known !== undefined && this.#described.get(service) !== known.config;
    if (isNews) this.#described.set(service, known.config);
    const stop = isNews && {stop: this.#ports.pack({config: known.config, epoch: known.epoch})};
    this.#line?.send({service, grips: targets, ...stop});
    this.#standIn.killTarget(service, targets);
    this.#measureLater();
    if (isMeasured) this.#recoveredMs.delete(service);
    if (isMeasured) this.#ports.report(reportOf(service, targets));
  }
}

function shifted(order: GuardOrder, ms: number): GuardOrder {
  const terms = order.terms.map((one) => ({
    ...one,
    stopMs: one.stopMs + ms,
    endMs: one.endMs + ms,
  }));
  const ask = order.ask && {...order.ask, sinceMs: order.ask.sinceMs + ms};
  for (const name of askTimes) if (ask) ask[name] += ms;
  return {...order, atMs: order.atMs + ms, terms, ...(ask && {ask})};
}

function shiftedGrant({askedMs, atMs, untilMs}: Grant, ms: number): Grant {
  const [service, addresses] = [untilMs.service + ms, untilMs.addresses + ms];
  return {askedMs: askedMs + ms, atMs: atMs + ms, untilMs: {service, addresses}};
}
