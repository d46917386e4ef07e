/** The numbers of Linux for sockets. All supported machines are little-endian. */

import type {IcmpDialect} from '../icmp-socket.ts';

/** SOCK_CLOEXEC and MSG_DONTWAIT. */
export const closeOnExec = 0o2000000;
export const dontWait = 0x40;

/**
 * The setsockopt(2) arguments for the ICMP filter of Linux (raw(7)): level, option and value. The
 * value blocks all ICMP types except echo replies (type 0).
 */
const solRaw = 255;
const icmpFilter = 1;
const allButReplies = 0xfffffffe;

export const icmpDialect: IcmpDialect = {
  closeOnExec,
  dontWait,
  addressHead: [2, 0],
  filter(calls, fd) {
    const mask = Buffer.alloc(4);
    mask.writeUInt32LE(allButReplies);
    calls.setsockopt(fd, solRaw, icmpFilter, mask, mask.length);
  },
};
