/** Two nodes verify that they see the same witness, without waiting for a lease renewal. */

import {describe, expect, it} from 'vitest';
import type {WitnessQuestion, WitnessRow} from '../../../src/arbitration/witness.ts';
import type {NodeName} from '../../../src/base/common/ids.ts';
import type {Effect} from '../../../src/engine/index.ts';
import {holdsWitnessLease} from '../../../src/ownership/witness.ts';
import {clusterConfig, Desk, node1, node2} from '../rig.ts';
import {siteWitness} from '../replication/copy-site.ts';

const witness = {...siteWitness, ttlMs: 300_000, renewMs: 100_000};
const config = clusterConfig({serviceClass: 'exclusive', change: {witness}});
const {beatMs} = config.timing;

/** Two engines with one link and a witness. As in etcd, only a write advances the revision. */
class Pair {
  readonly desks: readonly [Desk, Desk];
  /** How long the responses of the witness take to reach each node. */
  readonly latencyMs = new Map<NodeName, number>();
  /** While this is true, all heartbeats are lost. */
  isCut = false;
  requests = 0;
  #nowMs = 0;
  #revision = 1;
  #responses: {readonly atMs: number; readonly deliver: () => void}[] = [];
  #rows: readonly WitnessRow[] = config.nodes.map((node) => ({
    node,
    present: null,
    member: null,
    mark: null,
  }));

  constructor(configOfNode2 = config) {
    this.desks = [new Desk(config, {node: node1}), new Desk(configOfNode2, {node: node2})];
  }

  /** Returns, for each node, the peers with which it has verified the witness. */
  verified(): readonly (readonly NodeName[])[] {
    return this.desks.map(({engine}) => [...engine.trust.get(witness.id)!.verified]);
  }

  run(ms: number): void {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs;) {
      this.#nowMs += 10;
      for (const desk of this.desks) desk.runUntil(this.#nowMs);
      for (const {atMs, deliver} of this.#responses) if (atMs <= this.#nowMs) deliver();
      this.#responses = this.#responses.filter(({atMs}) => atMs > this.#nowMs);
      for (const desk of this.desks) {
        for (const effect of desk.effects.splice(0)) this.#carry(desk, effect);
      }
    }
  }

  #carry(from: Desk, effect: Effect): void {
    if (effect.type === 'send' && !this.isCut)
      this.desks.find((desk) => desk !== from)!.give({...effect, type: 'packet', from: '::1'});
    if (effect.type !== 'ask-witness') return;
    const {node} = from.engine;
    this.requests += 1;
    this.#write(node, effect.question);
    const state = {clusterId: '1', revision: this.#revision, rows: this.#rows};
    const outcome = {ok: true, done: true, grantedMs: null, ...state} as const;
    const answer = {id: effect.id, issuedMs: this.#nowMs, outcome};
    this.#responses.push({
      atMs: this.#nowMs + (this.latencyMs.get(node) ?? 0),
      deliver: () => from.give({type: 'witness-answer', answer}),
    });
  }

  #write(node: NodeName, question: WitnessQuestion): void {
    if ((question.kind !== 'acquire' && question.kind !== 'renew') || !question.member) return;
    const revision = ++this.#revision;
    const {leaseId, member} = question;
    const lease = question.kind === 'acquire' && {present: {...question.entry, leaseId, revision}};
    const written = {...lease, member: {...member, revision}};
    this.#rows = this.#rows.map((row) => (row.node === node ? {...row, ...written} : row));
  }

  /** Returns how many requests the witness receives in the next `ms`. */
  requestsIn(ms: number): number {
    const before = this.requests;
    this.run(ms);
    return this.requests - before;
  }
}

const both = [[node2], [node1]];

describe('a witness whose leases are rarely renewed', () => {
  it('is soon verified if a test arrives while a node still waits for its lease', () => {
    // node2 writes first but gets its response last, so all of node1's tests name one revision.
    const pair = new Pair();
    pair.latencyMs.set(node1, 300);
    pair.run(10);
    pair.latencyMs.set(node2, 1_500);
    pair.run(1_000);
    expect(pair.desks.map(({engine}) => holdsWitnessLease(engine))).toEqual([true, false]);
    pair.latencyMs.clear();
    pair.run(3 * beatMs);
    expect(pair.verified()).toEqual(both);
  });

  it('is soon verified if the heartbeats with the first test are lost', () => {
    const pair = new Pair();
    pair.latencyMs.set(node1, 1_500).set(node2, 1_500);
    pair.run(2_500);
    pair.isCut = true;
    pair.run(1_000);
    expect(pair.verified()).toEqual([[], []]);
    pair.isCut = false;
    pair.latencyMs.clear();
    pair.run(3 * beatMs);
    expect(pair.verified()).toEqual(both);
  });

  it('gets no extra requests once it is verified', () => {
    const pair = new Pair();
    pair.run(10 * beatMs);
    expect(pair.requestsIn(60_000)).toBe(0);
  });

  it('gets no extra requests while different configurations rule out a test', () => {
    const pair = new Pair({...config, digest: 'fedcba9876543210'});
    pair.run(10 * beatMs);
    expect(pair.requestsIn(60_000)).toBe(0);
    expect(pair.verified()).toEqual([[], []]);
  });
});
