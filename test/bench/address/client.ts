/** A client of the address, in a process of its own: nothing else delays its clock. */

import {spawn, type ChildProcess} from 'node:child_process';
import {once} from 'node:events';
import {join} from 'node:path';

export type Order =
  | {readonly type: 'poll'}
  | {readonly type: 'answer'; readonly nodes: readonly string[]}
  | {readonly type: 'silence'; readonly nodes: readonly string[]}
  | {readonly type: 'ask'; readonly count: number}
  | {readonly type: 'noticed'; readonly untilMs: number};

export interface Silence {
  /** Which node has ended it. */
  readonly node: string;
  /** When its first answer came. */
  readonly firstMs: number;
  /** Between two answers, since the polls began. */
  readonly longestMs: number;
}

/** A client that waits for an answer. */
export interface Waiting {
  /** When it has noticed that none will come, if it does until then; else Infinity. */
  readonly noticed: (untilMs: number) => Promise<number>;
  readonly close: () => void;
}

export const port = 5_000;
const orderMsMax = 60_000;

/** The same in all processes of the machine. */
export const nowMs = (): number => Number(process.hrtime.bigint()) / 1e6;

export class Client {
  readonly #child: ChildProcess;

  constructor(namespace: string, address: string) {
    const program = [process.execPath, join(import.meta.dirname, 'client-process.ts')];
    this.#child = spawn('ip', ['netns', 'exec', namespace, ...program, address, String(port)], {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
  }

  /** Begins to send a datagram every millisecond. */
  poll(): Promise<null> {
    return this.#order({type: 'poll'});
  }

  /** Waits until one of them has answered a poll. */
  answerOf(nodes: readonly string[]): Promise<string> {
    return this.#order({type: 'answer', nodes});
  }

  /** The same, and ends the polls. */
  silenceUntil(nodes: readonly string[]): Promise<Silence> {
    return this.#order({type: 'silence', nodes});
  }

  /** Opens connections, sends a request on each, and leaves them waiting. */
  ask(count: number): Promise<null> {
    return this.#order({type: 'ask', count});
  }

  /** When each of them has ended, of those that do until then. The others are closed. */
  noticed(untilMs: number): Promise<readonly number[]> {
    return this.#order({type: 'noticed', untilMs});
  }

  close(): void {
    this.#child.kill('SIGKILL');
  }

  async #order<Value>(order: Order): Promise<Value> {
    this.#child.send(order);
    try {
      const [answer] = await once(this.#child, 'message', {
        signal: AbortSignal.timeout(orderMsMax),
      });
      return (answer as {readonly value: Value}).value;
    } catch (cause) {
      throw new Error(`the client has not answered ${JSON.stringify(order)}`, {cause});
    }
  }
}
