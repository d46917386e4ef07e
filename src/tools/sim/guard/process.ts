/** A simulated process beside the daemon. It can be stopped by a signal, or with its machine. */

import type {VirtualClock} from '../../../base/common/virtual-clock.ts';
import type {Life} from '../life.ts';
import type {Machine} from '../machine.ts';

export class SimProcess implements Life {
  readonly #clock: VirtualClock;
  readonly #machine: Machine;
  readonly #bootCount: number;
  readonly #pauses = new Set<'signal' | 'machine'>();
  readonly #waiting: (() => void)[] = [];
  readonly #soon: (() => void)[] = [];
  #isWorking = false;
  #isKilled = false;

  constructor(clock: VirtualClock, machine: Machine) {
    this.#clock = clock;
    this.#machine = machine;
    this.#bootCount = machine.bootCount;
  }

  get isAlive(): boolean {
    return !this.#isKilled && this.isPowered;
  }

  get isPaused(): boolean {
    return this.#pauses.size > 0;
  }

  get isPowered(): boolean {
    return this.#machine.powered && this.#machine.bootCount === this.#bootCount;
  }

  kill(): void {
    this.#isKilled = true;
  }

  pause(by: 'signal' | 'machine', isPaused: boolean): void {
    if (isPaused) this.#pauses.add(by);
    else this.#pauses.delete(by);
    for (const run of this.#waiting.splice(0)) this.event(run);
  }

  nowMs(): number {
    return this.#machine.localMs();
  }

  later(ms: number, run: () => void): () => void {
    let isCancelled = false;
    const due = (): void => (isCancelled ? undefined : run());
    // A timer keeps its simulated time when the speed of the clock changes. So the speed of a clock
    // that stands still must not count, or the timer would be late by hours once the clock runs.
    const {rate} = this.#machine;
    const waitMs = rate < 0.5 ? ms : ms / rate;
    const cancel = this.#clock.at(this.#clock.nowMs() + waitMs, () => this.event(due));
    return () => {
      isCancelled = true;
      cancel();
    };
  }

  soon(run: () => void): void {
    this.#soon.push(run);
    if (!this.#isWorking) this.event(() => undefined);
  }

  event(run: () => void): void {
    if (!this.isAlive) return;
    if (this.isPaused) this.#waiting.push(run);
    else if (this.#isWorking) run();
    else {
      this.#isWorking = true;
      run();
      while (this.#soon.length > 0 && !this.#isKilled) this.#soon.shift()!();
      this.#isWorking = false;
    }
  }

  outside(ms: number, run: () => void): void {
    this.#clock.at(this.#clock.nowMs() + ms, () => (this.isPowered ? run() : undefined));
  }

  onFault(_place: string, error: unknown): void {
    throw error;
  }
}
