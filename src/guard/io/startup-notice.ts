/**
 * Lets a starting daemon notify the guard before it loads its modules. The guard is the process
 * that stops the services if no daemon renews the node's lease. Loading can take seconds on a busy
 * machine, and without the notice the guard would begin to stop the services during that time.
 */

import {rmSync} from 'node:fs';
import {connect, createServer} from 'node:net';

const pathIn = (run: string): string => `${run}/guard-knock`;

/** Sends the notice by connecting to the guard's socket. Does nothing if no guard is listening. */
export function sendStartupNotice(run: string): void {
  connect(pathIn(run))
    .on('error', () => undefined)
    .unref();
}

/** Listens in the guard, and calls `heard` for each notice until this process exits. */
export function hearStartupNotices(run: string, heard: () => void): void {
  const remove = (): void => rmSync(pathIn(run), {force: true});
  remove();
  process.on('exit', remove);
  createServer((socket) => {
    socket.destroy();
    heard();
  })
    .on('error', () => undefined) // Without the socket, a starting daemon gets no extra time.
    .listen(pathIn(run));
}
