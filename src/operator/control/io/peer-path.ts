/**
 * Finds a network path on which the TCP connection to a peer works. Heartbeats do not prove this:
 * a link may block TCP, or lose large packets because of a wrong MTU. A handshake does not prove it
 * either, because its packets are small. So a path is tested with large packets in both directions.
 */

import {connect, type TLSSocket} from 'node:tls';
import type {NodeName} from '../../../base/common/ids.ts';
import {protocolVersion, type Request} from '../types.ts';
import {derivePeerKey, formatIdentity, tlsOptions, type PeerIdentity} from './peer-tls.ts';

export interface PeerAddress {
  readonly host: string;
  readonly port: number;
}

export interface Path {
  readonly socket: TLSSocket;
  readonly address: PeerAddress;
  /** True if only small packets get through. */
  readonly isNarrow: boolean;
}

export interface Search {
  readonly node: NodeName;
  readonly identity: PeerIdentity;
  /** The best address comes first. */
  readonly addresses: readonly PeerAddress[];
  /** The time limit for one address, including the handshake and the test, ms. */
  readonly connectMs: number;
  readonly signal: AbortSignal;
}

interface Failure {
  readonly address: PeerAddress;
  readonly why: string;
  /** True if the handshake worked, but the test got no answer. */
  readonly mayBeNarrow: boolean;
}

/** An empty line that is longer than a jumbo frame. Every release ignores empty lines. */
export const padding = `${' '.repeat(9_216)}\n`;

export const smallPing = {v: protocolVersion, id: 0, node: null, actor: '', op: 'hello'} as const;
/** It is sent after `padding`. The peer pads its answer too. */
export const largePing = {...smallPing, actor: 'path test'} as const;

export function isLargePing({op, actor}: Request): boolean {
  return op === largePing.op && actor === largePing.actor;
}

export const unknownHere = 'the daemon there does not know this node or its key';

/** Each address is tried this long after the one before it, whether that has ended or not. */
const headStartMs = 100;

/**
 * Returns the first path that passes the test, or a text that says why there is none. A narrow path
 * is the last choice: it still carries orders.
 */
export async function findPath(search: Search): Promise<Path | string> {
  const wide = await race(search, false);
  if ('socket' in wide) return wide;
  const addresses = wide.filter((one) => one.mayBeNarrow).map((one) => one.address);
  const narrow = await race({...search, addresses}, true);
  if ('socket' in narrow) return narrow;
  return wide.map(({address, why}) => `${address.host}:${address.port}: ${why}`).join('; ');
}

async function race(search: Search, isNarrow: boolean): Promise<Path | readonly Failure[]> {
  const won = new AbortController();
  const signal = AbortSignal.any([search.signal, won.signal]);
  const ends = await Promise.all(
    search.addresses.map(async (address, at) => {
      await pause(at * headStartMs, signal);
      const end = await tryOne({...search, signal}, address, isNarrow);
      if ('socket' in end) won.abort();
      return end;
    }),
  );
  const [first, ...others] = ends.filter((end) => 'socket' in end);
  for (const {socket} of others) socket.destroy();
  return first ?? ends.filter((end) => 'why' in end);
}

function pause(ms: number, signal: AbortSignal): Promise<void> {
  if (ms === 0 || signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, ms);
    signal.addEventListener('abort', end);
  });
}

function tryOne(search: Search, address: PeerAddress, isNarrow: boolean): Promise<Path | Failure> {
  const {identity, node, connectMs, signal} = search;
  const key = identity.keys()[0];
  if (key === undefined || signal.aborted) {
    return Promise.resolve({address, why: 'not tried', mayBeNarrow: false});
  }
  const names = {cluster: identity.cluster, client: identity.node, server: node};
  return new Promise((resolve) => {
    const socket = connect({
      ...tlsOptions,
      ...address,
      // Skip the certificate check. The peer authenticates with the pre-shared key (peer-tls.ts).
      checkServerIdentity: () => undefined,
      pskCallback: () => ({
        psk: derivePeerKey(key, names),
        identity: formatIdentity(identity.node, key.id),
      }),
    });
    let isSecure = false;
    let answer = '';
    const end = (result: Path | Failure): void => {
      clearTimeout(deadline);
      signal.removeEventListener('abort', onClose);
      socket.off('data', onData);
      resolve(result);
    };
    const fail = (why: string, mayBeNarrow = false): void => {
      socket.destroy();
      end({address, why, mayBeNarrow});
    };
    const onClose = (): void => fail('the connection was closed');
    const onData = (bytes: Buffer): void => {
      answer = `${answer}${bytes.toString()}`.slice(-2);
      if (answer === '}\n') end({socket, address, isNarrow});
    };
    const deadline = setTimeout(
      () => fail(`no answer within ${connectMs} ms`, isSecure),
      connectMs,
    );
    signal.addEventListener('abort', onClose);
    socket.on('error', (error) => fail(inWords(error)));
    socket.once('close', onClose);
    socket.on('data', onData);
    socket.once('secureConnect', () => {
      isSecure = true;
      socket.setNoDelay(true);
      if (!isNarrow) socket.write(padding);
      socket.write(`${JSON.stringify(isNarrow ? smallPing : largePing)}\n`);
    });
  });
}

function inWords({code, message}: NodeJS.ErrnoException): string {
  if (code === 'ECONNREFUSED') return 'no daemon listens on this address (ECONNREFUSED)';
  if (code === 'EHOSTUNREACH') return 'no host answers at this address (EHOSTUNREACH)';
  if (code === 'ENETUNREACH') return 'there is no route to this address (ENETUNREACH)';
  if (code === 'ERR_SSL_TLSV1_ALERT_UNKNOWN_PSK_IDENTITY') return unknownHere;
  return message.trim();
}
