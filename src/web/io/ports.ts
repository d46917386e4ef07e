/**
 * Opens the ports while the process still runs as root, and then switches to an unprivileged user.
 */

import {createServer, type IncomingMessage, type Server, type ServerResponse} from 'node:http';
import {createServer as createTlsServer, Server as TlsServer} from 'node:https';
import type {AddressInfo, Socket} from 'node:net';
import {becomeUser, groupsOf} from '../../drivers/host/become-user.ts';
import type {FrontSettings, TlsTexts} from '../messages.ts';

export interface PortHandler {
  readonly log: (text: string) => void;
  /**
   * Called for each new connection with the address of the client. If it returns false, the
   * connection is closed at once.
   */
  readonly enter: (from: string) => boolean;
  readonly leave: (from: string) => void;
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
}

/** Opens the ports and drops root privileges. The promise is rejected if either step fails. */
export async function openPorts(
  {listen, user, tls}: Pick<FrontSettings, 'listen' | 'user' | 'tls'>,
  handler: PortHandler,
): Promise<OpenPorts> {
  const groups = user === null ? [] : await groupsOf(user);
  if (typeof groups === 'string') throw new Error(`user = ${user}: ${groups}`);
  const servers: Server[] = [];
  for (const {host, port} of listen) {
    const server = create(handler, tls);
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen({port, ...(host === null ? {} : {host})}, resolve);
    });
    server.on('error', (error) => handler.log(error.message));
    servers.push(server);
  }
  if (user !== null) becomeUser(user, groups);
  return {
    addresses: servers.map(addressOf),
    renew(next) {
      for (const server of servers) {
        if (server instanceof TlsServer) server.setSecureContext({...next, ...tlsRules});
      }
    },
  };
}

function create({log, enter, leave, serve}: PortHandler, tls: TlsTexts | null): Server {
  const times = {headersTimeout: requestMs, requestTimeout: requestMs};
  const options = {...times, maxHeaderSize: headerBytesMax};
  const take = (request: IncomingMessage, response: ServerResponse): void => {
    void serve(request, response).catch((error: unknown) => {
      log(`a request failed: ${String(error)}`);
      response.destroy();
    });
  };
  const server =
    tls === null
      ? createServer(options, take)
      : createTlsServer({...options, ...tls, ...tlsRules, handshakeTimeout: requestMs}, take);
  server.keepAliveTimeout = idleMs;
  server.on('connection', (socket: Socket) => {
    const from = socket.remoteAddress ?? '';
    if (enter(from)) socket.once('close', () => leave(from));
    else socket.destroy();
  });
  return server;
}

function addressOf(server: Server): string {
  const {address, family, port} = server.address() as AddressInfo;
  return family === 'IPv6' ? `[${address}]:${port}` : `${address}:${port}`;
}
