/**
 * Opens, feeds and releases this node's watchdog when the engine requests it. Each request to feed
 * carries the time by which this node must have stopped its services, and is ignored after that
 * time. Every call to the driver has a timeout, and a call that hangs is reported. A hanging call
 * can not be cancelled, so it keeps one thread of the Node.js thread pool busy.
 */

import {messageOf} from '../../base/common/result.ts';
import {ask} from '../../base/host/query.ts';
import type {WatchdogDevice} from '../../base/os/parts/watchdog.ts';
import {system} from '../../base/os/system.ts';
import {resetsNothing} from '../watchdog-drivers.ts';
import {gradeWatchdog, type WatchdogNature, type WatchdogReport} from '../watchdog.ts';
import {Deadline} from '../../base/os/deadline.ts';

const {watchdog} = system;

function openWatchdog(path: string, timeoutMs: number): Promise<WatchdogDevice> {
  return watchdog.open(watchdog.pathOf(path), timeoutMs, ask);
}

export interface WatchdogPorts {
  readonly report: (report: WatchdogReport) => void;
  /** The monotonic clock, ms. */
  readonly nowMs: () => number;
  /** Opens the device. Tests replace it with a driver that blocks. */
  readonly open?: typeof openWatchdog;
}

export interface WatchdogCommand {
  readonly device: string;
  readonly timeoutMs: number;
  readonly assume: WatchdogNature['assume'];
}

/** The timeout for opening or closing the device, in ms. */
const callMsMax = 3_000;
/**
 * The watchdog is reported as failed after this many failed feeds in a row. There are four feeds
 * per timeout, so the report comes before the watchdog resets the node.
 */
const failuresMax = 3;
/**
 * Drivers may round the requested timeout up. This is the largest accepted ratio of the actual
 * timeout to the requested one.
 */
const roundingMax = 2;

export class Watchdog {
  readonly #ports: WatchdogPorts;
  readonly #openDevice: typeof openWatchdog;
  #device: WatchdogDevice | null = null;
  #feeding: Promise<void> | null = null;
  #failureCount = 0;
  #isFencing = false;
  #isEnding = false;
  #opening: Promise<void> = Promise.resolve();
  #closing: Promise<void> = Promise.resolve();

  constructor(ports: WatchdogPorts) {
    this.#ports = ports;
    this.#openDevice = ports.open ?? openWatchdog;
  }

  /**
   * Called once at daemon startup, to find a watchdog that was left armed, for example by the
   * previous daemon. Reports the state `counting` for such a watchdog, because it will reset this
   * node unless it is fed.
   */
  async lookForLeft(command: WatchdogCommand | undefined): Promise<void> {
    const isLeft =
      command !== undefined && (await watchdog.isCounting(command.device, ask).catch(() => false));
    if (isLeft) this.#ports.report({state: 'counting'});
  }

