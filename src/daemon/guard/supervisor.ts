/**
 * Keeps a guard process beside the daemon, and passes the engine's orders to it. It adopts the
 * guard of the previous daemon, and replaces one that has ended, hangs, or is of another version.
 * If the guard misses a deadline all the same, the daemon takes the last steps itself.
 */

import {performance} from 'node:perf_hooks';
import {needsGuard} from '../../config/check/guard.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {apart, settled} from '../../base/host/faults.ts';
import {prepareRemoval} from '../../base/host/remove-address.ts';
import {resetFault} from '../../base/host/reset.ts';
import {programUrl} from '../../base/host/start-helper.ts';
import {againMs, KillTargetBook, reportOf} from '../../guard/kill-target-book.ts';
import type {Driver, PlanProgress} from '../../failover/types.ts';
import {Guard} from '../../guard/guard.ts';
import {drive, freeze, reset, kill, thaw} from '../../guard/io/last-steps.ts';
import {machineMs, type GuardSetup} from '../../guard/io/wire.ts';
import type {
  FoundHold,
  KillTargets,
  GuardNews,
  GuardOrder,
  GuardReport,
} from '../../guard/types.ts';
import {backupMs} from '../../base/common/ending.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {err} from '../../base/common/result.ts';
import {askKillTarget} from './ask-kill-target.ts';
import {GuardLine} from './line.ts';
import {packWatch, type WatchOrder} from './watch-order.ts';
import {dropNotes, takeNotes} from './notes.ts';
import {packStop, type StopOrder, type StopHelperSetup} from './stop-order.ts';

export interface SupervisorPorts {
  service(name: ServiceName): StopOrder | undefined;
  readonly driverFor: (resource: ResourceConfig) => Driver;
  readonly setup: Omit<GuardSetup, 'stopper' | 'lookout'>;
  readonly stopHelper: StopHelperSetup;
  watch(): WatchOrder;
  report(report: GuardReport): void;
}

/**
 * A guard hangs if it has not answered for this many looks in a row. Looks are counted, not time,
 * because a stall of the whole machine is not the guard's fault.
 */
const lookMs = 500;
const silentLooksMax = 4;
/** The pause before the next try to start a guard, ms. */
const retryMs = 2_000;

export class Supervisor {
  readonly #ports: SupervisorPorts;
  /** The machine's clock less the engine's. */
  readonly #offsetMs = machineMs() - performance.now();
  readonly #book: KillTargetBook;
  readonly #backup: Guard;
  readonly #wakeBackup: () => void;
  /** The configuration of each service that the guard has for its stop helper. */
  readonly #described = new Map<ServiceName, ServiceConfig>();
  readonly #measuring = setInterval(() => this.#book.again(), againMs).unref();
  #line: GuardLine | null = null;
  /** Guards that stay until their successor has answered its first order. */
  #former: GuardLine[] = [];
  /** What the guard has for its lease watcher. Undefined if that is not known. */
  #watch: string | null | undefined;
  #isWanted = false;
  #isStarting = false;
  #fault = '';
  #retryAtMs = 0;
  #silence = {answers: 0, looks: 0};
  #timer: NodeJS.Timeout | undefined;

