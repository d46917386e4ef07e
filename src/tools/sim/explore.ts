/** Runs simulations, and shrinks a failed one to the actions that cause the failure. */

import type {StepFunction} from './daemon-ports.ts';
import {createChecks, isSameDefect, type Checks, type Violation} from './checks/index.ts';
import {Settled} from './checks/settled.ts';
import {Runaway, type PaceLimits} from './pace.ts';
import type {Schedule, TimedAction} from './schedule.ts';
import {World} from './world.ts';

export interface RunOptions {
  /** Replaces the engine's function `step`, so that tests can add a defect. */
  readonly step?: StepFunction;
  readonly limits?: PaceLimits;
  /** True to let the nodes send alerts, and to check them. */
  readonly hasAlerts?: boolean;
  /** Checks rule X3 after one in this many steps. Without it, the rule is not checked. */
  readonly settledStride?: number;
}

/**
 * Alerts make a run slower by a seventh, so only every tenth seed has them. Rule X3 copies the
 * engine, so only every fifth seed checks it, and only after some of its steps.
 */
export const optionsOf = ({seed}: Schedule): RunOptions => ({
  hasAlerts: seed % 10 === 0,
  ...(seed % 5 === 1 && {settledStride: 199}),
});

/** Runs a simulation until a rule is violated. Returns the violation, or null if there was none. */
export function runSchedule(schedule: Schedule, options: RunOptions = {}): Violation | null {
  let checks: Checks | null = null;
  const world: World = new World({
    shape: schedule.shape,
    seed: schedule.seed,
    noise: true,
    observers: (self) => {
      checks = createChecks(self, options);
      const {settledStride: stride} = options;
      if (stride === undefined) return checks.observers;
      return [...checks.observers, new Settled(checks.report, stride)];
    },
    ...options,
  });
  const {violations} = checks!;
  const broken = (): boolean => violations.length > 0;
  const thrown = guarded(world, () => {
    for (const {atMs, action} of schedule.actions) {
      runTo(world, atMs, broken);
      if (broken()) return;
      world.apply(action);
    }
    runTo(world, schedule.endMs, broken);
    if (!broken()) checks!.checkEnd(schedule.endMs - schedule.quietFromMs);
  });
  return violations[0] ?? thrown;
}

/**
 * Runs `work`, and reports an exception as a rule violation: X1 for an endless loop, X2 for a
 * failed assertion. The simulation can not continue after an exception.
 */
export function guarded(world: World, work: () => void): Violation | null {
  try {
    work();
    return null;
  } catch (error) {
    const common = {atMs: world.clock.nowMs(), service: null};
    if (error instanceof Runaway) {
      const {atMs, message: text} = error;
      return {...common, rule: 'X1', atMs, node: null, text, kind: error.kind};
    }
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    return {...common, rule: 'X2', node: null, text: text.split('\n').slice(0, 4).join(' ')};
  }
}

/** The interval at which a run checks whether a rule was broken, in ms of simulated time. */
const strideMs = 1_000;

function runTo(world: World, atMs: number, broken: () => boolean): void {
  while (world.clock.nowMs() < atMs && !broken()) {
    world.runUntil(Math.min(atMs, world.clock.nowMs() + strideMs));
  }
}

/** Maximum number of runs that `shrink` uses to find a shorter list of actions. */
const shrinkRunsMax = 400;

/**
 * Minimises a failed run: removes actions, first in large chunks and then one by one, as long as
 * the same defect still appears. The final repair action is always kept. Without it, the run would
 * fail merely because the cluster is still broken.
 */
export function shrink(
  schedule: Schedule,
  violation: Violation,
  options: RunOptions = {},
): Schedule {
  let best = schedule;
  const budget = {runs: shrinkRunsMax};
  const stillFails = (actions: readonly TimedAction[]): boolean => {
    budget.runs -= 1;
    const found = runSchedule({...best, actions}, options);
    return found !== null && isSameDefect(found, violation);
  };
  for (let size = Math.ceil(best.actions.length / 2); size >= 1; size = nextSize(size)) {
    for (let from = 0; from < best.actions.length && budget.runs > 0;) {
      const gone = best.actions.slice(from, from + size);
      const kept = gone.filter(({action}) => action.verb === 'repair-all');
      const rest = best.actions.toSpliced(from, size, ...kept);
      if (kept.length < gone.length && stillFails(rest)) best = {...best, actions: rest};
      else from += size;
    }
  }
  return best;
}

function nextSize(size: number): number {
  return size === 1 ? 0 : Math.ceil(size / 2);
}
