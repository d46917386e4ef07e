/**
 * Connects to a local socket as another user. A server takes the user from the process that has
 * connected, and a change of the user holds for all threads. So a child connects, hands the socket
 * over, and ends. Root never follows the path.
 */

import {spawn} from 'node:child_process';
import {Socket} from 'node:net';
import {asOrdinary} from '../os/niceness.ts';

/** It starts as root, because the user may have no access to the program of Node. */
const script = `
process.title = 'ha-connect';
const [user, path] = process.argv.slice(1);
const net = require('node:net');
const tell = (message, socket) => process.send(message, socket, () => process.disconnect());
try {
  if (process.getuid() === 0) {
    process.seteuid(user);
    const {gid} = require('node:os').userInfo();
    process.seteuid(0);
    process.initgroups(user, gid);
    process.setgid(gid);
    process.setuid(user);
  }
  // The name of a socket has little room. One that begins with @ is abstract.
  const cut = path[0] === '/' && Buffer.byteLength(path) > 100 ? path.lastIndexOf('/') : 0;
  if (cut > 0) process.chdir(path.slice(0, cut));
  const name = cut > 0 ? '.' + path.slice(cut) : path.replace(/^@/, '\\0');
  const socket = net.connect({path: name}, () => tell({}, socket));
  socket.on('error', ({message}) => tell({message, isTried: true}));
} catch ({message}) {
  tell({message});
}`;

/** The child has failed, which says nothing about the server. */
export class NotTried extends Error {}

export function connectAs(
  {user, path}: {readonly user: string; readonly path: string},
  signal: AbortSignal,
): Promise<Socket> {
  return new Promise((resolve, reject) => {
    // With SIGUSR1 the user could open the debugger of the child.
    const words = ['--disable-sigusr1', '-e', script, '--', user, path];
    const child = asOrdinary(() =>
      spawn(process.execPath, words, {
        detached: true,
        cwd: '/',
        env: {},
        stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
        signal,
        killSignal: 'SIGKILL',
      }),
    );
    child.on('error', ({message}) => reject(new NotTried(message)));
    child.on('close', (code, name) => reject(new NotTried(`node has ended with ${name ?? code}`)));
    child.on('message', ({message, isTried}: {message?: string; isTried?: true}, socket) => {
      if (!(socket instanceof Socket)) reject(new (isTried ? Error : NotTried)(message));
      else if (signal.aborted) socket.destroy();
      else resolve(socket);
    });
  });
}
