/**
 * Adds the last output of a program to its failure, where no command of ours has read that output:
 * it is in a file, in the journal of systemd, or in the log of a container.
 */

import {failureQuote} from '../../base/host/output.ts';
import type {ProbeOutcome} from '../../failover/types.ts';
import {stepOf, type ActContext} from './context.ts';
import type {Untimed} from './outcome.ts';
import {keyOf, type Subject} from './resource-groups.ts';

/** The report of a failure waits no longer for the output, ms. */
const readMsMax = 1_000;

interface Run {
  /** When we have started it, or first found it up, by the wall clock. */
  readonly sinceMs: number;
  /** Read once for each failure. */
  quote?: Promise<string> | undefined;
}

export class LastOutput<Act extends Subject & {readonly context: ActContext}> {
  readonly #read: (act: Act, sinceMs: number) => Promise<string>;
  /** Null after a stop: the end that follows is no failure. */
  readonly #runs = new Map<string, Run | null>();

  constructor(read: (act: Act, sinceMs: number) => Promise<string>) {
    this.#read = read;
  }

  async start(act: Act, work: (act: Act) => Promise<Untimed>): Promise<Untimed> {
    const run = {sinceMs: Date.now()};
    this.#runs.set(keyOf(act), null);
    const outcome = await work(act);
    if (outcome.kind === 'done') this.#runs.set(keyOf(act), run);
    if (outcome.kind === 'done' || outcome.untouched === true) return outcome;
    return {...outcome, detail: outcome.detail + (await this.#quote(act, run))};
  }

  stop(act: Act, work: (act: Act) => Promise<Untimed>): Promise<Untimed> {
    this.#runs.set(keyOf(act), null);
    return work(act);
  }

  async probe(act: Act, work: (act: Act) => Promise<ProbeOutcome>): Promise<ProbeOutcome> {
    const seen = await work(act);
    const run = this.#runs.get(keyOf(act));
    if (seen.state === 'up') {
      if (run === undefined) this.#runs.set(keyOf(act), {sinceMs: Date.now()});
      else if (run !== null) run.quote = undefined;
    }
    if (!run || (seen.state !== 'down' && seen.broken !== true)) return seen;
    return {...seen, detail: seen.detail + (await (run.quote ??= this.#quote(act, run)))};
  }

  async #quote(act: Act, {sinceMs}: Run): Promise<string> {
    const step = stepOf(act, Math.min(readMsMax, act.context.deadline.leftMs / 2));
    const text = this.#read(step, sinceMs).catch(() => '');
    return failureQuote(await step.context.deadline.race(text, ''));
  }
}
