/**
 * A process for work that is rare, and too heavy or too slow for the daemon. It starts with the
 * first job, and is ended a while after the last. Jobs and results are lines of JSON on its
 * standard input and output, because any user can read the arguments of a process.
 *
 * After an upgrade, a daemon that still runs starts the program of the next release.
 */

import {err, messageOf, ok, type Result} from '../../../base/common/result.ts';
import {collectGarbage, collectingFlag} from '../../../base/host/collect-garbage.ts';
import {attempt} from '../../../base/host/faults.ts';
import {leanFlags, startHelper, type Helper} from '../../../base/host/start-helper.ts';
import {LineSplitter} from '../line-splitter.ts';

export interface ErrandOptions {
  readonly script: URL;
  readonly environment?: NodeJS.ProcessEnv;
  /** How long the process waits for another job. */
  readonly stayMs: number;
  readonly say: (line: string) => void;
}

type Outcome = Result<unknown, string>;
type Said = {readonly id: number; readonly outcome: Outcome} | {readonly log: string};

const lineBytesMax = 16 * 1_024 * 1_024;
/** What the start of the process may add to a job, on a busy machine. */
const startMs = 30_000;

export class Errands<Job> {
  readonly #options: ErrandOptions;
  readonly #open = new Map<number, (outcome: Outcome) => void>();
  #helper: Helper | null = null;
  #idle: NodeJS.Timeout | undefined;
  #lastId = 0;
  #isClosed = false;

  constructor(options: ErrandOptions) {
    this.#options = options;
  }

  /** A job must keep `withinMs` by itself. If it does not, the process hangs, and is ended. */
  run<Value>(job: Job, withinMs: number): Promise<Result<Value, string>> {
    if (this.#isClosed) return Promise.resolve(err('the settings are no longer active'));
    clearTimeout(this.#idle);
    this.#lastId += 1;
    const id = this.#lastId;
    return new Promise((resolve) => {
      const timer = setTimeout(() => this.#end('it hung'), withinMs + startMs);
      this.#open.set(id, (outcome) => {
        clearTimeout(timer);
        this.#open.delete(id);
        resolve(outcome as Result<Value, string>);
      });
      const send = (): void =>
        (this.#helper ??= this.#start()).tell(`${JSON.stringify({id, job})}\n`);
      attempt('starting a process', send, (why) => this.#end(why));
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#end('it was closed');
  }

  #start(): Helper {
    const {script, environment = {}} = this.#options;
    const splitter = new LineSplitter(lineBytesMax);
    const read = (text: string): void => {
      for (const line of splitter.push(Buffer.from(text, 'latin1')))
        this.#take(JSON.parse(line) as Said);
    };
    return startHelper({
      script,
      environment,
      flags: ['--max-old-space-size=192', collectingFlag, ...leanFlags],
      argument: 'errands',
      onText: (text) =>
        attempt(
          'reading the output of a helper process',
          () => read(text),
          (why) => this.#end(why),
        ),
      onEnd: (how) => this.#end(how),
    });
  }

  #take(said: Said): void {
    if ('log' in said) return this.#options.say(said.log);
    this.#open.get(said.id)?.(said.outcome);
    if (this.#open.size === 0) this.#idle = setTimeout(() => this.#end(''), this.#options.stayMs);
  }

  #end(how: string): void {
    clearTimeout(this.#idle);
    this.#helper?.kill();
    this.#helper = null;
    for (const end of this.#open.values()) end(err(`the helper process has ended (${how})`));
  }
}

/** The side of the process. It ends with its parent. */
export function serveErrands(
  work: (job: never, say: (line: string) => void) => Promise<unknown>,
): void {
  const tell = (said: Said): void => void process.stdout.write(`${JSON.stringify(said)}\n`);
  const splitter = new LineSplitter(lineBytesMax);
  let openCount = 0;
  const finish = (id: number, outcome: Outcome): void => {
    tell({id, outcome});
    openCount -= 1;
    if (openCount === 0) collectGarbage();
  };
  process.stdin.on('end', () => process.exit(0));
  process.stdin.on('data', (bytes: Buffer) => {
    for (const line of splitter.push(bytes)) {
      const {id, job} = JSON.parse(line) as {id: number; job: never};
      openCount += 1;
      work(job, (log) => tell({log})).then(
        (value) => finish(id, ok(value)),
        (error: unknown) => finish(id, err(messageOf(error))),
      );
    }
  });
}
