/**
 * A timer of the kernel makes the C library call reboot(2) in another thread, so this needs nothing
 * of a thread that hangs. In a container it ends just the container.
 */

import {loadLibc} from '../libc.ts';

/** RB_AUTOBOOT of reboot(2). */
export const autoboot = 0x01234567;
const monotonicClock = 1;
/** SIGEV_THREAD, and the size of struct sigevent and the offsets of its fields on 64-bit Linux. */
const inThread = 2;
const event = {bytes: 64, value: 0, notify: 12, routine: 16};

/** Returns the function that sets the timer. The time 0 stops it. */
export async function openTimer(): Promise<((ms: number) => void) | null> {
  if (!['x64', 'arm64'].includes(process.arch)) return null;
  const {koffi, libc} = await loadLibc();
  // Before glibc 2.34, as on RHEL 8, the timers are in librt, which Node.js does not load.
  const bindTimer = (prototype: string) => {
    try {
      return libc.func(prototype);
    } catch {
      return koffi.load('librt.so.1').func(prototype);
    }
  };
  const reboot = BigInt(
    libc.func('uintptr_t dlsym(void *, const char *)')(null, 'reboot') as number,
  );
  const order = Buffer.alloc(event.bytes);
  order.writeUInt32LE(autoboot, event.value);
  order.writeInt32LE(inThread, event.notify);
  order.writeBigUInt64LE(reboot, event.routine);
  const id = Buffer.alloc(8);
  const create = bindTimer('int timer_create(int, void *, void *)');
  if (reboot === 0n || create(monotonicClock, order, id) !== 0) return null;
  const setTime = bindTimer('int timer_settime(int64_t, int, void *, void *)');
  return (ms) => {
    // struct itimerspec: no interval, then the seconds and nanoseconds.
    const times = BigInt64Array.of(
      0n,
      0n,
      BigInt(Math.floor(ms / 1_000)),
      BigInt((ms % 1_000) * 1e6),
    );
    setTime(id.readBigInt64LE(), 0, times, null);
  };
}
