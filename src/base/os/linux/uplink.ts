/**
 * Checks whether an interface is physically connected to the network. For a virtual interface, its
 * own carrier is not enough: a bridge has carrier if any port does, even the port of a virtual
 * machine, and a bond without link monitoring always has carrier. So if the interface is built on
 * physical network cards, at least one of them must have carrier too.
 */

import {access, readdir} from 'node:fs/promises';
import {Carrier, interfacesFolder} from './carrier.ts';

/** How long the list of network cards is valid, ms. It rarely changes. */
const cardsKeptMs = 30_000;
/**
 * How many levels of stacked interfaces are searched for network cards. This is enough for bridge,
 * VLAN, bond and card, with one level to spare.
 */
const depthMax = 5;

export class Uplink {
  readonly #device: string;
  readonly #folder: string;
  readonly #own: Carrier;
  #cards: ReadonlyMap<string, Carrier> = new Map();
  #cardsMs = -Infinity;

  constructor(device: string, folder = interfacesFolder) {
    this.#device = device;
    this.#folder = folder;
    this.#own = new Carrier(folder);
  }

  /** Returns what is wrong with the interface. Null if it works. Undefined if this is unknown. */
  async look(nowMs: number): Promise<string | null | undefined> {
    const own = await this.#own.look(this.#device);
    if (own !== null) return own;
    if (nowMs - this.#cardsMs >= cardsKeptMs) await this.#findCards(nowMs);
    const cards = [...this.#cards];
    const seen = await Promise.all(cards.map(([name, carrier]) => carrier.look(name)));
    const isOut = seen.length > 0 && seen.every((fault) => typeof fault === 'string');
    return isOut ? `${seen.join(', ')} (used by ${this.#device})` : null;
  }

  close(): void {
    this.#own.close();
    for (const carrier of this.#cards.values()) carrier.close();
  }

  async #findCards(nowMs: number): Promise<void> {
    const names = await this.#cardsBelow(this.#device, depthMax);
    for (const [name, carrier] of this.#cards) if (!names.includes(name)) carrier.close();
    const known = this.#cards;
    this.#cards = new Map(
      names.map((name) => [name, known.get(name) ?? new Carrier(this.#folder)]),
    );
    this.#cardsMs = nowMs;
  }

  /**
   * Returns the physical network cards on which a virtual interface is built, such as the members
   * of a bond. `device` itself is never in the list, because the caller has already checked its
   * carrier.
   */
  async #cardsBelow(device: string, depth: number): Promise<readonly string[]> {
    if (depth === 0) return [];
    const entries = await readdir(`${this.#folder}/${device}`).catch(() => []);
    const lower = entries.flatMap((entry) => /^lower_(.+)$/.exec(entry)?.[1] ?? []);
    const below = await Promise.all(
      lower.map(async (name) => {
        const isCard = await access(`${this.#folder}/${name}/device`).then(
          () => true,
          () => false,
        );
        return isCard ? [name] : this.#cardsBelow(name, depth - 1);
      }),
    );
    return [...new Set(below.flat())];
  }
}
