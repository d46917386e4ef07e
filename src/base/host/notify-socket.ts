/**
 * Sends messages to systemd (sd_notify(3)): ready, stopping, still alive. Node.js does not support
 * the needed type of socket. So this calls the C library.
 */

import {loadSocketCalls} from '../os/libc-socket.ts';

/** Sends lines such as `READY=1`. Never throws, never waits. */
export type Notify = (text: string) => void;

/** From socket(2) and send(2) of Linux, the only system with this protocol. */
const afUnix = 1;
const sockDatagramCloseOnExec = 2 | 0o2000000;
const dontWaitNoSignal = 0x40 | 0x4000;

/** `path` is the value of NOTIFY_SOCKET: an absolute path, or `@name` for an abstract socket. */
export async function openNotify(path: string): Promise<Notify> {
  const calls = await loadSocketCalls();
  const fd = calls.socket(afUnix, sockDatagramCloseOnExec, 0);
  const address = socketAddress(path);
  // A message that cannot be sent is lost, and systemd's timeout handles that.
  return (text) => {
    const message = Buffer.from(text);
    calls.sendto(fd, message, message.length, dontWaitNoSignal, address, address.length);
  };
}

/**
 * struct sockaddr_un: the address family, then the path. The name of an abstract socket begins with
 * a zero byte.
 */
export function socketAddress(path: string): Buffer {
  const name = path.startsWith('@') ? `\0${path.slice(1)}` : `${path}\0`;
  const family = Buffer.alloc(2);
  // The address family has the byte order of the machine, which is little-endian on all supported
  // machines.
  family.writeUInt16LE(afUnix);
  return Buffer.concat([family, Buffer.from(name)]);
}
