/** Starts each scheduled transfer on the node where its service is up. */

import type {ServiceConfig} from '../../config/types.ts';
import {RunHistory} from '../../failover/io/run-history.ts';
import {Scheduler, type Job} from '../../failover/io/scheduler.ts';
import {localClock} from '../../failover/io/wall-clock.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {Schedule, TaskView} from '../../base/common/schedule/types.ts';
import type {NewNames} from '../../base/common/new-names.ts';
import type {End, SyncPorts} from './ports.ts';

export interface TimedCopy {
  readonly service: ServiceConfig;
  readonly rid: string;
  readonly schedule: Schedule;
  run(): Promise<End>;
}

interface CopyJob extends Job {
  readonly copy: TimedCopy;
}

const historyName = 'copies.json';
/** Only one transfer runs at a time, because transfers share the disks and the network. */
const parallelMax = 1;
/** Changes that occur within this many ms are handled together. */
const gatherMs = 100;

export class Timetable {
  readonly #ports: SyncPorts;
  readonly #copies: () => readonly TimedCopy[];
  readonly #history: RunHistory;
  readonly #scheduler: Scheduler;
  #timer: NodeJS.Timeout | null = null;
  #closed = false;

  constructor(ports: SyncPorts, copies: () => readonly TimedCopy[]) {
    this.#ports = ports;
    this.#copies = copies;
    this.#history = new RunHistory(ports.state, historyName);
    this.#scheduler = new Scheduler({
      clock: localClock,
      wallMs: () => ports.wallMs(),
      node: ports.node,
      history: this.#history,
      jobs: () => this.#jobs().filter(({copy}) => ports.isUp(copy.service.name)),
      begin: (job) => this.#begin((job as CopyJob).copy),
      missed: (job, dueMs) => this.#missed((job as CopyJob).copy, dueMs),
      parallelMax,
    });
  }

  rename(names: NewNames): void {
    this.#history.rename(names);
  }

  async load(): Promise<void> {
    await this.#history.load();
  }

  /** Call this when a service has started or stopped, or when the configuration has changed. */
  changed(): void {
    if (this.#closed) return;
    this.#timer ??= setTimeout(() => {
      this.#timer = null;
      this.#scheduler.refresh();
    }, gatherMs);
  }

  views(): readonly TaskView[] {
    return this.#jobs().map((job) => ({
      service: job.copy.service.name,
      rid: job.copy.rid,
      schedule: job.schedule.entries.map(({text}) => text),
      running: this.#scheduler.isRunning(job.id),
      last: this.#history.lastOf(job.id),
      nextMs: this.#ports.isUp(job.copy.service.name) ? this.#scheduler.nextOf(job) : null,
    }));
  }

  async close(): Promise<void> {
    this.#closed = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    await this.#scheduler.close();
    await this.#history.close();
  }

  #jobs(): readonly CopyJob[] {
    return this.#copies()
      .filter(({schedule}) => schedule.entries.some(({isExclusion}) => !isExclusion))
      .map((copy) => ({id: `${copy.service.name}/${copy.rid}`, schedule: copy.schedule, copy}));
  }

  async #begin(copy: TimedCopy): Promise<{readonly ok: boolean; readonly detail: string}> {
    const {exit, text} = await copy.run();
    return {ok: exit === exitCodes.done, detail: text.split('\n', 1)[0] ?? ''};
  }

  #missed({service, rid}: TimedCopy, dueMs: number): void {
    this.#ports.log(
      service.name,
      rid,
      `missed the scheduled run that was due at ${new Date(dueMs).toISOString()}`,
    );
  }
}
