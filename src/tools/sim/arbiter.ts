/**
 * The etcd of a simulated cluster.
 * - Changes are atomic. A request may be executed even if its response is lost.
 * - A lease lasts for at least its TTL after the last renewal, and perhaps a little longer.
 * - Without a majority of its members, etcd does not answer. A new leader renews every lease.
 * - Each node's connection can fail separately.
 */

import type {
  ArbiterAnswer,
  ArbiterOutcome,
  ArbiterQuestion,
  ArbiterRow,
  MarkEntry,
  MemberEntry,
  NodeEntry,
  Read,
  TermEntry,
} from '../../arbitration/arbiter.ts';
import type {ArbiterConfig} from '../../config/types.ts';
import {assert} from '../../base/common/assert.ts';
import type {Chance} from '../../base/common/chance.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';

/** `lossy`: half of the requests and half of the answers are lost. */
export const arbiterModes = ['ok', 'slow', 'lossy', 'hang'] as const;
export type ArbiterMode = (typeof arbiterModes)[number];

/**
 * An expired lease is removed within this many ms. etcd checks for expired leases only
 * periodically.
 */
const expiryMsMax = 1_000;
/** The normal time from a request to its answer, ms. */
const travelMs = 4;

interface Row {
  present: (Read<NodeEntry> & {readonly leaseId: string}) | null;
  member: Read<MemberEntry> | null;
  mark: Read<MarkEntry> | null;
  term?: Read<TermEntry>;
}

interface Image {
  readonly untilMs: number;
  readonly revision: number;
  readonly rows: ReadonlyMap<NodeName, Row>;
}

const imagesMax = 1_000;

export class SimEtcd {
  readonly #config: ArbiterConfig;
  readonly #clock: VirtualClock;
  readonly #chance: Chance;
  readonly #rows: ReadonlyMap<NodeName, Row>;
  readonly #modes = new Map<NodeName, ArbiterMode>();
  /** The time at which each lease expires. etcd removes the lease up to `expiryMsMax` later. */
  readonly #leases = new Map<string, number>();
  /** What it held before each change. */
  readonly #images: Image[] = [];
  /** The revision of the last answer to each node. */
  readonly #readRevisions = new Map<NodeName, number>();
  /** The nodes that had read no entry which the last rollback has undone. */
  unaware: readonly NodeName[] = [];
  #revision = 1;
  #hasMajority = true;

