/**
 * Wraps one connection to a server. The connection never keeps the daemon's process alive, and an
 * error on it never crashes the daemon.
 */

import {once} from 'node:events';
import {connect, type Socket} from 'node:net';
import type {Duplex} from 'node:stream';
import pg from 'pg';
import {connectAs} from '../../../base/host/connect-as.ts';
import {Deadline} from '../../../base/os/deadline.ts';
import {preparedPrefix} from './rules/status.ts';
import {states} from './rules/sqlstates.ts';

/** A connection over the local Unix socket, which uses no password. */
export interface Local {
  readonly user: string;
  readonly path: string;
  readonly database?: string;
}

/** A TCP connection to another node's server. */
export interface Remote {
  readonly user: string;
  readonly host: string;
  readonly port: number;
  password(): string;
  /** Returns the client certificate with its key, or an empty string. */
  identity(): string;
}

/**
 * The kind of connection. A `replication` connection also accepts SQL, and counts against
 * `max_wal_senders` instead of `max_connections`. A `physical` one logs in exactly as a standby
 * does, and accepts no SQL. A `trial` is an ordinary one that is closed right after the login. A
 * `pooler` connection goes to the admin console of a PgBouncer.
 */
export type Kind = 'ordinary' | 'trial' | 'replication' | 'physical' | 'pooler';

const replicationOf = {
  ordinary: 'false',
  trial: 'false',
  replication: 'database',
  physical: 'true',
} as const;

/** The connect timeout. A node that takes longer may have lost power. */
const reachMs = 2_000;
/** The largest accepted response. The timeline history grows by about 50 bytes per promotion. */
const answerBytesMax = 4 * 2 ** 20;

/** Session settings, which override those of the role and of the database. */
const options = [
  'search_path=pg_catalog',
  'statement_timeout=0',
  'lock_timeout=0',
  'jit=off',
  String.raw`default_transaction_isolation=read\ committed`,
  // Keepalives let the server end the session of a node that has lost power.
  'tcp_keepalives_idle=10',
  'tcp_keepalives_interval=5',
  'tcp_keepalives_count=4',
].map((one) => `-c ${one}`);
/**
 * These settings are changed after the login, because older servers reject a login that names them.
 */
const newerOptions = `select set_config(name, '0', false) from pg_settings
  where name in ('idle_session_timeout', 'transaction_timeout')`;

/** Returns the SQLSTATE of an error, or null if the error did not come from the server. */
export function stateOf(error: unknown): string | null {
  return error instanceof pg.DatabaseError ? (error.code ?? null) : null;
}

/** A connection that has logged in. It keeps the frequent statements prepared. */
export class Session {
  readonly kind: Kind;
  readonly #client: pg.Client;
  readonly #socket: Socket;
  /** The name of the prepared statement for each command that begins with `preparedPrefix`. */
  readonly #statementNames = new Map<string, string>();
  /** How many bytes have arrived since the last command was sent. */
  #bytes = 0;

