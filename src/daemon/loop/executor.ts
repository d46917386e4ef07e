/** The executor (engine/executor.ts) as the daemon uses it: with the real clock and disk. */

import {apart, settled} from '../../base/host/faults.ts';
import {hostRuntime} from '../../base/host/runtime.ts';
import {WriteAheadExecutor} from '../../engine/executor.ts';
import type {ExecutorLimits, ExecutorPorts} from '../../engine/executor.ts';
import type {Effect} from '../../state/effects.ts';
import type {HaError} from '../../base/common/result.ts';
import type {Timers} from '../../base/common/work.ts';
import {inCore} from '../process/core-fault.ts';
import type {Storage} from '../saved-state/storage.ts';

export type {OutwardEffect} from '../../engine/executor.ts';

/** An error in the executor ends the daemon, like one in the engine. */
const timers: Timers = {
  nowMs: () => hostRuntime.nowMs(),
  later: (ms, run) => hostRuntime.later(ms, () => inCore(run)),
  soon: (run) => hostRuntime.soon(() => inCore(run)),
};

/** How often the state directory is tested, ms. */
const testEveryMs = 5_000;

export class Executor extends WriteAheadExecutor {
  #testTimer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(
    ports: Omit<ExecutorPorts, 'timers' | 'storage'> & {readonly storage: Storage},
    limits: Partial<ExecutorLimits> = {},
  ) {
    super({...ports, timers, storage: withCallbacks(ports.storage)}, limits);
  }

  /** Tests the state directory regularly. `test` never rejects, and only one runs at a time. */
  watch(test: () => Promise<HaError | null>): void {
    const run = async (): Promise<void> => {
      const error = await test();
      if (this.#isClosed) return;
      if (error !== null) inCore(() => this.noteUnwritable(error));
      this.watch(test);
    };
    this.#testTimer = setTimeout(() => void run(), testEveryMs).unref();
  }

  override close(): void {
    this.#isClosed = true;
    clearTimeout(this.#testTimer);
    super.close();
  }

  override submit(effects: readonly Effect[], done?: () => void): void {
    super.submit(effects, done && (() => apart('reporting that an input was processed', done)));
  }
}

function withCallbacks(storage: Storage): ExecutorPorts['storage'] {
  return {
    commit: (effects, done) =>
      write(
        () => storage.commit(effects),
        (error) => ({record: error, persist: error}),
        done,
      ),
    remember: (effect) => storage.remember(effect),
    recover: (lostCount, done) =>
      write(
        () => storage.recover(lostCount),
        (error) => error,
        done,
      ),
  };
}

/** Runs a write. If it throws an error, nothing of it counts as written. */
function write<Outcome>(
  work: () => Promise<Outcome>,
  failed: (error: HaError) => Outcome,
  done: (outcome: Outcome) => void,
): void {
  const otherwise = (message: string): Outcome => failed({code: 'HA_STORAGE_IO', message});
  void settled('a write to the state directory', work, otherwise).then((outcome) =>
    inCore(() => done(outcome)),
  );
}
