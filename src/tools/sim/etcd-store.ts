/** The data and the leases of one simulated etcd cluster. witness.ts passes the requests to it. */

import type {
  WitnessQuestion,
  WitnessRow,
  MarkEntry,
  MemberEntry,
  NodeEntry,
  Read,
  TermEntry,
} from '../../arbitration/witness.ts';
import {assert} from '../../base/common/assert.ts';
import type {Chance} from '../../base/common/chance.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';

/**
 * An expired lease is removed within this many ms. etcd checks for expired leases only
 * periodically.
 */
const expiryMsMax = 1_000;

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

/** A change of one entry, on its way to another replica. */
export interface Change {
  readonly node: NodeName;
  readonly key: keyof Row;
  readonly entry: Row[keyof Row];
}

export interface StorePorts {
  readonly clock: VirtualClock;
  readonly chance: Chance;
  readonly nodes: readonly NodeName[];
  readonly ttlMs: number;
  readonly hasMajority: () => boolean;
  /** Called for each change that a request or the end of a lease has made. */
  readonly onChange: (store: EtcdStore, change: Change) => void;
}

const keys = ['member', 'mark', 'term', 'present'] as const;

export class EtcdStore {
  readonly #ports: StorePorts;
  readonly #rows: ReadonlyMap<NodeName, Row>;
  /** The time at which each lease expires. etcd removes the lease up to `expiryMsMax` later. */
  readonly #leases = new Map<string, number>();
  /** What it held before each change. */
  readonly #images: Image[] = [];
  #revision = 1;

  constructor(ports: StorePorts) {
    this.#ports = ports;
    this.#rows = new Map(
      ports.nodes.map((node) => [node, {present: null, member: null, mark: null}]),
    );
  }

  isClaimed(node: NodeName): boolean {
    return this.#row(node).mark !== null;
  }

  /** Returns what the store held at `atMs`. */
  read(atMs = Infinity): {readonly revision: number; readonly rows: readonly WitnessRow[]} {
    const image = atMs < Infinity ? this.#images.find(({untilMs}) => untilMs > atMs) : undefined;
    const rows = [...(image?.rows ?? this.#rows)].map(([node, row]) => ({node, ...row}));
    return {revision: image?.revision ?? this.#revision, rows};
  }

  /**
   * Returns the revision of the entry that a request would replace, or null if it writes none. The
   * real client makes each write conditional on this revision.
   */
  replacedRevision(node: NodeName, question: WitnessQuestion): number | null {
    const {member, term} = this.#row(node);
    if (question.kind === 'mark') return this.#row(question.peer).mark?.revision ?? 0;
    if (question.kind === 'term') return term?.revision ?? 0;
    return question.kind === 'read' || !question.member ? null : (member?.revision ?? 0);
  }

  /** True if the remaining time of the lease, in the whole seconds of etcd, could be a full TTL. */
  seemsRenewed(leaseId: string): boolean {
    const {clock, ttlMs} = this.#ports;
    const leftMs = (this.#leases.get(leaseId) ?? 0) - clock.nowMs();
    return (Math.floor(leftMs / 1_000) + 1) * 1_000 >= ttlMs;
  }

  /** Carries out a request. Returns false if its condition does not hold. */
  change(node: NodeName, question: WitnessQuestion): boolean {
    return this.#published(() => this.#change(node, question));
  }

  /**
   * Restores the backup of `ageMs` ago. Returns the `member` entries that this has undone, or null
   * if nothing has changed since.
   */
  rollBack(ageMs: number): readonly {readonly node: NodeName; readonly revision: number}[] | null {
    const image = this.#images.find(({untilMs}) => untilMs > this.#ports.clock.nowMs() - ageMs);
    if (image === undefined) return null;
    const lost = [...this.#images.slice(this.#images.indexOf(image)), {rows: this.#rows}]
      .flatMap(({rows}) => [...rows])
      .map(([node, {member}]) => ({node, revision: member?.revision ?? 0}))
      .filter(({revision}) => revision > image.revision);
    this.#images.length = this.#images.indexOf(image);
    this.#revision = image.revision;
    this.#leases.clear();
    for (const [node, row] of image.rows) {
      delete this.#row(node).term;
      Object.assign(this.#row(node), row);
      if (row.present !== null) this.#prolong(row.present.leaseId);
    }
    return lost;
  }

  prolongAll(): void {
    for (const leaseId of this.#leases.keys()) this.#prolong(leaseId);
  }

  /** Returns a second replica with the same entries, but without the leases. */
  fork(): EtcdStore {
    const copy = new EtcdStore(this.#ports);
    copy.#revision = this.#revision;
    for (const [node, row] of this.#rows) Object.assign(copy.#row(node), row);
    return copy;
  }

  /** Moves the lease of `node` to the replica that the node uses from now on. */
  handOver(node: NodeName, to: EtcdStore): void {
    const {present} = this.#row(node);
    if (present !== null && this.#leases.delete(present.leaseId)) to.#prolong(present.leaseId);
  }

  /** Applies a change of the other replica. It gets a new revision, as with `make-mirror`. */
  mirror({node, key, entry}: Change): void {
    const revision = this.#next();
    Object.assign(this.#row(node), {[key]: entry && {...entry, revision}});
  }

  #published<Result>(work: () => Result): Result {
    const before = [...this.#rows].map(([node, row]) => [node, {...row}] as const);
    const result = work();
    for (const [node, old] of before) {
      const row = this.#row(node);
      for (const key of keys)
        if (row[key] !== old[key]) this.#ports.onChange(this, {node, key, entry: row[key]});
    }
    return result;
  }

  #change(node: NodeName, question: WitnessQuestion): boolean {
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

  #mark({peer, entry, short}: WitnessQuestion & {readonly kind: 'mark'}): boolean {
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
    const endMs = this.#ports.clock.nowMs() + this.#ports.ttlMs;
    this.#leases.set(leaseId, endMs);
    this.#expireAt(leaseId, endMs);
  }

  #expireAt(leaseId: string, endMs: number): void {
    this.#ports.clock.at(endMs + this.#ports.chance.between(0, expiryMsMax), () => {
      if (this.#leases.get(leaseId) !== endMs || !this.#ports.hasMajority()) return;
      this.#leases.delete(leaseId);
      this.#published(() => {
        for (const row of this.#rows.values()) {
          if (row.present?.leaseId !== leaseId) continue;
          this.#next();
          row.present = null;
        }
      });
    });
  }

  /** Call it before a change. */
  #next(): number {
    const rows = new Map([...this.#rows].map(([node, row]) => [node, {...row}]));
    this.#images.push({untilMs: this.#ports.clock.nowMs(), revision: this.#revision, rows});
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
