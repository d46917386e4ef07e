/** Speaks HTTP, HTTPS or both on the connections that the ports accept, and limits their number. */

import type {IncomingMessage, Server, ServerResponse} from 'node:http';
import type {Server as TlsServer} from 'node:https';
import type {Socket} from 'node:net';
import {Connections, type Connection} from '../connections.ts';
import type {FrontSettings, TlsTexts} from '../messages.ts';

export interface PortHandler {
  readonly log: (text: string) => void;
  /** Called with the client's address when a connection was closed to make room for a new one. */
  readonly displaced: (from: string) => void;
  readonly serve: (request: IncomingMessage, response: ServerResponse) => Promise<void>;
}

/** Time limit for receiving a whole request, ms. */
const requestMs = 10_000;
const options = {
  headersTimeout: requestMs,
  requestTimeout: requestMs,
  connectionsCheckingInterval: 5_000,
  // This is longer than the interval of a load balancer, which can thus reuse its connection.
  keepAliveTimeout: 65_000,
  maxHeaderSize: 8_192,
  // A load balancer may send no Host header. The routes that need one check it themselves.
  requireHostHeader: false,
} as const;
const tlsRules = {minVersion: 'TLSv1.2'} as const;
/** The first byte of a TLS handshake. No HTTP method begins with it. */
const handshakeByte = 22;

/** Identifies a connection. With TLS, a request has another socket object than its connection. */
const endsOf = (socket: Socket): string =>
  `${socket.remoteAddress} ${socket.remotePort} ${socket.localAddress} ${socket.localPort}`;

export class HttpServers {
  readonly #handler: PortHandler;
  readonly #plain: Server | null;
  readonly #secure: TlsServer | null;
  readonly #connections = new Connections();
  readonly #byEnds = new Map<string, Connection>();
  #isRetired = false;

  constructor({tls, alsoPlain}: Pick<FrontSettings, 'tls' | 'alsoPlain'>, handler: PortHandler) {
    this.#handler = handler;
    const take = this.#take.bind(this);
    // An `import` would also load Node's whole client for `fetch`.
    const isPlain = tls === null || alsoPlain === true;
    this.#plain = isPlain
      ? process.getBuiltinModule('node:http').createServer(options, take)
      : null;
    this.#secure =
      tls &&
      process
        .getBuiltinModule('node:https')
        .createServer({...options, ...tls, ...tlsRules, handshakeTimeout: requestMs}, take);
    // Node enforces the time limits of requests only after this event.
    for (const server of [this.#plain, this.#secure]) server?.emit('listening');
  }

  accept(socket: Socket): void {
    this.#count(socket);
    const [plain, secure] = [this.#plain, this.#secure];
    if (plain === null || secure === null) {
      (plain ?? secure)!.emit('connection', socket);
      return;
    }
    const drop = (): void => void socket.destroy();
    const timer = setTimeout(drop, requestMs);
    socket.on('error', drop).once('end', drop);
    socket.once('close', () => clearTimeout(timer));
    socket.once('data', (first: Buffer) => {
      clearTimeout(timer);
      socket.off('end', drop).pause().unshift(first);
      const isTls = first[0] === handshakeByte;
      (isTls ? secure : plain).emit('connection', socket);
      if (!isTls) socket.resume();
    });
  }

  /** Makes each further response the last one of its connection. */
  retire(): void {
    this.#isRetired = true;
  }

  /** Replaces the certificate. Only new connections are affected. */
  renew(tls: TlsTexts): void {
    this.#secure?.setSecureContext({...tls, ...tlsRules});
  }

  #count(socket: Socket): void {
    const ends = endsOf(socket);
    const connection = {address: socket.remoteAddress ?? '', close: () => void socket.destroy()};
    this.#byEnds.set(ends, connection);
    socket.once('close', () => {
      if (this.#byEnds.get(ends) === connection) this.#byEnds.delete(ends);
      this.#connections.leave(connection);
    });
    const closed = this.#connections.enter(connection, performance.now());
    if (closed !== null) this.#handler.displaced(closed.address);
  }

  #take(request: IncomingMessage, response: ServerResponse): void {
    if (this.#isRetired) response.setHeader('connection', 'close');
    const connection = this.#byEnds.get(endsOf(request.socket));
    if (connection !== undefined) {
      this.#connections.use(connection, 1, performance.now());
      response.once('close', () => this.#connections.use(connection, -1, performance.now()));
    }
    void this.#handler.serve(request, response).catch((error: unknown) => {
      this.#handler.log(`a request failed: ${String(error)}`);
      response.destroy();
    });
  }
}
