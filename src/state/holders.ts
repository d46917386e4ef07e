/**
 * Remembers on which peers a service may still be running, according to their last reports.
 *
 * This knowledge is saved, because a later daemon may find only an older heartbeat of such a peer
 * on the shared disk, or none at all. For the same reason, only a report that is known to be recent
 * can withdraw anything. Each `hear...` method processes one report, and returns true if the result
 * must be saved.
 *
 * A service "outlives" a lease if it keeps running after the lease has expired, because an operator
 * has frozen it or the node cannot stop it. An expired lease then permits no takeover.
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
  readonly isClone: boolean;
}

type Saved = Pick<ServiceFacts, 'holder' | 'outlives' | 'outlasting' | 'peerLatch'>;

export class Holders {
  /**
   * The last holder and its reason are one value, so that the reason is forgotten with the node.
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

  /** The equivalent of `latch` for a clone: the peers whose instance would outlive their lease. */
  get outlasting(): readonly NodeName[] {
    return this.#outlasting;
  }

  /**
   * Returns why the service may outlive the lease of `node`. Returns null if that node has reported
   * no reason, or is not the last holder.
   */
  outlivesOn(node: NodeName): Outliving | null {
    return this.#last?.node === node ? this.#last.outlives : null;
  }

  /** Updates `last`. */
  hearHolder(report: Report): boolean {
    const {node, state, isClone} = report;
    const isHeld = activeStates.includes(state);
    if (isHeld === (this.last === node)) return false;
    // For a clone, the first holder is kept. Its instances would otherwise replace each other with
    // every heartbeat, and cause a write each time.
    if (isHeld ? isClone && this.#last !== null : !takesBack(report)) return false;
    this.#last = isHeld ? {node, outlives: null} : null;
    return true;
  }

  /** Updates why the service may outlive the last holder's lease. */
  hearOutlives(node: NodeName, outlives: Outliving | null, isCurrent: boolean): boolean {
    if (this.#last?.node !== node || outlives === this.#last.outlives) return false;
    if (outlives === null && !isCurrent) return false;
    this.#last = {node, outlives};
    return true;
  }

  /** Updates `latch`. */
  hearLatch(report: Report): boolean {
    const {node, state, isCurrent, isClone} = report;
    const known = this.#latch?.node === node ? this.#latch.state : null;
    if (isLatching(state)) {
      if (isClone || known === state) return false;
      // An old heartbeat on a disk must not restore a freeze that an operator has ended on this
      // node.
      if (known !== null && state === 'FROZEN_START' && !isCurrent) return false;
    } else if (known === null || !takesBack(report)) return false;
    this.#latch = isLatching(state) ? {node, state} : null;
    return true;
  }

  /** Updates `outlasting`. */
  hearOutlasting(report: Report, outlives: Outliving | null): boolean {
    const {node, state, isClone} = report;
    const known = this.#outlasting;
    if (!isClone && known.length === 0) return false;
    const lasts = isLatching(state) || outlives !== null;
    if (lasts === known.includes(node) || (!lasts && !takesBack(report))) return false;
    this.#outlasting = lasts ? [...known, node] : known.filter((one) => one !== node);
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
   * Updates the latch after an unfreeze. An unreachable peer has not received the unfreeze, and may
   * still run the service. So the latch becomes STOP_FAILED and keeps blocking a takeover, unless
   * the service's class tolerates running on two nodes. A failed stop stays latched in either case.
   */
  thaw({mayRunTwice}: {readonly mayRunTwice: boolean}): void {
    if (!mayRunTwice) this.#latch &&= {...this.#latch, state: 'STOP_FAILED'};
    else if (this.#latch?.state === 'FROZEN_START') this.#latch = null;
  }

  get saved(): Saved {
    const last = this.#last;
    return {
      ...(last && {holder: last.node, ...(last.outlives && {outlives: last.outlives})}),
      ...(this.#outlasting.length > 0 && {outlasting: this.#outlasting}),
      peerLatch: this.#latch,
    };
  }

  copy(): Holders {
    return new Holders(this.saved);
  }
}

/** Returns true if the report is recent and definite enough to withdraw an earlier one. */
function takesBack({state, isCurrent}: Report): boolean {
  return state !== 'UNKNOWN' && isCurrent;
}

function isLatching(state: ServiceState): state is PeerLatch['state'] {
  return state === 'FROZEN_START' || state === 'STOP_FAILED';
}
