/** The daemon's connection to one guard process. */

import {readdir, rm} from 'node:fs/promises';
import {connect, type Socket} from 'node:net';
import {join} from 'node:path';
import {programUrl, startHelper} from '../../base/host/start-helper.ts';
import {openShared, type OpenMemory} from '../../guard/io/shared-memory.ts';
import {lineOf, readLines, socketPrefix, type GuardSetup} from '../../guard/io/wire.ts';
import type {FromGuard, Hello, ToGuard} from '../../guard/messages.ts';
import type {GuardConnection} from '../../guard/supervisor-ports.ts';
import type {GuardConnectionListener} from '../../guard/supervisor.ts';
import {err, ok, type Result} from '../../base/common/result.ts';

/** How long a guard that runs may take to greet, and a new one to begin, ms. */
const helloMsMax = 500;
const startMsMax = 10_000;
/** One thread, no compilers and a small heap. The guard collects its garbage after its start. */
const flags = [
  '--disable-sigusr1',
  '--v8-pool-size=1',
  '--single-threaded',
  '--max-semi-space-size=1',
  '--no-opt',
  '--no-maglev',
  '--no-sparkplug',
  '--expose-gc',
];

export class GuardLine implements GuardConnection {
  readonly pid: number;
  hello: Hello | null = null;
  memory: OpenMemory | null = null;
  readonly #path: string;
  readonly #socket: Socket;
  readonly #greeted = Promise.withResolvers<void>();

  private constructor(run: string, pid: number, listener: GuardConnectionListener) {
    this.pid = pid;
    this.#path = join(run, `${socketPrefix}${pid}`);
    this.#socket = connect(this.#path).setEncoding('utf8');
    this.#socket.on(
      'data',
      readLines((message) => this.#hear(message as FromGuard, listener)),
    );
    this.#socket.on('error', () => undefined); // `close` follows.
    this.#socket.on('close', () => {
      this.#greeted.resolve();
      this.memory?.close();
      listener.closed(this);
    });
  }

  /** Connects to the guards that earlier daemons have left. */
  static async adopt(
    run: string,
    listener: GuardConnectionListener,
  ): Promise<readonly GuardLine[]> {
    const pids = (await readdir(run))
      .filter((name) => name.startsWith(socketPrefix))
      .map((name) => Number(name.slice(socketPrefix.length)))
      .filter((pid) => Number.isSafeInteger(pid) && pid > 1);
    const lines = pids.map((pid) => new GuardLine(run, pid, listener));
    await Promise.all(lines.map((line) => line.#greeting(helloMsMax)));
    for (const line of lines) if (!line.isOpen) line.kill();
    return lines.filter((line) => line.isOpen);
  }

  static async start(
    setup: GuardSetup,
    listener: GuardConnectionListener,
  ): Promise<Result<GuardLine, string>> {
    const begun = Promise.withResolvers<string | null>();
    const helper = startHelper({
      script: programUrl(new URL('../../guard/io/main.js', import.meta.url)),
      flags,
      isUrgent: true,
      argument: JSON.stringify(setup),
      onText: () => begun.resolve(null),
      onEnd: (how) => begun.resolve(`the guard exited immediately (${how})`),
    });
    const timer = setTimeout(() => begun.resolve('the guard did not start in time'), startMsMax);
    const fault = await begun.promise;
    clearTimeout(timer);
    const line = fault === null ? new GuardLine(setup.run, helper.pid!, listener) : null;
    if (line !== null) await line.#greeting(startMsMax);
    if (line?.hello != null && line.isOpen) return ok(line);
    helper.kill();
    return err(fault ?? `the guard does not respond on its socket in ${setup.run}`);
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed && !this.#socket.connecting;
  }

  send(message: ToGuard): void {
    this.#socket.write(lineOf(message));
  }

  /** The open socket proves that the pid is still that of the guard. */
  kill(): void {
    try {
      if (this.isOpen) process.kill(this.pid, 'SIGKILL');
    } catch {
      // It has just ended.
    }
    this.#socket.destroy();
    rm(this.#path, {force: true}).catch(() => undefined);
  }

  /** Resolves when the guard has read everything. It ends if it holds no deadline. */
  async close(): Promise<void> {
    if (!this.isOpen) return;
    await new Promise((done) =>
      this.#socket
        .setTimeout(helloMsMax, () => done(null))
        .end()
        .on('close', done),
    );
  }

  async #greeting(ms: number): Promise<void> {
    // After a stall the timer is due before the greeting is read.
    const timer = setTimeout(() => setImmediate(this.#greeted.resolve), ms);
    await this.#greeted.promise;
    clearTimeout(timer);
  }

  #hear(message: FromGuard, listener: GuardConnectionListener): void {
    if (!('hello' in message)) return listener.hear(this, message);
    const {shared} = (this.hello = message.hello);
    if (shared !== undefined) this.memory = openShared(this.pid, shared);
    this.#greeted.resolve();
  }
}
