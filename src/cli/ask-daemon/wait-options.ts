/**
 * Handles `--wait`, `--no-wait` and Ctrl-C, which limit how long `ha` waits for the daemon. If `ha`
 * stops waiting, it exits with code 75, and the daemon continues with the command.
 */

import {parseDuration} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printableLines, clipMiddle} from '../../operator/status/text.ts';
import {ask, explainFailure, type Question} from './ask.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {printJson} from '../terminal/print.ts';
import type {World} from '../terminal/process-context.ts';
import {misuse} from '../command-line/usage.ts';
import {Deadline} from '../../base/os/deadline.ts';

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
  if (!wait) return misuse(world, command, '--wait and --no-wait cannot be combined');
  const waitMs = parseDuration(text);
  // Treat `--wait=0` as `--no-wait`, which still waits until the request has been accepted. A
  // literal timeout of 0 would disconnect at once. If the daemon was still forwarding the request
  // to another node, the disconnect would cancel it.
  if (waitMs === 0) return {wait: false, waitMs: null};
  if (waitMs !== null) return {wait, waitMs};
  return misuse(world, command, `--wait must be a duration such as 30s or 2m, but is "${text}"`);
}

/**
 * Returns a signal that aborts at Ctrl-C or when the time of `--wait` is over. It only ends the
 * wait: the daemon continues with the command.
 */
export function limitOf({waitMs}: Patience, signal: AbortSignal): AbortSignal {
  return waitMs === null ? signal : Deadline.in(waitMs).signal(signal);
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

// Shows the progress of a running command. On a terminal, it redraws one line with a progress bar.
// Other outputs get only the messages, without the bar.

const eraseLine = '\r\u001b[K';
const barWidth = 20;

export class ProgressLine {
  readonly #world: World;
  readonly #isLive: boolean;
  #isDrawn = false;

  constructor(world: World) {
    this.#world = world;
    this.#isLive = world.stderr.isTerminal && world.env['TERM'] !== 'dumb';
  }

  /**
   * Shows a progress update. `share` is the completed fraction, from 0 to 1, or null if it is
   * unknown. If `share` is undefined, `text` is printed as a permanent line.
   */
  take(text: string, share: number | null | undefined): void {
    const {stderr} = this.#world;
    if (share === undefined) {
      this.end();
      stderr.write(`${printableLines(text)}\n`);
    } else if (this.#isLive) {
      const bar = share === null ? '' : `${barOf(share)} `;
      stderr.write(`${eraseLine}${bar}${clipMiddle(text, stderr.columns - 1 - bar.length)}`);
      this.#isDrawn = true;
    }
  }

  end(): void {
    if (this.#isDrawn) this.#world.stderr.write(eraseLine);
    this.#isDrawn = false;
  }
}

/** Returns a bar such as `[#####...............]`. */
function barOf(share: number): string {
  const full = Math.round(barWidth * Math.min(1, Math.max(0, share)));
  return `[${'#'.repeat(full)}${'.'.repeat(barWidth - full)}]`;
}
