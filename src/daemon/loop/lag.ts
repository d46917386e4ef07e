/**
 * Measures the lag of the event loop by recording how late the daemon's existing timers fire.
 * Node's own monitorEventLoopDelay is not used: it wakes the process a hundred times a second,
 * which costs more CPU time than everything else in an idle daemon.
 */

const samplesMax = 512;

export interface LoopLag {
  readonly p99Ms: number;
  readonly maxMs: number;
}

/**
 * Stores the last 512 delays, from which `p99Ms` is computed. `maxMs` is the longest delay since
 * the start of the daemon.
 */
export class LagMeter {
  readonly #samplesMs = new Float64Array(samplesMax);
  #count = 0;
  #maxMs = 0;

  add(lateMs: number): void {
    const sampleMs = Math.max(0, lateMs);
    this.#samplesMs[this.#count % samplesMax] = sampleMs;
    this.#count += 1;
    this.#maxMs = Math.max(this.#maxMs, sampleMs);
  }

  /** Returns the delays in milliseconds, rounded to one decimal place. */
  read(): LoopLag {
    const sorted = this.#samplesMs.slice(0, Math.min(this.#count, samplesMax)).sort();
    const p99Ms = sorted[Math.floor(sorted.length * 0.99)] ?? 0;
    return {p99Ms: round(p99Ms), maxMs: round(this.#maxMs)};
  }
}

function round(valueMs: number): number {
  return Math.round(valueMs * 10) / 10;
}
