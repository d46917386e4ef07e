/**
 * The server for local clients. Access is controlled only by the file system: the directory is
 * private, and the socket has mode 0600.
 * A daemon that was killed leaves its socket file behind. So if the file exists, the server first
 * checks whether a daemon answers on it.
 */

import {randomBytes} from 'node:crypto';
import {chmod, rename, unlink} from 'node:fs/promises';
import {connect, createServer, type Server, type Socket} from 'node:net';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import {apart} from '../../../base/host/faults.ts';
import {limits as limitTable} from '../../../base/common/limit-table.ts';
import {err, ok, type HaError, type Result} from '../../../base/common/result.ts';
import {socketPathCharsMax} from '../paths.ts';
import {Session, type RequestHandler, type SessionLimits, type SessionOptions} from './session.ts';

const ofDaemon = limitTable.running;
/** Maximum number of connections at the same time. It is well above normal use. */
export const clientsMax = ofDaemon.clients.most;
/**
 * The limit for the output queued for all clients together, bytes. Above it, the clients with a
 * large backlog are disconnected.
 */
const queueBytesMaxAll = 32 * 1_024 * 1_024;
const probeMs = 2_000;

export interface UnixServer {
  readonly clientCount: number;
  /** Ends all connections and removes the socket. */
  close(): Promise<void>;
}

export const defaultSessionLimits: SessionLimits = {
  requestsMax: ofDaemon.requests.most,
  lineMs: 10_000,
  idleMs: 60_000,
  queueBytesMax: 6 * 1_024 * 1_024,
};

/**
 * Starts the server. Returns the error `HA_SOCKET_BUSY` if a running daemon answers on the path.
 */
export async function listenUnix(
  path: string,
  handler: RequestHandler,
  limits: Partial<SessionLimits> = {},
): Promise<Result<UnixServer>> {
  if (Buffer.byteLength(path) > socketPathCharsMax) {
    const message = `${path}: the socket path is too long (at most ${socketPathCharsMax} bytes)`;
    const hint = 'Choose a shorter directory path with --run.';
    return err({code: 'HA_SOCKET_PATH', message, hint});
  }
  const clients = new Set<Session>();
  const crowded = (): boolean =>
    [...clients].reduce((sum, client) => sum + client.queuedBytes, 0) > queueBytesMaxAll;
  const server = createServer({allowHalfOpen: true}, (socket) => {
    if (clients.size >= clientsMax) refuse(socket);
    else accept(socket, clients, {handler, limits: {...defaultSessionLimits, ...limits}, crowded});
  });
  server.maxConnections = 8 * clientsMax;
  const bound = await bind(server, path);
  if (bound !== null) return err(bound);
  await chmod(path, 0o600);
  return ok({
    get clientCount() {
      return clients.size;
    },
    close: () => close(server, clients),
  });
}

function accept(socket: Socket, clients: Set<Session>, options: SessionOptions): void {
  const session = new Session(socket, options);
  clients.add(session);
  socket.on('close', () => clients.delete(session));
}

function refuse(socket: Socket): void {
  socket.on('error', () => socket.destroy());
  socket.setTimeout(1_000, () => socket.destroy());
  const text = `${clientsMax} clients are connected, which is the limit: try again in a moment`;
  const line = {id: 0, kind: 'end', exit: exitCodes.busy, text, data: null};
  socket.end(`${JSON.stringify(line)}\n`);
  socket.resume();
}

/**
 * Makes the server listen on `path`. Returns null, or the error. If the socket file exists but no
 * daemon answers on it, the file is removed first.
 */
async function bind(server: Server, path: string): Promise<HaError | null> {
  for (let attempt = 0; attempt < 5; attempt += 1) {
    const code = await tryListen(server, path);
    if (code === null) return null;
    if (code !== 'EADDRINUSE') {
      return {code: 'HA_SOCKET', message: `cannot listen on ${path}: ${code}`};
    }
    if (await answers(path)) return busy(path);
    if (!(await removeStale(path))) return busy(path);
  }
  return {
    code: 'HA_SOCKET',
    message: `cannot listen on ${path}: another process keeps recreating this socket file`,
  };
}

function busy(path: string): HaError {
  return {code: 'HA_SOCKET_BUSY', message: `another daemon answers on ${path}`};
}

function tryListen(server: Server, path: string): Promise<string | null> {
  return new Promise((resolve) => {
    const failed = (error: NodeJS.ErrnoException): void => resolve(error.code ?? error.message);
    server.once('error', failed);
    server.listen(path, () => {
      server.off('error', failed);
      server.on('error', () => undefined); // A failed connection must not end the server.
      resolve(null);
    });
  });
}

function answers(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path);
    const end = (alive: boolean): void => {
      socket.destroy();
      resolve(alive);
    };
    socket.setTimeout(probeMs, () => end(true));
    socket.once('connect', () => end(true));
    // Only these two errors prove that no daemon uses the socket. After any other error a daemon
    // may exist, for example one that is paused.
    socket.once('error', ({code}: NodeJS.ErrnoException) =>
      end(code !== 'ECONNREFUSED' && code !== 'ENOENT'),
    );
  });
}

/**
 * Removes a stale socket file. Returns false, and keeps the file, if a daemon is listening on it.
 *
 * The file is first renamed, and then checked and removed under its new name. Otherwise another
 * daemon could create its socket at `path` between the check and the removal, and would lose it.
 */
async function removeStale(path: string): Promise<boolean> {
  const aside = `${path}.${randomBytes(4).toString('hex')}`;
  try {
    await rename(path, aside);
  } catch {
    return true; // Another process has removed the socket file.
  }
  if (await answers(aside)) {
    await rename(aside, path);
    return false;
  }
  await unlink(aside);
  return true;
}

async function close(server: Server, clients: ReadonlySet<Session>): Promise<void> {
  const closed = new Promise<void>((resolve) => server.close(() => resolve()));
  for (const client of clients) apart('closing a client', () => client.close());
  const deadline = setTimeout(() => {
    for (const client of clients) apart('ending a client', () => client.destroy());
  }, 500);
  await closed;
  clearTimeout(deadline);
}
