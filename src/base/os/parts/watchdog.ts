/** The device that resets a machine which no longer feeds it. */

import type {Ask} from './machine.ts';
import {loadLibc} from '../libc.ts';

export interface WatchdogFacts {
  /** The name that the driver reports. */
  readonly identity: string | null;
  /**
   * The options that the driver reports (WDIOF_ bits). Older kernels report them only for an open
   * device.
   */
  readonly options: number | null;
  /**
   * True if the watchdog can not be disarmed: it stays armed even if `V` is written before the
   * device is closed.
   */
  readonly nowayout: boolean | null;
  /** What the IPMI watchdog does if it is not fed: `reset`, `power_off`, `none` and others. */
  readonly action: string | null;
}

export interface WatchdogDevice extends WatchdogFacts {
  /**
   * The watchdog resets the node if it is not fed for this long, ms. The value was read back from
   * the driver. If the device is a FIFO to another program, there is no driver to ask, so this is
   * the timeout that we requested.
   */
  readonly timeoutMs: number;
  /** The reset may come this much earlier, ms. Absent if the timeout is exact. */
  readonly earlyMs?: number;
  /** The name that the driver reports. Empty if there is none. */
  readonly identity: string;
  readonly isDriver: boolean;
  feed(): Promise<void>;
  /** Disarms the watchdog and closes the device. */
  release(): Promise<void>;
  /**
   * Sets a timeout of one second, if the driver supports this. A caller uses this if the node must
   * be reset soon.
   */
  shorten(): Promise<void>;
  /**
   * Closes the device without `V`, and does not wait. With most drivers the watchdog then stays
   * armed.
   */
  abandon(): void;
}

export interface Watchdogs {
  /** Why this system has none, or null. */
  readonly lack: string | null;
  /** The device that the configured path stands for. */
  pathOf(configured: string): string;
  /** Arms the watchdog. */
  open(path: string, timeoutMs: number, ask: Ask): Promise<WatchdogDevice>;
  /** Does not arm it. `limitsMs` has the shortest and the longest timeout, or 0. */
  facts(rdev: number, ask: Ask): Promise<WatchdogFacts & {readonly limitsMs: [number, number]}>;
  isCounting(path: string, ask: Ask): Promise<boolean>;
  /** A watchdog pauses with its virtual machine. Null if this is unknown. */
  isVirtual(ask: Ask): Promise<boolean | null>;
}

/** The architectures on which our request numbers are valid. */
const genericArchitectures = ['x64', 'ia32', 'arm', 'arm64', 'riscv64', 'loong64', 's390x'];

/**
 * Calls ioctl(2) and returns true on success. The call runs in another thread, because the driver
 * may hang.
 */
export type Ioctl = (fd: number, request: number, data: Buffer) => Promise<boolean>;

export async function loadIoctl(): Promise<Ioctl | null> {
  if (!genericArchitectures.includes(process.arch)) return null;
  try {
    const {libc} = await loadLibc();
    const ioctl = libc.func('int ioctl(int, unsigned long, void *)');
    return (fd, request, data) =>
      new Promise((resolve) => {
        ioctl.async(fd, request, data, (error: unknown, result: number) => {
          resolve(error === null && result >= 0);
        });
      });
  } catch {
    return null; // koffi may be missing on FreeBSD.
  }
}
