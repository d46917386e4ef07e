/** When each address is announced next. The caller has the clock. */

/**
 * The pauses of a series, ms. It lasts 65 s, because spanning tree may block a port for 50 s.
 */
const pausesMs = [
  100, 400, 1_500, 3_000, 5_000, 5_000, 6_000, 6_000, 6_000, 9_000, 11_000, 12_000,
] as const;
/** After a long pause, addresses are due at whole multiples of this, so that they share a round. */
const gridMs = 1_000;
/** However often a series begins anew, its first announcement waits this long after the last. */
const againMs = 200;
/** How soon an address that could not be announced is considered again, ms. */
const retryMs = 500;
/** How soon a link that is down is looked at again, in case its event is missed, ms. */
const skipMs = 5_000;
/** A round has at most this many addresses. Switches drop ARP packets that come in floods. */
const roundMax = 50;
/** The shortest time between two rounds, ms. */
const roundMs = 100;

interface Slot<Item> {
  item: Item;
  /** How many announcements of the present series were sent. */
  count: number;
  sentMs: number;
  dueMs: number;
}

export class Schedule<Item> {
  readonly #slots = new Map<string, Slot<Item>>();
  #intervalMs = 0;
  #roundAtMs = -Infinity;

  /** Sets the time between two announcements after a series. 0: there are none. At least 1 s. */
  setInterval(intervalMs: number): void {
    if (intervalMs === this.#intervalMs) return;
    this.#intervalMs = intervalMs && Math.max(intervalMs, gridMs);
    for (const slot of this.#slots.values()) {
      if (slot.count > 0) slot.dueMs = this.#dueAfter(slot);
    }
  }

  get(key: string): Item | undefined {
    return this.#slots.get(key)?.item;
  }

  /** A new address begins with a series. A known one keeps its turn. */
  keep(key: string, item: Item, nowMs: number): void {
    const known = this.#slots.get(key);
    if (known !== undefined) known.item = item;
    else this.#slots.set(key, {item, count: 0, sentMs: -Infinity, dueMs: nowMs});
  }

  forget(key: string): void {
    this.#slots.delete(key);
  }

  restart(concerns: (item: Item) => boolean, nowMs: number): void {
    for (const slot of this.#slots.values()) {
      if (!concerns(slot.item)) continue;
      slot.count = 0;
      slot.dueMs = Math.max(Math.min(slot.dueMs, nowMs), slot.sentMs + againMs);
    }
  }

  sent(key: string, nowMs: number): void {
    const slot = this.#slots.get(key);
    if (slot === undefined) return;
    slot.count += 1;
    slot.sentMs = nowMs;
    slot.dueMs = this.#dueAfter(slot);
  }

  /** The address may not be announced now. When it may, the neighbours need a whole series. */
  postpone(key: string, nowMs: number): void {
    const slot = this.#slots.get(key);
    if (slot === undefined) return;
    slot.count = 0;
    slot.dueMs = (Math.floor(nowMs / retryMs) + 1) * retryMs;
  }

  /** The address is not on a working link. It waits for an event, or for a later look. */
  skip(key: string, nowMs: number): void {
    const slot = this.#slots.get(key);
    if (slot === undefined) return;
    slot.count = 0;
    slot.dueMs = onGrid(nowMs + skipMs);
  }

  /** Begins a round. Returns the permitted addresses that have waited longest. */
  take(nowMs: number, isPermitted: (item: Item) => boolean): readonly Item[] {
    this.#roundAtMs = nowMs;
    const due = [...this.#slots].filter(([key, {dueMs, item}]) => {
      if (dueMs > nowMs) return false;
      if (isPermitted(item)) return true;
      this.postpone(key, nowMs);
      return false;
    });
    const longest = due.toSorted(([, one], [, other]) => one.dueMs - other.dueMs);
    return longest.slice(0, roundMax).map(([, {item}]) => item);
  }

  /** When the next round is due, of all addresses or for one. Infinity if none is. */
  nextMs(key?: string): number {
    let firstMs = Infinity;
    const slots = key === undefined ? this.#slots.values() : [this.#slots.get(key)!];
    for (const {dueMs} of slots) firstMs = Math.min(firstMs, dueMs);
    return Math.max(firstMs, this.#roundAtMs + roundMs);
  }

  #dueAfter({count, sentMs}: Slot<Item>): number {
    const pauseMs = Math.min(pausesMs[count - 1] ?? Infinity, this.#intervalMs || Infinity);
    return pauseMs < gridMs ? sentMs + pauseMs : onGrid(sentMs + pauseMs);
  }
}

const onGrid = (ms: number): number => Math.round(ms / gridMs) * gridMs;
