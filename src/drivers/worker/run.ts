/** The daemon's half of one run in the worker: its action records, its cgroup and its log. */

import type {Progress} from '../../base/common/progress.ts';
import type {ActionRecord} from '../../base/host/action-records.ts';
import {attempt, settled} from '../../base/host/faults.ts';
import type {ActContext, DriverHost, ResourceConfig, StepOutcome} from '../kit.ts';
import type {Remains} from './remains.ts';
import type {News, Order, Question} from './wire.ts';
import type {Listener, Worker} from './worker.ts';

export interface Job {
  readonly host: DriverHost;
  readonly resource: Pick<ResourceConfig, 'rid'>;
  readonly context: ActContext;
  readonly tell?: (progress: Progress) => void;
}

/** After its deadline or its cancellation, a run has this long to end its programs, ms. */
const cleanUpMs = 60_000;
let runCount = 0;

export class WorkerRun implements Listener {
  readonly signal: AbortSignal;
  leftMs: number;
  readonly #worker: Worker;
  readonly #job: Job;
  readonly #run = (runCount += 1);
  readonly #end = Promise.withResolvers<StepOutcome | string>();
  /** The programs that may run, by their marks. */
  readonly #open = new Map<string, {readonly record: ActionRecord; pid?: number}>();

  constructor(worker: Worker, job: Job) {
    this.#worker = worker;
    this.#job = job;
    this.signal = job.context.signal;
    this.leftMs = job.context.deadline.limitMs + cleanUpMs;
  }

  /** `end` is the outcome, or why the worker was lost. */
  async carryOut(
    what: Pick<Order, 'work' | 'argument' | 'spentMs'>,
  ): Promise<{readonly end: StepOutcome | string; readonly remains: Remains}> {
    const [worker, run] = [this.#worker, this.#run];
    const {node, environment = {}, programs = {}} = this.#job.host;
    const {signal, log: _, deadline, ...rest} = this.#job.context;
    const context = {...rest, deadlineMs: deadline.limitMs};
    const host = {node, environment, programs};
    worker.tell({type: 'run', run, order: {...what, host, resource: this.#job.resource, context}});
    worker.runs.set(run, this);
    const cancel = (): void => {
      this.leftMs = Math.min(this.leftMs, cleanUpMs);
      worker.tell({type: 'cancel', run});
    };
    signal.addEventListener('abort', cancel);
    const end = await this.#end.promise;
    signal.removeEventListener('abort', cancel);
    worker.runs.delete(run);
    const open = [...this.#open.values()];
    const marks = [...this.#open.keys(), ...(typeof end === 'string' ? [worker.mark] : [])];
    const groups = open.flatMap(({pid}) => pid ?? []);
    return {end, remains: {records: open.map(({record}) => record), marks, groups, seen: []}};
  }

  lost(why: string): void {
    this.#end.resolve(why);
  }

  hear(news: News): void {
    if (news.type === 'outcome') this.#end.resolve(news.outcome);
    else if (news.type === 'spawned') {
      const program = this.#open.get(news.mark)!;
      program.pid = news.pid;
      program.record.spawned(news.pid);
    } else if (news.type === 'ended') {
      this.#open.get(news.mark)!.record.ended();
      this.#open.delete(news.mark);
    } else if (news.type === 'log' || news.type === 'progress') {
      const {context, tell} = this.#job;
      const pass = () => (news.type === 'log' ? context.log(news.line) : tell?.(news.progress));
      attempt('reporting on a run', pass, () => undefined);
    } else {
      const answer = (value: string | null): void =>
        this.#worker.tell({type: 'answer', question: news.question, value});
      const serve = (): Promise<void> => this.#serve(news, answer);
      void settled('answering the worker', serve, () => answer(null));
    }
  }

  async #serve(question: Question, answer: (value: string | null) => void): Promise<void> {
    const {actions, groups} = this.#job.host;
    if (question.type === 'record') {
      const record = await actions!.begin(question.facts, question.boundMs);
      const isWanted = record !== null && this.#worker.runs.has(this.#run);
      if (isWanted) this.#open.set(record.mark, {record});
      else record?.ended();
      answer(isWanted ? record.mark : null);
    } else if (groups === undefined) answer(null);
    else {
      await groups.within({...this.#job, ...question}, (group) => {
        answer(group);
        return this.#end.promise;
      });
    }
  }
}
