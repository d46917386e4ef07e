/**
 * The TCP client for one peer. It keeps a connection open, tests it with pings, and changes to
 * another path (peer-path.ts) when a ping is late.
 *
 * Before the peer runs a command, it asks this client to confirm that the command is still wanted
 * (still-asked.ts). So the client knows which commands may have run. Those are never sent again.
 * The other requests move to the new connection.
 */

import {performance} from 'node:perf_hooks';
import {parseJson} from '../../../base/common/fields.ts';
import {apart, attempt, settled} from '../../../base/host/faults.ts';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import {LineSplitter} from '../line-splitter.ts';
import {lineBytesMax, type ReplyLine, type Request} from '../types.ts';
import {findPath, largePing, padding, smallPing, unknownHere} from './peer-path.ts';
import type {Path, PeerAddress} from './peer-path.ts';
import type {PeerIdentity} from './peer-tls.ts';
import type {Reply} from './session.ts';

export interface PeerClientOptions {
  readonly node: NodeName;
  readonly identity: PeerIdentity;
  /**
   * The possible addresses of the other node. The best one comes first. They are read again before
   * each attempt to connect.
   */
  addresses(): readonly PeerAddress[];
  /**
   * What the heartbeats say. `starting`: the first one is awaited or has just arrived, so the
   * address or the port may be usable in a moment. `sought`: it is not heard, but its answer is
   * urgent.
   */
  presence(): 'starting' | 'heard' | 'sought' | 'absent';
  /** Called after each new connection, the first one included. */
  readonly onConnected: () => void;
  /** Called each time that a daemon there refuses the name or the key of this node. */
  readonly onTurnedAway?: () => void;
}

export interface PeerLimits {
  /** The time limit for one attempt to connect, including the handshake, ms. */
  readonly connectMs: number;
  /**
   * The pause after a failed connection attempt, ms. It starts at `first`, and doubles up to `last`
   * while the node is absent.
   */
  readonly backOffMs: readonly [first: number, last: number];
  /**
   * The other node gets a ping every `after` ms. If it then sends nothing for `within` ms, the
   * connection is closed.
   */
  readonly pingMs: readonly [after: number, within: number];
  /** If the other node sends nothing for this long after a ping, another path is tried, ms. */
  readonly doubtMs: number;
  /** How long a request waits for a node that is `starting`, ms. */
  readonly startMs: number;
}

const defaultLimits: PeerLimits = {
  connectMs: 3_000,
  backOffMs: [1_000, 15_000],
  pingMs: [5_000, 8_000],
  doubtMs: 700,
  startMs: 5_000,
};
/** Maximum number of open requests. */
const requestsMax = 250;
/** A request is sent on at most this many connections. */
const sendsMax = 3;
/** The pause between attempts to connect while a request waits for a starting node, ms. */
const soonMs = 100;
/** After a chunk of this size the loop gets a turn, so that a long answer delays no heartbeat. */
const longBytes = 8 * 1_024;

const answering = "handling a peer's response";

type Listener = (reply: Reply) => void;

interface Open {
  readonly request: Request;
  readonly listener: Listener;
  readonly isWanted: () => boolean;
  readonly sinceMs: number;
  sendCount: number;
  /** True once this client has said that the command is still wanted. It might then have run. */
  isConfirmed: boolean;
  /** True once the listener has got a line. */
  isAnswered: boolean;
}

interface Connection extends Path {
  readonly splitter: LineSplitter;
  readonly open: Map<number, Open>;
  /** The ping that is not answered yet. Whatever arrives restarts its timers. */
  ping: {readonly id: number; readonly timers: readonly NodeJS.Timeout[]} | null;
  nextPing: NodeJS.Timeout | undefined;
  isDoubted: boolean;
  /** The cluster key with which it was opened. */
  readonly keyId: number | undefined;
}

export interface Trouble {
  readonly why: string;
  readonly ageMs: number;
}

