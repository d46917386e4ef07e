/**
 * Socket functions of the C library that Node.js does not offer. They are called through koffi, a
 * package for calling C functions. With the flag `dontWait`, `sendto` and `recv` return at once, so
 * they do not block the event loop.
 */

import type {node} from 'koffi';
import {loadLibc} from './libc.ts';

export interface SocketCalls {
  socket(family: number, type: number, protocol: number): number;
  bind(fd: number, address: Buffer, size: number): number;
  setsockopt(fd: number, level: number, name: number, value: Buffer, bytes: number): number;
  /**
   * Attaches a packet filter on Linux, socket(7): SO_ATTACH_FILTER with 8 bytes per instruction.
   */
  attachFilter(fd: number, program: Buffer): number;
  /** Index of an interface; 0 if there is none with this name. */
  indexOf(name: string): number;
  /** Null if no interface has this index. */
  nameOf(index: number): string | null;
  sendto(fd: number, data: Buffer, bytes: number, flags: number, to: Buffer, size: number): number;
  recv(fd: number, into: Buffer, bytes: number, flags: number): number;
  close(fd: number): number;
  /** Closes in another thread. Linux needs about 10 ms to close a packet socket. */
  closeAside(fd: number): void;
  /** Calls `ready` whenever there is something to read. Returns how to end that, or null. */
  watch(fd: number, ready: (isBroken: boolean) => void): (() => void) | null;
  errno(): number;
}

const solSocket = 1;
const soAttachFilter = 26;
/** The size of struct sock_fprog: a count of 2 bytes, then an aligned pointer. */
const fprogBytes = 16;

/** IFNAMSIZ. */
const nameBytes = 16;

let loaded: Promise<SocketCalls> | null = null;

export function loadSocketCalls(): Promise<SocketCalls> {
  return (loaded ??= load());
}

async function load(): Promise<SocketCalls> {
  const {koffi, libc} = await loadLibc();
  const bytes = 'const void *, size_t';
  const address = 'const void *, unsigned int';
  // struct sock_fprog of linux/filter.h.
  const program = koffi.pointer(koffi.struct({len: 'uint16_t', filter: 'const void *'}));
  const words = ['int', 'int', 'int', program, 'unsigned int'];
  const attach = libc.func('setsockopt', 'int', words) as (...values: unknown[]) => number;
  const close = libc.func('int close(int)');
  const nameOf = libc.func('const char *if_indextoname(unsigned int, _Out_ void *)');
  return {
    socket: libc.func('int socket(int, int, int)') as SocketCalls['socket'],
    bind: libc.func(`int bind(int, ${address})`) as SocketCalls['bind'],
    setsockopt: libc.func(`int setsockopt(int, int, int, ${address})`) as SocketCalls['setsockopt'],
    attachFilter: (fd, filter) =>
      attach(fd, solSocket, soAttachFilter, {len: filter.length / 8, filter}, fprogBytes),
    indexOf: libc.func('unsigned int if_nametoindex(const char *)') as SocketCalls['indexOf'],
    nameOf: (index) => nameOf(index, Buffer.alloc(nameBytes)) as string | null,
    sendto: libc.func(`long sendto(int, ${bytes}, int, ${address})`) as SocketCalls['sendto'],
    recv: libc.func('long recv(int, _Out_ void *, size_t, int)') as SocketCalls['recv'],
    close: close as SocketCalls['close'],
    closeAside: (fd) => close.async(fd, () => undefined),
    watch: (fd, ready) => watchWith(koffi.node, fd, ready),
    errno: () => koffi.errno(),
  };
}

function watchWith(
  loop: typeof node,
  fd: number,
  ready: (isBroken: boolean) => void,
): (() => void) | null {
  try {
    // The first argument is a status, although the types of koffi say otherwise.
    const handle = loop.poll(fd, {readable: true}, (status: unknown) => ready(status !== 0));
    handle.unref();
    return () => handle.close();
  } catch {
    return null;
  }
}
