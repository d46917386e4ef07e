/**
 * Connects processes with pipes, like `a | b` but without a shell. The data flows directly from
 * process to process. Passing terabytes through the daemon would delay the heartbeats.
 */

import type {Writable} from 'node:stream';
import type {StartChild} from './child.ts';
import {childOf, fork} from './fork-child.ts';
import {spawnTurn} from './spawn-turn.ts';

export interface Joint {
  readonly startChild: StartChild;
  /** Resolves when the process exists. Never resolves if it can not be created. */
  readonly ready: Promise<void>;
}

export interface JointOptions {
  /**
   * The next process in the pipeline, which reads this process's output and must already be
   * running. If absent, the daemon reads the output.
   */
  readonly to?: Joint & Pick<JointEnd, 'take'>;
  /** True if this process reads the output of another one. */
  readonly reads: boolean;
  /**
   * Called with each chunk of stderr. The chunks also appear in the result of the run, as usual.
   */
  readonly onComplaint?: (text: string) => void;
}

export interface JointEnd {
  /**
   * Hands over the write end of this process's input pipe, to be used as the output of the previous
   * process. Returns null if there is no pipe, or if it was already handed over.
   */
  take(): Writable | null;
  /** Closes the input. Call this if no process will write to it. */
  close(): void;
}

/**
 * Prepares one process of the pipeline. The last process must be created first, so that every
 * output has a reader.
 */
export function joint({to, reads, onComplaint}: JointOptions): Joint & JointEnd {
  const {promise: ready, resolve} = Promise.withResolvers<void>();
  let input: Writable | null = null;
  const take = (): Writable | null => {
    const taken = input;
    input = null;
    return taken;
  };
  return {
    ready,
    take,
    close: () => void take()?.destroy(),
    async startChild(order) {
      await spawnTurn();
      const output = to === undefined ? 'pipe' : to.take();
      if (output === null)
        throw Object.assign(new Error('no process reads the output'), {code: 'EPIPE'});
      try {
        const child = fork(order, [reads ? 'pipe' : 'ignore', output, 'pipe']);
        // The process may end before it has read its input. Its exit code shows why.
        child.stdin?.on('error', () => {});
        if (onComplaint !== undefined) {
          child.stderr?.on('data', (chunk: Buffer) => onComplaint(chunk.toString('latin1')));
        }
        if (child.pid !== undefined) {
          input = child.stdin;
          resolve();
        }
        return childOf(child);
      } finally {
        // Close the daemon's copy of the pipe's write end. Otherwise the next process in the
        // pipeline would never see the end of file.
        if (output !== 'pipe') output.destroy();
      }
    },
  };
}
