/**
 * Opens the ports while the process still runs as root, and then switches to an unprivileged user.
 */

import {once} from 'node:events';
import type {IncomingMessage, Server, ServerResponse} from 'node:http';
import type {Server as TlsServer} from 'node:https';
import {Server as TcpServer, type AddressInfo, type Socket} from 'node:net';
import {becomeUser} from '../../../base/host/become-user.ts';
import {Connections, type Connection} from '../connections.ts';
import type {FrontSettings, TlsTexts} from '../messages.ts';
import {mark, otherMarks} from './succession.ts';

export interface PortHandler {
  readonly log: (text: string) => void;
  /** Called with the client's address when a connection was closed to make room for a new one. */
  readonly displaced: (from: string) => void;
  readonly serve: (request: IncomingMessage, response: ServerResponse) => Promise<void>;
}

const headerBytesMax = 8_192;
/** Time limit for receiving a whole request, ms. */
const requestMs = 10_000;
/**
 * An idle keep-alive connection stays open for this many ms. This is longer than the interval
 * between a load balancer's health checks, so the load balancer can reuse its connection.
 */
const idleMs = 65_000;

const tlsRules = {minVersion: 'TLSv1.2'} as const;

export interface OpenPorts {
  readonly addresses: string[];
  /** Replaces the certificate. Only new connections are affected. */
  readonly renew: (tls: TlsTexts) => void;
  /** Accepts no more connections. Requests that have begun are answered. */
  readonly close: () => void;
}

/** Opens the ports and drops root privileges. The promise is rejected if either step fails. */
export async function openPorts(
  {listen, user, tls, run}: Pick<FrontSettings, 'listen' | 'user' | 'tls' | 'run'>,
  handler: PortHandler,
): Promise<OpenPorts> {
  const predecessors = run === null ? [] : await otherMarks(run);
  const servers: Server[] = [];
  const connections = new Connections();
  for (const {host, port} of listen) {
    const server = create(handler, tls, connections);
    const address = {port, ...(host === null ? {} : {host})};
    const isInherited = predecessors.some((one) => one.port === port);
    if (run === null || port === 0) await once(server.listen(address), 'listening');
    else await listenBeside(server, address, isInherited);
    if (run !== null) await mark(run, port);
    server.on('error', (error) => handler.log(error.message));
    servers.push(server);
  }
  if (user !== null) becomeUser(user.name, user.groups);
  return {
    addresses: servers.map(addressOf),
    close() {
      for (const server of servers) {
        // The method of the HTTP server would also cut connections whose request is on its way.
        TcpServer.prototype.close.call(server);
        server.prependListener('request', (_, response) =>
          response.setHeader('connection', 'close'),
        );
      }
    },
    renew(next) {
      for (const server of servers) (server as TlsServer).setSecureContext({...next, ...tlsRules});
    },
  };
}

/**
 * Listens so that a successor can listen at the same time. Where the system can not do that, the
 * successor fails once, and listens after this process was ended.
 */
async function listenBeside(
  server: Server,
  address: {readonly port: number; readonly host?: string},
  isInherited: boolean,
): Promise<void> {
  if (!isInherited) {
    // This fails if another program listens there, also one that would share the port.
    const trial = new TcpServer((socket) => socket.destroy());
    await once(trial.listen(address), 'listening');
    await once(trial.close(), 'close');
  }
  try {
    await once(server.listen({...address, reusePort: true}), 'listening');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOTSUP') throw error;
    await once(server.listen(address), 'listening');
  }
}

/** Identifies a connection. With TLS, a request has another socket object than its connection. */
const endsOf = (socket: Socket): string =>
  `${socket.remoteAddress} ${socket.remotePort} ${socket.localAddress}`;

function create(
  {log, displaced, serve}: PortHandler,
  tls: TlsTexts | null,
  connections: Connections,
): Server {
  const byEnds = new Map<string, Connection>();
  const times = {headersTimeout: requestMs, requestTimeout: requestMs};
  // A load balancer may send no Host header. The routes that need one check it themselves.
  const headers = {maxHeaderSize: headerBytesMax, requireHostHeader: false};
  const options = {...times, ...headers, connectionsCheckingInterval: 5_000};
  const take = (request: IncomingMessage, response: ServerResponse): void => {
    const connection = byEnds.get(endsOf(request.socket));
    if (connection !== undefined) {
      connections.use(connection, 1, performance.now());
      response.once('close', () => connections.use(connection, -1, performance.now()));
    }
    void serve(request, response).catch((error: unknown) => {
      log(`a request failed: ${String(error)}`);
      response.destroy();
    });
  };
  // An `import` would also load Node's whole client for `fetch`.
  const server =
    tls === null
      ? process.getBuiltinModule('node:http').createServer(options, take)
      : process
          .getBuiltinModule('node:https')
          .createServer({...options, ...tls, ...tlsRules, handshakeTimeout: requestMs}, take);
  server.keepAliveTimeout = idleMs;
  server.on('connection', (socket: Socket) => {
    const ends = endsOf(socket);
    const connection = {address: socket.remoteAddress ?? '', close: () => void socket.destroy()};
    byEnds.set(ends, connection);
    socket.once('close', () => {
      if (byEnds.get(ends) === connection) byEnds.delete(ends);
      connections.leave(connection);
    });
    const closed = connections.enter(connection, performance.now());
    if (closed !== null) displaced(closed.address);
  });
  return server;
}

function addressOf(server: Server): string {
  const {address, family, port} = server.address() as AddressInfo;
  return family === 'IPv6' ? `[${address}]:${port}` : `${address}:${port}`;
}
