/**
 * The TCP client for one peer. It keeps a single connection open.
 *
 * Before the peer runs a command, it asks this client to confirm that the command is still wanted
 * (still-asked.ts). So if the connection is lost, the client knows which commands may have run.
 * Each pending request then gets a response that says whether its command may have run.
 */

import {connect} from 'node:tls';
import type {TLSSocket} from 'node:tls';
import {apart, attempt} from '../../drivers/host/faults.ts';
import {exitCodes} from '../../kernel/exit-codes.ts';
import type {NodeName} from '../../kernel/ids.ts';
import {LineSplitter} from '../line-splitter.ts';
import {lineBytesMax, protocolVersion} from '../types.ts';
import type {ReplyLine, Request} from '../types.ts';
import {derivePeerKey, formatIdentity, tlsOptions} from './peer-tls.ts';
import type {PeerIdentity} from './peer-tls.ts';
import type {Reply} from './session.ts';

export interface PeerAddress {
  readonly host: string;
  readonly port: number;
}

export interface PeerClientOptions {
  readonly node: NodeName;
  readonly identity: PeerIdentity;
  /**
   * The possible addresses of the other node. The best one comes first. They are read again before
   * each attempt to connect.
   */
  addresses(): readonly PeerAddress[];
  /** Called after each new connection, the first one included. */
  readonly onConnected: () => void;
}

export interface PeerLimits {
  /** The time limit for one attempt to connect, including the handshake, ms. */
  readonly connectMs: number;
  /**
   * The pause after a failed connection attempt, ms. It starts at `first` and doubles up to `last`.
   */
  readonly backOffMs: readonly [first: number, last: number];
  /**
   * The other node gets a ping every `after` ms, and must answer it within `within` ms. Otherwise
   * the connection is closed.
   */
  readonly pingMs: readonly [after: number, within: number];
}

const defaultLimits: PeerLimits = {
  connectMs: 3_000,
  backOffMs: [1_000, 15_000],
  pingMs: [20_000, 5_000],
};
/** Maximum number of open requests. */
const requestsMax = 256;
/** After a chunk of this size the loop gets a turn, so that a long answer delays no heartbeat. */
const longBytes = 8 * 1_024;

/** The common fields of the client's internal requests, such as pings. */
const unasked = {v: protocolVersion, id: 0, node: null, actor: ''} as const;

const answering = "handling a peer's response";

type Listener = (reply: Reply) => void;

interface Open {
  readonly listener: Listener;
  readonly isWanted: () => boolean;
  /**
   * Before the peer runs a command, it asks this client whether the command is still wanted. True
   * once this client has said yes. From then on, the peer might have run the command.
   */
  isConfirmed: boolean;
}

interface Connection {
  readonly socket: TLSSocket;
  readonly splitter: LineSplitter;
}

export class PeerClient {
  readonly node: NodeName;
  readonly #options: PeerClientOptions;
  readonly #limits: PeerLimits;
  readonly #open = new Map<number, Open>();
  #connection: Connection | null = null;
  #connecting: Promise<void> | null = null;
  #timer: NodeJS.Timeout | null = null;
  #backOffMs = 0;
  #nextId = 1;
  #lastError = 'no connection attempt has finished yet';
  #closed = false;

  constructor(options: PeerClientOptions, limits: Partial<PeerLimits> = {}) {
    this.node = options.node;
    this.#options = options;
    this.#limits = {...defaultLimits, ...limits};
    this.#later(0);
  }

  get connected(): boolean {
    return this.#connection !== null;
  }

  /** Why there is no connection. This text is used in messages. */
  get lastError(): string {
    return this.#lastError;
  }

  /**
   * Sends a request, connecting first if necessary. `listener` receives the responses, of which the
   * last has the kind `end`. Exit code 3 means that the peer was unreachable and has done nothing.
   *
   * `isWanted` is called when the peer asks for confirmation, just before it would run the command.
   * Return false to cancel the command.
   */
  request(request: Request, listener: Listener, isWanted = (): boolean => true): void {
    if (this.#open.size >= requestsMax) {
      const text = `${requestsMax} requests to ${this.node} are still unanswered: try again later`;
      listener({kind: 'end', exit: exitCodes.busy, text, data: null});
      return;
    }
    const open = {listener, isWanted, isConfirmed: false};
    if (this.#connection !== null) {
      this.#send(request, open);
      return;
    }
    void this.#connect().then(() => {
      if (this.#connection !== null) this.#send(request, open);
      else listener(this.#unreached());
    });
  }

  /**
   * Unsubscribes `listener`: tells the peer to send no more responses to its request. This is only
   * needed for requests that stream responses indefinitely.
   */
  forget(listener: Listener): void {
    for (const [id, open] of this.#open) {
      if (open.listener !== listener) continue;
      this.#open.delete(id);
      this.#tell({...unasked, op: 'forget', request: id}, () => undefined);
    }
  }

  close(): void {
    this.#closed = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    this.#connection?.socket.destroy();
  }

