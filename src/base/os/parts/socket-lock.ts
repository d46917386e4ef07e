/**
 * A lock for systems without abstract sockets. Each process first listens on its own socket in the
 * directory, and then tries all others. So of two that begin together, at least one gives up.
 */

import {randomBytes} from 'node:crypto';
import {once} from 'node:events';
import {readdir, rm} from 'node:fs/promises';
import {connect, createServer} from 'node:net';
import type {Lock} from './machine.ts';

export async function lockBySocket(directory: string): Promise<Lock | null> {
  const own = `lock.${randomBytes(4).toString('hex')}`;
  const server = createServer((socket) => socket.destroy()).unref();
  await once(server.listen(`${directory}/${own}`), 'listening');
  const release = (): void => void server.close();
  for (const name of await readdir(directory)) {
    if (name === own || !/^lock\.[\da-f]{8}$/.test(name)) continue;
    if (await mayAnswer(`${directory}/${name}`)) {
      release();
      return null;
    }
    await rm(`${directory}/${name}`, {force: true});
  }
  return {release};
}

/** False only if it is certain that nobody listens. */
function mayAnswer(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path, () => {
      socket.destroy();
      resolve(true);
    });
    socket.on('error', ({code}: NodeJS.ErrnoException) =>
      resolve(code !== 'ECONNREFUSED' && code !== 'ENOENT'),
    );
  });
}
