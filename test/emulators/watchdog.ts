/**
 * The kernel's side of a watchdog, by its rules (Linux 6.1, drivers/watchdog/watchdog_dev.c): one
 * opens it at a time, opening starts it, `V` is forgotten with the next write, and what becomes of
 * it at the close is up to `V`, to the options of the driver and to nowayout. The rows of
 * test/conformance/watchdog-rows.ts hold it to what a real kernel does.
 */

import type {WatchdogKernel} from '../../src/base/os/linux/watchdog-device.ts';

export interface DriverOptions {
  readonly identity: string;
  /** WDIOF_ bits. */
  readonly options: number;
  readonly nowayout: boolean;
  /** Seconds; the time-out is the one that it has when it is loaded. */
  readonly timeout: number;
  readonly timeoutMin: number;
  readonly timeoutMax: number;
}

const softdog: DriverOptions = {
  identity: 'Software Watchdog',
  options: 0x8180,
  nowayout: false,
  timeout: 60,
  timeoutMin: 1,
  timeoutMax: 65_535,
};
const magicClose = 0x0100;
const settable = 0x0080;
const requests = {support: 0x80285700, setTimeout: 0xc0045706, getTimeout: 0x80045707};

export class EmulatedWatchdog implements WatchdogKernel {
  readonly #driver: DriverOptions;
  #timeout: number;
  #isOpen = false;
  #isActive = false;
  #isReleased = false;
  #isGone = false;
  feeds = 0;

  constructor(change: Partial<DriverOptions> = {}) {
    this.#driver = {...softdog, ...change};
    this.#timeout = this.#driver.timeout;
  }

  open(): ReturnType<WatchdogKernel['open']> {
    if (this.#isOpen) return Promise.reject(fault('EBUSY'));
    this.#isOpen = this.#isActive = true;
    const write = (text: string): Promise<void> => this.#write(text);
    return Promise.resolve({fd: 3, write, close: () => this.#close()});
  }

  readonly call = (_fd: number, request: number, data: Buffer): Promise<boolean> => {
    const {identity, options, timeoutMin, timeoutMax} = this.#driver;
    switch (this.#isGone ? null : request) {
      case requests.support:
        data.writeUInt32LE(options);
        data.write(`${identity}\0`, 8, 'latin1');
        return Promise.resolve(true);
      case requests.setTimeout: {
        const seconds = data.readInt32LE();
        const isFit = seconds >= timeoutMin && seconds <= timeoutMax;
        if ((options & settable) === 0 || !isFit) return Promise.resolve(false);
        this.#timeout = seconds;
        return Promise.resolve(true);
      }
      case requests.getTimeout:
        // None is known: the call fails.
        if (this.#timeout === 0) return Promise.resolve(false);
        data.writeInt32LE(this.#timeout);
        return Promise.resolve(true);
      default:
        return Promise.resolve(false);
    }
  };

  facts(): ReturnType<WatchdogKernel['facts']> {
    const {identity, nowayout} = this.#driver;
    return Promise.resolve({identity, options: null, nowayout, action: null});
  }

  timeout(): Promise<string> {
    return Promise.resolve(String(this.#timeout));
  }

  /** As /sys has it. */
  state(): Promise<string> {
    return Promise.resolve(this.#isActive ? 'active' : 'inactive');
  }

  /** Its hardware is taken away, or its module. */
  vanish(): void {
    this.#isGone = true;
  }

  #write(text: string): Promise<void> {
    this.#isReleased = text.includes('V');
    if (this.#isGone) return Promise.reject(fault('ENODEV'));
    this.feeds += 1;
    return Promise.resolve();
  }

  #close(): Promise<void> {
    const {options, nowayout} = this.#driver;
    if ((this.#isReleased || (options & magicClose) === 0) && !nowayout) this.#isActive = false;
    this.#isOpen = this.#isReleased = false;
    return Promise.resolve();
  }
}

function fault(code: string): Error {
  return Object.assign(new Error(`${code}: a watchdog`), {code});
}
