/**
 * Shows a command's progress while `ha` waits. It goes to stderr, so that stdout has only results.
 * - On a terminal: the action's log, followed by a status line with the current step and the
 *   elapsed time.
 * - Without a terminal: one line per step.
 * - Without a terminal, if called by an OpenSVC name such as `svcmgr`: the action's log.
 */

import {formatAge} from '../../base/common/duration.ts';
import {toText} from '../../operator/status/lines.ts';
import {isLogRecord, logLine} from '../../operator/status/log-line.ts';
import {clipMiddle, printable} from '../../operator/status/text.ts';
import {ownNames} from '../terminal/own-names.ts';
import {colourOf} from '../terminal/print.ts';
import type {World} from '../terminal/process-context.ts';

/**
 * The interval between redraws, in ms. It is short enough to look live, and long enough to avoid
 * flicker over a slow connection.
 */
const redrawMs = 250;
/** How often the daemon is polled for the progress, ms. */
const lookMs = 500;

const eraseLine = '\r\u001b[K';

export class WaitLine {
  readonly #world: World;
  readonly #quiet: boolean;
  readonly #live: boolean;
  readonly #showsLog: boolean;
  #title = '';
  #step = '';
  #startedMs = 0;
  /** The node whose log was printed last. */
  #node = '';
  #timer: NodeJS.Timeout | null = null;
  #lookTimer: NodeJS.Timeout | null = null;

  constructor(world: World, options: {readonly quiet: boolean}) {
    this.#world = world;
    this.#quiet = options.quiet;
    this.#live = world.stderr.isTerminal && world.env['TERM'] !== 'dumb' && !options.quiet;
    const isOldName = !ownNames.has(world.programName);
    this.#showsLog = (world.stderr.isTerminal || isOldName) && !options.quiet;
  }

  /**
   * Starts showing the progress of a command. `look` returns its current step and timeout, or null
   * if they are unknown.
   */
  begin(title: string, look: () => Promise<string | null>): void {
    this.#title = title;
    this.#step = '';
    this.#startedMs = this.#world.wallMs();
    if (!this.#live) return;
    this.#timer = setInterval(() => this.#draw(), redrawMs);
    this.#lookTimer = setInterval(() => void this.#look(look), lookMs);
  }

  async #look(look: () => Promise<string | null>): Promise<void> {
    const title = this.#title;
    const text = await look();
    if (text !== null && this.#timer !== null && title === this.#title) this.#step = text;
  }

  progress(text: string): void {
    this.#step = text;
    if (this.#live) this.#draw();
    else if (!this.#quiet && !this.#showsLog)
      this.#world.stderr.write(`${this.#title}: ${printable(text)}\n`);
  }

  /** Prints a line of the service's log above the progress line. */
  log(record: unknown): void {
    if (!this.#showsLog || !isLogRecord(record)) return;
    const colour = colourOf(this.#world, this.#world.stderr);
    const isOther = this.#node !== '' && record.node !== this.#node;
    const head = isOther ? [[{text: `logs from ${record.node}:`, tone: 'strong'} as const]] : [];
    this.#node = record.node;
    const text = toText([...head, logLine(record)], {colour});
    this.#world.stderr.write(this.#timer === null ? text : `${eraseLine}${text}`);
    if (this.#timer !== null) this.#draw();
  }

  end(): void {
    if (this.#timer === null || this.#lookTimer === null) return;
    clearInterval(this.#timer);
    clearInterval(this.#lookTimer);
    this.#timer = null;
    this.#lookTimer = null;
    this.#world.stderr.write(eraseLine);
  }

  close(): void {
    this.end();
  }

  #draw(): void {
    const elapsed = formatAge(this.#world.wallMs() - this.#startedMs);
    const step = this.#step === '' ? '' : `: ${this.#step}`;
    const columns = this.#world.stderr.columns - 1;
    const text = clipMiddle(
      `${this.#title}${step}, ${elapsed} (Ctrl-C only stops waiting)`,
      columns,
    );
    this.#world.stderr.write(`${eraseLine}${text}`);
  }
}