  /** Opens and arms the watchdog, and reports the result. */
  arm(command: WatchdogCommand): void {
    this.#opening = this.#open(command).then(
      (report) => this.#ports.report(report),
      (error: unknown) => this.#ports.report({state: 'failed', detail: messageOf(error)}),
    );
  }

  feed(untilMs: number): void {
    const device = this.#device;
    const atMs = this.#ports.nowMs();
    if (device === null || this.#feeding !== null || this.#isFencing || atMs >= untilMs) return;
    this.#feeding = answerOf(device.feed(), device.timeoutMs).then(
      () => this.#fed(atMs),
      (error: unknown) => this.#failed(device, error),
    );
  }

  release(): void {
    const device = this.#device;
    this.#device = null;
    if (device === null) return;
    const release = async (): Promise<void> => {
      await this.#feeding;
      await answerOf(device.release(), callMsMax);
    };
    this.#closing = release().then(
      () => this.#ports.report({state: 'released'}),
      (error: unknown) => {
        device.abandon();
        const why = messageOf(error);
        const detail = `disarming failed, so the watchdog will reset this node: ${why}`;
        this.#ports.report({state: 'failed', detail});
      },
    );
  }

  /**
   * Lets the watchdog reset this node: shortens its timeout, and never feeds it again. Returns the
   * time until the reset, ms. Rejects if the watchdog cannot be opened, or if it would not reset
   * this node.
   */
  async fence(command: WatchdogCommand): Promise<number> {
    this.#isFencing = true;
    this.#device ??= await answerOf(this.#openDevice(command.device, command.timeoutMs), callMsMax);
    const weakness = resetsNothing(this.#device);
    if (weakness !== null) throw new Error(weakness);
    await answerOf(this.#device.shorten(), callMsMax);
    return this.#device.timeoutMs;
  }

  /**
   * Called at daemon shutdown. Waits for a pending `arm` or `release` to finish. If `arm` is still
   * opening the device, the watchdog is disarmed right afterwards, because opening arms it and
   * nobody would feed it. A watchdog that was armed before the shutdown stays armed, unless the
   * engine has called `release`.
   */
  async close(): Promise<void> {
    this.#isEnding = true;
    await this.#opening;
    await this.#closing;
  }

  async #open(command: WatchdogCommand): Promise<WatchdogReport> {
    const opening = this.#openDevice(command.device, command.timeoutMs);
    const device = await answerOf(opening, callMsMax, () => void opening.then(releaseLate, ignore));
    const {timeoutMs, identity} = device;
    const unfit = this.#isEnding ? 'this daemon is shutting down' : unfitness(device, command);
    const mayRelease = device.nowayout !== true;
    // Disarm and close an unsuitable watchdog, unless its driver has `nowayout`. Such a watchdog
    // can not be disarmed, and closing it would reset the node. So we keep feeding it until the
    // daemon shuts down, although peers can not count on it as proof of a reset.
    if (unfit !== null && (mayRelease || this.#isEnding)) {
      await answerOf(device.release(), callMsMax);
      return {state: 'failed', detail: unfit};
    }
    this.#device = device;
    this.#failureCount = 0;
    const isVirtual = await watchdog.isVirtual(ask);
    const grade =
      unfit === null
        ? gradeWatchdog({...device, isVirtual, assume: command.assume})
        : ({proof: 'P2', detail: unfit} as const);
    const early = device.earlyMs === undefined ? {} : {earlyMs: device.earlyMs};
    return {state: 'armed', timeoutMs, ...early, identity, mayRelease, ...grade};
  }

  #fed(atMs: number): void {
    this.#feeding = null;
    this.#failureCount = 0;
    this.#ports.report({state: 'fed', atMs});
  }

  #failed(device: WatchdogDevice, error: unknown): void {
    this.#feeding = null;
    this.#failureCount += 1;
    const isStuck = error instanceof DeadlineError;
    if (this.#device !== device || (!isStuck && this.#failureCount < failuresMax)) return;
    this.#device = null;
    device.abandon();
    this.#ports.report({
      state: 'failed',
      detail: `feeding the watchdog failed: ${messageOf(error)}`,
    });
  }
}

class DeadlineError extends Error {}

/**
 * Returns why this device can not be relied on to reset the node within the requested time. Null if
 * it can.
 */
function unfitness(device: WatchdogDevice, command: WatchdogCommand): string | null {
  if (device.timeoutMs > command.timeoutMs * roundingMax) {
    return (
      `the watchdog set a timeout of ${device.timeoutMs} ms instead of the requested ` +
      `${command.timeoutMs} ms, so it would reset this node too late`
    );
  }
  if (device.isDriver || command.assume === 'external-watchdog') return null;
  return `${command.device} is a FIFO, not a kernel watchdog device`;
}

/**
 * Waits at most `ms` for `work`. On a timeout, calls `late` and rejects. The timeout does not
 * cancel `work`. The caller can use `late` to schedule a cleanup.
 */
async function answerOf<Value>(
  work: Promise<Value>,
  ms: number,
  late?: () => void,
): Promise<Value> {
  const answer = await Deadline.in(ms).race(work.then((value) => ({value})));
  if (answer !== undefined) return answer.value;
  late?.();
  throw new DeadlineError(`the driver did not answer within ${ms} ms`);
}

/**
 * Disarms a watchdog whose open call succeeded after it had already timed out. The open call has
 * armed the watchdog, but nothing will feed it. If it stayed armed, it would reset this node.
 */
function releaseLate(device: WatchdogDevice): void {
  device.release().catch(ignore);
}

function ignore(): void {}