  constructor(config: ArbiterConfig, clock: VirtualClock, chance: Chance) {
    this.#config = config;
    this.#clock = clock;
    this.#chance = chance;
    this.#rows = new Map(
      [...config.files.keys()].map((node) => [node, {present: null, member: null, mark: null}]),
    );
  }

  /** True if etcd answers this node in time. */
  serves(node: NodeName): boolean {
    return this.#hasMajority && (this.#modes.get(node) ?? 'ok') === 'ok';
  }

  isClaimed(node: NodeName): boolean {
    return this.#row(node).mark !== null;
  }

  setMode(node: NodeName, mode: ArbiterMode): void {
    this.#modes.set(node, mode);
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
    const image = this.#images.find(({untilMs}) => untilMs > this.#clock.nowMs() - ageMs);
    if (image === undefined) return;
    const lost = [...this.#images.slice(this.#images.indexOf(image)), {rows: this.#rows}]
      .flatMap(({rows}) => [...rows])
      .filter(([, {member}]) => (member?.revision ?? 0) > image.revision);
    this.unaware = [...this.#readRevisions]
      .filter(([reader, read]) =>
        lost.every(([node, {member}]) => node === reader || member!.revision > read),
      )
      .map(([reader]) => reader);
    this.#images.length = this.#images.indexOf(image);
    this.#revision = image.revision;
    this.#leases.clear();
    for (const [node, row] of image.rows) {
      delete this.#row(node).term;
      Object.assign(this.#row(node), row);
      if (row.present !== null) this.#prolong(row.present.leaseId);
    }
  }

  changeLeader(): void {
    for (const leaseId of this.#leases.keys()) this.#prolong(leaseId);
  }

  /**
   * Sends a request to etcd. `issuedMs` is the time on the sending node's clock. If the request
   * times out, the node gets the error `unreachable`.
   */
  ask(
    node: NodeName,
    {id, question, issuedMs}: {id: number; question: ArbiterQuestion; issuedMs: number},
    reply: (answer: ArbiterAnswer) => void,
  ): void {
    const {timeoutMs} = this.#config;
    const mode = this.#modes.get(node) ?? 'ok';
    let isAnswered = false;
    const answer = (outcome: ArbiterOutcome): void => {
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
      const outcome = this.#carryOut(node, question);
      if (!isDeaf) this.#readRevisions.set(node, this.#revision);
      if (!isDeaf) this.#later(travelMs / 2, () => answer(outcome));
    });
  }

  #later(ms: number, run: () => void): void {
    this.#clock.at(this.#clock.nowMs() + ms, run);
  }

  #carryOut(node: NodeName, question: ArbiterQuestion): ArbiterOutcome {
    const done = this.#change(node, question);
    const rows = [...this.#rows].map(([name, row]): ArbiterRow => ({node: name, ...row}));
    const grantedMs = this.#config.ttlMs;
    return {ok: true, done, clusterId: 'simulated', revision: this.#revision, grantedMs, rows};
  }

  #change(node: NodeName, question: ArbiterQuestion): boolean {
    const own = this.#row(node);
    switch (question.kind) {
      case 'read':
        return true;
      case 'acquire': {
        const isSame =
          (own.present?.revision ?? 0) === question.nodeRevision &&
          (own.mark?.revision ?? 0) === question.markRevision;
        if (!isSame) return false;
        const revision = this.#next();
        own.present = {...question.entry, leaseId: question.leaseId, revision};
        own.member = {...question.member, revision};
        own.mark = null;
        this.#leases.set(question.leaseId, 0);
        this.#prolong(question.leaseId);
        return true;
      }
      case 'renew': {
        const {leaseId, member} = question;
        if (!this.#leases.has(leaseId)) return false;
        this.#prolong(leaseId);
        if (own.present?.leaseId !== leaseId) return false;
        if (member !== null) own.member = {...member, revision: this.#next()};
        return true;
      }
      case 'release':
        this.#leases.delete(question.leaseId);
        if (own.present?.leaseId !== question.leaseId) return true;
        if (question.member !== undefined)
          own.member = {...question.member, revision: this.#next()};
        this.#next();
        own.present = null;
        return true;
      case 'term': {
        const {leaseId, entry, revision} = question;
        const isSame = revision === undefined || revision === (own.term?.revision ?? 0);
        if (own.present?.leaseId !== leaseId || !isSame) return false;
        own.term = {...entry, revision: this.#next()};
        return true;
      }
      case 'mark':
        return own.present?.leaseId === question.leaseId && this.#mark(question);
    }
  }

  #mark({peer, entry, short}: ArbiterQuestion & {readonly kind: 'mark'}): boolean {
    const row = this.#row(peer);
    const isOut =
      short === undefined
        ? row.present === null && row.member !== null
        : row.term?.revision === short.termRevision &&
          row.member?.revision === short.memberRevision;
    if (!isOut) return false;
    row.mark = {...entry, revision: this.#next()};
    row.present = null;
    return true;
  }

  #prolong(leaseId: string): void {
    const endMs = this.#clock.nowMs() + this.#config.ttlMs;
    this.#leases.set(leaseId, endMs);
    this.#expireAt(leaseId, endMs);
  }

  #expireAt(leaseId: string, endMs: number): void {
    this.#clock.at(endMs + this.#chance.between(0, expiryMsMax), () => {
      if (this.#leases.get(leaseId) !== endMs || !this.#hasMajority) return;
      this.#leases.delete(leaseId);
      for (const row of this.#rows.values()) {
        if (row.present?.leaseId !== leaseId) continue;
        this.#next();
        row.present = null;
      }
    });
  }

  /** Call it before a change. */
  #next(): number {
    const rows = new Map([...this.#rows].map(([node, row]) => [node, {...row}]));
    this.#images.push({untilMs: this.#clock.nowMs(), revision: this.#revision, rows});
    if (this.#images.length > imagesMax) this.#images.splice(1, 1);
    this.#revision += 1;
    return this.#revision;
  }

  #row(node: NodeName): Row {
    const row = this.#rows.get(node);
    assert(row !== undefined, `no node ${node}`);
    return row;
  }
}