  /**
   * Opens a session. Like libpq with `sslmode=prefer`, it tries TLS first for a remote server, and
   * does not verify the certificate. `reached` is an already connected socket to use.
   */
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
      // Try again without TLS if the error did not come from the server, as when it does not
      // support TLS, or if pg_hba.conf has rejected the login.
      const state = stateOf(first);
      const mayWorkWithoutTls = state === null || state === states.notAdmitted;
      if (signal.aborted || !mayWorkWithoutTls) throw first;
      return logIn(await reach(place, signal), false);
    });
  }

  private constructor(socket: Socket, place: Local | Remote, how: {kind: Kind; hasTls: boolean}) {
    this.kind = how.kind;
    this.#socket = socket.unref();
    // The pg library insists on connecting the socket itself, so `connect` only reports success.
    socket.connect = () => {
      process.nextTick(() => socket.emit('connect'));
      return socket;
    };
    const identity = 'host' in place ? place.identity() : '';
    // Any option that is omitted here would be taken from the daemon's environment variables.
    const config = {
      stream: () => socket,
      host: 'host' in place ? place.host : 'localhost',
      user: place.user,
      password: 'host' in place ? () => place.password() : noPassword,
      // PgBouncer rejects a login that has the parameter `replication` or `options`.
      ...(how.kind === 'pooler'
        ? {database: 'pgbouncer'}
        : {
            database: ('path' in place && place.database) || 'postgres',
            replication: replicationOf[how.kind],
            options: options.join(' '),
          }),
      ssl: how.hasTls && {
        rejectUnauthorized: false,
        ...(identity && {cert: identity, key: identity}),
      },
      sslnegotiation: 'postgres' as const,
      application_name: 'ha check',
      types: {getTypeParser: () => String},
    };
    this.#client = new pg.Client(config);
    this.#client.on('error', () => this.close());
    const {connection} = this.#client;
    this.#protectStream(socket);
    connection.on('sslconnect', () => this.#protectStream(connection.stream));
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed;
  }

  /**
   * Runs a command, and returns one line per row, with `|` between the values. Aborting the signal
   * closes the session.
   */
  async ask(command: string, signal: AbortSignal): Promise<string> {
    this.#bytes = 0;
    // The replication protocol does not support prepared statements.
    const shouldPrepare = command.startsWith(preparedPrefix) && this.kind === 'ordinary';
    if (shouldPrepare && !this.#statementNames.has(command))
      this.#statementNames.set(command, `ha${this.#statementNames.size}`);
    const query = {
      text: command,
      name: this.#statementNames.get(command),
      rowMode: 'array' as const,
    };
    const answer = this.#client.query<(string | null)[]>(query);
    const results = [await this.#awaitUnlessAborted(answer, signal)].flat();
    return results.flatMap(({rows}) => rows.map((row) => `${row.join('|')}\n`)).join('');
  }

  /** Runs a single command like `ask`, but returns each row's values by column name. */
  async rows(command: string, signal: AbortSignal): Promise<Record<string, string | null>[]> {
    this.#bytes = 0;
    const answer = this.#client.query<Record<string, string | null>>(command);
    return (await this.#awaitUnlessAborted(answer, signal)).rows;
  }

  /**
   * Closes the session without waiting. It sends a Terminate message first, because the server
   * would otherwise log a complaint.
   */
  close(): void {
    void this.#client.end(); // It never rejects.
    this.#socket.destroy();
  }

  async #logIn(signal: AbortSignal): Promise<Session> {
    try {
      await this.#awaitUnlessAborted(this.#client.connect(), signal);
      if (this.kind === 'ordinary' || this.kind === 'replication')
        await this.ask(newerOptions, signal);
      return this;
    } catch (error) {
      this.#socket.destroy();
      // A database that disallows connections gives 55000, which many commands also use. It is
      // therefore reported as a missing database.
      throw stateOf(error) === '55000' ? refusal('3D000', (error as Error).message) : error;
    }
  }

  /** Waits for `work`, but destroys the connection and rejects if the signal is aborted. */
  async #awaitUnlessAborted<Value>(work: Promise<Value>, signal: AbortSignal): Promise<Value> {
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

  /**
   * Limits the size of responses, and catches exceptions from the pg library's data listener. That
   * listener throws on a message that it does not know, such as a Kerberos request.
   */
  #protectStream(stream: Duplex): void {
    const emit = stream.emit.bind(stream);
    stream.on('error', () => undefined); // The library reports it, once it listens.
    stream.emit = (name: string, ...values: unknown[]): boolean => {
      if (name !== 'data') return emit(name, ...values);
      try {
        this.#bytes += (values[0] as Buffer).length;
        if (this.#bytes > answerBytesMax) throw new Error('its response is too long');
        return emit(name, ...values);
      } catch (error) {
        stream.destroy(refusal(states.notUnderstood, (error as Error).message));
        return true;
      }
    };
  }
}

/** Builds an error that looks as if the server had sent it, with the SQLSTATE `code`. */
function refusal(code: string, message: string): Error {
  return Object.assign(new pg.DatabaseError(message, 0, 'error'), {code});
}

function noPassword(): never {
  throw refusal(states.wrongPassword, 'it asks for a password');
}

/** Opens a TCP connection, and throws if that takes longer than `reachMs`. */
export async function reach(
  {host, port}: {readonly host: string; readonly port: number},
  signal: AbortSignal,
): Promise<Socket> {
  const socket = connect({host, port});
  socket.on('error', () => undefined); // `once` reports it.
  try {
    if ((await Deadline.in(reachMs).race(once(socket, 'connect'), null, signal)) !== null)
      return socket;
    throw new Error(`${host} does not accept connections`);
  } catch (error) {
    socket.destroy();
    throw error instanceof AggregateError ? error.errors[0] : error;
  }
}

/**
 * Tests the postmaster by opening a TCP connection and closing it without sending anything. A
 * healthy postmaster forks a backend, which exits at once and logs nothing (`taken`). The
 * postmaster sends data first only if it cannot fork (`refused`).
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
