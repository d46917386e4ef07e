/**
 * Keeps a guard beside a simulated daemon, as src/daemon/guard/supervisor.ts does with processes:
 * it adopts or replaces the guard, and takes the last steps itself if the guard misses a deadline.
 */

import {needsGuard} from '../../config/check/guard.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {againMs, KillTargetBook, reportOf} from '../../guard/kill-target-book.ts';
import type {PlanProgress} from '../../failover/types.ts';
import {Guard} from '../../guard/guard.ts';
import type {KillTargets, GuardNews, GuardOrder, GuardReport} from '../../guard/types.ts';
import {backupMs, noteMs} from '../../base/common/ending.ts';
import type {DiskId, NodeName, ServiceName} from '../../base/common/ids.ts';
import type {Life} from '../life.ts';
import type {SimGuard} from './guard.ts';
import type {Guards} from './guards.ts';
import {killTargetOf, resourcePorts, ticker, wakesOf} from './last-steps.ts';
import type {Watch} from './lease-watcher.ts';
import type {StopOrder} from './stop-helper.ts';

export interface SupervisorPorts {
  readonly life: Life;
  readonly guards: Guards;
  service(name: ServiceName): StopOrder | undefined;
  watch(): Omit<Watch, 'slots'>;
  report(report: GuardReport): void;
}

/** The times of a start of the guard, of the pause after a failed one, and of an answer, ms. */
const startMs = 100;
const retryMs = 2_000;
const silentMsMax = 2_500;
/** How long the drivers take to tell their kill targets, ms. */
const askMs = 1;

export class SimSupervisor {
  readonly #ports: SupervisorPorts;
  readonly #book: KillTargetBook;
  readonly #backup: Guard;
  readonly #wakeBackup: (byMs: number) => void;
  #guard: SimGuard | null = null;
  readonly #slots = new Map<string, Uint8Array>();
  /** What the guard has for its lease watcher. Undefined if that is not known. */
  #watch: Watch | null | undefined;
  #isWanted = false;
  #hasFailed = false;

  constructor(ports: SupervisorPorts) {
    const {life, guards} = ports;
    this.#ports = ports;
    this.#book = new KillTargetBook({
      service: (name) => ports.service(name)?.config,
      ask: ({name}, resources, done) =>
        life.later(askMs, () =>
          done(resources.map((one) => killTargetOf(guards.machine, name, one))),
        ),
      changed: (...change) => this.#describe(...change),
    });
    this.#backup = new Guard(
      {
        stop: () => false,
        release: () => undefined,
        ...resourcePorts(guards.machine),
        reset: (news) => {
          guards.acted(news);
          guards.note(news);
          life.later(noteMs, () => guards.reset());
        },
        tell: (news) => {
          guards.acted(news);
          ports.report({kind: 'news', news});
        },
      },
      backupMs,
    );
    this.#wakeBackup = ticker(life, () => this.#backup.tick(life.nowMs() - backupMs) + backupMs);
  }

  /** Finds or starts the guard, before the engine exists. */
  open(config: ClusterConfig): void {
    const {guards} = this.#ports;
    for (const note of guards.takeNotes()) this.#ports.report(note);
    const {current} = guards;
    if (current === null && !needsGuard(config)) return;
    this.#want();
    if (current === null || current.process.isPaused) this.#start();
    else this.#use(current);
  }

  apply(config: ClusterConfig): void {
    if (this.#isWanted || !needsGuard(config)) return;
    this.#want();
    this.#ports.life.later(startMs, () => this.#start());
  }

  order(order: GuardOrder): void {
    const guard = this.#guard;
    this.#book.follow(order);
    guard?.order(order);
    this.#tellWatch(order);
    this.#backup.order(order);
    for (const ms of wakesOf(order, 'endMs')) this.#wakeBackup(ms + backupMs);
    if (guard?.process.isPaused !== true) return;
    this.#ports.life.later(silentMsMax, () => {
      if (guard.process.isPaused) guard.kill();
    });
  }

  step(progress: PlanProgress): void {
    this.#book.step(progress);
  }

  /** Call this for each slot that the daemon reads. */
  read(disk: DiskId, node: NodeName, bytes: Uint8Array): void {
    this.#slots.set(`${disk} ${node}`, bytes);
  }

  /** Call this when the daemon has ended. */
  close(): void {
    this.#guard?.disconnect();
  }

  #tellWatch({isAlone}: GuardOrder): void {
    const watch = isAlone === true ? {...this.#ports.watch(), slots: new Map(this.#slots)} : null;
    if (watch === this.#watch || (watch && this.#watch && isSame(watch, this.#watch))) return;
    this.#watch = watch;
    this.#guard?.watch(watch);
  }

  #want(): void {
    const again = (): void => {
      this.#book.again();
      this.#ports.life.later(againMs, again);
    };
    this.#isWanted = true;
    this.#ports.life.later(againMs, again);
  }

  #start(): void {
    const guard = this.#ports.guards.start();
    if (guard !== null) return this.#use(guard);
    this.#ports.life.later(retryMs, () => this.#start());
    if (!this.#hasFailed) this.#ports.report({kind: 'failed', detail: 'it has ended at once'});
    this.#hasFailed = true;
  }

  #use(guard: SimGuard): void {
    const {life} = this.#ports;
    const found = guard.connect({
      news: (news) => life.event(() => this.#hear(news)),
      kept: (untilMs) => life.event(() => this.#backup.keep(untilMs)),
      closed: () =>
        life.event(() => {
          this.#guard = null;
          life.later(startMs, () => this.#start());
        }),
    });
    this.#guard = guard;
    this.#hasFailed = false;
    this.#watch = undefined;
    for (const {service} of found) this.#book.inherit(service);
    this.#book.repeat();
    this.#ports.report({kind: 'holding', pid: guard.pid, resetFault: null, found});
  }

  #hear(news: GuardNews): void {
    this.#ports.guards.takeNotes();
    this.#backup.settle(news);
    this.#ports.report({kind: 'news', news});
  }

  #describe(service: ServiceName, killTargets: KillTargets, isMeasured: boolean): void {
    const known = this.#ports.service(service);
    this.#guard?.describe(
      service,
      killTargets,
      known && {config: known.config, epoch: known.epoch},
    );
    this.#backup.killTarget(service, killTargets);
    if (isMeasured) this.#ports.report(reportOf(service, killTargets));
  }
}

function isSame(one: Watch, other: Watch): boolean {
  return (
    one.config === other.config &&
    String([...one.left]) === String([...other.left]) &&
    [...one.slots].every(([key, bytes]) => {
      const known = other.slots.get(key);
      return bytes === known || bytes.every((byte, at) => byte === known?.[at]);
    })
  );
}
