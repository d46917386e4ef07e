/** One connection to a server. It never keeps the daemon alive, and no fault of it ends it. */

import {once} from 'node:events';
import {connect, type Socket} from 'node:net';
import type {Duplex} from 'node:stream';
import pg from 'pg';
import {connectAs} from '../../../base/host/connect-as.ts';
import {Deadline} from '../../../base/os/deadline.ts';
import {often} from './rules/look.ts';
import {states} from './rules/states.ts';

/** The socket of this node takes no password. */
export interface Local {
  readonly user: string;
  readonly path: string;
  readonly database?: string;
}

export interface Remote {
  readonly user: string;
  readonly host: string;
  readonly port: number;
  password(): string;
  /** The certificate of the client with its key, or nothing. */
  identity(): string;
}

/**
 * A replication connection takes SQL too. It counts for `max_wal_senders`, and not as a client. A
 * physical one logs in as a standby does, and takes none.
 */
export type Kind = 'ordinary' | 'replication' | 'physical';

const replicationOf = {ordinary: 'false', replication: 'database', physical: 'true'} as const;

/** A node that needs longer to take a connection may have lost its power. */
const reachMs = 2_000;
/** The history of the timelines grows by 50 bytes with each promotion. */
const answerBytesMax = 4 * 2 ** 20;

/** These win over the settings of the role and of the database. */
const options = [
  'search_path=pg_catalog',
  'statement_timeout=0',
  'lock_timeout=0',
  'jit=off',
  String.raw`default_transaction_isolation=read\ committed`,
  // The server ends the session of a node that has lost its power.
  'tcp_keepalives_idle=10',
  'tcp_keepalives_interval=5',
  'tcp_keepalives_count=4',
].map((one) => `-c ${one}`);
/** Older servers refuse a login that names these. */
const newerOptions = `select set_config(name, '0', false) from pg_settings
  where name in ('idle_session_timeout', 'transaction_timeout')`;

/** The SQLSTATE of an error, if the server has sent one. */
export function stateOf(error: unknown): string | null {
  return error instanceof pg.DatabaseError ? (error.code ?? null) : null;
}

export class Session {
  readonly kind: Kind;
  readonly #client: pg.Client;
  readonly #socket: Socket;
  readonly #names = new Map<string, string>();
  #bytes = 0;

  /** Like the programs of PostgreSQL, it prefers TLS to another node, and checks no certificate. */
  static async open(
    place: Local | Remote,
    kind: Kind,
    signal: AbortSignal,
    reached?: Socket,
  ): Promise<Session> {
    const logIn = (socket: Socket, hasTls: boolean): Promise<Session> =>
      new Session(socket, place, {kind, hasTls}).#logIn(signal);
    if ('path' in place) return logIn(await connectAs(place, signal), false);
    return logIn(reached ?? (await reach(place, signal)), true).catch(async (first: unknown) => {
      if (signal.aborted || (stateOf(first) ?? states.notAdmitted) !== states.notAdmitted)
        throw first;
      return logIn(await reach(place, signal), false);
    });
  }

