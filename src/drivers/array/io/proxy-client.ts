/**
 * Sends commands to an array through a proxy. The proxy's certificate is verified before anything
 * is sent, so after a certificate error the command has certainly not run. If the connection breaks
 * once sending has begun, the command may or may not have run.
 */

import {readFile} from 'node:fs/promises';
import type {IncomingMessage} from 'node:http';
import type {TLSSocket} from 'node:tls';
import type {ArrayAccess} from '../config/array.ts';
import {formOf, proxyPath, readReply} from '../rules/proxy-wire.ts';
import type {Attempt, Way} from './attempt.ts';
import {Deadline} from '../../../base/os/deadline.ts';

export interface ProxiedArray {
  readonly array: string;
  readonly service: string;
  readonly access: Extract<ArrayAccess, {readonly method: 'proxy'}>;
}

const replyBytesMax = 8 * 1_024 * 1_024;
const ok = 200;

/** These modules are only loaded if there is an array behind a proxy. */
const http = (): typeof import('node:http') => process.getBuiltinModule('node:http');
const tls = (): typeof import('node:tls') => process.getBuiltinModule('node:tls');

export function byProxy(target: ProxiedArray): Way {
  return {
    close: () => undefined,
    async send(words, _table, bounds) {
      // `_table` (the request for CSV output) is ignored: the proxy always asks the array for CSV.
      const signal = Deadline.in(bounds.deadlineMs).signal(bounds.signal);
      const socket = await open(target, signal).catch(textOf);
      if (typeof socket === 'string') {
        return {kind: 'unsent', why: `the proxy ${target.access.manager}: ${socket}`};
      }
      const reply = await exchange(socket, bodyOf(target, words), signal);
      socket.destroy();
      return reply;
    },
  };
}

function bodyOf({array, service, access}: ProxiedArray, words: readonly string[]): string {
  return formOf({array, service, uuid: access.uuid, command: words.join(' ')});
}

async function open({access}: ProxiedArray, signal: AbortSignal): Promise<TLSSocket> {
  const {manager: host, port, caFile} = access;
  const ca = caFile === null ? {} : {ca: await readFile(caFile, {signal})};
  const {promise, resolve, reject} = Promise.withResolvers<TLSSocket>();
  const {isIP} = process.getBuiltinModule('node:net');
  const name = isIP(host) === 0 ? {servername: host} : {};
  const socket = tls().connect({host, port, ...name, ...ca, minVersion: 'TLSv1.2'});
  const onAbort = (): void => reject(signal.reason as Error);
  signal.addEventListener('abort', onAbort, {once: true});
  socket.once('secureConnect', () => resolve(socket));
  // Keep this listener even after the connection is established. An `error` event without a
  // listener would crash the process.
  socket.on('error', reject);
  socket.once('close', () => reject(new Error('the proxy closed the connection')));
  try {
    return await promise;
  } catch (error) {
    socket.destroy();
    throw error;
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}

async function exchange(socket: TLSSocket, body: string, signal: AbortSignal): Promise<Attempt> {
  const {promise, resolve} = Promise.withResolvers<Attempt>();
  const lost = (error: unknown): void =>
    resolve({kind: 'unknown', why: `the proxy: ${textOf(error)}`});
  const request = http().request({
    createConnection: () => socket,
    method: 'POST',
    path: proxyPath,
    headers: {
      'content-type': 'application/x-www-form-urlencoded',
      'content-length': Buffer.byteLength(body),
      'connection': 'close',
    },
    signal,
  });
  request.on('error', lost);
  request.on('response', (response) => {
    void read(response).then((text) => resolve(judge(response.statusCode ?? 0, text)), lost);
  });
  request.end(body);
  return promise;
}

async function read(response: IncomingMessage): Promise<string> {
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of response as AsyncIterable<Buffer>) {
    bytes += part.length;
    if (bytes > replyBytesMax) throw new Error(`the reply has more than ${replyBytesMax} bytes`);
    parts.push(part);
  }
  return Buffer.concat(parts).toString('utf8');
}

/**
 * Interprets the proxy's response. After HTTP 4xx the command certainly had no effect. After 5xx
 * its effect is unknown.
 */
function judge(status: number, text: string): Attempt {
  const reply = readReply(text);
  const said = reply === null ? `HTTP ${status}` : `${reply.stderr} (HTTP ${status})`;
  if (status >= 400 && status < 500) return {kind: 'unsent', why: `the proxy: ${said}`};
  if (status !== ok) return {kind: 'unknown', why: `the proxy: ${said}`};
  if (reply === null) return {kind: 'unknown', why: "the proxy's reply cannot be parsed"};
  return {kind: 'answered', ...reply};
}

function textOf(error: unknown): string {
  const {code, name, message = String(error)} = error as Partial<NodeJS.ErrnoException>;
  if (name === 'TimeoutError') return 'no answer in time';
  if (name === 'AbortError') return 'the request was cancelled or timed out';
  // Keep only the first line, and cut off the advice for programmers that Node.js appends to a
  // certificate error.
  const [line = ''] = message.split(/\n|; if the root CA /);
  return code === undefined || line.includes(code) ? line : `${code}: ${line}`;
}
