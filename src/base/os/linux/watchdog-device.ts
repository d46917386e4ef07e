/**
 * Controls the watchdog device of a Linux host (linux/watchdog.h). Opening the device arms the
 * watchdog, and a write feeds it. Writing `V` and then closing the device disarms it ("magic
 * close"). With a driver that lacks magic close, every close disarms the watchdog.
 *
 * The timeout is set and read back with ioctl(2). Where its request numbers are unknown, the
 * driver's current timeout stays in effect and is read from /sys.
 *
 * The device may also be a FIFO, read by another program that controls the real watchdog.
 *
 * Any call may hang in the kernel driver. So none runs in the main thread, and the caller must
 * apply a timeout.
 */

import {constants} from 'node:fs';
import {open, stat, type FileHandle} from 'node:fs/promises';
import {textOf} from './file-text.ts';
import {watchdogFacts, watchdogFolder} from './watchdog-facts.ts';
import {loadIoctl, type Ioctl, type WatchdogDevice, type WatchdogFacts} from '../parts/watchdog.ts';

/** The kernel's watchdog interface. Tests use an emulator. */
export interface WatchdogKernel {
  open(): Promise<WatchdogHandle>;
  /** Calls ioctl(2). Null if this is not available. */
  readonly call: Ioctl | null;
  facts(): Promise<WatchdogFacts>;
  /** The timeout in seconds, from /sys. Null if it is not reported. */
  timeout(): Promise<string | null>;
}

type WatchdogHandle = Pick<FileHandle, 'fd' | 'close'> & {write(text: string): Promise<unknown>};

/**
 * The ioctl request numbers WDIOC_GETSUPPORT, WDIOC_SETTIMEOUT and WDIOC_GETTIMEOUT: _IOR('W', 0,
 * struct watchdog_info), _IOWR('W', 6, int) and _IOR('W', 7, int).
 */
const getSupport = 0x80285700;
const setTimeoutRequest = 0xc0045706;
const getTimeoutRequest = 0x80045707;

export async function openWatchdog(path: string, timeoutMs: number): Promise<WatchdogDevice> {
  const found = await stat(path);
  if (found.isFIFO()) return openFifo(path, timeoutMs);
  if (!found.isCharacterDevice()) throw new Error(`${path} is not a character device`);
  return openDriver(await kernelOf(path, found.rdev), timeoutMs);
}

export async function kernelOf(path: string, rdev: number): Promise<WatchdogKernel> {
  return {
    open: () => open(path, constants.O_WRONLY),
    call: await loadIoctl(),
    facts: () => watchdogFacts(rdev),
    timeout: () => textOf(`${watchdogFolder(rdev)}/timeout`),
  };
}

export async function openDriver(
  kernel: WatchdogKernel,
  timeoutMs: number,
): Promise<WatchdogDevice> {
  const handle = await kernel.open().catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code !== 'EBUSY') throw error;
    const who = 'for example systemd when RuntimeWatchdogSec is set';
    throw new Error(`another program has it open, ${who} (EBUSY)`, {cause: error});
  });
  try {
    return await describeDevice({handle, kernel}, timeoutMs);
  } catch (error) {
    await disarm(handle);
    throw error;
  }
}

interface OpenDevice {
  readonly handle: WatchdogHandle;
  readonly kernel: WatchdogKernel;
}

async function describeDevice(device: OpenDevice, timeoutMs: number): Promise<WatchdogDevice> {
  const {handle, kernel} = device;
  const info = Buffer.alloc(64);
  const hasInfo = kernel.call !== null && (await kernel.call(handle.fd, getSupport, info));
  const facts = await kernel.facts();
  const calls = handleCalls(handle);
  const inForceMs = (await setSeconds(device, Math.ceil(timeoutMs / 1_000))) * 1_000;
  // The IPMI watchdog only starts to count after it was fed once.
  await calls.feed();
  return {
    ...facts,
    timeoutMs: inForceMs,
    identity: (hasInfo ? cString(info.subarray(8, 40)) : facts.identity) ?? '',
    options: hasInfo ? info.readUInt32LE(0) : facts.options,
    isDriver: true,
    ...calls,
    shorten: async () => void (await setSeconds(device, 1)),
  };
}

/**
 * Sets the watchdog's timeout. Returns the timeout that is actually in effect, because some drivers
 * can not change it.
 */
async function setSeconds({handle, kernel}: OpenDevice, seconds: number): Promise<number> {
  const {call} = kernel;
  const value = Buffer.alloc(64);
  if (call !== null) {
    value.writeInt32LE(seconds);
    await call(handle.fd, setTimeoutRequest, value);
    if (await call(handle.fd, getTimeoutRequest, value)) return sane(value.readInt32LE(0));
  }
  return sane(Number((await kernel.timeout()) ?? 'none'));
}

function sane(seconds: number): number {
  if (Number.isSafeInteger(seconds) && seconds > 0) return seconds;
  throw new Error("the watchdog's timeout cannot be read back");
}

async function openFifo(path: string, timeoutMs: number): Promise<WatchdogDevice> {
  const handle = await open(path, constants.O_WRONLY | constants.O_NONBLOCK);
  const calls = handleCalls(handle);
  // Feed once right away. The program that reads the FIFO acts as the watchdog, and might not start
  // its countdown until it gets a first byte.
  await calls.feed();
  const shorten = (): Promise<void> => Promise.resolve();
  const facts = {options: null, nowayout: false, action: null};
  return {...facts, timeoutMs, identity: `FIFO ${path}`, isDriver: false, ...calls, shorten};
}

function handleCalls(handle: WatchdogHandle): Pick<WatchdogDevice, 'feed' | 'release' | 'abandon'> {
  return {
    feed: async () => void (await handle.write('\0')),
    release: async () => disarm(handle),
    // Do not wait for the close, because the daemon may be about to exit, or the driver may hang.
    abandon: () => void handle.close().catch(() => undefined),
  };
}

/**
 * Disarms the watchdog: writes `V` and closes the device. If the write fails, the device is still
 * closed, because some drivers need no `V`.
 */
async function disarm(handle: WatchdogHandle): Promise<void> {
  try {
    await handle.write('V');
  } finally {
    await handle.close();
  }
}

function cString(bytes: Buffer): string {
  const end = bytes.indexOf(0);
  return bytes.toString('latin1', 0, end === -1 ? bytes.length : end);
}
