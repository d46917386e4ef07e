/**
 * Forwards commands to arrays for hosts that must not reach the arrays themselves. A host sends a
 * command over TLS. The proxy forwards it only if exactly this command is allowed for this service,
 * node and array. Then the proxy returns the answer of the array.
 */

import {createHash} from 'node:crypto';
import type {IncomingMessage, ServerResponse} from 'node:http';
import {createServer, type Server} from 'node:https';
import type {AddressInfo, Socket} from 'node:net';
import type {Duplex} from 'node:stream';
import type {TLSSocket} from 'node:tls';
import type {ProxyConfig} from '../config/proxy/proxy-file.ts';
import {allowList, type AllowList} from '../rules/allow-list.ts';
import {
  formBytesMax,
  proxyPath,
  readForm,
  replyText,
  type ProxyRequest,
} from '../rules/proxy-wire.ts';
import {RateLimit} from '../../../base/common/rate-limit.ts';
import {createArrayClient, type ArrayAccessor} from './array-client.ts';
import type {LogFile} from './log-file.ts';
import type {Identity} from '../../../base/host/tls-identity.ts';
import {Deadline} from '../../../base/os/deadline.ts';

export interface ProxyLogs {
  readonly access: Pick<LogFile, 'write'>;
  readonly error: Pick<LogFile, 'write'>;
}

const connectionsMax = 256;
const headerBytesMax = 8_192;
/** Time limit for the handshake, and for receiving a whole request, ms. */
const requestMs = 10_000;
/**
 * Maximum number of commands that run at the same time on one array. It is more than one, so that a
 * slow change of a group does not delay a query.
 */
const parallelMax = 4;
/** How long a shutdown waits for the running commands, ms. */
const lastMs = 10_000;

const refusedText = 'this command is not allowed for this node-service-array id';

interface Answer {
  readonly status: number;
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

const fault = (status: number, stderr: string): Answer => ({status, code: 1, stdout: '', stderr});

export class ProxyServer {
  readonly #server: Server;
  readonly #rate = new RateLimit(() => this.#config.perMinuteMax);
  readonly #running = new Set<Promise<void>>();
  #config: ProxyConfig;
  #logs: ProxyLogs | null = null;
  #allowed: AllowList;
  #arrays: ReadonlyMap<string, ArrayAccessor>;
  /** Array clients from before a reload. They stay open until their running commands finish. */
  readonly #former = new Set<ArrayAccessor>();

