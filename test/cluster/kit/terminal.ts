/** A person at a terminal of a node, who waits for a question and types the answer. */

import type {ClusterNode, NodeProcess} from '../harness/node.ts';
import {showTyped, whileRunning} from '../harness/session.ts';
import {waitFor} from '../harness/wait-for.ts';

let opened = 0;

export class Terminal {
  readonly #node: ClusterNode;
  readonly #program: NodeProcess;
  readonly #keys: string;
  readonly #line: string;
  /** How much of the screen the person has read. */
  #read = 0;

  private constructor(node: ClusterNode, program: NodeProcess, keys: string, line: string) {
    this.#line = line;
    this.#node = node;
    this.#program = program;
    this.#keys = keys;
  }

  /** Types a command line. `script` gives it a terminal, and a pipe is the keyboard. */
  static async type(node: ClusterNode, line: string): Promise<Terminal> {
    opened += 1;
    const keys = `/run/keys-${opened}`;
    await node.must(['mkfifo', keys]);
    const shell = 'exec 3<>"$1" && exec script -qefc "$2" /dev/null <&3';
    const program = await node.start(['sh', '-c', shell, 'sh', keys, line], `terminal-${opened}`);
    return new Terminal(node, program, keys, line);
  }

  /** Reads on until these words. Returns what was new. */
  async reads(words: string): Promise<string> {
    const end = await waitFor(`"${words}" appears on the screen`, () => {
      const at = this.#program.output().indexOf(words, this.#read);
      if (at >= 0) return at + words.length;
      if (this.#program.hasEnded()) throw new Error(this.#program.output());
      return null;
    });
    const text = this.#program.output().slice(this.#read, end);
    this.#read = end;
    return text;
  }

  /** Types the answer to a question, and Enter. */
  async answers(question: string, answer: string): Promise<void> {
    await this.reads(question);
    await this.#node.must(['sh', '-c', 'cat >"$1"', 'sh', this.#keys], {input: `${answer}\r`});
  }

  /** The exit code, and the whole screen. */
  async ends(): Promise<{readonly code: number | null; readonly screen: string}> {
    const code = await whileRunning(this.#node.name, this.#line, () => this.#program.ended);
    const screen = this.#program.output();
    showTyped(this.#node.name, this.#line, screen, code);
    return {code, screen};
  }
}
