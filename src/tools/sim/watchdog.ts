/**
 * The watchdog of a simulated machine: a timer that resets the machine unless it is fed. The timer
 * keeps running while the daemon is paused, but not while the whole machine is suspended. Two weak
 * kinds are simulated too. One lacks "magic close", so it is disarmed when the daemon exits. The
 * other only raises an alarm instead of resetting the machine.
 */

import {gradeWatchdog, type WatchdogReport} from '../../arbitration/watchdog.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';

export const watchdogKinds = ['magic-close', 'any-close', 'alarm'] as const;
export type WatchdogKind = (typeof watchdogKinds)[number];

/** The options (WDIOF_ bits) of each type of driver. */
const options: Readonly<Record<WatchdogKind, number>> = {
  'magic-close': 0x8180,
  'any-close': 0x8080,
  'alarm': 0x8580,
};

export interface SimWatchdogPorts {
  readonly kind: WatchdogKind;
  readonly clock: VirtualClock;
  /** The speed of the machine's clock. */
  readonly rate: () => number;
  readonly isVirtual: boolean;
  readonly onExpire: () => void;
}

export class SimWatchdog {
  readonly #ports: SimWatchdogPorts;
  #cancel: (() => void) | null = null;
  #isOpen = false;
  #timeoutMs = 0;
  #dueMs = 0;
  /**
   * The time that was left until the watchdog's timeout at the moment the machine was suspended.
   * Null if the machine is not suspended.
   */
  #leftMs: number | null = null;

  constructor(ports: SimWatchdogPorts) {
    this.#ports = ports;
  }

  get isArmed(): boolean {
    return this.#cancel !== null || this.#leftMs !== null;
  }

  arm(timeoutMs: number): WatchdogReport {
    this.#timeoutMs = timeoutMs;
    this.#isOpen = true;
    this.#restart();
    const {isVirtual, kind} = this.#ports;
    const driver = {options: options[kind], nowayout: false, action: null, isDriver: true};
    const identity = 'simulated hardware';
    const grade = gradeWatchdog({...driver, identity, isVirtual, assume: 'nothing'});
    return {state: 'armed', timeoutMs, identity, ...grade, mayRelease: true};
  }

  feed(): void {
    if (this.isArmed) this.#restart();
  }

  release(): void {
    this.#cancel?.();
    this.#cancel = this.#leftMs = null;
    this.#isOpen = false;
  }

  /**
   * Call this when the process that opened the device exits. Depending on the driver, the kernel
   * then either disarms the watchdog or feeds it one last time.
   */
  close(): void {
    if (!this.#isOpen) return;
    if (this.#ports.kind === 'any-close') this.release();
    else this.feed();
    this.#isOpen = false;
  }

  suspend(): void {
    if (this.#cancel === null) return;
    this.#leftMs = Math.max(0, this.#dueMs - this.#ports.clock.nowMs());
    this.#cancel();
    this.#cancel = null;
  }

  wake(): void {
    if (this.#leftMs !== null) this.#expireIn(this.#leftMs);
    this.#leftMs = null;
  }

  #restart(): void {
    this.#cancel?.();
    this.#expireIn(this.#timeoutMs / this.#ports.rate());
  }

  #expireIn(ms: number): void {
    const {clock, kind, onExpire} = this.#ports;
    this.#dueMs = clock.nowMs() + ms;
    this.#cancel = clock.at(this.#dueMs, () => {
      this.#cancel = null;
      if (kind !== 'alarm') onExpire();
    });
  }
}
