/**
 * Runs several processes, each of which reads the output of the previous one, without a shell. The
 * data does not pass through the daemon, because terabytes of it would delay the heartbeats.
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
   * The process that reads the output of this one. It must already exist. Absent if the daemon
   * reads the output.
   */
  readonly to?: Joint & Pick<JointEnd, 'take'>;
  /** True if this process reads the output of another one. */
  readonly reads: boolean;
  /** Called with each piece of the standard error output. This output is also kept. */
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
        // Closes the daemon's copy of the pipe. Otherwise the process that reads from the pipe
        // would never notice its end.
        if (output !== 'pipe') output.destroy();
      }
    },
  };
}
