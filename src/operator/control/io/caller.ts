/** Lets a part of the daemon ask it as a client would, in the same turns, but without a socket. */

import type {ErrorCode} from '../../../base/common/error-codes.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import type {CallEnd, CallOptions} from './client.ts';
import type {RequestHandler} from './session.ts';

export type Caller = (options: Omit<CallOptions, 'socketPath'>) => Promise<Result<CallEnd>>;

export function callerOf(handler: RequestHandler): Caller {
  return ({request, silenceMs, signal, onEvent, onProgress}) =>
    new Promise((resolve) => {
      const listeners: (() => void)[] = [];
      let isOver = false;
      const finish = (result: Result<CallEnd>): void => {
        isOver = true;
        clearTimeout(timer);
        signal?.removeEventListener('abort', detach);
        resolve(result);
      };
      const leave = (code: ErrorCode, message: string): void => {
        finish(err({code, message}));
        for (const listener of listeners) listener();
      };
      const detach = (): void => leave('HA_DETACHED', 'stopped waiting');
      const giveUp = (): void =>
        leave('HA_DAEMON_SILENT', `the daemon did not answer within ${silenceMs} ms`);
      const timer = silenceMs === null ? undefined : setTimeout(giveUp, silenceMs);
      signal?.addEventListener('abort', detach);
      handler(request, {
        onGone: (listener) => (isOver ? listener() : void listeners.push(listener)),
        reply(line) {
          if (isOver) return;
          timer?.refresh();
          if (line.kind === 'event') onEvent?.(line.record);
          else if (line.kind === 'progress') onProgress?.(line.text);
          else if (line.kind === 'end') finish(ok(line));
        },
      });
    });
}
