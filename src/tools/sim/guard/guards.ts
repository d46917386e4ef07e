/** The guards of one simulated machine, one after the other, and the notes that they leave. */

import {noteMs} from '../../../base/common/ending.ts';
import type {GuardHost} from '../../../guard/host.ts';
import type {GuardNews, GuardReport, SavedDeadlines} from '../../../guard/types.ts';
import type {VirtualClock} from '../../../base/common/virtual-clock.ts';
import type {Life} from '../life.ts';
import type {Machine} from '../machine.ts';
import {SimGuard, type GuardMachine} from './guard.ts';
import {resourcePorts} from './last-steps.ts';
import {SimProcess} from './process.ts';

/**
 * - `kill`, `pause`, `resume`: a signal to the guards that run now.
 * - `broken`, `ok`: whether a new guard can start.
 */
export const guardFaults = ['kill', 'pause', 'resume', 'broken', 'ok'] as const;
export type GuardFault = (typeof guardFaults)[number];

export interface GuardsPorts extends Pick<GuardMachine, 'machine' | 'stores'> {
  readonly clock: VirtualClock;
  /** Called for all that a guard does. */
  acted(news: GuardNews): void;
  reset(): void;
  /** The date on the machine, in ms since 1970. */
  dateMs(): number;
}

/** The smallest step that a timer takes, so that rounding can not make it fire early for ever. */
const stepMs = 1e-3;

export class Guards implements GuardMachine {
  readonly machine: Machine;
  readonly stores: GuardMachine['stores'];
  readonly #ports: GuardsPorts;
  readonly #notes: GuardReport[] = [];
  #processes: SimProcess[] = [];
  #guards: SimGuard[] = [];
  #saved: {readonly bootId: string; readonly saved: SavedDeadlines} | null = null;
  #isBroken = false;
  #lastPid = 100;

  constructor(ports: GuardsPorts) {
    this.#ports = ports;
    this.machine = ports.machine;
    this.stores = ports.stores;
  }

  /** Also those that are paused. There are two while one is being replaced. */
  get running(): readonly SimGuard[] {
    return this.#guards.filter(({process}) => process.isAlive);
  }

  /** True if a guard is paused, or no new one can start. */
  get hasFault(): boolean {
    return this.#isBroken || this.running.some(({process}) => process.isPaused);
  }

  /** Null if no new guard can start. */
  start(): SimGuard | null {
    if (this.#isBroken) return null;
    this.#lastPid += 1;
    const guard = new SimGuard(this, this.#lastPid);
    this.#guards = [...this.running, guard];
    return guard;
  }

  spawn(): SimProcess {
    const process = new SimProcess(this.#ports.clock, this.machine);
    this.#processes = [...this.#processes.filter(({isAlive}) => isAlive), process];
    return process;
  }

  /** A note takes as long as a reset waits for it. */
  hostOf(life: Life): GuardHost {
    const ports = this.#ports;
    return {
      nowMs: () => life.nowMs(),
      later: (ms, run) => life.later(Math.max(0, ms), run),
      afterInput: (run) => life.later(stepMs, run),
      resources: resourcePorts(this.machine),
      note: (news, done) => {
        const date = new Date(ports.dateMs()).toISOString();
        if (this.machine.storage.mode !== 'full') this.#notes.push({kind: 'news', news, date});
        life.later(noteMs, done);
      },
      save: (saved, done) => {
        this.#saved = {bootId: this.machine.bootId, saved};
        done?.();
      },
      reset: () => ports.reset(),
      observe: (news) => ports.acted(news),
    };
  }

  /** The deadlines that were saved since the boot. */
  get saved(): SavedDeadlines | null {
    return this.#saved?.bootId === this.machine.bootId ? this.#saved.saved : null;
  }

  takeNotes(): readonly GuardReport[] {
    return this.#notes.splice(0);
  }

  apply(fault: GuardFault): void {
    if (fault === 'broken' || fault === 'ok') this.#isBroken = fault === 'broken';
    else if (fault === 'kill') for (const guard of this.running) guard.kill();
    else for (const {process} of this.running) process.pause('signal', fault === 'pause');
  }

  suspend(isSuspended: boolean): void {
    for (const process of this.#processes) process.pause('machine', isSuspended);
  }
}
