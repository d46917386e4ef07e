/** One node of the demo. Runs the node's daemon, and sends requests to it. */

import {readFile} from 'node:fs/promises';
import {join} from 'node:path';
import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {call} from '../../operator/control/io/client.ts';
import {controlSocketPath} from '../../operator/control/paths.ts';
import type {Operation} from '../../operator/control/types.ts';
import type {RecordEntry} from '../../state/effects.ts';
import {run} from '../../base/host/run.ts';
import {startProgram} from '../../base/host/start-program.ts';
import {serviceName} from '../../base/common/ids.ts';
import type {DemoNodeName, NodePaths} from './layout.ts';
import {hangMs} from './patience.ts';
import {demoService} from './sight.ts';

/** A daemon that does not answer a poll within this time is shown as not responding. */
const answerMs = 2_000;
const recordsMax = 500;

export interface DemoNodeOptions {
  readonly name: DemoNodeName;
  readonly paths: NodePaths;
  /** The command that starts our program, such as `node .../main.js`. */
  readonly program: readonly string[];
}

export interface VerbResult {
  readonly exit: number | null;
  readonly text: string;
}

export class DemoNode {
  readonly name: DemoNodeName;
  readonly paths: NodePaths;
  /** The guard's process, as the daemon last named it. */
  guardPid: number | null = null;
  /** The process of the daemon that answered last. The user may have started it by hand. */
  answeredPid: number | null = null;
  readonly #program: readonly string[];
  #pid: number | null = null;
  #ended: {readonly how: string; readonly atMs: number} | null = null;
  #seq = 0;

  constructor(options: DemoNodeOptions) {
    this.name = options.name;
    this.paths = options.paths;
    this.#program = options.program;
  }

  /** How and when the daemon ended, or null while it runs. */
  get ended(): {readonly how: string; readonly atMs: number} | null {
    return this.#ended;
  }

  /** Process id of the daemon while it runs, otherwise null. */
  get pid(): number | null {
    return this.#ended === null ? this.#pid : null;
  }

  async start(): Promise<void> {
    const started = await startProgram({
      argv: [...this.#program, 'daemon', ...this.#flags()],
      environment: {PATH: process.env['PATH'] ?? '/usr/bin:/bin'},
      outputFile: this.paths.log,
    });
    if (!started.ok) throw new Error(started.error.message);
    const {pid, ended} = started.value;
    this.#pid = pid;
    this.#ended = null;
    void ended.then((how) => {
      if (this.#pid === pid) this.#ended = {how, atMs: performance.now()};
    });
  }

  /** Sends SIGKILL to the daemon and its children. */
  kill(): void {
    if (this.#pid !== null) kill(-this.#pid);
  }

  /** Runs a command as an operator would type it. */
  async ha(args: readonly string[]): Promise<VerbResult> {
    const argv = [...this.#program, ...args, ...this.#flags()];
    const result = await run({argv, deadlineMs: hangMs});
    return {exit: result.code, text: `${result.stdout}${result.stderr}`.trim()};
  }

  /**
   * Freezes the stopped service on this node, so that the daemon does not start it. The demo begins
   * in this state.
   */
  async freezeStop(why: string): Promise<void> {
    const since = new Date().toISOString();
    const freeze = {by: 'demo', why, since, untilMs: null, until: null};
    const command = {verb: 'freeze-stop', service: serviceName(demoService), freeze} as const;
    if ((await this.#ask({op: 'command', command, wait: true})) !== null) return;
    throw new Error(`${this.name} failed to freeze ${demoService}`);
  }

  /**
   * Returns the status of the cluster, as this node sees it. Null if its daemon does not answer.
   */
  async view(): Promise<DaemonView | null> {
    const end = await this.#ask({op: 'view'});
    if (end === null) return null;
    const view = end.data as DaemonView;
    this.guardPid = view.guard?.pid ?? null;
    this.answeredPid = await readPid(join(this.paths.run, 'daemon.pid'));
    return view;
  }

  /** Returns the journal records that no earlier call has returned, oldest first. */
  async news(): Promise<readonly RecordEntry[]> {
    const records: (RecordEntry & {readonly seq: number})[] = [];
    const question = {op: 'events', service: null, limit: recordsMax} as const;
    await this.#ask({...question, sinceSeq: this.#seq, follow: false}, (record) =>
      records.push(record as RecordEntry & {readonly seq: number}),
    );
    // A concurrent call may have returned some of these records in the meantime.
    const fresh = records.filter(({seq}) => seq > this.#seq);
    this.#seq = fresh.at(-1)?.seq ?? this.#seq;
    return fresh;
  }

  async #ask(
    question: Operation,
    onEvent: (record: unknown) => void = () => {},
  ): Promise<{readonly data: unknown} | null> {
    const base = {v: 1, id: 1, node: null, actor: 'demo'} as const;
    const result = await call({
      socketPath: controlSocketPath(this.paths.run),
      request: {...base, ...question},
      onEvent,
      // A poll is repeated if it gets no answer, but a command is sent only once.
      silenceMs: question.op === 'command' ? hangMs : answerMs,
    });
    return result.ok && result.value.exit === 0 ? result.value : null;
  }

  #flags(): readonly string[] {
    const {conf, state, run: runDirectory} = this.paths;
    const flags = ['--conf', conf, '--state', state, '--run', runDirectory];
    return [...flags, '--nodename', this.name];
  }
}

/** Returns the process id in the first line of the file, or null if there is none. */
export async function readPid(path: string): Promise<number | null> {
  const text = await readFile(path, 'utf8').catch(() => '');
  const pid = Number(text.split('\n')[0]);
  return Number.isInteger(pid) && pid > 1 ? pid : null;
}

/** A negative number is a process group. */
export function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // The process has already exited, so there is nothing to kill.
  }
}
