/** Sends and receives messages over a TLS connection or an ssh session. */

import type {Readable, Writable} from 'node:stream';
import {joinLineCharsMax, parseMessage, type JoinMessage} from '../messages.ts';
import {Deadline} from '../../../base/os/deadline.ts';

export class Channel {
  readonly #output: Writable;
  readonly #waiting: JoinMessage[] = [];
  #text = '';
  #isOver = false;
  #hasBegun = false;
  #wake: () => void = () => {};

  constructor(input: Readable, output: Writable) {
    this.#output = output;
    input.setEncoding('utf8');
    input.on('data', (text: string) => this.#take(text));
    for (const event of ['end', 'close', 'error']) input.on(event, () => this.#finish());
    output.on('error', () => this.#finish());
  }

  send(message: JoinMessage): void {
    if (this.#output.writable) this.#output.write(`${JSON.stringify(message)}\n`);
  }

  /**
   * Returns the next message. Null if no message arrives within `limitMs`, if the connection ends,
   * or if the other machine sends an invalid message.
   */
  async next(limitMs: number): Promise<JoinMessage | null> {
    if (this.#waiting.length === 0 && !this.#isOver) {
      await Deadline.in(limitMs).race(
        new Promise<void>((resolve) => {
          this.#wake = resolve;
        }),
      );
    }
    return this.#waiting.shift() ?? null;
  }

  #take(text: string): void {
    if (this.#isOver) return;
    const lines = (this.#text + text).split('\n');
    this.#text = lines.pop()!;
    for (const line of lines) {
      const message = parseMessage(line);
      // Ignore any text before the first valid message, such as the login banner of an ssh session.
      if (message === null && !this.#hasBegun) continue;
      if (message === null) return this.#finish();
      this.#hasBegun = true;
      this.#waiting.push(message);
    }
    if (this.#text.length > joinLineCharsMax) return this.#finish();
    if (this.#waiting.length > 0) this.#wake();
  }

  #finish(): void {
    this.#isOver = true;
    this.#text = '';
    this.#wake();
  }
}
