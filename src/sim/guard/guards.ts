/** The guards of one simulated machine, one after the other, and the notes that they leave. */

import type {GuardNews, GuardReport} from '../../guard/types.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';
import type {Machine} from '../machine.ts';
import {SimGuard, type GuardHost} from './guard.ts';
import {SimProcess} from './process.ts';

/**
 * - `kill`, `pause`, `resume`: a signal to the guard that runs now.
 * - `broken`, `ok`: whether a new guard can start.
 */
export const guardFaults = ['kill', 'pause', 'resume', 'broken', 'ok'] as const;
export type GuardFault = (typeof guardFaults)[number];

export interface GuardsPorts extends Pick<GuardHost, 'machine' | 'media' | 'acted' | 'reset'> {
  readonly clock: VirtualClock;
  /** The date on the machine, in ms since 1970. */
  dateMs(): number;
}

export class Guards implements GuardHost {
  readonly machine: Machine;
  readonly media: GuardHost['media'];
  readonly acted: GuardHost['acted'];
  readonly reset: GuardHost['reset'];
  readonly #ports: GuardsPorts;
  readonly #notes: GuardReport[] = [];
  #processes: SimProcess[] = [];
  #guard: SimGuard | null = null;
  #isBroken = false;
  #lastPid = 100;

  constructor(ports: GuardsPorts) {
    this.#ports = ports;
    this.machine = ports.machine;
    this.media = ports.media;
    this.acted = ports.acted;
    this.reset = ports.reset;
  }

  /** The guard that runs, also if it is paused. */
  get current(): SimGuard | null {
    return this.#guard?.process.isAlive === true ? this.#guard : null;
  }

  /** Replaces the guard. Null if no new one can start. */
  start(): SimGuard | null {
    if (this.#isBroken) return null;
    this.#guard?.kill();
    this.#lastPid += 1;
    this.#guard = new SimGuard(this, this.#lastPid);
    return this.#guard;
  }

  spawn(): SimProcess {
    const process = new SimProcess(this.#ports.clock, this.machine);
    this.#processes = [...this.#processes.filter(({isAlive}) => isAlive), process];
    return process;
  }

  note(news: GuardNews): void {
    const date = new Date(this.#ports.dateMs()).toISOString();
    if (this.machine.storage.mode !== 'full') this.#notes.push({kind: 'news', news, date});
  }

  takeNotes(): readonly GuardReport[] {
    return this.#notes.splice(0);
  }

  apply(fault: GuardFault): void {
    if (fault === 'kill') this.#guard?.kill();
    else if (fault === 'broken' || fault === 'ok') this.#isBroken = fault === 'broken';
    else this.#guard?.process.pause('signal', fault === 'pause');
  }

  suspend(isSuspended: boolean): void {
    for (const process of this.#processes) process.pause('machine', isSuspended);
  }
}
