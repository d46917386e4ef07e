/**
 * The etcd of a simulated cluster.
 * - Changes are atomic. A request may be executed even if its response is lost.
 * - A lease lasts for at least its TTL after the last renewal, and perhaps a little longer.
 * - Without a majority of its members, etcd does not answer. A new leader renews every lease.
 * - Each node's connection can fail separately.
 * - It can have the faults of store-faults.ts.
 */

import type {WitnessAnswer, WitnessOutcome, WitnessQuestion} from '../../arbitration/witness.ts';
import type {WitnessConfig} from '../../config/types.ts';
import type {Chance} from '../../base/common/chance.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';
import {EtcdStore, type Change, type StorePorts} from './etcd-store.ts';
import {StoreFaults, type StoreMode} from './store-faults.ts';

/** `lossy`: half of the requests and half of the answers are lost. */
export const witnessModes = ['ok', 'slow', 'lossy', 'hang'] as const;
export type WitnessMode = (typeof witnessModes)[number];

/** The normal time from a request to its answer, ms. */
const travelMs = 4;

export class SimEtcd {
  readonly faults: StoreFaults;
  /** The nodes that had read no entry which the last rollback has undone. */
  unaware: readonly NodeName[] = [];
  readonly #config: WitnessConfig;
  readonly #clock: VirtualClock;
  readonly #chance: Chance;
  readonly #modes = new Map<NodeName, WitnessMode>();
  /** The revision of the last answer to each node. */
  readonly #readRevisions = new Map<NodeName, number>();
  readonly #store: EtcdStore;
  /** The store of the nodes in `faults.remote`. It has the same cluster id. */
  #replica: EtcdStore | null = null;
  /** The changes that have not reached the other replica yet, oldest first. */
  readonly #unsent: {readonly atMs: number; readonly to: EtcdStore; readonly change: Change}[] = [];
  /** The stores that the fault `redirect` has given to single nodes. */
  readonly #strays = new Map<NodeName, EtcdStore>();
  #clusterId = 'simulated';
  #hasMajority = true;
  #isRestored = false;

