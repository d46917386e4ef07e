/**
 * Pings each of this node's targets once per interval. After each interval it reports the replies
 * that have arrived. A reply gets the timestamp of its request, so a delayed reply does not make a
 * target look recently reachable.
 */

import type {PingConfig} from '../../config/types.ts';
import {settled} from '../../base/host/faults.ts';
import {openEcho, programPort, type EchoPort} from './echo-port.ts';

export interface PingRound {
  readonly answers: readonly {readonly target: string; readonly askedMs: number}[];
  /** The error message if a ping could not be sent in this interval. Null if all were sent. */
  readonly fault: string | null;
}

export interface PingerPorts {
  readonly report: (round: PingRound) => void;
  /** The monotonic clock, ms. */
  readonly nowMs: () => number;
  /** Opens the object that sends the pings. Tests replace it with a fake. */
  readonly open?: typeof openEcho;
}

/** A reply counts only if its request was sent within this many ping intervals. */
const roundsKept = 8;
/** The sequence number of an echo has 16 bits. */
const sequenceModulus = 0x10000;

export class Pinger {
  readonly #ports: PingerPorts;
  readonly #open: typeof openEcho;
  /** The times when the last requests were sent, by sequence number. */
  readonly #askedMs = new Map<number, number>();
  #config: PingConfig | null = null;
  #timer: NodeJS.Timeout | null = null;
  #port: EchoPort | null = null;
  #sequence = 0;

  constructor(ports: PingerPorts) {
    this.#ports = ports;
    this.#open = ports.open ?? openEcho;
  }

  /**
   * Changes the ping targets. Null means that there are none. If the targets are the same as
   * before, the pings continue without interruption.
   */
  apply(config: PingConfig | null): void {
    if (samePing(this.#config, config)) return;
    this.close();
    this.#config = config;
    if (config !== null) void this.#begin(config);
  }

  close(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
    this.#port?.close();
    this.#port = null;
    this.#config = null;
  }

  async #begin(config: PingConfig): Promise<void> {
    const {intervalMs} = config;
    const port = await settled(
      'opening a socket for ping',
      () => this.#open(intervalMs, config.targets),
      () => programPort(intervalMs),
    );
    if (this.#config !== config) return port.close();
    this.#port = port;
    this.#round(config, port);
    this.#timer = setInterval(() => this.#round(config, port), config.intervalMs);
    this.#timer.unref();
  }

  #round(config: PingConfig, port: EchoPort): void {
    const answers = port.take().flatMap(({target, sequence}) => {
      const askedMs = this.#askedMs.get(sequence);
      return askedMs === undefined ? [] : [{target, askedMs}];
    });
    this.#sequence = (this.#sequence + 1) % sequenceModulus;
    this.#askedMs.set(this.#sequence, this.#ports.nowMs());
    const [oldest] = this.#askedMs.keys();
    if (this.#askedMs.size > roundsKept && oldest !== undefined) this.#askedMs.delete(oldest);
    const faults = config.targets.flatMap((target) => {
      const fault = port.ask(target, this.#sequence);
      return fault === null ? [] : [`${target}: ${fault}`];
    });
    this.#ports.report({answers, fault: faults[0] ?? null});
  }
}

function samePing(left: PingConfig | null, right: PingConfig | null): boolean {
  if (left === null || right === null) return left === right;
  return left.intervalMs === right.intervalMs && left.targets.join(' ') === right.targets.join(' ');
}
