/** Asks the server at a `check_url` once, without a program and without blocking the daemon. */

import {lookup} from 'node:dns/promises';
import {request, type IncomingMessage} from 'node:http';
import {connect, isIP, type Socket} from 'node:net';
import type {Readable} from 'node:stream';
import {connect as connectTls} from 'node:tls';
import {bytesOf, headersOf, parseCheckUrl} from '../../base/common/check-url.ts';
import type {Target, UrlCheck} from '../../base/common/check-url.ts';
import {formatDuration} from '../../base/common/duration.ts';
import {printable} from '../../base/host/output.ts';
import type {Deadline} from '../../base/os/deadline.ts';

export interface Reply {
  /** `unasked`: the cause lies with this node, and says nothing about the server. */
  readonly kind: 'good' | 'bad' | 'timed-out' | 'cancelled' | 'unasked';
  readonly detail: string;
}

interface Question extends Target {
  readonly send: string;
  readonly expect: string;
}

/** So much of an answer is read. A page of any size then costs the daemon the same. */
const answerBytesMax = 64 * 1_024;
const ownErrors = new Set(['EMFILE', 'ENFILE', 'ENOBUFS', 'ENOMEM']);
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
  let reply: Reply = {kind: 'unasked', detail: 'its name can not be resolved'};
  for (const address of addresses) {
    const socket = connect({host: address, port: question.port});
    let isConnected = false;
    const asked = new Promise<Reply>((resolve, reject) => {
      socket.on('error', reject).once('connect', () => {
        isConnected = true;
        (question.scheme === 'tcp' ? talk : get)(socket, question).then(resolve, reject);
      });
    });
    reply = await deadline.race(asked, {kind: 'timed-out', detail: late}, signal).catch(failed);
    socket.destroy();
    if (isConnected || reply.kind !== 'bad') break;
  }
  const {kind, detail} = signal.aborted
    ? ({kind: 'cancelled', detail: 'cancelled'} as const)
    : reply;
  return {kind, detail: `${printable(question.shown, 200)}: ${detail}`};
}

function failed({code = 'an unknown error'}: NodeJS.ErrnoException): Reply {
  if (ownErrors.has(code)) return {kind: 'unasked', detail: `no socket can be opened (${code})`};
  if (code === 'ECONNREFUSED') return bad('the connection is refused');
  return bad(code.startsWith('HPE_') ? 'the answer is not HTTP' : `the connection fails (${code})`);
}

/** By name: its last addresses, and the search that is under way. */
const names = new Map<string, {addresses: readonly string[]; search: Promise<void> | null}>();

/**
 * A name server that is away must not cost a healthy service, so the last addresses hold. A search
 * takes a thread and can not be cancelled, so each name has only one.
 */
async function addressesOf(host: string, deadline: Deadline, signal: AbortSignal) {
  if (isIP(host) !== 0) return [host];
  const known = names.get(host) ?? {addresses: [], search: null};
  names.set(host, known);
  known.search ??= lookup(host, {all: true})
    .then((found) => void (known.addresses = found.map(({address}) => address)))
    .catch(() => undefined)
    .finally(() => (known.search = null));
  await deadline.race(known.search, undefined, signal);
  return known.addresses;
}

async function talk(socket: Socket, {send, expect}: Question): Promise<Reply> {
  if (send === '' && expect === '') return good('it accepts a connection');
  socket.write(send, 'latin1');
  const text = await read(socket, (some) => some.includes(expect));
  if (text === '') return bad('it closes the connection without an answer');
  return text.includes(expect) ? good('it answers') : bad('its answer lacks check_expect');
}

async function get(socket: Socket, question: Question): Promise<Reply> {
  const {scheme, authority, path, login, send, expect} = question;
  const headers = {
    'host': authority,
    'user-agent': 'understudy',
    'connection': 'close',
    ...(login !== null && {authorization: `Basic ${btoa(unescaped(login))}`}),
    ...headersOf(send),
  };
  const name = headers.host.replace(/:\d*$/, '');
  const servername = isIP(name) !== 0 || name.startsWith('[') ? {} : {servername: name};
  // No restart mends a certificate, and that of a local server is seldom made for its address.
  const channel =
    scheme === 'https' ? connectTls({socket, ...servername, rejectUnauthorized: false}) : socket;
  try {
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      channel.on('error', reject);
      // With a connection of our own there is no agent, and so no proxy.
      request({path, headers, createConnection: () => channel}, resolve)
        .on('error', reject)
        .end();
    });
    const code = answer.statusCode ?? 0;
    const isCode = /^[2-5]\d\d$/.test(expect);
    if (isCode ? code !== Number(expect) : code < 200 || code > 399) return bad(`status ${code}`);
    const wanted = isCode ? '' : expect;
    const body = await read(answer, (some) => wanted !== '' && some.includes(wanted));
    if (body.includes(wanted)) return good(`status ${code}`);
    return bad(`status ${code}, but its answer lacks check_expect`);
  } finally {
    channel.destroy();
  }
}

function unescaped(text: string): string {
  return text.replaceAll(/%(..)/g, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
}

async function read(stream: Readable, isEnough: (text: string) => boolean): Promise<string> {
  let text = '';
  for await (const piece of stream) {
    text = (text + (piece as Buffer).toString('latin1')).slice(0, answerBytesMax);
    if (text.length === answerBytesMax || isEnough(text)) break;
  }
  return text;
}
