/**
 * Runs the steps of the demo. Most steps begin with an action. Then the demo is observed until all
 * expectations of the step are met. If this takes too long, the step has failed.
 */

import {formatDuration} from '../../base/common/duration.ts';
import {messageOf} from '../../base/common/result.ts';
import type {Expectation} from './expect.ts';
import {demoNodes} from './layout.ts';
import {instanceOf, type NodeSight, type Sight} from './sight.ts';
import {hangMs} from './patience.ts';
import type {Step} from './steps.ts';
import type {World} from './world.ts';

/** The result of a completed step. */
export interface Proof {
  readonly durationMs: number;
  /** What was observed: one sentence for each expectation. */
  readonly seen: readonly string[];
}

/** Why a step failed: what was expected, and what was observed. */
export interface Failure {
  readonly missing: readonly string[];
}

export interface PlayOptions {
  readonly world: World;
  readonly steps: readonly Step[];
  readonly nextSight: () => Promise<Sight>;
  readonly onBegin: (step: Step, number: number) => void;
  readonly onProof: (proof: Proof) => void;
  /** Aborts the demo. `play` then returns soon, and its result must be ignored. */
  readonly signal: AbortSignal;
}

/** Plays all steps in order. Returns null if every step succeeded. */
export async function play(options: PlayOptions): Promise<Failure | null> {
  for (const [index, step] of options.steps.entries()) {
    options.onBegin(step, index + 1);
    const startMs = performance.now();
    const end = await playStep(options, step);
    if ('missing' in end) return end;
    options.onProof({durationMs: performance.now() - startMs, seen: end.seen});
  }
  return null;
}

async function playStep(
  options: PlayOptions,
  step: Step,
): Promise<Failure | {readonly seen: readonly string[]}> {
  const fault = await act(options.world, step);
  if (fault !== null) return {missing: [fault]};
  const deadlineMs = performance.now() + hangMs;
  for (;;) {
    // Only an observation that begins after the deadline can fail the step. An earlier one may be
    // out of date, because this process can be delayed while it observes.
    const isLast = performance.now() > deadlineMs;
    const sight = await options.nextSight();
    const failed = step.expected.filter(({holds}) => !holds(sight));
    if (failed.length === 0) return {seen: step.expected.map((one) => proven(one, sight))};
    const over = isLast || options.signal.aborted || failed.some((one) => one.isRefuted?.(sight));
    if (over || demoNodes.some((name) => isStuck(sight.nodes[name]))) {
      return {missing: failed.map((one) => missing(one, sight))};
    }
  }
}

/**
 * True if the node has failed to start or stop the service. The demo then fails the step at once,
 * instead of waiting for the daemon to retry.
 */
function isStuck(node: NodeSight): boolean {
  const state = instanceOf(node)?.state;
  return state === 'START_FAILED' || state === 'STOP_FAILED';
}

/** Runs the action of the step. Returns why it failed, or null if it succeeded. */
async function act(world: World, step: Step): Promise<string | null> {
  if (step.act === null) return null;
  await world.mark();
  try {
    await step.act(world);
    return null;
  } catch (error) {
    return messageOf(error);
  }
}

/** Returns what was observed, such as `the daemon of node1 runs (pid 4711)`. */
function proven(one: Expectation, sight: Sight): string {
  return one.shown === undefined ? one.what : `${one.what} (${one.shown(sight)})`;
}

function missing(one: Expectation, sight: Sight): string {
  return `expected within ${formatDuration(hangMs)}: ${one.what}; seen: ${one.seen(sight)}`;
}
