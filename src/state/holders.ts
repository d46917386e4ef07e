/**
 * Remembers on which peers a service may still be running, according to their last reports.
 *
 * Normally a node may take a service over once the lease of the unreachable peer has expired. That
 * is not safe if the service "outlives" the lease, that is, keeps running after it has expired. So
 * the class remembers three things:
 * - `last`, the last holder: the peer that most recently reported that it runs the service. If that
 *   peer has also reported that the service would outlive its lease, the reason is kept too.
 * - `latch`: a peer that has reported FROZEN_START (running, in maintenance mode) or STOP_FAILED.
 *   The report stays in effect (is latched) while the peer is unreachable, and forbids a takeover.
 * - `outlasting`: for a clone, which runs on several nodes at once, all peers whose instance would
 *   outlive their lease for any of these reasons.
 *
 * This knowledge is saved, because a later daemon may find only an older heartbeat of such a peer
 * on the shared disk, or none at all. For the same reason, only a report that is known to be recent
 * can withdraw anything. Each `hear...` method processes one report, and returns true if the result
 * must be saved.
 */

import type {NodeName} from '../base/common/ids.ts';
import type {Outliving, PeerLatch, ServiceFacts} from './saved-state.ts';
import {activeStates, type ServiceState} from '../base/common/words.ts';

/** What a peer reports about the service. */
export interface Report {
  readonly node: NodeName;
  readonly state: ServiceState;
  /** True if the report acknowledges a heartbeat of this daemon, which proves that it is recent. */
  readonly isCurrent: boolean;
  /** True if the service is a clone. */
  readonly isClone: boolean;
}

type Saved = Pick<ServiceFacts, 'holder' | 'outlives' | 'outlasting' | 'peerLatch'>;

/** The peers that may still run one service. */
export class Holders {
  /**
   * The last holder. `outlives` is why the service would outlive that node's lease, or null. The
   * two are one value, so that the reason is forgotten together with the node.
   */
  #last: {readonly node: NodeName; readonly outlives: Outliving | null} | null;
  #latch: PeerLatch | null;
  #outlasting: readonly NodeName[];

  constructor({holder, outlives, outlasting = [], peerLatch}: Saved) {
    this.#last = holder === undefined ? null : {node: holder, outlives: outlives ?? null};
    this.#latch = peerLatch;
    this.#outlasting = outlasting;
  }

  /** The peer that most recently reported the service as running or possibly running. */
  get last(): NodeName | null {
    return this.#last?.node ?? null;
  }

  /** The peer that has reported FROZEN_START or STOP_FAILED. Both forbid a takeover. */
  get latch(): PeerLatch | null {
    return this.#latch;
  }

  /** For a clone, the peers whose instance would keep running after their lease has expired. */
  get outlasting(): readonly NodeName[] {
    return this.#outlasting;
  }

  /**
   * Returns why the service may keep running on `node` after that node's lease has expired: the
   * node is frozen (`frozen`), or cannot stop this service (`service`). Returns null if the node
   * has reported no reason, or is not the last holder.
   */
  outliveReasonOf(node: NodeName): Outliving | null {
    return this.#last?.node === node ? this.#last.outlives : null;
  }

  /** Makes the peer the last holder if it may run the service, and forgets it once it does not. */
  hearHolder(report: Report): boolean {
    const {node, state, isClone} = report;
    const mayRun = activeStates.includes(state);
    if (mayRun === (this.last === node)) return false;
    // A new holder replaces the old one, except for a clone, whose instances would replace each
    // other with every heartbeat and cause a write each time.
    if (mayRun && isClone && this.#last !== null) return false;
    // A holder is forgotten only on a recent report.
    if (!mayRun && !mayWithdraw(report)) return false;
    this.#last = mayRun ? {node, outlives: null} : null;
    return true;
  }

  /**
   * Records why the service would outlive the last holder's lease. If `outlives` is null, it clears
   * the reason, provided that the report is recent (`isCurrent`).
   */
  hearOutlives(node: NodeName, outlives: Outliving | null, isCurrent: boolean): boolean {
    if (this.#last?.node !== node || outlives === this.#last.outlives) return false;
    if (outlives === null && !isCurrent) return false;
    this.#last = {node, outlives};
    return true;
  }

  /**
   * Sets `latch` if the peer reports FROZEN_START or STOP_FAILED, and clears it when the same peer
   * reports another state.
   */
  hearLatch(report: Report): boolean {
    const {node, state, isCurrent, isClone} = report;
    const known = this.#latch?.node === node ? this.#latch.state : null;
    if (isLatching(state)) {
      if (isClone || known === state) return false;
      // An unfreeze may have changed the latch to STOP_FAILED (see `thaw`). An old heartbeat on a
      // disk must not change it back.
      if (known !== null && state === 'FROZEN_START' && !isCurrent) return false;
    } else if (known === null || !mayWithdraw(report)) return false;
    this.#latch = isLatching(state) ? {node, state} : null;
    return true;
  }

  /**
   * Adds the peer to `outlasting` if its instance is frozen, has failed to stop, or has another
   * reason (`outlives`) to outlive the lease. Removes the peer when a recent report shows none of
   * these.
   */
  hearOutlasting(report: Report, outlives: Outliving | null): boolean {
    const {node, state, isClone} = report;
    const known = this.#outlasting;
    if (!isClone && known.length === 0) return false;
    const wouldOutlive = isLatching(state) || outlives !== null;
    if (wouldOutlive === known.includes(node) || (!wouldOutlive && !mayWithdraw(report)))
      return false;
    this.#outlasting = wouldOutlive ? [...known, node] : known.filter((one) => one !== node);
    return true;
  }

  /** Forgets the last holder. Call this when the service runs on this node. */
  forgetLast(): void {
    this.#last = null;
  }

  /** Records an operator's confirmation that the service runs on no unreachable node. */
  confirmStopped(): void {
    this.#latch = null;
    this.#outlasting = [];
  }

  /**
   * Updates the latch after an operator has unfrozen the service.
   *
   * An unreachable peer has not received the unfreeze, and may still run the service. The latch can
   * no longer say FROZEN_START, because the freeze is over. So it becomes STOP_FAILED, although no
   * stop was tried: that state means "may still be running", and blocks a takeover until an
   * operator confirms that the service has stopped.
   *
   * If the service tolerates running on two nodes (`mayRunTwice`), a FROZEN_START latch is simply
   * cleared. A latch from a real failed stop always stays.
   */
  thaw({mayRunTwice}: {readonly mayRunTwice: boolean}): void {
    if (!mayRunTwice) this.#latch &&= {...this.#latch, state: 'STOP_FAILED'};
    else if (this.#latch?.state === 'FROZEN_START') this.#latch = null;
  }

  /** Returns the fields to save for the next daemon. */
  get saved(): Saved {
    const last = this.#last;
    return {
      ...(last && {holder: last.node, ...(last.outlives && {outlives: last.outlives})}),
      ...(this.#outlasting.length > 0 && {outlasting: this.#outlasting}),
      peerLatch: this.#latch,
    };
  }

  /** Returns an independent copy of this object. */
  copy(): Holders {
    return new Holders(this.saved);
  }
}

/** Returns true if the report is recent and definite enough to withdraw an earlier one. */
function mayWithdraw({state, isCurrent}: Report): boolean {
  return state !== 'UNKNOWN' && isCurrent;
}

/** Returns true for the two states that forbid a takeover. */
function isLatching(state: ServiceState): state is PeerLatch['state'] {
  return state === 'FROZEN_START' || state === 'STOP_FAILED';
}
