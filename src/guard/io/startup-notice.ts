/**
 * A daemon tells the guard that it is starting, before it loads its modules. On a busy machine that
 * takes seconds, in which the guard would begin to stop the services.
 */

import {rmSync} from 'node:fs';
import {connect, createServer} from 'node:net';

const pathIn = (run: string): string => `${run}/guard-knock`;

/** Does nothing if no guard listens. */
export function sendStartupNotice(run: string): void {
  connect(pathIn(run))
    .on('error', () => undefined)
    .unref();
}

/** Calls `heard` at each notice, for as long as this process lives. */
export function hearStartupNotices(run: string, heard: () => void): void {
  const remove = (): void => rmSync(pathIn(run), {force: true});
  remove();
  process.on('exit', remove);
  createServer((socket) => {
    socket.destroy();
    heard();
  })
    .on('error', () => undefined) // A daemon that starts then gets no more time.
    .listen(pathIn(run));
}
