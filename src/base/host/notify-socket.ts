/**
 * Sends messages to systemd (sd_notify(3)): ready, stopping, still alive. Node.js does not support
 * the needed type of socket. So this uses koffi if it is installed, else the program
 * systemd-notify, which takes longer.
 */

import {run} from './run.ts';

/** Sends lines such as `READY=1`. Never throws, never waits. */
export type Notify = (text: string) => void;

/** From socket(2) and send(2) of Linux, the only system with this protocol. */
const afUnix = 1;
const sockDatagramCloseOnExec = 2 | 0o2000000;
const dontWaitNoSignal = 0x40 | 0x4000;
const spawnDeadlineMs = 5_000;

/** `path` is the value of NOTIFY_SOCKET: an absolute path, or `@name` for an abstract socket. */
export async function openNotify(path: string): Promise<Notify> {
  return (await throughKoffi(path)) ?? throughProgram(path);
}

async function throughKoffi(path: string): Promise<Notify | null> {
  try {
    const {load} = await import('koffi');
    const libc = load(null);
    const socket = libc.func('int socket(int, int, int)') as (...args: number[]) => number;
    const sendto = libc.func(
      'long sendto(int, const void *, size_t, int, const void *, unsigned int)',
    );
    const fd = socket(afUnix, sockDatagramCloseOnExec, 0);
    if (fd < 0) return null;
    const address = socketAddress(path);
    return (text) => {
      const message = Buffer.from(text);
      sendto(fd, message, message.length, dontWaitNoSignal, address, address.length);
    };
  } catch {
    // koffi is not installed, or does not support this system. Then systemd-notify is used.
    return null;
  }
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

function throughProgram(path: string): Notify {
  return (text) => {
    const argv = ['systemd-notify', ...text.split('\n').filter((line) => line !== '')];
    // Do not wait for the result. If the message is lost, systemd's timeout handles that.
    void run({argv, deadlineMs: spawnDeadlineMs, environment: {NOTIFY_SOCKET: path}});
  };
}
