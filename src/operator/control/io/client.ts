/**
 * The client end of the control socket, for the command line. It imports very little, because `ha
 * status` spends most of its time on loading modules.
 */

import {connect} from 'node:net';
import type {ErrorCode} from '../../../base/common/error-codes.ts';
import {messageOf, type Result} from '../../../base/common/result.ts';
import {LineSplitter} from '../line-splitter.ts';
import {lineBytesMax, type ReplyLine, type Request} from '../types.ts';
import {unpackAnswer} from './packed-answer.ts';

type End = Extract<ReplyLine, {readonly kind: 'end'}>;
export type CallEnd = Omit<End, 'kind' | 'id' | 'parts'>;

export interface CallOptions {
  readonly socketPath: string;
  readonly request: Request;
  /**
   * Called for each progress message. `share` is the fraction of the work that is done. A message
   * with `share` should replace the previous one on the screen; one without it should stay visible.
   */
  readonly onProgress?: (text: string, share?: number | null) => void;
  readonly onEvent?: (record: unknown) => void;
  /**
   * The call fails with `HA_DAEMON_SILENT` if the daemon sends nothing for this many ms. Null means
   * no limit.
   */
  readonly silenceMs: number | null;
  /**
   * If this signal is aborted, the call ends with `HA_DETACHED`. The daemon continues the command.
   */
  readonly signal?: AbortSignal;
}

/**
 * Sends one request and waits for the final response. Errors: `HA_DAEMON_UNREACHABLE` (no daemon
 * listens), `HA_DAEMON_DENIED` (not permitted), `HA_DAEMON_SILENT`, `HA_DAEMON_GONE` (the daemon
 * ended before its answer was complete), `HA_DETACHED` (`signal` was aborted).
 */
export function call(options: CallOptions): Promise<Result<CallEnd>> {
  return new Promise((resolve) => {
    const {socketPath, request, silenceMs, signal} = options;
    const splitter = new LineSplitter(lineBytesMax);
    const parts: string[] = [];
    const socket = connect(socketPath);
    const finish = (result: Result<CallEnd>): void => {
      signal?.removeEventListener('abort', detach);
      socket.destroy();
      resolve(result);
    };
    const fail = (code: ErrorCode, message: string): void => {
      finish({ok: false, error: {code, message}});
    };
    let sent = false;
    // An abort, such as Ctrl-C, ends the wait and tells the user that the command continues. That
    // is only true if the daemon has received the request. So an earlier abort is put off until the
    // request has been sent.
    const detach = (): void => {
      if (sent) fail('HA_DETACHED', 'stopped waiting; the command continues');
    };
    signal?.addEventListener('abort', detach, {once: true});
    if (silenceMs !== null) {
      const text = `the daemon did not answer within ${silenceMs} ms`;
      socket.setTimeout(silenceMs, () => fail('HA_DAEMON_SILENT', text));
    }
    socket.on('error', (error: NodeJS.ErrnoException) => {
      fail(codeOf(error), `the daemon is not reachable on ${socketPath}: ${error.message}`);
    });
    socket.on('close', () =>
      fail('HA_DAEMON_GONE', 'the connection ended before the daemon answered'),
    );
    socket.on('data', (bytes: Uint8Array) => {
      for (const text of splitter.push(bytes)) {
        const end = take(text, options, parts);
        if (end !== null) finish({ok: true, value: end});
      }
      if (splitter.broken)
        fail('HA_DAEMON_GONE', `the daemon sent a line of more than ${lineBytesMax} bytes`);
    });
    socket.write(`${JSON.stringify(request)}\n`, (error) => {
      sent = !error;
      if (signal?.aborted === true) detach();
    });
  });
}

/** Handles one response line. Returns the call's result, or null if more lines will follow. */
function take(text: string, options: CallOptions, parts: string[]): CallEnd | null {
  let line: ReplyLine;
  try {
    line = JSON.parse(text) as ReplyLine;
  } catch {
    return {
      exit: 1,
      text: `the daemon's response is not valid JSON: ${JSON.stringify(text.slice(0, 40))}`,
      data: null,
    };
  }
  // A line with the id 0 belongs to no request. The daemon sends it when it refuses the connection.
  if (line.id !== options.request.id && line.id !== 0) return null;
  if (line.kind === 'progress') options.onProgress?.(line.text, line.share);
  else if (line.kind === 'event') options.onEvent?.(line.record);
  else if (line.kind === 'part') parts.push(line.text);
  else if (line.kind === 'end') return endOf(line, parts);
  return null;
}

function endOf({exit, text, data, parts: count}: End, parts: readonly string[]): CallEnd {
  if (count === undefined) return {exit, text, data};
  try {
    const whole = unpackAnswer(parts) as End;
    return {exit: whole.exit, text: whole.text, data: whole.data};
  } catch (error) {
    const why = messageOf(error);
    return {exit: 1, text: `the daemon's response cannot be decompressed: ${why}`, data: null};
  }
}

function codeOf(error: NodeJS.ErrnoException): ErrorCode {
  if (error.code === 'EACCES' || error.code === 'EPERM') return 'HA_DAEMON_DENIED';
  return error.code === 'ENOENT' || error.code === 'ECONNREFUSED'
    ? 'HA_DAEMON_UNREACHABLE'
    : 'HA_DAEMON_GONE';
}
