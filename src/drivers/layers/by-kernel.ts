/**
 * Where a program or its manager does not answer, the kernel does. It says whether the program has
 * died or was stopped by a signal, and it ends one that hangs.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {leftoverGraceMs} from '../../base/common/ending.ts';
import {kill} from '../../base/host/kill.ts';
import {Deadline} from '../../base/os/deadline.ts';
import type {ResourceConfig} from '../../config/types.ts';
import {mayLiveUnseen} from '../../failover/plan.ts';
import type {Driver, DriverContext, StepOutcome} from '../../failover/types.ts';
import type {HeldProcesses} from '../kit/held-processes.ts';
import {answer} from '../kit.ts';
import {traitsOf} from '../traits.ts';

const pollMs = 10;

export function byKernel(driver: Driver, config: ResourceConfig, held: HeldProcesses): Driver {
  if (!mayLiveUnseen(config) || config.tags.includes('noaction')) return driver;
  return {
    ...driver,
    async probe(resource, context) {
      const seen = await driver.probe(resource, context);
      if (seen.state === 'down') held.note({resource, context}, []);
      const mayBeStopped = seen.state === 'up' && traitsOf(resource).asksServer !== true;
      const stopped = mayBeStopped ? await held.stoppedOf({resource, context}) : null;
      if (stopped !== null) {
        const why = `a signal has stopped its process ${stopped.join(', ')}`;
        return {...answer('unknown', why, 'degraded'), broken: true, late: true};
      }
      const isUnclear = seen.state === 'unknown' && seen.verifiable && !seen.broken;
      const pids = isUnclear ? await held.endedOf({resource, context}) : null;
      if (pids === null) return seen;
      const detail = `${seen.detail}; its process ${pids.join(', ')} has ended`;
      return {...seen, detail, broken: true};
    },
    start(resource, context) {
      held.note({resource, context}, []);
      return driver.start(resource, context);
    },
    async stop(resource, context) {
      held.note({resource, context}, []);
      if (context.hangs !== true) return driver.stop(resource, context);
      const deadline = Deadline.in(context.deadlineMs);
      const fault = await killAll(driver, resource, context);
      return fault ?? driver.stop(resource, {...context, deadlineMs: Math.max(1, deadline.leftMs)});
    },
  };
}

/**
 * Kills the program, if that ends all of its work. That proves nothing: the stop follows, cleans
 * up, and is confirmed as any other. Returns the failure if a process survives.
 */
async function killAll(
  driver: Driver,
  resource: ResourceConfig,
  context: DriverContext,
): Promise<StepOutcome | null> {
  const deadline = Deadline.in(Math.min(leftoverGraceMs, context.deadlineMs / 2));
  const within = (): DriverContext => ({...context, deadlineMs: Math.max(1, deadline.leftMs)});
  const target = await driver.killTarget?.(resource, within());
  const isNamed = traitsOf(resource).namesProcesses === true && driver.clear !== undefined;
  if (resource.leftovers === 'keep' || (target?.isWhole !== true && !isNamed)) return null;
  context.log('it hangs, so its processes are killed');
  const cleared = await driver.clear?.(resource, within(), 0);
  if (cleared !== undefined && cleared.kind !== 'done') return cleared;
  if (target?.isWhole !== true) return null;
  const left = kill(target);
  while (left() !== null && !deadline.isOver && !context.signal.aborted) await sleep(pollMs);
  return null;
}
