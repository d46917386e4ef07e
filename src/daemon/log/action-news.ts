/**
 * Streams the progress of service starts and stops to clients. The client that issued the command
 * gets the service's log lines. Clients of `ha events` are also told when each step begins. None of
 * this is stored: the journal only records the end of each step.
 */

import type {ServiceConfig} from '../../config/types.ts';
import {apart} from '../../base/host/faults.ts';
import type {ServiceLine} from '../../failover/io/runner.ts';
import type {PlanProgress} from '../../failover/types.ts';
import {formatDuration} from '../../base/common/duration.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {EventRecord} from '../../operator/status/events.ts';
import type {LogRecord} from '../../operator/status/log-line.ts';
import {CopyFeed} from './copy-news.ts';
import {maskedText, type Log} from './log.ts';

/**
 * The delay before the first "still running" message for a slow step, ms. It doubles after each
 * message.
 */
const firstReminderMs = 10_000;

interface NewsPorts {
  readonly node: NodeName;
  readonly log: Log;
  wallMs(): number;
  service(name: ServiceName): ServiceConfig | undefined;
}

const telling = 'reporting the progress of an action';

type Listener<News> = (news: News) => void;

export class ActionNews {
  readonly #ports: NewsPorts;
  /** The most recent log lines, which peers can request. */
  readonly recent = new RecentLog();
  /**
   * Reports the progress of data transfers. Transfers have their own feed, because they have no
   * steps and take longer than starts and stops.
   */
  readonly copies: CopyFeed;
  readonly #readers = new Set<Listener<LogRecord>>();
  readonly #followers = new Set<Listener<EventRecord>>();
  /** One timer for each running step. */
  readonly #reminders = new Map<string, NodeJS.Timeout>();

  constructor(ports: NewsPorts) {
    this.#ports = ports;
    this.copies = new CopyFeed(
      ports.node,
      () => ports.wallMs(),
      (record) => {
        for (const tell of this.#followers) apart(telling, () => tell(record));
      },
    );
  }

  /**
   * Sends every line of the action log to `listener`. Returns a function that removes `listener`.
   */
  read(listener: Listener<LogRecord>): () => void {
    this.#readers.add(listener);
    return () => this.#readers.delete(listener);
  }

  /** Sends every event of an action to `listener`. Returns a function that removes `listener`. */
  follow(listener: Listener<EventRecord>): () => void {
    this.#followers.add(listener);
    return () => this.#followers.delete(listener);
  }

  line({service, rid, level, line}: ServiceLine): void {
    const {log, node} = this.#ports;
    log[level](rid === null ? {service} : {service, rid}, line);
    const at = this.#now();
    const record = {kind: 'log', at, node, service, rid, level, text: maskedText(line)} as const;
    this.recent.add(record);
    for (const tell of this.#readers) apart(telling, () => tell(record));
  }

  step(progress: PlanProgress): void {
    // `settling` means that the action has succeeded, but no probe has confirmed this yet. The step
    // is not finished, so keep the timer for its "still running" messages.
    if (progress.phase === 'settling' || progress.phase === 'working') return;
    const key = `${progress.plan} ${progress.rid}`;
    clearTimeout(this.#reminders.get(key));
    this.#reminders.delete(key);
    if (progress.phase !== 'begin') return;
    const budget = this.#budgetOf(progress);
    const place = `${progress.step} of ${progress.steps}`;
    this.#tell(progress, {phase: 'begin', reason: 'step-begun', detail: `${place}${budget}`});
    this.#remind(progress, {key, budget, afterMs: firstReminderMs, goneMs: 0});
  }

  close(): void {
    for (const timer of this.#reminders.values()) clearTimeout(timer);
    this.#reminders.clear();
  }

  #remind(
    progress: PlanProgress,
    reminder: {
      readonly key: string;
      readonly budget: string;
      readonly afterMs: number;
      readonly goneMs: number;
    },
  ): void {
    const {key, budget, afterMs} = reminder;
    const timer = setTimeout(() => {
      const goneMs = reminder.goneMs + afterMs;
      const detail = `for ${formatDuration(goneMs)}${budget}`;
      this.#tell(progress, {phase: 'running', reason: 'step-running', detail});
      this.#remind(progress, {key, budget, afterMs: 2 * afterMs, goneMs});
    }, afterMs);
    this.#reminders.set(key, timer);
  }

  #budgetOf({service, rid, action}: PlanProgress): string {
    const resource = this.#ports.service(service)?.resources.find((one) => one.rid === rid);
    if (resource === undefined) return '';
    return `, at most ${formatDuration(action === 'start' ? resource.startMs : resource.stopMs)}`;
  }

  #tell(
    progress: PlanProgress,
    said: {
      readonly phase: 'begin' | 'running';
      readonly reason: 'step-begun' | 'step-running';
      readonly detail: string;
    },
  ): void {
    const {service, plan, rid, action, step, steps} = progress;
    const {phase, reason, detail} = said;
    const record = {
      kind: 'step',
      service,
      node: this.#ports.node,
      at: this.#now(),
      cause: {reason, detail},
      data: {plan, service, rid, action, step, steps, phase},
    };
    for (const tell of this.#followers) apart(telling, () => tell(record));
  }

  #now(): string {
    return new Date(this.#ports.wallMs()).toISOString();
  }
}

// Keeps the latest log lines of this node's services, for peers to poll. This lets an operator who
// moves a service see both the stop on one node and the start on the other. Each request returns
// the lines added since the previous one.

/**
 * The maximum number of lines kept for all services together. It is enough for one service start.
 */
const linesMax = 500;

interface LogPart {
  /** The number of the newest line. The next request continues after it. */
  readonly last: number;
  readonly records: readonly LogRecord[];
}

class RecentLog {
  readonly #lines: {readonly number: number; readonly record: LogRecord}[] = [];
  readonly #waiting = new Set<() => void>();
  #last = 0;

  add(record: LogRecord): void {
    this.#last += 1;
    this.#lines.push({number: this.#last, record});
    if (this.#lines.length > linesMax) this.#lines.shift();
    for (const look of this.#waiting) look();
  }

  /**
   * Returns the lines of a service whose numbers are higher than `number`. If there are none yet,
   * waits up to `withinMs` for one.
   */
  async after(service: ServiceName, number: number, withinMs: number): Promise<LogPart> {
    const now = (): LogPart => {
      const fresh = this.#lines.filter((one) => one.number > number);
      const records = fresh.map(({record}) => record).filter((one) => one.service === service);
      return {last: this.#last, records};
    };
    const first = now();
    if (first.records.length > 0 || withinMs === 0) return first;
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(look);
        resolve(now());
      };
      const timer = setTimeout(end, withinMs);
      const look = (): void => {
        if (now().records.length > 0) end();
      };
      this.#waiting.add(look);
    });
  }
}
