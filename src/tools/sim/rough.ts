/**
 * Provokes events in a simulated daemon that would otherwise be rare: late and reordered results,
 * refused starts, failing triggers, and lost packets.
 */

import type {Input} from '../../state/inputs.ts';
import type {Chance} from '../../base/common/chance.ts';

/**
 * The types of engine input that the simulator delays at random, which changes their order. They
 * come from independent sources, so they can reach a real daemon in any order too.
 */
const unordered: ReadonlySet<Input['type']> = new Set<Input['type']>([
  'plan-result',
  'probe-result',
  'fence-ready',
  'fence-result',
  'power',
  'pinged',
  'load',
]);
const latePercent = 10;
const lateMsMax = 1_500;
const refusedPercent = 3;
const triggerPercent = 20;
const lostPercent = 3;
/**
 * Maximum number of packets that are queued while the daemon is paused. The rest are dropped. The
 * limit `rough` applies while rare events are provoked, and `smooth` at other times.
 */
const packetsMax = {smooth: 200, rough: 3};

export class Roughness {
  /** The random generator for provoking rare events. Null if none are provoked. */
  #chance: Chance | null;

  constructor(chance: Chance | null) {
    this.#chance = chance;
  }

  /** Stops provoking rare events. Called when all faults are repaired. */
  end(): void {
    this.#chance = null;
  }

  get isActive(): boolean {
    return this.#chance !== null;
  }

  get packetsMax(): number {
    return this.#chance === null ? packetsMax.smooth : packetsMax.rough;
  }

  /** The additional delay of an input, ms. */
  lateMs({type}: Input): number {
    if (this.#chance === null || !unordered.has(type)) return 0;
    return this.#chance.percent(latePercent) ? this.#chance.between(1, lateMsMax) : 0;
  }

  refusesStart(): boolean {
    return this.#chance?.percent(refusedPercent) === true;
  }

  failsTrigger(): boolean {
    return this.#chance?.percent(triggerPercent) === true;
  }

  losesFrame(): boolean {
    return this.#chance?.percent(lostPercent) === true;
  }
}