  private constructor(socket: Socket, place: Local | Remote, how: {kind: Kind; hasTls: boolean}) {
    this.kind = how.kind;
    this.#socket = socket.unref();
    // The library wants to connect the socket itself.
    socket.connect = () => {
      process.nextTick(() => socket.emit('connect'));
      return socket;
    };
    const identity = 'host' in place ? place.identity() : '';
    // All that is left out here would come from the variables of the daemon.
    const config = {
      stream: () => socket,
      host: 'host' in place ? place.host : 'localhost',
      user: place.user,
      password: 'host' in place ? () => place.password() : noPassword,
      database: ('path' in place && place.database) || 'postgres',
      replication: replicationOf[how.kind],
      ssl: how.hasTls && {
        rejectUnauthorized: false,
        ...(identity && {cert: identity, key: identity}),
      },
      sslnegotiation: 'postgres' as const,
      application_name: 'ha check',
      options: options.join(' '),
      types: {getTypeParser: () => String},
    };
    this.#client = new pg.Client(config);
    this.#client.on('error', () => this.close());
    const {connection} = this.#client;
    this.#guard(socket);
    connection.on('sslconnect', () => this.#guard(connection.stream));
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed;
  }

  /** One line for each row, with `|` between the values. The signal ends the session. */
  async ask(command: string, signal: AbortSignal): Promise<string> {
    this.#bytes = 0;
    // The replication protocol knows no prepared statements.
    if (command.startsWith(often) && this.kind === 'ordinary' && !this.#names.has(command))
      this.#names.set(command, `ha${this.#names.size}`);
    const query = {text: command, name: this.#names.get(command), rowMode: 'array' as const};
    const answer = this.#client.query<(string | null)[]>(query);
    const results = [await this.#heed(answer, signal)].flat();
    return results.flatMap(({rows}) => rows.map((row) => `${row.join('|')}\n`)).join('');
  }

  /** The farewell keeps a complaint out of the log of the server. Nothing waits for an answer. */
  close(): void {
    void this.#client.end(); // It never rejects.
    this.#socket.destroy();
  }

  async #logIn(signal: AbortSignal): Promise<Session> {
    try {
      await this.#heed(this.#client.connect(), signal);
      if (this.kind !== 'physical') await this.ask(newerOptions, signal);
      return this;
    } catch (error) {
      this.#socket.destroy();
      // A database that allows no connections has a state that many commands have too.
      throw stateOf(error) === '55000' ? refusal('3D000', (error as Error).message) : error;
    }
  }

  async #heed<Value>(work: Promise<Value>, signal: AbortSignal): Promise<Value> {
    const end = Promise.withResolvers<never>();
    const cut = (): void => {
      end.reject(signal.reason);
      this.#socket.destroy();
    };
    if (signal.aborted) cut();
    signal.addEventListener('abort', cut);
    return Promise.race([work, end.promise]).finally(() =>
      signal.removeEventListener('abort', cut),
    );
  }

  /** The library throws from its listener at a message that it does not know, as for Kerberos. */
  #guard(stream: Duplex): void {
    const emit = stream.emit.bind(stream);
    stream.on('error', () => undefined); // The library reports it, once it listens.
    stream.emit = (name: string, ...values: unknown[]): boolean => {
      if (name !== 'data') return emit(name, ...values);
      try {
        this.#bytes += (values[0] as Buffer).length;
        if (this.#bytes > answerBytesMax) throw new Error('its answer is too long');
        return emit(name, ...values);
      } catch (error) {
        stream.destroy(refusal(states.notUnderstood, (error as Error).message));
        return true;
      }
    };
  }
}

function refusal(code: string, message: string): Error {
  return Object.assign(new pg.DatabaseError(message, 0, 'error'), {code});
}

function noPassword(): never {
  throw refusal(states.wrongPassword, 'it asks for a password');
}

export async function reach(
  {host, port}: {readonly host: string; readonly port: number},
  signal: AbortSignal,
): Promise<Socket> {
  const socket = connect({host, port});
  socket.on('error', () => undefined); // `once` reports it.
  try {
    if ((await Deadline.in(reachMs).race(once(socket, 'connect'), null, signal)) !== null)
      return socket;
    throw new Error(`${host} takes no connection`);
  } catch (error) {
    socket.destroy();
    throw error instanceof AggregateError ? error.errors[0] : error;
  }
}

/**
 * Connects, and hangs up without a word. A postmaster that works starts a process, which ends at
 * once and logs nothing. It speaks first only if it can start none.
 */
export async function knock(
  place: {readonly host: string; readonly port: number},
  signal: AbortSignal,
): Promise<'taken' | 'refused' | 'silent'> {
  const socket = await reach(place, signal).catch(() => null);
  if (socket === null) return 'silent';
  const heard = new Promise<'taken' | 'refused'>((resolve) => {
    socket.once('data', () => resolve('refused')).once('end', () => resolve('taken'));
  });
  socket.end();
  return Deadline.in(reachMs)
    .race(heard, 'silent', signal)
    .finally(() => socket.destroy());
}
