/**
 * The TLS connection for a join. Both machines derive a pre-shared key from the invitation code
 * with scrypt, which is slow enough to prevent brute-force guessing. TLS then negotiates a new
 * session key for each connection.
 */

import {randomBytes, randomInt, scryptSync} from 'node:crypto';
import {connect, createServer, type Server, type TLSSocket} from 'node:tls';
import {codeAlphabet, codeOf, codeRandomChars} from '../code.ts';
import {joinProtocol} from '../messages.ts';
import {Channel} from './channel.ts';

export const joinPort = 7_718;
const connectMs = 10_000;
/** Time limit for the TLS handshake, ms. It is long, because the other machine may be busy. */
const handshakeMs = 60_000;
const connectionsMax = 8;
const triesMax = 3;
const greeting = `ha-join/${joinProtocol} `;
const suite = {
  ciphers: 'ECDHE-PSK-CHACHA20-POLY1305',
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
} as const;

export function newCode(): string {
  return codeOf(Array.from({length: codeRandomChars}, () => randomInt(codeAlphabet.length)));
}

function keyOf(code: string, salt: string): Buffer {
  return scryptSync(code, salt, 32, {N: 2 ** 15, r: 8, p: 1, maxmem: 2 ** 26});
}

export interface Invitation {
  readonly code: string;
  readonly port: number;
  /** The address to listen on. Default: all addresses. */
  readonly address?: string;
  readonly lifeMs: number;
  readonly signal: AbortSignal;
  /** Called when the port is open. */
  onOpen(port: number): void;
  /**
   * Called after a wrong code or a failed join, with the address of the sender and the number of
   * remaining tries.
   */
  onFailure(address: string, left: number): void;
  /** Handles a connection with the right code. Returns true if the machine has joined. */
  serve(channel: Channel, address: string): Promise<boolean>;
}

/** Why the invitation has ended. `spent`: there were too many wrong codes or failed joins. */
export type InvitationEnd = 'joined' | 'expired' | 'spent' | 'interrupted';

export function openInvitation(invitation: Invitation): Promise<InvitationEnd> {
  const salt = randomBytes(16).toString('hex');
  const key = keyOf(invitation.code, salt);
  const asked = new WeakSet<object>();
  const open = new Set<TLSSocket>();
  const server = createServer({
    ...suite,
    handshakeTimeout: handshakeMs,
    pskIdentityHint: `${greeting}${salt}`,
    pskCallback: (socket) => {
      asked.add(socket);
      return key;
    },
  });
  server.maxConnections = connectionsMax;
  const {promise, resolve, reject} = Promise.withResolvers<InvitationEnd>();
  let left = triesMax;
  let isOver = false;
  /** Only one machine can join at a time. The others wait. */
  let turn = Promise.resolve();
  const fail = (socket: TLSSocket): void => {
    left -= 1;
    invitation.onFailure(socket.remoteAddress ?? 'an unknown address', left);
    if (left === 0) resolve('spent');
  };
  server.on('tlsClientError', (_error, socket) => {
    // Count a failed handshake as a wrong attempt only if the client has presented a code.
    // Otherwise a port scan would use up the allowed attempts.
    if (asked.has(socket) && left > 0) fail(socket);
  });
  server.on('secureConnection', (socket) => {
    socket.on('error', () => {}); // The channel handles the end of the connection.
    open.add(socket);
    const channel = new Channel(socket, socket);
    const serve = async (): Promise<void> => {
      if (left === 0 || isOver) return void socket.destroy();
      const joined = await invitation.serve(channel, socket.remoteAddress ?? '');
      socket.end();
      if (joined) resolve('joined');
      else fail(socket);
    };
    turn = turn.then(serve);
    turn.catch(reject);
  });
  const timer = setTimeout(resolve, invitation.lifeMs, 'expired');
  invitation.signal.addEventListener('abort', () => resolve('interrupted'));
  listen(server, invitation, reject);
  return promise.finally(() => {
    isOver = true;
    clearTimeout(timer);
    server.close();
    for (const socket of open) socket.destroySoon();
  });
}

function listen(server: Server, invitation: Invitation, reject: (error: Error) => void): void {
  server.on('error', reject);
  const {port, address} = invitation;
  server.listen({port, host: address}, () => {
    const bound = server.address();
    invitation.onOpen(typeof bound === 'object' && bound !== null ? bound.port : port);
  });
}

/**
 * A connection to the other machine. `end` closes it after the last message, and `cut` closes it at
 * once.
 */
export interface Line {
  readonly channel: Channel;
  end(): void;
  cut(): void;
  /**
   * Returns the error message if ssh could not be started, otherwise null. Always null for a TLS
   * connection.
   */
  fault(): string | null;
}

export interface Dialled {
  readonly host: string;
  readonly port: number;
  readonly code: string;
}

/**
 * Connects to the machine where `ha invite` shows this code. Returns the connection, or an error
 * message that says what to do.
 */
export function dial({host, port, code}: Dialled): Promise<Line | string> {
  return new Promise((resolve) => {
    let isOther = false;
    const socket = connect({
      ...suite,
      host,
      port,
      checkServerIdentity: () => undefined,
      pskCallback: (hint) => {
        isOther = hint?.startsWith(greeting) !== true;
        if (isOther || hint === null) return null;
        return {psk: keyOf(code, hint.slice(greeting.length)), identity: 'ha-join'};
      },
    });
    const giveUp = (): void => {
      socket.destroy();
      resolve(noAnswer(host, port));
    };
    let timer = setTimeout(giveUp, connectMs);
    socket.once('connect', () => {
      clearTimeout(timer);
      timer = setTimeout(giveUp, handshakeMs);
    });
    socket.on('error', (error: NodeJS.ErrnoException) => {
      clearTimeout(timer);
      resolve(isOther ? otherProgram(host, port) : whyNot(error, host, port));
    });
    socket.once('secureConnect', () => {
      clearTimeout(timer);
      resolve({
        channel: new Channel(socket, socket),
        end: () => void socket.end(),
        cut: () => void socket.destroy(),
        fault: () => null,
      });
    });
  });
}

function noAnswer(host: string, port: number): string {
  return (
    `${host} does not answer on TCP port ${port}. ` +
    'Check the host name, the network and the firewall.'
  );
}

function otherProgram(host: string, port: number): string {
  return `port ${port} of ${host} is used by another program or an incompatible version of ha`;
}

function whyNot({code = '', message}: NodeJS.ErrnoException, host: string, port: number): string {
  if (code === 'ECONNREFUSED')
    return `ha invite is not running on ${host}. Run "ha invite" on ${host} first.`;
  if (['ENOTFOUND', 'EAI_AGAIN'].includes(code)) {
    return `cannot resolve the name ${host}. Add it to /etc/hosts, or use the IP address.`;
  }
  if (['ETIMEDOUT', 'EHOSTUNREACH', 'ENETUNREACH'].includes(code)) return noAnswer(host, port);
  if (code.includes('BAD_RECORD_MAC') || code.includes('DECRYPT')) {
    return (
      `${host} has refused the code. Check that you typed the code that "ha invite" shows on ` +
      `${host}.`
    );
  }
  return code === 'ECONNRESET' || code.startsWith('ERR_SSL')
    ? otherProgram(host, port)
    : `${host}: ${message}`;
}
