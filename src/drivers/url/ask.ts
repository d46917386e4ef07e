/** Asks the server at a `check_url` once, without a program and without blocking the daemon. */

import {connect, isIP, type Socket} from 'node:net';
import {connect as connectTls} from 'node:tls';
import {bytesOf, headersOf, parseCheckUrl} from '../../base/common/check-url.ts';
import type {Target, UrlCheck} from '../../base/common/check-url.ts';
import {formatDuration} from '../../base/common/duration.ts';
import {findAddresses} from '../../base/host/find-addresses.ts';
import {printable} from '../../base/host/output.ts';
import type {Deadline} from '../../base/os/deadline.ts';
import {bodyBytesMax, HttpAnswer} from './http-answer.ts';

export interface Reply {
  /** `unasked`: the cause lies with this node, and says nothing about the server. */
  readonly kind: 'good' | 'bad' | 'timed-out' | 'cancelled' | 'unasked';
  readonly detail: string;
}

interface Question extends Target {
  readonly send: string;
  readonly expect: string;
}

const ownErrors = new Set(['EMFILE', 'ENFILE', 'ENOBUFS', 'ENOMEM']);
const lacking = 'its answer lacks check_expect';
const good = (detail: string): Reply => ({kind: 'good', detail});
const bad = (detail: string): Reply => ({kind: 'bad', detail});

/** Never rejects. No detail quotes the answer, which may repeat a password. */
export async function askUrl(
  {checkUrl = '', checkSend = '', checkExpect = ''}: UrlCheck,
  {deadline, signal}: {readonly deadline: Deadline; readonly signal: AbortSignal},
): Promise<Reply> {
  const target = parseCheckUrl(checkUrl);
  if (!target.ok) return {kind: 'unasked', detail: `check_url: ${target.error}`};
  const [send, expect] = [bytesOf(checkSend) ?? '', bytesOf(checkExpect) ?? ''];
  const question = {...target.value, send, expect};
  const addresses = await addressesOf(question.host, deadline.atMost(deadline.leftMs / 2), signal);
  const late = `no answer within ${formatDuration(deadline.limitMs)}`;
  let reply: Reply = {kind: 'unasked', detail: 'its name cannot be resolved'};
  for (const address of addresses) {
    const socket = connect({host: address, port: question.port});
    let isConnected = false;
    const asked = new Promise<Reply>((resolve, reject) => {
      socket.on('error', (error) => isConnected || reject(error));
      socket.once('connect', () => {
        isConnected = true;
        (question.scheme === 'tcp' ? talk : get)(socket, question).then(resolve, reject);
      });
    });
    reply = await deadline.race(asked, {kind: 'timed-out', detail: late}, signal).catch(broken);
    socket.destroy();
    if (isConnected || reply.kind !== 'bad') break;
  }
  const {kind, detail} = signal.aborted
    ? ({kind: 'cancelled', detail: 'cancelled'} as const)
    : reply;
  return {kind, detail: `${printable(question.shown, 200)}: ${detail}`};
}

function broken({code = 'an unknown error'}: NodeJS.ErrnoException): Reply {
  if (ownErrors.has(code)) return {kind: 'unasked', detail: `no socket can be opened (${code})`};
  if (code === 'ECONNREFUSED') return bad('the connection is refused');
  return bad(`the connection fails (${code})`);
}

/** By name: its last addresses, and the search that is under way. */
const names = new Map<string, {addresses: readonly string[]; search: Promise<void> | null}>();

/**
 * The last addresses stay valid if a search fails, so that an unavailable name server does not fail
 * a healthy service. A search may outlast the check that began it, so each name has only one.
 */
async function addressesOf(host: string, deadline: Deadline, signal: AbortSignal) {
  if (isIP(host) !== 0) return [host];
  const known = names.get(host) ?? {addresses: [], search: null};
  names.set(host, known);
  known.search ??= findAddresses(host)
    .then((found) => void (known.addresses = found.ok ? found.value : known.addresses))
    .finally(() => (known.search = null));
  await deadline.race(known.search, undefined, signal);
  return known.addresses;
}

async function talk(socket: Socket, {send, expect}: Question): Promise<Reply> {
  if (send === '' && expect === '') return good('it accepts a connection');
  socket.write(send, 'latin1');
  let text = '';
  for await (const piece of socket) {
    text = (text + (piece as Buffer).toString('latin1')).slice(0, bodyBytesMax);
    if (text.length === bodyBytesMax || text.includes(expect)) break;
  }
  if (text === '') return bad('it closes the connection without an answer');
  return text.includes(expect) ? good('it answers') : bad(lacking);
}

async function get(socket: Socket, question: Question): Promise<Reply> {
  const {scheme, authority, path, login, send, expect} = question;
  const headers = {
    'host': authority,
    'user-agent': 'understudy',
    'accept': '*/*',
    'connection': 'close',
    ...(login !== null && {authorization: `Basic ${btoa(unescaped(login))}`}),
    ...headersOf(send),
  };
  const name = headers.host.replace(/:\d*$/, '');
  const servername = isIP(name) !== 0 || name.startsWith('[') ? {} : {servername: name};
  // No restart mends a certificate, and that of a local server is seldom made for its address.
  const channel =
    scheme === 'https' ? connectTls({socket, ...servername, rejectUnauthorized: false}) : socket;
  // Small servers know the names only in their usual spelling.
  const lines = Object.entries(headers).map(
    ([key, value]) => `${key.replaceAll(/\b[a-z]/g, (first) => first.toUpperCase())}: ${value}\r\n`,
  );
  channel.write(`GET ${path} HTTP/1.1\r\n${lines.join('')}\r\n`, 'latin1');
  return judge(channel, expect).finally(() => channel.destroy());
}

function judge(channel: Socket, expect: string): Promise<Reply> {
  const answer = new HttpAnswer();
  const isCode = /^[2-5]\d\d$/.test(expect);
  const wanted = isCode ? '' : expect;
  return new Promise<Reply>((resolve, reject) => {
    const look = (): void => {
      const {status, body, fault, isOver} = answer;
      if (status === null) return fault === null ? undefined : resolve(bad(fault));
      const said = `status ${status}`;
      const isRight = isCode ? status === Number(expect) : status >= 200 && status <= 399;
      const isFound = body.includes(wanted);
      if (!isRight) resolve(bad(said));
      else if (wanted !== '' && isFound) resolve(good(said));
      else if (fault !== null) resolve(bad(`${said}, but ${fault}`));
      else if (isOver) resolve(isFound ? good(said) : bad(`${said}, but ${lacking}`));
    };
    const end = (error?: Error): void => {
      answer.end();
      // A server that closes with a part of the request unread resets the connection.
      if (error !== undefined && answer.status === null) reject(error);
      else look();
    };
    channel.on('error', end).on('close', () => end());
    channel.on('data', (piece: Buffer) => {
      answer.take(piece.toString('latin1'));
      look();
    });
  });
}

function unescaped(text: string): string {
  return text.replaceAll(/%(..)/g, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
}
