/**
 * Limits the connections to the HTTP port. A new connection is never refused, because it may be a
 * load balancer's health check. At the limit, an old connection is closed instead, so clients gain
 * nothing by holding connections open.
 */

import {limits} from '../../base/common/limit-table.ts';

const connectionsMax = limits.running.webConnections.most;
/** Leaves room for load balancers and proxies, which open several connections at once. */
const perAddressMax = connectionsMax / 4;
/** For this many ms after it was opened or used, a connection is expected to send a request. */
const expectedMs = 1_000;

export interface Connection {
  readonly address: string;
  readonly close: () => void;
}

export class Connections {
  /** The least recently used connection comes first. `requests` counts those in progress. */
  readonly #open = new Map<Connection, {readonly usedMs: number; readonly requests: number}>();
  readonly #counts = new Map<string, number>();

  /** Adds a connection. Returns the one that was closed to make room for it, if any. */
  enter(connection: Connection, nowMs: number): Connection | null {
    const {address} = connection;
    const displaced = this.#toDisplace(address, nowMs);
    if (displaced !== null) this.leave(displaced);
    displaced?.close();
    this.#open.set(connection, {usedMs: nowMs, requests: 0});
    this.#counts.set(address, (this.#counts.get(address) ?? 0) + 1);
    return displaced;
  }

  /** Notes that a request has begun (1) or ended (-1). */
  use(connection: Connection, change: 1 | -1, nowMs: number): void {
    const before = this.#open.get(connection);
    if (before === undefined) return;
    this.#open.delete(connection);
    this.#open.set(connection, {usedMs: nowMs, requests: before.requests + change});
  }

  leave(connection: Connection): void {
    if (!this.#open.delete(connection)) return;
    const own = this.#counts.get(connection.address)!;
    if (own > 1) this.#counts.set(connection.address, own - 1);
    else this.#counts.delete(connection.address);
  }

  /**
   * Only an address with at least the average number of connections loses one, an idle one first.
   */
  #toDisplace(from: string, nowMs: number): Connection | null {
    const isAtOwnLimit = (this.#counts.get(from) ?? 0) >= perAddressMax;
    if (!isAtOwnLimit && this.#open.size < connectionsMax) return null;
    const average = this.#open.size / this.#counts.size;
    let oldest: Connection | null = null;
    for (const [one, {usedMs, requests}] of this.#open) {
      if (isAtOwnLimit ? one.address !== from : this.#counts.get(one.address)! < average) continue;
      if (requests === 0 && nowMs - usedMs >= expectedMs) return one;
      oldest ??= one;
    }
    return oldest;
  }
}
