/** Runs several requests to a store at the same time. */

import {Task, wait, type Timers, type Work} from '../../base/common/work.ts';

type Values<Works> = {-readonly [At in keyof Works]: Works[At] extends Work<infer V> ? V : never};

/**
 * Returns the results in order, or throws the first error. Unlike `all`, it waits for every request
 * even after an error, so that no request overlaps the next round.
 */
export function* together<const Works extends readonly Work<unknown>[]>(
  timers: Timers,
  works: Works,
): Work<Values<Works>> {
  const tasks = works.map((work) => new Task(timers, work));
  for (const task of tasks)
    if (!task.hasEnded) yield* wait<void>((resume) => task.onEnd(() => resume()));
  const values: unknown[] = [];
  for (const task of tasks) values.push(yield* task.result());
  return values as Values<Works>;
}