  constructor(config: WitnessConfig, clock: VirtualClock, chance: Chance) {
    this.#config = config;
    this.#clock = clock;
    this.#chance = chance;
    this.faults = new StoreFaults(clock);
    this.#store = this.#createStore((from, change) => {
      const to = from === this.#store ? this.#replica : this.#store;
      if (to !== null) this.#unsent.push({atMs: clock.nowMs(), to, change});
    });
  }

  /** True if etcd answers this node in time, and has given no reason to distrust it. */
  serves(node: NodeName): boolean {
    return this.#isReached(node) && this.faults.past.size === 0;
  }

  /** True if the node reaches etcd, and can tell that it was restored or replaced. */
  showsRestore(node: NodeName): boolean {
    return this.#isRestored && this.#isReached(node) && !this.unaware.includes(node);
  }

  #isReached(node: NodeName): boolean {
    return this.#hasMajority && this.mode(node) === 'ok';
  }

  mode(node: NodeName): WitnessMode {
    return this.#modes.get(node) ?? 'ok';
  }

  isClaimed(node: NodeName): boolean {
    return this.#storeOf(node).isClaimed(node);
  }

  setMode(node: NodeName, mode: WitnessMode): void {
    this.#modes.set(node, mode);
  }

  setFault(node: NodeName, mode: StoreMode, ms: number): void {
    const before = new Set(this.faults.remote);
    this.#replicate();
    this.faults.set(node, mode, ms);
    if (this.faults.modeOf(node) !== 'redirect') this.#strays.delete(node);
    if (mode === 'redirect')
      this.#strays.set(
        node,
        this.#createStore(() => undefined),
      );
    if (this.faults.remote.has(node) && !before.has(node)) {
      this.#replica ??= this.#store.fork();
      this.#store.handOver(node, this.#replica);
    } else if (this.faults.remote.size === 0 && this.#replica !== null) {
      this.#replicate();
      for (const one of before) this.#replica.handOver(one, this.#store);
      this.#replica = null;
    }
  }

  /**
   * Sets whether etcd has a majority of its members. Without a majority, etcd answers nothing and
   * no lease ends. When the majority returns, the new leader renews all leases.
   */
  setMajority(hasMajority: boolean): void {
    if (hasMajority && !this.#hasMajority) this.changeLeader();
    this.#hasMajority = hasMajority;
  }

  /** Restores a backup. Without an age it is an empty etcd at the same address. */
  rollBack(ageMs = Infinity): void {
    const lost = this.#store.rollBack(ageMs);
    if (lost === null) return;
    this.faults.isDamaged = true;
    this.#isRestored = true;
    this.unaware = [...this.#readRevisions]
      .filter(([reader, read]) => lost.every((one) => one.node === reader || one.revision > read))
      .map(([reader]) => reader);
  }

  /** Replaces etcd by one with the content of `ageMs` ago, or by an empty one. */
  replace(isOther: boolean, ageMs: number | null): void {
    this.rollBack(ageMs ?? Infinity);
    if (isOther) this.#clusterId += '-replaced';
    if (isOther || ageMs === null) this.unaware = [];
    this.#isRestored ||= isOther;
    this.faults.past.add('replace');
  }

  changeLeader(): void {
    this.#store.prolongAll();
    this.#replica?.prolongAll();
  }

  /**
   * Sends a request to etcd. `issuedMs` is the time on the sending node's clock. If the request
   * times out, the node gets the error `unreachable`.
   */
  ask(
    node: NodeName,
    {id, question, issuedMs}: {id: number; question: WitnessQuestion; issuedMs: number},
    reply: (answer: WitnessAnswer) => void,
  ): void {
    const {timeoutMs} = this.#config;
    const mode = this.mode(node);
    let isAnswered = false;
    const answer = (outcome: WitnessOutcome): void => {
      if (isAnswered) return;
      isAnswered = true;
      reply({id, issuedMs, outcome});
    };
    this.#later(timeoutMs, () => {
      answer({ok: false, fault: 'unreachable', detail: `no answer within ${timeoutMs} ms`});
    });
    const isLossy = mode === 'lossy';
    const isLost = mode === 'hang' || (isLossy && this.#chance.percent(50));
    if (isLost) return;
    const isDeaf = isLossy && this.#chance.percent(50);
    const delayMs = mode === 'slow' ? this.#chance.between(1, 2 * timeoutMs) : travelMs / 2;
    this.#later(delayMs, () => {
      if (!this.#hasMajority) return;
      this.#serve(node, question, (outcome) => {
        if (isDeaf) return;
        if (outcome.ok) this.#readRevisions.set(node, outcome.revision);
        this.#later(travelMs / 2, () => answer(outcome));
      });
    });
  }

  #createStore(onChange: StorePorts['onChange']): EtcdStore {
    const {files, ttlMs} = this.#config;
    const ports = {clock: this.#clock, chance: this.#chance, nodes: [...files.keys()], ttlMs};
    return new EtcdStore({...ports, hasMajority: () => this.#hasMajority, onChange});
  }

  #later(ms: number, run: () => void): void {
    this.#clock.at(this.#clock.nowMs() + ms, run);
  }

  /** Also does the part of the real client, which reads each write back (etcd-readback.ts). */
  #serve(node: NodeName, question: WitnessQuestion, answer: (one: WitnessOutcome) => void): void {
    const {faults} = this;
    if (faults.modeOf(node) === 'gateway') return answer(failure('this is no answer of etcd'));
    this.#replicate();
    if (question.kind === 'read') return answer(this.#outcome(node, true));
    if (faults.admit(node, node) > 0) return answer(failure('too many requests'));
    const replaced = (): number | null => this.#storeOf(node).replacedRevision(node, question);
    const expected = replaced();
    const unseen = failure('the response does not show the write');
    const store = (): WitnessOutcome => {
      this.#replicate();
      if (replaced() !== expected) return failure('another request has changed the entry');
      const done = this.#storeOf(node).change(node, question);
      const isStale = faults.modeOf(node) === 'stale' && replaced() !== expected;
      return isStale ? unseen : this.#outcome(node, done);
    };
    // A renewal that writes no entry is confirmed by reading the lease's remaining time back.
    const pretend = (): WitnessOutcome => {
      const isKept = expected === null && this.#storeOf(node).seemsRenewed(question.leaseId);
      return isKept ? this.#outcome(node, true) : unseen;
    };
    faults.write(node, {store, pretend, answer});
  }

  #outcome(node: NodeName, done: boolean): WitnessOutcome {
    const content = this.#storeOf(node).read(this.faults.readsAsOfMs(node));
    return {ok: true, done, clusterId: this.#clusterId, grantedMs: this.#config.ttlMs, ...content};
  }

  /** Passes on the changes that are due. Nobody can observe them before the next request. */
  #replicate(): void {
    const unsent = this.#unsent;
    while (unsent.length > 0 && unsent[0]!.atMs <= this.faults.replicatedMs) {
      const {to, change} = unsent.shift()!;
      to.mirror(change);
    }
  }

  #storeOf(node: NodeName): EtcdStore {
    return this.#strays.get(node) ?? (this.faults.remote.has(node) ? this.#replica! : this.#store);
  }
}

function failure(detail: string): WitnessOutcome {
  return {ok: false, fault: 'unreachable', detail};
}
