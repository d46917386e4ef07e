/** Limits the requests and invalid tokens on the HTTP port for each client address. */

import {limits} from '../../base/common/limit-table.ts';
import {RateLimit} from '../../base/common/rate-limit.ts';

/**
 * Maximum number of wrong tokens per minute from one address. If an address sends more, all its
 * tokens are refused for the rest of the minute, even valid ones.
 */
const wrongTokensMax = 10;

export type Verdict = ReturnType<RateLimit['admit']>;

export class Door {
  readonly #requests = new RateLimit(() => limits.running.webRequests.most);
  readonly #checks = new RateLimit(() => limits.running.webChecks.most);
  readonly #wrongTokens = new RateLimit(() => wrongTokensMax);
  readonly #displaced = new RateLimit(() => 0);

  /** Counts a connection that was closed to make room, so that only the first one is logged. */
  displaced(address: string, nowMs: number): Verdict {
    return this.#displaced.admit(address, nowMs);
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
