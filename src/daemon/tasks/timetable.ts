/** Starts tasks or transfers when they are due, remembers their last runs, and shows both. */

import type {ServiceConfig} from '../../config/types.ts';
import {RunHistory} from '../../failover/io/run-history.ts';
import {Scheduler, type Job, type RunEnd} from '../../failover/io/scheduler.ts';
import {localClock} from '../../failover/io/wall-clock.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {TaskView} from '../../base/common/schedule/types.ts';

export interface Entry extends Job {
  readonly service: ServiceConfig;
  readonly rid: string;
}

interface Ports<One> {
  readonly node: string;
  readonly state: string;
  /** The file in the state directory that has the last runs. */
  readonly fileName: string;
  readonly parallelMax: number;
  readonly wallMs: () => number;
  readonly mayRun: (service: ServiceName) => boolean;
  /** The entries that may begin on this node now. */
  readonly entries: () => readonly One[];
  readonly begin: (entry: One, begunMs: number) => Promise<RunEnd>;
  /** Says why an entry that is due must wait. */
  readonly heldBack?: (entry: One) => string | null;
  readonly log: (entry: One, text: string) => void;
}

/** Changes that occur within this many ms are handled together. */
const gatherMs = 100;

export class Timetable<One extends Entry> {
  readonly history: RunHistory;
  readonly scheduler: Scheduler<One>;
  readonly #ports: Ports<One>;
  #timer: NodeJS.Timeout | null = null;
  #isClosed = false;

  constructor(ports: Ports<One>) {
    this.#ports = ports;
    this.history = new RunHistory(ports.state, ports.fileName);
    this.scheduler = new Scheduler({
      ...ports,
      clock: localClock,
      history: this.history,
      jobs: ports.entries,
      missed(entry, dueMs) {
        const due = new Date(dueMs).toISOString();
        ports.log(entry, `missed the scheduled run that was due at ${due}`);
      },
    });
  }

  /** Call this when a service has started or stopped, or when the configuration has changed. */
  changed(): void {
    if (this.#isClosed) return;
    this.#timer ??= setTimeout(() => {
      this.#timer = null;
      this.scheduler.refresh();
    }, gatherMs);
  }

  viewOf(entry: One): TaskView {
    const {id, service, rid, schedule} = entry;
    return {
      service: service.name,
      rid,
      schedule: schedule.entries.map(({text}) => text),
      running: this.scheduler.isRunning(id),
      last: this.history.lastOf(id),
      nextMs: this.#ports.mayRun(service.name) ? this.scheduler.nextOf(entry) : null,
    };
  }

  /** Resolves when the runs in progress have ended. */
  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    await this.scheduler.close();
    await this.history.close();
  }
}
