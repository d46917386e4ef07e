/**
 * Tracks the tasks and data transfers that run while a service is up. A stop of the service first
 * ends the running task or transfer with all its processes.
 */

import type {DriverContext, StepOutcome} from '../../failover/types.ts';
import type {Deadline} from '../../base/os/deadline.ts';
import {done, refused, unsure, type Untimed} from './outcome.ts';

interface Run {
  readonly controller: AbortController;
  readonly outcome: Promise<StepOutcome>;
}

/**
 * The running tasks or transfers of one driver. In the methods, `key` identifies the resource. Each
 * resource can have only one run at a time.
 */
export class Runs {
  readonly #runs = new Map<string, Run>();

  async run(
    key: string,
    context: DriverContext,
    work: (context: DriverContext) => Promise<StepOutcome>,
  ): Promise<StepOutcome> {
    if (this.#runs.has(key)) {
      return {...refused('the previous run has not finished yet', 'busy'), durationMs: 0};
    }
    const controller = new AbortController();
    const signal = AbortSignal.any([context.signal, controller.signal]);
    const outcome = work({...context, signal});
    this.#runs.set(key, {controller, outcome});
    try {
      return await outcome;
    } finally {
      this.#runs.delete(key);
    }
  }

  /**
   * Kills the running task or transfer. If it can not be killed because it hangs in the kernel, the
   * stop of the service fails.
   */
  async end(key: string, deadline: Deadline): Promise<Untimed> {
    const run = this.#runs.get(key);
    if (run === undefined) return done('nothing to do');
    run.controller.abort();
    const ended = await deadline.race(run.outcome, null);

    if (ended === null || ended.lingering === true) {
      const detail =
        'the running task or transfer cannot be killed: ' +
        (ended?.detail ?? 'it hangs in the kernel');
      return {...unsure(detail), lingering: true};
    }
    return done(`the current run was terminated: ${ended.detail}`, 'cancelled');
  }
}
