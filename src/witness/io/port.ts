/**
 * The TLS port of a witness. It admits only clients with a certificate of this witness, limits
 * their connections and requests, and hands the requests to the gate.
 */

import {once} from 'node:events';
import type {IncomingMessage} from 'node:http';
import {createServer, type Server} from 'node:https';
import type {Socket} from 'node:net';
import {text as textOf} from 'node:stream/consumers';
import type {TLSSocket} from 'node:tls';
import {clusterOfPass, manager} from '../record.ts';
import {share} from '../share.ts';
import {refusal, type Gate, type Reply} from './gate.ts';

export interface PortOptions {
  readonly host: string;
  readonly port: number;
  /** The certificate of the port and its key, as PEM. */
  readonly identity: string;
  readonly authority: string;
  /** The common names of the certificates that are revoked. */
  readonly ended: ReadonlySet<string>;
  readonly version: string | null;
  readonly gate: Gate;
}

const windowSeconds = 10;
const connectsPerWindow = 400;
const namesMax = 10_000;
/** Connections that have not yet shown a certificate. */
const strangersMax = 1_000;
const slowMs = 5_000;
/** Longer than the time between two renewals of the longest lease. */
const idleMs = 300_000;

/** Returns a function that counts one event of a name, and says whether that was too many. */
function rateLimit(most: number): (name: string) => boolean {
  const counts = new Map<string, number>();
  let endMs = 0;
  return (name) => {
    if (performance.now() > endMs || counts.size > namesMax) {
      counts.clear();
      endMs = performance.now() + windowSeconds * 1_000;
    }
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    return count > most;
  };
}

const passOf = (socket: TLSSocket): string => {
  const name: unknown = socket.getPeerCertificate().subject?.CN;
  return typeof name === 'string' ? name : '';
};

const endOf = ({remoteAddress, remotePort}: Socket): string => `${remoteAddress} ${remotePort}`;

/** The oldest connection gives way: it may be that of a node which has lost its power. */
function keep(sockets: Map<string, Socket>, socket: Socket, most: number): void {
  const end = endOf(socket);
  sockets.set(end, socket);
  socket.once('close', () => sockets.get(end) === socket && sockets.delete(end));
  const [oldest] = sockets;
  if (sockets.size <= most || oldest === undefined) return;
  sockets.delete(oldest[0]);
  oldest[1].destroy();
}

/** Limits the connections. Returns the cluster of each one whose certificate is not revoked. */
function admit(server: Server, {ended}: PortOptions): WeakMap<Socket, string> {
  const isHasty = rateLimit(connectsPerWindow);
  const strangers = new Map<string, Socket>();
  const ofClusters = new Map<string, Map<string, Socket>>();
  const names = new WeakMap<Socket, string>();
  server.on('connection', (socket: Socket) => {
    if (isHasty(socket.remoteAddress ?? '')) socket.destroy();
    else keep(strangers, socket, strangersMax);
  });
  server.prependListener('secureConnection', (socket: TLSSocket) => {
    socket.disableRenegotiation();
    const pass = passOf(socket);
    const name = clusterOfPass(pass);
    if (name === null || ended.has(pass)) return;
    strangers.delete(endOf(socket));
    names.set(socket, name);
    const own = ofClusters.get(name) ?? new Map<string, Socket>();
    ofClusters.set(name, own);
    keep(own, socket, share.connections);
  });
  return names;
}

/** Rejects if it can not listen. */
export async function listen(options: PortOptions): Promise<Server> {
  const {host, port, identity, authority, version, gate} = options;
  const server = createServer({
    cert: identity,
    key: identity,
    ca: authority,
    requestCert: true,
    rejectUnauthorized: true,
    minVersion: 'TLSv1.2',
    handshakeTimeout: slowMs,
    requestTimeout: slowMs,
    connectionsCheckingInterval: 1_000,
    keepAliveTimeout: idleMs,
  });
  const names = admit(server, options);
  const isHasty = rateLimit(share.requestsPerSecond * windowSeconds);
  const answer = async (request: IncomingMessage): Promise<Reply> => {
    const {socket, headers, url: path = ''} = request;
    const name = names.get(socket);
    if (name === undefined) return refusal(403, 'the witness has no such cluster any more');
    if (name === manager)
      return {status: 200, text: JSON.stringify({version, holders: gate.holders()})};
    if (isHasty(name)) {
      const most = `${share.requestsPerSecond} requests a second`;
      return refusal(429, `the witness permits ${most} for a cluster`);
    }
    if (Number(headers['content-length']) > share.requestBytes || 'transfer-encoding' in headers) {
      return refusal(413, `the witness permits ${share.requestBytes / 1_024} KB a request`);
    }
    const token = headers.authorization || null;
    return gate.pass(name, {path, token, text: await textOf(request)});
  };
  server.on('request', (request, response) => {
    const send = ({status, text}: Reply): void => {
      // Whoever goes on after this must connect anew, which is limited too.
      if ([403, 413, 429].includes(status)) response.setHeader('connection', 'close');
      response.writeHead(status, {'content-type': 'application/json'}).end(text);
    };
    answer(request).then(send, (error: unknown) => send(refusal(500, String(error))));
  });
  await once(server.listen(port, host), 'listening');
  return server;
}