  #unreached(): Reply {
    const text = `${this.node} is not reachable over TCP: ${this.#lastError}`;
    return {kind: 'end', exit: exitCodes.unreachable, text, data: null};
  }

  #send(request: Request, open: Open): void {
    const id = this.#nextId;
    this.#nextId += 1;
    this.#open.set(id, open);
    this.#connection!.socket.write(`${JSON.stringify({...request, id, node: null})}\n`);
  }

  #later(afterMs: number): void {
    if (this.#closed) return;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#timer = null;
      if (this.#connection === null) void this.#connect();
      else this.#ping(this.#connection);
    }, afterMs);
  }

  /**
   * Resolves when there is a connection, or when every address has failed. All waiting requests
   * share one attempt.
   */
  #connect(): Promise<void> {
    this.#connecting ??= this.#tryAll().finally(() => {
      this.#connecting = null;
    });
    return this.#connecting;
  }

  async #tryAll(): Promise<void> {
    const addresses = attempt(
      `looking up the addresses of ${this.node}`,
      () => this.#options.addresses(),
      () => [],
    );
    if (addresses.length === 0) this.#lastError = 'its address is not known yet';
    for (const address of addresses) {
      if (this.#closed) break;
      const socket = await this.#tryOne(address);
      if (socket === null) continue;
      this.#connected(socket);
      return;
    }
    const [first, last] = this.#limits.backOffMs;
    this.#backOffMs = Math.min(Math.max(first, 2 * this.#backOffMs), last);
    this.#later(this.#backOffMs);
  }

  #tryOne(address: PeerAddress): Promise<TLSSocket | null> {
    const {identity, node} = this.#options;
    const key = identity.keys()[0];
    if (key === undefined) return Promise.resolve(null);
    const names = {cluster: identity.cluster, client: identity.node, server: node};
    return new Promise((resolve) => {
      const socket = connect({
        ...tlsOptions,
        host: address.host,
        port: address.port,
        // Skip the certificate check. The peer authenticates with the pre-shared key (peer-tls.ts).
        checkServerIdentity: () => undefined,
        pskCallback: () => ({
          psk: derivePeerKey(key, names),
          identity: formatIdentity(identity.node, key.id),
        }),
      });
      const fail = (why: string): void => {
        this.#lastError = `${address.host}:${address.port}: ${why}`;
        socket.destroy();
        resolve(null);
      };
      const {connectMs} = this.#limits;
      const deadline = setTimeout(() => fail(`no answer within ${connectMs} ms`), connectMs);
      socket.on('error', (error) => fail(inWords(error)));
      socket.once('close', () => {
        clearTimeout(deadline);
        resolve(null);
      });
      socket.once('secureConnect', () => {
        clearTimeout(deadline);
        resolve(socket);
      });
    });
  }

  #connected(socket: TLSSocket): void {
    if (this.#closed || socket.destroyed) {
      socket.destroy();
      this.#later(this.#limits.backOffMs[0]);
      return;
    }
    const connection = {socket, splitter: new LineSplitter(lineBytesMax)};
    this.#connection = connection;
    this.#backOffMs = 0;
    this.#lastError = '';
    socket.setNoDelay(true);
    socket.on('data', (bytes) => this.#onData(connection, bytes));
    socket.on('close', () => this.#onClose());
    this.#later(this.#limits.pingMs[0]);
    apart(`reporting the connection to ${this.node}`, () => this.#options.onConnected());
  }

  #onData(connection: Connection, bytes: Uint8Array): void {
    for (const text of connection.splitter.push(bytes)) this.#onLine(text);
    if (connection.splitter.broken) connection.socket.destroy();
    if (bytes.length < longBytes) return;
    connection.socket.pause();
    setImmediate(() => connection.socket.resume());
  }

  #onLine(text: string): void {
    const line = readLine(text);
    const open = line === null ? undefined : this.#open.get(line.id);
    if (line === null || open === undefined) return;
    const {id, ...reply} = line;
    if (reply.kind === 'still-asked') {
      if (open.isWanted()) this.#confirm(id, open);
      return;
    }
    if (reply.kind === 'end') this.#open.delete(id);
    apart(answering, () => open.listener(reply));
  }

  #confirm(request: number, open: Open): void {
    open.isConfirmed = true;
    this.#tell({...unasked, op: 'still-asked', request}, () => undefined);
  }

  #onClose(): void {
    this.#connection = null;
    this.#lastError = 'the connection was lost';
    const open = [...this.#open.values()];
    this.#open.clear();
    for (const {listener, isConfirmed} of open) {
      const known = isConfirmed
        ? 'it is not known whether the command was carried out'
        : 'the command was not carried out';
      const text = `the connection to ${this.node} was lost: ${known}`;
      const exit = isConfirmed ? exitCodes.failed : exitCodes.unreachable;
      apart(answering, () => listener({kind: 'end', exit, text, data: null}));
    }
    this.#later(this.#limits.backOffMs[0]);
  }

  /**
   * Pings the peer, and closes the connection if no response arrives in time. A peer that has lost
   * power never closes its side, so the connection would otherwise seem to stay up.
   */
  #ping(connection: Connection): void {
    const [afterMs, withinMs] = this.#limits.pingMs;
    const deadline = setTimeout(() => connection.socket.destroy(), withinMs);
    this.#tell({...unasked, op: 'hello'}, () => {
      clearTimeout(deadline);
      if (this.#connection === connection) this.#later(afterMs);
    });
  }

  /** Sends an internal request, such as a ping. */
  #tell(request: Request, listener: Listener): void {
    this.#send(request, {listener, isWanted: () => true, isConfirmed: false});
  }
}

function readLine(text: string): ReplyLine | null {
  try {
    const line = JSON.parse(text) as ReplyLine;
    return typeof line === 'object' && line !== null && typeof line.id === 'number' ? line : null;
  } catch {
    // The peer is authenticated, but this line is not valid JSON. It matches no request, so it is
    // ignored.
    return null;
  }
}

function inWords({code, message}: NodeJS.ErrnoException): string {
  if (code === 'ECONNREFUSED') return 'no daemon listens on this address (ECONNREFUSED)';
  if (code === 'EHOSTUNREACH') return 'no host answers at this address (EHOSTUNREACH)';
  if (code === 'ENETUNREACH') return 'there is no route to this address (ENETUNREACH)';
  return message;
}
