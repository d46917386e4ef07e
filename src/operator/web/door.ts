/** Limits the connections and invalid tokens on the HTTP port, per client address and overall. */

import {limits} from '../../base/common/limit-table.ts';
import {RateLimit} from '../../base/common/rate-limit.ts';

const connectionsMax = limits.running.webConnections.most;
/**
 * Maximum number of connections from one address. It keeps one client from taking all connections,
 * but leaves room for load balancers and proxies, which open several at once.
 */
const perAddressMax = connectionsMax / 4;
/**
 * Maximum number of wrong tokens per minute from one address. If an address sends more, all its
 * tokens are refused for the rest of the minute, even valid ones.
 */
const wrongTokensMax = 10;

export type Verdict = ReturnType<RateLimit['admit']>;

export class Door {
  readonly #connections = new Map<string, number>();
  readonly #requests = new RateLimit(() => limits.running.webRequests.most);
  readonly #checks = new RateLimit(() => limits.running.webChecks.most);
  readonly #wrongTokens = new RateLimit(() => wrongTokensMax);
  readonly #refusals = new RateLimit(() => 0);
  #count = 0;

  /** Counts a new connection. If the connection is accepted, call `leave` once it closes. */
  enter(address: string, nowMs: number): Verdict {
    const own = this.#connections.get(address) ?? 0;
    if (this.#count >= connectionsMax || own >= perAddressMax) {
      return this.#refusals.admit(address, nowMs);
    }
    this.#count += 1;
    this.#connections.set(address, own + 1);
    return 'welcome';
  }

  leave(address: string): void {
    const own = this.#connections.get(address) ?? 0;
    this.#count -= 1;
    if (own > 1) this.#connections.set(address, own - 1);
    else this.#connections.delete(address);
  }

  request(address: string, nowMs: number): Verdict {
    return this.#requests.admit(address, nowMs);
  }

  /**
   * Counts a client's request for the health of a service or node. These requests have their own
   * rate limit.
   */
  check(address: string, nowMs: number): Verdict {
    return this.#checks.admit(address, nowMs);
  }

  /**
   * Counts a request with a wrong token. The verdict is `first` for the request that takes the
   * address over its limit. This lets the caller log that one request, and not all that follow.
   */
  wrongToken(address: string, nowMs: number): Verdict {
    return this.#wrongTokens.admit(address, nowMs);
  }

  /** True if this address has sent too many wrong tokens in this minute. */
  isBarred(address: string, nowMs: number): boolean {
    return this.#wrongTokens.count(address, nowMs) > wrongTokensMax;
  }
}
