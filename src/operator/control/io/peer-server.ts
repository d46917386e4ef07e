/**
 * The server for TCP connections from other nodes. Another node must prove with the cluster key
 * that it is a member. It may then send the same requests as a local client. This node answers them
 * itself and never forwards them.
 */

import type {Socket} from 'node:net';
import {createServer, type TLSSocket} from 'node:tls';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {isLargePing, padding} from './peer-path.ts';
import {derivePeerKey, parseIdentity, tlsOptions, type PeerIdentity} from './peer-tls.ts';
import {Session, type RequestHandler, type SessionLimits} from './session.ts';
import {whatIsStillAsked} from './still-asked.ts';

export interface PeerServerOptions {
  readonly port: number;
  readonly identity: PeerIdentity;
  /** True if the node is a member in the current configuration. */
  isMember(node: string): boolean;
  /** Handles a request from another node. `peer` is that node's authenticated name. */
  handle(peer: NodeName, ...request: Parameters<RequestHandler>): ReturnType<RequestHandler>;
  /** Called for each failed handshake, so that the daemon can count them. */
  onRefused(why: string): void;
}

export interface PeerServer {
  readonly port: number;
  readonly connectionCount: number;
  /**
   * Closes each connection whose node is no longer a member, or whose key was removed from the
   * configuration.
   */
  review(): void;
  close(): Promise<void>;
}

/**
 * Maximum number of connections of one peer. Above it, the oldest is closed: a connection that the
 * peer has given up stays open here if its link is broken.
 */
const perPeerMax = 16;
/** Maximum number of connections that are not authenticated yet. Above it, the oldest is closed. */
const strangersMax = 64;
const handshakeMs = 5_000;
/**
 * `idleMs` must be longer than 20 s, the longest interval between a peer's pings (peer-client.ts).
 */
const limits: SessionLimits = {
  requestsMax: 256,
  lineMs: 10_000,
  idleMs: 60_000,
  queueBytesMax: 6 * 1_024 * 1_024,
};

/** Starts the server. Returns the error `HA_PEER_PORT` if it cannot listen on the port. */
export function listenPeers(options: PeerServerOptions): Promise<Result<PeerServer>> {
  /** The identity that each client claims. It is trusted only after the handshake. */
  const identities = new WeakMap<TLSSocket, string>();
  const sessions = new Map<TLSSocket, NodeName>();
  const sockets = new Set<Socket>();
  const strangers = new Map<string, Socket>();
  const server = createServer(
    {
      ...tlsOptions,
      handshakeTimeout: handshakeMs,
      pskCallback: (socket, identity) => {
        identities.set(socket, identity);
        return keyFor(identity, options)?.psk ?? null;
      },
    },
    (socket) => {
      strangers.delete(endOf(socket));
      const peer = keyFor(identities.get(socket) ?? '', options)?.node;
      if (peer === undefined) {
        socket.destroy();
        return;
      }
      const own = [...sessions].filter(([, node]) => node === peer);
      if (own.length >= perPeerMax) own[0]![0].destroy();
      serve(socket, peer, options);
      sessions.set(socket, peer);
      socket.on('close', () => sessions.delete(socket));
    },
  );
  server.on('connection', (socket) => {
    sockets.add(socket);
    admit(socket, strangers);
    socket.on('close', () => sockets.delete(socket));
  });
  server.on('tlsClientError', (error) => options.onRefused(error.message));
  return new Promise((resolve) => {
    const failed = (error: Error): void => {
      const where = `TCP port ${options.port}`;
      const message = `cannot listen for the other nodes on ${where}: ${error.message}`;
      resolve(err({code: 'HA_PEER_PORT', message}));
    };
    server.once('error', failed);
    server.listen(options.port, () => {
      server.off('error', failed);
      server.on('error', (error) => options.onRefused(error.message));
      const address = server.address();
      const port = typeof address === 'object' && address !== null ? address.port : options.port;
      resolve(
        ok({
          port,
          get connectionCount() {
            return sessions.size;
          },
          review: () => {
            for (const socket of sessions.keys()) {
              if (keyFor(identities.get(socket) ?? '', options) === null) socket.destroy();
            }
          },
          close: () =>
            new Promise<void>((done) => {
              server.close(() => done());
              for (const socket of sockets) socket.destroy();
            }),
        }),
      );
    });
  });
}

function serve(socket: TLSSocket, peer: NodeName, options: PeerServerOptions): Session {
  socket.setNoDelay(true);
  const handler = whatIsStillAsked((request, exchange) => {
    if (!isLargePing(request)) return options.handle(peer, request, exchange);
    socket.write(padding);
    return exchange.reply({kind: 'end', exit: exitCodes.done, text: '', data: null});
  });
  return new Session(socket, {handler, limits, crowded: () => false});
}

/**
 * Tracks a new, unauthenticated connection. If there are too many of these, the oldest is closed.
 * That one is unlikely to be from a cluster member, because members authenticate within
 * milliseconds.
 */
function admit(socket: Socket, strangers: Map<string, Socket>): void {
  const [oldest] = strangers;
  if (strangers.size >= strangersMax && oldest !== undefined) {
    strangers.delete(oldest[0]);
    oldest[1].destroy();
  }
  const end = endOf(socket);
  strangers.set(end, socket);
  socket.on('close', () => {
    if (strangers.get(end) === socket) strangers.delete(end);
  });
}

/**
 * Returns the remote end as `ADDRESS PORT`. This string is used to find the TCP socket that belongs
 * to a TLS socket.
 */
function endOf({remoteAddress, remotePort}: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}

function keyFor(
  identity: string,
  options: PeerServerOptions,
): {readonly node: NodeName; readonly psk: Buffer} | null {
  const {cluster, node} = options.identity;
  const claimed = parseIdentity(identity);
  if (claimed === null || claimed.node === node || !options.isMember(claimed.node)) return null;
  const key = options.identity.keys().find((one) => one.id === claimed.keyId);
  if (key === undefined) return null;
  const names = {cluster, client: claimed.node, server: node};
  return {node: claimed.node as NodeName, psk: derivePeerKey(key, names)};
}
