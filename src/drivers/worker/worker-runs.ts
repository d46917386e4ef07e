/**
 * Runs transfers and tasks in a worker process, away from the loop that sends the heartbeats. The
 * first run starts the worker. If it is lost, its runs fail, and the daemon ends their programs.
 *
 * Triggers and snapshots stay with the daemon, so that a paused application is resumed even then.
 */

import {killGraceMs} from '../../base/common/ending.ts';
import {refused, timed, unsure, type StepOutcome, type Untimed} from '../kit.ts';
import {keyOf} from '../kit/resource-groups.ts';
import {endRemains, type Remains} from './remains.ts';
import {WorkerRun, type Job} from './run.ts';
import type {Order} from './wire.ts';
import {Worker} from './worker.ts';

interface Side {
  worker: Worker | null;
  /** When the last workers were lost. */
  lostMs: readonly number[];
  /** What could not be ended, with the key of its resource. */
  readonly left: Map<Remains, string>;
}

/** No worker is started while this many were lost within the time. */
const losses = {most: 5, withinMs: 60_000};
const name = 'the process for transfers and tasks';
const sides = new WeakMap<object, Side>();

/** Only a daemon keeps action records. Other programs have no heartbeats, and need no worker. */
function sideOf({host: {actions}}: Job): Side | null {
  if (actions === undefined) return null;
  if (!sides.has(actions)) sides.set(actions, {worker: null, lostMs: [], left: new Map()});
  return sides.get(actions)!;
}

/** Has the worker call `here(job, argument)`, which it knows by the name `work`. */
export function inWorker<Own extends Job, Argument>(
  work: Order['work'],
  here: (job: Own, argument: Argument) => Promise<StepOutcome>,
  job: Own,
  argument: Argument,
): Promise<StepOutcome> {
  const side = sideOf(job);
  if (side === null) return here(job, argument);
  // The start of the worker has its own limit, and takes nothing from the run's time.

  const what = {work, argument, spentMs: job.context.deadline.spentMs};
  return timed(async () => {
    const {signal, deadline} = job.context;
    const earlier = await endLeft(side, job, 0);
    if (earlier !== null) return earlier;
    const fault = signal.aborted ? null : await start(side, signal);
    // A cancelled job starts no program, and says so in its own words.
    if (signal.aborted) return here(job, argument);
    if (fault !== null || side.worker === null) {
      return refused(`${name} cannot be started: ${fault ?? 'it has ended'}`, 'not-run');
    }
    const {end, remains} = await new WorkerRun(side.worker, job).carryOut(what);
    if (remains.marks.length > 0) side.left.set(remains, keyOf(job));
    if (typeof end !== 'string') return end;
    const detail = `${name} has ended during the run: ${end}`;
    const stuck = await endLeft(side, job, killGraceMs(deadline.limitMs));
    job.context.log(detail);
    return stuck ?? unsure(detail, 'signalled');
  });
}

/** A stop that has ended the current run is only done if no earlier run has left a program. */
export async function confirmEnd(job: Job, ended: Untimed): Promise<Untimed> {
  const side = sideOf(job);
  const stuck = side === null || ended.kind !== 'done' ? null : await endLeft(side, job, 0);
  return stuck ?? ended;
}

async function endLeft({left}: Side, job: Job, graceMs: number): Promise<Untimed | null> {
  const own = [...left.keys()].filter((remains) => left.get(remains) === keyOf(job));
  const faults = await Promise.all(own.map((remains) => endRemains(remains, graceMs)));
  for (const [at, remains] of own.entries()) if (faults[at] === null) left.delete(remains);
  const fault = faults.find((one) => one !== null);
  if (fault === undefined) return null;
  const detail = `a run of ${job.resource.rid} may not have ended: ${fault}`;
  return {...unsure(detail), lingering: true};
}

/** Waits until there is a worker, or the run is cancelled. Returns why there is none. */
async function start(side: Side, signal: AbortSignal): Promise<string | null> {
  side.lostMs = side.lostMs.filter((atMs) => performance.now() - atMs < losses.withinMs);
  if (side.lostMs.length >= losses.most) return `it has ended ${losses.most} times in a minute`;
  side.worker ??= new Worker((why) => {
    side.worker = null;
    if (why !== null) side.lostMs = [...side.lostMs, performance.now()];
  });
  const {promise, resolve} = Promise.withResolvers<string | null>();
  const cancel = (): void => resolve(null);
  signal.addEventListener('abort', cancel);
  void side.worker.ready.then(resolve);
  return promise.finally(() => signal.removeEventListener('abort', cancel));
}
