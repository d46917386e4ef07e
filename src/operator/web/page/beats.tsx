/**
 * A bar chart for each link, which shows how promptly heartbeats have arrived in the last minute.
 */

import type {JSX} from 'preact';
import type {Status} from './status.ts';

const keptMax = 24;

export class Beats {
  readonly #ages = new Map<string, readonly (number | null)[]>();
  #at = '';

  /**
   * Takes one sample per link from the status. A sample is the age of the link's last heartbeat.
   * Passing the same status again has no effect.
   */
  take({at, links}: Status): void {
    if (at === this.#at) return;
    this.#at = at;
    for (const {id, peers} of links) {
      for (const {node, ageMs} of peers) {
        this.#ages.set(`${id} ${node}`, [...this.of(id, node), ageMs].slice(-keptMax));
      }
    }
  }

  of(link: string, node: string): readonly (number | null)[] {
    return this.#ages.get(`${link} ${node}`) ?? [];
  }
}

interface BeatStripProps {
  readonly ages: readonly (number | null)[];
  /** A link without a heartbeat for this time is down. */
  readonly deadMs: number;
}

const width = 3;
const height = 14;

/**
 * Draws one bar per sample. The older the last heartbeat was, the taller the bar. Full height means
 * that no heartbeat had arrived within the dead time.
 */
export function BeatStrip({ages, deadMs}: BeatStripProps): JSX.Element {
  return (
    <svg class="strip" viewBox={`0 0 ${keptMax * width} ${height}`} aria-hidden="true">
      {ages.map((ageMs, index) => {
        const part = ageMs === null ? 1 : Math.min(1, ageMs / deadMs);
        const size = Math.max(2, part * height);
        const x = (keptMax - ages.length + index) * width;
        const tone = part >= 1 ? 'bad' : part > 0.6 ? 'warn' : 'good';
        return (
          <rect key={x} class={tone} x={x} y={height - size} width={width - 1} height={size} />
        );
      })}
    </svg>
  );
}