  constructor(config: ProxyConfig, identity: Identity) {
    this.#config = config;
    this.#allowed = listOf(config);
    this.#arrays = clientsOf(config);
    this.#server = createServer({
      ...identity,
      minVersion: 'TLSv1.2',
      handshakeTimeout: requestMs,
      headersTimeout: requestMs,
      requestTimeout: requestMs,
      maxHeaderSize: headerBytesMax,
    });
    this.#server.maxConnections = connectionsMax;
    // Allow only one request per connection, so that the connection rate limit is also a request
    // rate limit.
    this.#server.maxRequestsPerSocket = 1;
  }

  /**
   * Binds the port, and rejects if that fails. The server does not handle requests until `open` is
   * called.
   */
  async listen(): Promise<number> {
    const {address, port} = this.#config;
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen({port, ...(address === null ? {} : {host: address})}, resolve);
    });
    return (this.#server.address() as AddressInfo).port;
  }

  open(logs: ProxyLogs): void {
    this.#logs = logs;
    const server = this.#server;
    const complain = (from: string | undefined, text: string): void =>
      logs.error.write({from: from ?? '', text});
    server.on('error', (error) => complain('', error.message));
    server.on('connection', (socket: Socket) => {
      const from = socket.remoteAddress ?? '';
      const verdict = this.#rate.admit(from, performance.now());
      if (verdict === 'welcome') return;
      socket.destroy();
      const most = this.#config.perMinuteMax;
      if (verdict === 'first')
        complain(from, `rate limit reached: more than ${most} connections in a minute`);
    });
    for (const event of ['tlsClientError', 'clientError'] as const) {
      server.on(event, (error: NodeJS.ErrnoException, socket: Duplex) => {
        // Do not log `ECONNRESET`. It only means that the client disconnected, or that our rate
        // limit dropped the connection.
        if (error.code !== 'ECONNRESET') {
          complain((socket as TLSSocket).remoteAddress, error.message);
        }
        socket.destroy();
      });
    }
    server.on('request', (request, response) => {
      const work = this.#serve(request, response).finally(() => this.#running.delete(work));
      this.#running.add(work);
    });
  }

  /** Applies new rules. Running commands still finish. */
  update(config: ProxyConfig, identity: Identity | null): void {
    this.#retire([...this.#arrays.values()]);
    this.#config = config;
    this.#allowed = listOf(config);
    this.#arrays = clientsOf(config);
    if (identity !== null) this.#server.setSecureContext({...identity, minVersion: 'TLSv1.2'});
  }

  async close(): Promise<void> {
    this.#server.close();
    await Deadline.in(lastMs).race(Promise.all(this.#running));
    this.#server.closeAllConnections();
    for (const array of [...this.#arrays.values(), ...this.#former]) array.close();
  }

  /** Closes the given array clients, after waiting for all commands that are running now. */
  #retire(arrays: readonly ArrayAccessor[]): void {
    for (const array of arrays) this.#former.add(array);
    void Promise.allSettled(this.#running).then(() => {
      for (const array of arrays) {
        array.close();
        this.#former.delete(array);
      }
    });
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const sinceMs = performance.now();
    const from = request.socket.remoteAddress ?? '';
    const order = await orderIn(request).catch(() => null);
    if (order === null) {
      response.destroy();
      return;
    }
    const answer = 'status' in order ? order : await this.#forward(order);
    this.#log(order, answer, {from, ms: Math.round(performance.now() - sinceMs)});
    const headers = {'content-type': 'application/json', 'connection': 'close'};
    response.writeHead(answer.status, headers).end(replyText(answer));
  }

  #log(
    order: ProxyRequest | Answer,
    {status, code, stderr}: Answer,
    {from, ms}: {readonly from: string; readonly ms: number},
  ): void {
    if ('status' in order) {
      this.#logs?.error.write({from, status, text: stderr});
      return;
    }
    const named = {from, ...shown(order), status};
    this.#logs?.access.write({...named, ret: code, ms});
    if (code !== 0) this.#logs?.error.write({...named, text: stderr});
  }

  async #forward(order: ProxyRequest): Promise<Answer> {
    const array = this.#allowed.allows(order) ? this.#arrays.get(order.array) : undefined;
    if (array === undefined) return fault(200, refusedText);
    const words = order.command.split(' ');
    const table = words[0]!.startsWith('show');
    const deadlineMs = table ? array.config.questionMs : this.#config.commandMs;
    // A signal that never fires: the command must finish even if the client disconnects.
    const {signal} = new AbortController();
    const reply = await array.ask(words, {deadlineMs, signal, table});
    if (reply.kind === 'answered') return {status: 200, ...reply};
    return fault(reply.kind === 'unsent' ? 200 : 504, reply.why);
  }
}

const listOf = ({rules}: ProxyConfig): AllowList =>
  allowList(rules, (text) => createHash('sha256').update(text).digest('base64'));

function clientsOf({arrays}: ProxyConfig): ReadonlyMap<string, ArrayAccessor> {
  return new Map(
    arrays.map((one) => [one.name, createArrayClient(one, {parallel: parallelMax})] as const),
  );
}

/**
 * Returns the request's fields for the log. The node's uuid works like a password, so only its
 * first characters are logged.
 */
function shown({service, uuid, array, command}: ProxyRequest): Record<string, string> {
  return {service, node: `${uuid.slice(0, 8)}...`, array, command};
}

/**
 * Reads the command from a request. If the request is invalid, returns the error message for the
 * client. Rejects if the connection breaks.
 */
async function orderIn(request: IncomingMessage): Promise<ProxyRequest | Answer> {
  const {url = ''} = request;
  if (url !== proxyPath && `${url}/` !== proxyPath)
    return fault(404, `unknown path: use ${proxyPath}`);
  if (request.method !== 'POST') return fault(405, 'only POST is allowed');
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of request as AsyncIterable<Buffer>) {
    bytes += part.length;
    if (bytes > formBytesMax) return fault(413, `the request is larger than ${formBytesMax} bytes`);
    parts.push(part);
  }
  const form = readForm(Buffer.concat(parts).toString('utf8'));
  return form.ok ? form.value : fault(400, form.error);
}
