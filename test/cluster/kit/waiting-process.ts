/**
 * `serve PORT`: accepts connections, and answers nothing.
 * `wait HOST PORT COUNT`: opens so many connections, and sends nothing. When one is reset it
 * connects again at once, and only once. It ends with 0 when all have done so.
 */

import {once} from 'node:events';
import {connect, createServer, type Socket} from 'node:net';

const [role, ...words] = process.argv.slice(2);

async function open(): Promise<Socket> {
  const socket = connect({host: words[0]!, port: Number(words[1])});
  await once(socket, 'connect');
  return socket;
}

async function wait(socket: Socket): Promise<void> {
  const [{code}] = (await once(socket.resume(), 'error')) as [NodeJS.ErrnoException];
  if (code !== 'ECONNRESET') throw new Error(`the connection ended with ${code}`);
  (await open()).destroy();
}

if (role === 'serve') {
  createServer((socket) => socket.on('error', () => undefined).resume()).listen(Number(words[0]));
} else {
  const waits = [];
  for (let count = 0; count < Number(words[2]); count += 1) waits.push(wait(await open()));
  await Promise.all(waits);
}