  constructor(ports: SupervisorPorts) {
    this.#ports = ports;
    this.#book = new KillTargetBook({
      service: (name) => ports.service(name)?.config,
      ask: (config, resources, done) => {
        const order = {config, epoch: ports.service(config.name)?.epoch ?? 0};
        void Promise.all(resources.map((one) => askKillTarget(ports.driverFor, one, order))).then(
          done,
        );
      },
      changed: (...change) => this.#describe(...change),
    });
    this.#backup = new Guard(
      {
        stop: () => false,
        release: () => undefined,
        kill,
        freeze,
        thaw,
        reset: (news) => void reset(ports.setup.state, news).then((left) => this.#hear(left)),
        tell: (news) => this.#hear(news),
      },
      backupMs,
    );
    this.#wakeBackup = drive(this.#backup, () => performance.now() - backupMs);
  }

  /** Finds or starts the guard. Its first reports are made before this resolves. */
  async open(config: ClusterConfig): Promise<void> {
    for (const note of await takeNotes(this.#ports.setup.state)) this.#ports.report(note);
    const lines = await GuardLine.adopt(this.#ports.setup.run, this.#listener);
    const found = lines
      .flatMap(({hello}) => hello?.found ?? [])
      .map((one) => ({...one, endMs: one.endMs - this.#offsetMs}));
    const own = lines.find(({hello}) => hello?.version === this.#ports.setup.version);
    this.#former = lines.filter((line) => line !== own);
    if (own !== undefined) for (const {service} of found) this.#book.inherit(service);
    if (lines.length === 0 && !needsGuard(config)) return;
    this.#want();
    if (own === undefined) await this.#start(found);
    else this.#use(own, found);
  }

  /** A guard that was needed once stays until the daemon ends. */
  async apply(config: ClusterConfig): Promise<void> {
    if (this.#isWanted || !needsGuard(config)) return;
    this.#want();
    await this.#start([]);
  }

  order(order: GuardOrder): void {
    for (const name of this.#book.follow(order)) this.#described.delete(name);
    const shift = (ms: number): number => ms + this.#offsetMs;
    const terms = order.terms.map((one) => ({
      ...one,
      stopMs: shift(one.stopMs),
      endMs: shift(one.endMs),
    }));
    const shifted = {...order, atMs: shift(order.atMs), terms};
    // A former guard of another version may not understand this, but must not act on old times.
    for (const line of [this.#line ?? [], this.#former].flat()) line.send({order: shifted});
    const watch = order.isAlone === true ? packWatch(this.#ports.watch()) : null;
    if (watch !== this.#watch) this.#line?.send({watch});
    this.#watch = watch;
    this.#backup.order(order);
    this.#wakeBackup();
  }

  step(progress: PlanProgress): void {
    this.#book.step(progress);
  }

  /** The guard stays if it still holds a deadline. */
  async close(): Promise<void> {
    this.#isWanted = false;
    clearInterval(this.#timer);
    clearInterval(this.#measuring);
    await Promise.all([this.#line ?? [], this.#former].flat().map((line) => line.close()));
  }

  readonly #listener = {
    news: (news: GuardNews, atMs: number): void => {
      dropNotes(this.#ports.setup.state);
      this.#backup.settle(news);
      this.#hear(news, machineMs() - atMs);
    },
    kept: (untilMs: number): void => {
      this.#backup.keep(untilMs - this.#offsetMs);
      this.#wakeBackup();
    },
    answered: (line: GuardLine): void => {
      if (line === this.#line) for (const former of this.#former.splice(0)) former.kill();
    },
    closed: (line: GuardLine): void => {
      if (line === this.#line && this.#isWanted) this.#replace();
    },
  };

  #hear(news: GuardNews, ageMs = 0): void {
    this.#ports.report({kind: 'news', news, ...(ageMs > lookMs && {ageMs})});
  }

  #want(): void {
    this.#isWanted = true;
    apart('preparing the removal of addresses', prepareRemoval);
    this.#timer = setInterval(() => apart('watching the guard', () => this.#look()), lookMs);
  }

  #look(): void {
    const line = this.#line;
    if (line === null) return this.#replace();
    const isSilent = line.unanswered > 0 && line.answers === this.#silence.answers;
    this.#silence = {answers: line.answers, looks: isSilent ? this.#silence.looks + 1 : 0};
    if (this.#silence.looks >= silentLooksMax) this.#replace();
  }

  /** The old one is killed first: if it woke later, it would act on deadlines that have moved. */
  #replace(): void {
    const old = this.#line;
    this.#line = null;
    old?.kill();
    if (!this.#isStarting && performance.now() >= this.#retryAtMs) void this.#start([]);
  }

  async #start(found: readonly FoundHold[]): Promise<void> {
    const {setup, stopHelper} = this.#ports;
    const url = programUrl(new URL('./stop-helper-main.js', import.meta.url)).href;
    const leaseWatcher = programUrl(new URL('./lease-watcher-main.js', import.meta.url)).href;
    const whole = {
      ...setup,
      lookout: leaseWatcher,
      stopper: {url, argument: JSON.stringify(stopHelper)},
    };
    this.#isStarting = true;
    const begun = await settled(
      'starting the guard',
      () => GuardLine.start(whole, this.#listener),
      err,
    );
    this.#isStarting = false;
    if (begun.ok) return this.#isWanted ? this.#use(begun.value, found) : begun.value.close();
    this.#retryAtMs = performance.now() + retryMs;
    if (begun.error !== this.#fault) this.#ports.report({kind: 'failed', detail: begun.error});
    this.#fault = begun.error;
  }

  #use(line: GuardLine, found: readonly FoundHold[]): void {
    this.#line = line;
    this.#fault = '';
    this.#silence = {answers: 0, looks: 0};
    this.#described.clear();
    this.#watch = undefined;
    this.#book.repeat();
    this.#ports.report({kind: 'holding', pid: line.pid, resetFault: resetFault(), found});
  }

  #describe(service: ServiceName, killTargets: KillTargets, isMeasured: boolean): void {
    const known = this.#ports.service(service);
    const isNews = known !== undefined && this.#described.get(service) !== known.config;
    if (isNews) this.#described.set(service, known.config);
    this.#line?.send({service, killTargets, ...(isNews ? {stop: packStop(known)} : {})});
    this.#backup.killTarget(service, killTargets);
    if (isMeasured) this.#ports.report(reportOf(service, killTargets));
  }
}
