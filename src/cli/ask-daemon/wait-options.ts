/**
 * Handles `--wait`, `--no-wait` and Ctrl-C, which limit how long `ha` waits for the daemon. If `ha`
 * stops waiting, it exits with code 75, and the daemon continues with the command.
 */

import {parseDuration} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printableLines} from '../../operator/status/text.ts';
import {ask, explainFailure, type Question} from './ask.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {printJson} from '../terminal/print.ts';
import {ProgressLine} from './progress-line.ts';
import {misuse} from '../command-line/usage.ts';

export interface Patience {
  /** Longest wait in ms, or null for no limit. */
  readonly waitMs: number | null;
  readonly wait: boolean;
}

/** Parses `--wait` and `--no-wait`. Returns an exit code if they are invalid. */
export function patienceOf(invocation: Invocation): Patience | number {
  const {flags, command, world} = invocation;
  const wait = flags['no-wait'] !== true;
  const text = flags['wait'];
  if (typeof text !== 'string' || text === '') return {wait, waitMs: null};
  if (!wait) return misuse(world, command, '--wait and --no-wait can not be combined');
  const waitMs = parseDuration(text);
  // Treat `--wait=0` as `--no-wait`, which still waits until the request has been accepted. A
  // literal timeout of 0 would disconnect at once. If the daemon was still forwarding the request
  // to another node, the disconnect would cancel it.
  if (waitMs === 0) return {wait: false, waitMs: null};
  if (waitMs !== null) return {wait, waitMs};
  return misuse(world, command, `--wait must be a duration such as 30s or 2m, but is "${text}"`);
}

/** The longest time that a timer of Node.js supports: 24 days, in ms. */
const timerMsMax = 2 ** 31 - 1;

/**
 * Returns a signal that aborts at Ctrl-C or when the time of `--wait` is over. It only ends the
 * wait: the daemon continues with the command.
 */
export function limitOf({waitMs}: Patience, signal: AbortSignal): AbortSignal {
  if (waitMs === null) return signal;
  return AbortSignal.any([signal, AbortSignal.timeout(Math.min(waitMs, timerMsMax))]);
}

/**
 * Asks the daemon to run a task, a sync or a disaster recovery test. Shows the progress, and
 * returns the exit code.
 */
export async function carryOut(
  invocation: Invocation,
  title: string,
  questionFor: (patience: Patience) => Question,
): Promise<number> {
  const {world, flags} = invocation;
  const patience = patienceOf(invocation);
  if (typeof patience === 'number') return patience;
  const interrupt = new AbortController();
  const line = new ProgressLine(world);
  const release = world.onInterrupt(() => interrupt.abort());
  const answer = await ask(invocation, questionFor(patience), {
    silenceMs: null,
    onProgress: (text, share) => line.take(text, share),
    signal: limitOf(patience, interrupt.signal),
  });
  release();
  line.end();
  if (!answer.ok && answer.error.code !== 'HA_DETACHED') {
    return explainFailure(invocation, answer.error);
  }
  const left = {exit: exitCodes.running, text: `${title} is still running`};
  const {exit, text} = answer.ok ? answer.value : left;
  if (flags['json'] === true) {
    printJson(world, {exit, text});
    return exit;
  }
  const isWell = exit === exitCodes.done || exit === exitCodes.running;
  const out = isWell ? world.stdout : world.stderr;
  out.write(`${isWell ? '' : 'ha: '}${printableLines(text)}\n`);
  return exit;
}
