/**
 * What we rely on of the kernel's interface to a watchdog: asked of the emulator in every run of
 * the tests, and of a real kernel in a virtual machine (test/vm/watchdog.test.ts).
 */

import {deepEqual, rejects} from 'node:assert/strict';
import type {WatchdogKernel} from '../../src/base/os/linux/watchdog-device.ts';

export interface WatchdogRow {
  readonly says: string;
  /** Rejects where it does not hold. The watchdog is disarmed before and after. */
  readonly holds: (kernel: KernelWithState) => Promise<void>;
}

/** `state`: what /sys says, `active` or `inactive`. */
export type KernelWithState = WatchdogKernel & {state(): Promise<string | null>};

const [support, setTimeoutRequest, getTimeoutRequest] = [0x80285700, 0xc0045706, 0x80045707];

async function disarm(kernel: KernelWithState): Promise<void> {
  const handle = await kernel.open();
  await handle.write('V');
  await handle.close();
}

async function seconds(kernel: KernelWithState, fd: number, asked: number): Promise<number> {
  const data = Buffer.alloc(64);
  data.writeInt32LE(asked);
  await kernel.call!(fd, setTimeoutRequest, data);
  data.fill(0);
  await kernel.call!(fd, getTimeoutRequest, data);
  return data.readInt32LE();
}

/** Of a driver with magic close and a time-out that can be set, from 1 s on. */
export const watchdogRows: readonly WatchdogRow[] = [
  {
    says: 'opening it arms it, and V before the close disarms it',
    holds: async (kernel) => {
      const handle = await kernel.open();
      deepEqual(await kernel.state(), 'active');
      await handle.write('V');
      deepEqual(await kernel.state(), 'active');
      await handle.close();
      deepEqual(await kernel.state(), 'inactive');
    },
  },
  {
    says: 'a close without V leaves it armed, and it can be opened and disarmed after that',
    holds: async (kernel) => {
      const handle = await kernel.open();
      await handle.close();
      deepEqual(await kernel.state(), 'active');
      await disarm(kernel);
      deepEqual(await kernel.state(), 'inactive');
    },
  },
  {
    says: 'a feed takes the V back that was written before it',
    holds: async (kernel) => {
      const handle = await kernel.open();
      await handle.write('V');
      await handle.write('\0');
      await handle.close();
      deepEqual(await kernel.state(), 'active');
      await disarm(kernel);
    },
  },
  {
    says: 'it is open once at a time: the second one hears EBUSY',
    holds: async (kernel) => {
      const handle = await kernel.open();
      await rejects(kernel.open(), {code: 'EBUSY'});
      await handle.write('V');
      await handle.close();
    },
  },
  {
    says: 'its time-out is set in seconds and read back, and one out of its limits changes nothing',
    holds: async (kernel) => {
      const handle = await kernel.open();
      deepEqual(await seconds(kernel, handle.fd, 7), 7);
      deepEqual(await kernel.timeout(), '7');
      deepEqual(await seconds(kernel, handle.fd, 100_000), 7);
      await handle.write('V');
      await handle.close();
    },
  },
  {
    says: 'it tells its options and its name, and /sys tells the same name without opening it',
    holds: async (kernel) => {
      const handle = await kernel.open();
      const data = Buffer.alloc(64);
      deepEqual(await kernel.call!(handle.fd, support, data), true);
      await handle.write('V');
      await handle.close();
      deepEqual(data.readUInt32LE() & 0x0580, 0x0180);
      const {identity, nowayout} = await kernel.facts();
      deepEqual(data.toString('latin1', 8, data.indexOf(0, 8)), identity);
      deepEqual(nowayout, false);
    },
  },
];