export class PeerClient {
  readonly node: NodeName;
  readonly #options: PeerClientOptions;
  readonly #limits: PeerLimits;
  readonly #closing = new AbortController();
  /** The connection for new requests. */
  #connection: Connection | null = null;
  /** Also the replaced connections, on which answers may still arrive. */
  readonly #connections = new Set<Connection>();
  #waiting: Open[] = [];
  #isSearching = false;
  #timer: NodeJS.Timeout | undefined;
  #backOffMs = 0;
  #retryAtMs = 0;
  #nextId = 1;
  #trouble: {readonly why: string; readonly sinceMs: number} | null = null;

  constructor(options: PeerClientOptions, limits: Partial<PeerLimits> = {}) {
    this.node = options.node;
    this.#options = options;
    this.#limits = {...defaultLimits, ...limits};
    this.#later(0);
  }

  get connected(): boolean {
    return this.#connection !== null;
  }

  /** Set if every path was tried, and none carries everything. */
  get trouble(): Trouble | null {
    if (this.#trouble === null) return null;
    return {why: this.#trouble.why, ageMs: performance.now() - this.#trouble.sinceMs};
  }

  /**
   * Sends a request, connecting first if necessary. `listener` receives the responses, of which the
   * last has the kind `end`. Exit code 3 means that the peer was unreachable and has done nothing.
   *
   * `isWanted` is called when the peer asks for confirmation, just before it would run the command.
   * Return false to cancel the command.
   */
  request(request: Request, listener: Listener, isWanted = (): boolean => true): void {
    let count = this.#waiting.length;
    for (const {open} of this.#connections) count += open.size;
    if (count >= requestsMax) {
      const text = `${requestsMax} requests to ${this.node} are still unanswered: try again later`;
      listener({kind: 'end', exit: exitCodes.busy, text, data: null});
      return;
    }
    const fresh = {sinceMs: performance.now(), sendCount: 0, isConfirmed: false, isAnswered: false};
    this.#dispatch({request, listener, isWanted, ...fresh});
  }

  /**
   * Unsubscribes `listener`: tells the peer to send no more responses to its request. This is only
   * needed for requests that stream responses indefinitely.
   */
  forget(listener: Listener): void {
    this.#waiting = this.#waiting.filter((open) => open.listener !== listener);
    for (const connection of this.#connections) {
      for (const [id, open] of connection.open) {
        if (open.listener !== listener) continue;
        connection.open.delete(id);
        this.#write(connection, {...smallPing, op: 'forget', request: id});
      }
    }
  }

  /**
   * Opens a new connection if another cluster key signs now. The peer will close the present one
   * when it drops the old key, even in the middle of a command.
   */
  review(): void {
    if (this.#isOutdated()) void this.#search();
  }

  close(): void {
    this.#closing.abort();
    clearTimeout(this.#timer);
    for (const {socket} of this.#connections) socket.destroy();
  }

  #dispatch(open: Open): void {
    const connection = this.#connection;
    if (connection === null) {
      this.#waiting.push(open);
      void this.#search();
      return;
    }
    // The ping goes BEFORE the request. So a path that has begun to lose large packets is found out
    // before a command is confirmed on it.
    this.#ping(connection);
    open.sendCount += 1;
    connection.open.set(this.#write(connection, open.request), open);
  }

  /** Returns the id that the request has got. */
  #write({socket}: Connection, request: Request): number {
    const id = this.#nextId;
    this.#nextId += 1;
    socket.write(`${JSON.stringify({...request, id, node: null})}\n`);
    return id;
  }

  #later(afterMs: number): void {
    clearTimeout(this.#timer);
    if (this.#closing.signal.aborted) return;
    this.#timer = setTimeout(() => {
      if (!this.#needsPath()) return;
      this.#later(this.#limits.backOffMs[0]);
      const isDue = performance.now() >= this.#retryAtMs || this.#waiting.length > 0;
      if (isDue || this.#options.presence() !== 'absent') void this.#search();
    }, afterMs);
  }

  #needsPath(): boolean {
    const connection = this.#connection;
    return connection === null || connection.isDoubted || connection.isNarrow || this.#isOutdated();
  }

  #keyId(): number | undefined {
    return this.#options.identity.keys()[0]?.id;
  }

  #isOutdated(): boolean {
    return this.#connection !== null && this.#connection.keyId !== this.#keyId();
  }

  /** Looks for a path. All waiting requests share one search. */
  async #search(): Promise<void> {
    if (this.#isSearching) return;
    this.#isSearching = true;
    const sinceMs = this.#trouble?.sinceMs ?? performance.now();
    const keyId = this.#keyId();
    const found = await settled<Path | string>(
      `connecting to ${this.node}`,
      () => this.#findPath(),
      (why) => why,
    );
    this.#isSearching = false;
    const [first, last] = this.#limits.backOffMs;
    this.#later(first);
    if (typeof found !== 'string') {
      this.#consider(found, sinceMs, keyId);
      return;
    }
    if (found.includes(unknownHere)) this.#options.onTurnedAway?.();
    if (this.#needsPath()) this.#trouble = {why: found, sinceMs};
    this.#backOffMs = Math.min(Math.max(first, 2 * this.#backOffMs), last);
    this.#retryAtMs = performance.now() + this.#backOffMs;
    this.#giveUpWaiting(found);
  }

  async #findPath(): Promise<Path | string> {
    const {identity, node} = this.#options;
    const known = this.#options.addresses();
    if (known.length === 0) return 'no heartbeat has told its address and port';
    const isInUse = ({host}: PeerAddress): boolean => host === this.#connection?.address.host;
    const addresses = [...known.filter((one) => !isInUse(one)), ...known.filter(isInUse)];
    const {connectMs} = this.#limits;
    return findPath({node, identity, addresses, connectMs, signal: this.#closing.signal});
  }

  #giveUpWaiting(why: string): void {
    const presence = attempt(
      `looking up ${this.node}`,
      () => this.#options.presence(),
      () => 'absent',
    );
    const mayCome = presence === 'starting' && !this.#closing.signal.aborted;
    for (const open of this.#waiting.splice(0)) {
      if (open.sendCount > 0) this.#lose(open);
      else if (mayCome && performance.now() - open.sinceMs < this.#limits.startMs) {
        this.#waiting.push(open);
      } else {
        const text = `${this.node} is not reachable over TCP: ${why}`;
        const end = {kind: 'end', exit: exitCodes.unreachable, text, data: null} as const;
        apart(answering, () => open.listener(end));
      }
    }
    if (this.#waiting.length > 0) this.#later(soonMs);
  }

  /** Uses the path, unless the present one has recovered meanwhile and is as good. */
  #consider(path: Path, sinceMs: number, keyId: number | undefined): void {
    const former = this.#connection;
    if (this.#closing.signal.aborted || path.socket.destroyed) {
      path.socket.destroy();
      this.#giveUpWaiting('the connection was closed');
      return;
    }
    const isSound = former !== null && !former.isDoubted && !this.#isOutdated();
    if (isSound && (path.isNarrow || !former.isNarrow)) {
      path.socket.destroy();
      return;
    }
    const connection: Connection = {
      ...path,
      splitter: new LineSplitter(lineBytesMax),
      open: new Map(),
      ping: null,
      nextPing: setTimeout(() => this.#ping(connection), this.#limits.pingMs[0]),
      isDoubted: false,
      keyId,
    };
    this.#connection = connection;
    this.#connections.add(connection);
    this.#backOffMs = this.#retryAtMs = 0;
    const why = `only small packets get through to ${path.address.host}`;
    this.#trouble = path.isNarrow ? {why, sinceMs} : null;
    path.socket.on('data', (bytes) => this.#onData(connection, bytes));
    path.socket.on('close', () => this.#onClose(connection));
    if (former !== null) this.#leave(former);
    for (const open of this.#waiting.splice(0)) this.#dispatch(open);
    apart(`reporting the connection to ${this.node}`, () => this.#options.onConnected());
  }

  /**
   * Moves the requests that can be repeated to the present connection. They are removed here FIRST,
   * so that no command is confirmed on two connections.
   */
  #leave(connection: Connection): void {
    for (const [id, open] of connection.open) {
      if (open.isConfirmed || open.isAnswered || open.sendCount >= sendsMax) continue;
      connection.open.delete(id);
      this.#dispatch(open);
    }
    if (connection.open.size === 0) connection.socket.destroy();
  }

  #onData(connection: Connection, bytes: Uint8Array): void {
    connection.isDoubted = false;
    if (!this.#needsPath()) this.#trouble = null;
    for (const timer of connection.ping?.timers ?? []) timer.refresh();
    for (const text of connection.splitter.push(bytes)) this.#onLine(connection, text);
    const isSpent = connection !== this.#connection && connection.open.size === 0;
    if (connection.splitter.broken || isSpent) connection.socket.destroy();
    if (bytes.length < longBytes) return;
    connection.socket.pause();
    setImmediate(() => connection.socket.resume());
  }

  #onLine(connection: Connection, text: string): void {
    const line = readLine(text);
    if (line === null) return;
    const {id, ...reply} = line;
    if (id === connection.ping?.id) {
      endPing(connection);
      connection.nextPing = setTimeout(() => this.#ping(connection), this.#limits.pingMs[0]);
    }
    const open = connection.open.get(id);
    if (open === undefined) return;
    if (reply.kind === 'still-asked') {
      if (!open.isWanted()) return;
      open.isConfirmed = true;
      this.#write(connection, {...smallPing, op: 'still-asked', request: id});
      return;
    }
    open.isAnswered = true;
    if (reply.kind === 'end') connection.open.delete(id);
    apart(answering, () => open.listener(reply));
  }

  #onClose(connection: Connection): void {
    endPing(connection);
    this.#connections.delete(connection);
    if (this.#connection === connection) {
      this.#connection = null;
      this.#later(this.#limits.backOffMs[0]);
    }
    this.#leave(connection);
    for (const open of connection.open.values()) this.#lose(open);
  }

  #lose({listener, isConfirmed}: Open): void {
    const known = isConfirmed
      ? 'it is not known whether the command was carried out'
      : 'the command was not carried out';
    const text = `the connection to ${this.node} was lost: ${known}`;
    const exit = isConfirmed ? exitCodes.failed : exitCodes.unreachable;
    apart(answering, () => listener({kind: 'end', exit, text, data: null}));
  }

  /**
   * Pings the peer. Neither a peer that has lost power nor a link that drops packets closes the
   * connection, so it would otherwise seem to stay up.
   */
  #ping(connection: Connection): void {
    if (connection.ping !== null) return;
    const {socket, isNarrow} = connection;
    const doubt = (): void => {
      connection.isDoubted = true;
      if (connection === this.#connection) void this.#search();
    };
    clearTimeout(connection.nextPing);
    const timers = [
      setTimeout(doubt, this.#limits.doubtMs),
      setTimeout(() => socket.destroy(), this.#limits.pingMs[1]),
    ];
    if (!isNarrow) socket.write(padding);
    connection.ping = {id: this.#write(connection, isNarrow ? smallPing : largePing), timers};
  }
}

function endPing(connection: Connection): void {
  for (const timer of connection.ping?.timers ?? []) clearTimeout(timer);
  clearTimeout(connection.nextPing);
  connection.ping = null;
}

function readLine(text: string): ReplyLine | null {
  // Padding, or whatever else is no reply, matches no request and is ignored.
  const line = parseJson(text) as ReplyLine | undefined;
  return typeof line === 'object' && line !== null && typeof line.id === 'number' ? line : null;
}
