/**
 * Shows the progress of a running command. On a terminal, it redraws one line with a progress bar.
 * Other outputs get only the messages, without the bar.
 */

import {clipMiddle, printableLines} from '../../operator/status/text.ts';
import type {World} from '../terminal/process-context.ts';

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
