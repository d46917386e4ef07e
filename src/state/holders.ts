/**
 * Where a service may still run, as the other nodes have last reported. It is saved, because a
 * later daemon may find only an older slot of such a node, or nothing. For the same reason only a
 * report that is known to be recent takes anything back. Each `hear` returns true if it must be
 * saved.
 */

import type {NodeName} from '../base/common/ids.ts';
import type {Outliving, PeerLatch, ServiceFacts} from './saved-state.ts';
import {activeStates, type ServiceState} from '../base/common/words.ts';

export interface Report {
  readonly node: NodeName;
  readonly state: ServiceState;
  /** True if the report acknowledges a heartbeat of this daemon. */
  readonly isCurrent: boolean;
  readonly isClone: boolean;
}

type Saved = Pick<ServiceFacts, 'holder' | 'outlives' | 'outlasting' | 'peerLatch'>;

export class Holders {
  /** One value, so that the reason never outlasts the node that has given it. */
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

  /** The same for a clone: the peers whose instance would outlast a lease. */
  get outlasting(): readonly NodeName[] {
    return this.#outlasting;
  }

  /** Why this node, if it is the last holder, has said that the service may outlive its lease. */
  outlivesOn(node: NodeName): Outliving | null {
    return this.#last?.node === node ? this.#last.outlives : null;
  }

  hearHolder(report: Report): boolean {
    const {node, state, isClone} = report;
    const isHeld = activeStates.includes(state);
    if (isHeld === (this.last === node)) return false;
    // The instances of a clone would replace each other with each heartbeat, and be saved.
    if (isHeld ? isClone && this.#last !== null : !takesBack(report)) return false;
    this.#last = isHeld ? {node, outlives: null} : null;
    return true;
  }

  hearOutlives(node: NodeName, outlives: Outliving | null, isCurrent: boolean): boolean {
    if (this.#last?.node !== node || outlives === this.#last.outlives) return false;
    if (outlives === null && !isCurrent) return false;
    this.#last = {node, outlives};
    return true;
  }

  hearLatch(report: Report): boolean {
    const {node, state, isCurrent, isClone} = report;
    const known = this.#latch?.node === node ? this.#latch.state : null;
    if (isLatching(state)) {
      if (isClone || known === state) return false;
      // An old slot must not bring back a freeze that an operator has ended here.
      if (known !== null && state === 'FROZEN_START' && !isCurrent) return false;
    } else if (known === null || !takesBack(report)) return false;
    this.#latch = isLatching(state) ? {node, state} : null;
    return true;
  }

  hearOutlasting(report: Report, outlives: Outliving | null): boolean {
    const {node, state, isClone} = report;
    const known = this.#outlasting;
    if (!isClone && known.length === 0) return false;
    const lasts = isLatching(state) || outlives !== null;
    if (lasts === known.includes(node) || (!lasts && !takesBack(report))) return false;
    this.#outlasting = lasts ? [...known, node] : known.filter((one) => one !== node);
    return true;
  }

  /** Call this when the service runs here. */
  forgetLast(): void {
    this.#last = null;
  }

  /** An operator has confirmed that the service runs on no silent node. */
  confirmStopped(): void {
    this.#latch = null;
    this.#outlasting = [];
  }

  /** A silent node has not heard of an unfreeze, which does not resolve a failed stop either. */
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

function takesBack({state, isCurrent}: Report): boolean {
  return state !== 'UNKNOWN' && isCurrent;
}

function isLatching(state: ServiceState): state is PeerLatch['state'] {
  return state === 'FROZEN_START' || state === 'STOP_FAILED';
}
