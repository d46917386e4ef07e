/**
 * Keeps the one table on which this node's lease rests. For each peer and each store, it holds the
 * newest report that was confirmed there, and the terms that apply to that report.
 *
 * THE INVARIANT: a confirmation lasts for the strictest terms that this node has announced since
 * the confirmed report, including that report's own. A peer waits for the newest terms that it
 * knows, which are among these, so it waits at least as long. model/terms.pml checks this.
 *
 * Stricter terms therefore apply at once, and looser terms only where they have been confirmed. For
 * example, a reload raises the lease on a disk from 10 s to 30 s. The lease still ends 10 s after
 * the last write, and the next write renews it for 30 s. The request for the long lease and the
 * extension of the last node take effect in the same way.
 */

import {isShort, stricterTerms, type Terms} from './terms.ts';

/** What one peer or store has granted. */
export interface Grant {
  /** When this node sent the confirmed report. Null if none has been confirmed. */
  readonly sentMs: number | null;
  /** When this daemon began to ask the peer or store. */
  readonly sinceMs: number;
  readonly terms: Terms;
}

/** The sequence number and the time of the first report that carries some terms. */
export interface FirstReport {
  readonly sequence: number;
  readonly atMs: number;
}

export class Grants {
  #terms: Terms;
  #first: FirstReport = {sequence: 0, atMs: -Infinity};
  /** The grants, by the name of the peer or the id of the store. */
  #grants = new Map<string, Grant>();

  constructor(terms: Terms) {
    this.#terms = terms;
  }

  /** The terms that this node's reports carry now. */
  get terms(): Terms {
    return this.#terms;
  }

  /** Returns the grant of a peer or store that `enrol` has listed. */
  of(grantor: string): Grant {
    return this.#grants.get(grantor)!;
  }

  all(): Iterable<Grant> {
    return this.#grants.values();
  }

  /** Returns true if the peer or store may still believe that this node has the short lease. */
  isShortFor(grantor: string): boolean {
    return isShort(this.#grants.get(grantor)?.terms ?? this.#terms);
  }

  /** Returns the number of peers and stores for which `isShortFor` is true. */
  countShort(): number {
    let count = 0;
    for (const {terms} of this.#grants.values()) if (isShort(terms)) count += 1;
    return count;
  }

  /** Sets the list of peers and stores. Those that were listed before keep their grants. */
  enrol(grantors: readonly string[], nowMs: number): void {
    const none = {sentMs: null, sinceMs: nowMs, terms: this.#terms};
    this.#grants = new Map(grantors.map((one) => [one, this.#grants.get(one) ?? none]));
  }

  /** Changes the terms. Call this before the first report with the new terms is sent. */
  announce(terms: Terms, first: FirstReport): void {
    this.#terms = terms;
    this.#first = first;
    for (const [grantor, grant] of this.#grants)
      this.#grants.set(grantor, {...grant, terms: stricterTerms(grant.terms, terms)});
  }

  /**
   * Notes that a peer has acknowledged the heartbeat that was sent at `sentMs`. Returns true if the
   * peer has thereby confirmed new terms.
   *
   * The heartbeat must be later than the first one with these terms. Third nodes rely on that when
   * they compare sequence numbers (`nonGrantingPeers` in ownership/short-lease.ts).
   */
  acknowledge(peer: string, sentMs: number): boolean {
    const terms = sentMs > this.#first.atMs ? this.#terms : this.of(peer).terms;
    return this.#confirm(peer, sentMs, terms);
  }

  /**
   * Notes that a store has completed the write of a report. Returns true if the store has thereby
   * confirmed new terms.
   */
  store(store: string, write: FirstReport, nowMs: number): boolean {
    const {sentMs, terms: granted} = this.of(store);
    const terms = write.sequence >= this.#first.sequence ? this.#terms : granted;
    // A slow write may have reached the store after a peer had finished waiting for the ordinary
    // lease. It does not begin an extension, but it continues one that has not expired.
    const isPrompt = nowMs < write.atMs + terms.storeMs.get(store)! / 2;
    const isExtended = nowMs < (sentMs ?? -Infinity) + granted.extendedMs;
    const isTooLate = terms.extendedMs > 0 && !isPrompt && !isExtended;
    return this.#confirm(store, write.atMs, isTooLate ? {...terms, extendedMs: 0} : terms);
  }

  /**
   * Applies the current terms to a peer that cannot take over, and so need not learn of them.
   * Returns true if they are new for that peer.
   */
  waive(peer: string): boolean {
    return this.#confirm(peer, -Infinity, this.#terms);
  }

  /** Returns a table that can be changed without affecting this one. */
  copy(): Grants {
    const copy = new Grants(this.#terms);
    copy.#first = this.#first;
    copy.#grants = new Map(this.#grants);
    return copy;
  }

  #confirm(grantor: string, sentMs: number, terms: Terms): boolean {
    const grant = this.of(grantor);
    const newestMs = sentMs > (grant.sentMs ?? -Infinity) ? sentMs : grant.sentMs;
    this.#grants.set(grantor, {sentMs: newestMs, sinceMs: grant.sinceMs, terms});
    return terms !== grant.terms;
  }
}
