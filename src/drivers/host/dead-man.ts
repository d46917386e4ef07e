/**
 * Resets the machine if a call does not return, such as the start of a program from a disk that
 * hangs. A timer of the kernel makes the C library call reboot(2) in another thread, so this needs
 * nothing of the thread that hangs. In a container it ends just the container.
 */

import {autoboot} from '../../os/linux/machine.ts';
import {system} from '../../os/system.ts';

/** Runs `work`, and resets the machine if that takes longer than `ms`. */
export type DeadMan = <Value>(ms: number, work: () => Value) => Value;

const monotonicClock = 1;
/** SIGEV_THREAD, and the size of struct sigevent and the offsets of its fields on 64-bit Linux. */
const inThread = 2;
const event = {bytes: 64, value: 0, notify: 12, routine: 16};

/** Without koffi or such timers, the result only runs the work. */
export async function openDeadMan(): Promise<DeadMan> {
  const set = await openTimer().catch(() => null);
  return (ms, work) => {
    if (set === null || ms === Infinity) return work();
    set(Math.ceil(ms));
    try {
      return work();
    } finally {
      set(0);
    }
  };
}

/** Returns the function that sets the timer. The time 0 stops it. */
async function openTimer(): Promise<((ms: number) => void) | null> {
  if (system.name !== 'linux' || !['x64', 'arm64'].includes(process.arch)) return null;
  const libc = (await import('koffi')).load(null);
  const reboot = BigInt(
    libc.func('uintptr_t dlsym(void *, const char *)')(null, 'reboot') as number,
  );
  const order = Buffer.alloc(event.bytes);
  order.writeUInt32LE(autoboot, event.value);
  order.writeInt32LE(inThread, event.notify);
  order.writeBigUInt64LE(reboot, event.routine);
  const id = Buffer.alloc(8);
  const create = libc.func('int timer_create(int, void *, void *)');
  if (reboot === 0n || create(monotonicClock, order, id) !== 0) return null;
  const setTime = libc.func('int timer_settime(int64_t, int, void *, void *)');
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
