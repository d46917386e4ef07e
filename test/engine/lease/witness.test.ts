/** What the engine believes of a witness, and when it stops to. */

import {beforeEach, describe, expect, it} from 'vitest';
import type {WitnessOutcome, WitnessRow} from '../../../src/arbitration/witness.ts';
import type {WitnessConfig} from '../../../src/config/types.ts';
import {witnessChecks} from '../../../src/engine/readiness/proofs.ts';
import {
  holdsWitnessLease,
  takeoverClaimAgainst,
  requestTakeoverClaim,
} from '../../../src/ownership/witness.ts';
import {Desk, clusterConfig, exchange, node1, node2} from '../rig.ts';
import {naming} from '../../naming.ts';

const witness: WitnessConfig = {
  id: 'arbitrator#1',
  kind: 'etcd',
  endpoints: ['http://192.0.2.1:2379'],
  prefix: '/understudy',
  ttlMs: 10_000,
  renewMs: 3_000,
  timeoutMs: 2_000,
  files: new Map(),
  place: {file: 'cluster.conf', line: 1},
};
const config = clusterConfig({serviceClass: 'exclusive', change: {witness}});
const rows: readonly WitnessRow[] = [node1, node2].map((node) => ({
  node,
  present: null,
  member: null,
  mark: null,
}));

let desk: Desk;
let peer: Desk;

beforeEach(() => {
  desk = new Desk(config, {node: node2});
  peer = new Desk(config, {node: node1});
});

type Said = Partial<WitnessOutcome & {readonly ok: true}>;

/** Answers the question that is under way. `issuedMs`: when it was asked. */
function answer(said: Said = {}, issuedMs = desk.nowMs): void {
  const {asked} = desk.engine.witness;
  if (asked === null) throw new Error('nothing is asked');
  const good = {
    ok: true,
    done: true,
    clusterId: '7',
    revision: 5,
    grantedMs: 10_000,
    rows,
  } as const;
  desk.give({
    type: 'witness-answer',
    answer: {id: asked.id, issuedMs, outcome: {...good, ...said}},
  });
}

/** Both nodes hear each other, and this one has its lease. */
function holding(): void {
  for (const endMs = 2_000; desk.nowMs < endMs;) {
    const nowMs = desk.nowMs + 100;
    desk.runUntil(nowMs);
    peer.runUntil(nowMs);
    exchange(peer, desk);
    exchange(desk, peer);
  }
  answer(); // what is there
  desk.runUntil(desk.nowMs + 10);
  answer(); // our lease
  expect(holdsWitnessLease(desk.engine)).toBe(true);
}

/** The mark against node1 is asked for, and under way. */
function asksForMark(): void {
  desk.runUntil(desk.nowMs + 10);
  requestTakeoverClaim(desk.engine, desk.engine.peers.get(node1)!);
  for (let turn = 0; turn < 400 && desk.engine.witness.asked?.question.kind !== 'mark'; turn += 1) {
    if (desk.engine.witness.asked !== null) answer();
    desk.runUntil(desk.nowMs + 50);
    requestTakeoverClaim(desk.engine, desk.engine.peers.get(node1)!);
  }
  expect(desk.engine.witness.asked?.question.kind).toBe('mark');
}

const mark = (): unknown => takeoverClaimAgainst(desk.engine, node1);

describe('an arbiter', () => {
  it('gives no lease and no proof once its cluster id has changed', () => {
    holding();
    asksForMark();
    answer();
    expect(mark()).not.toBeNull();
    desk.runUntil(desk.nowMs + 3_000);
    answer({clusterId: '8'});
    expect(holdsWitnessLease(desk.engine)).toBe(false);
    expect(mark()).toBeNull();
    expect(desk.engine.witness.fault?.kind).toBe('foreign');
  });

  it('that has forgotten what it knew is not believed either', () => {
    holding();
    desk.runUntil(desk.nowMs + 3_000);
    answer({revision: 4});
    expect(holdsWitnessLease(desk.engine)).toBe(false);
    expect(desk.engine.witness.fault).toEqual({kind: 'foreign', detail: naming('revision', 5, 4)});
  });

  it('that does not answer leaves the lease to run out by our own clock', () => {
    holding();
    desk.runUntil(desk.nowMs + 9_000);
    expect(holdsWitnessLease(desk.engine)).toBe(true);
    desk.runUntil(desk.nowMs + 1_500);
    expect(holdsWitnessLease(desk.engine)).toBe(false);
  });

  it('counts a lease from when it was asked for, not from the answer', () => {
    holding();
    const issuedMs = desk.nowMs;
    desk.runUntil(issuedMs + 3_000);
    answer({}, issuedMs);
    desk.runUntil(issuedMs + 10_100);
    expect(holdsWitnessLease(desk.engine)).toBe(false);
  });
});

describe('the test of a write', () => {
  /** Answers so many renewals, and returns for each whether it had the test. */
  function renewals(count: number, said: Said = {}): readonly boolean[] {
    return Array.from({length: count}, () => {
      desk.runUntil(desk.engine.witness.nextMs);
      const {question} = desk.engine.witness.asked!;
      answer('testsWrite' in question ? said : {});
      return 'testsWrite' in question;
    });
  }
  const words = () => witnessChecks(desk.engine).map(({word}) => word);

  it('is made once in each ttl', () => {
    holding();
    expect(renewals(6)).toEqual([false, false, true, false, false, true]);
    expect(words()).toEqual(['ready']);
  });

  it('that is refused raises an alarm, but keeps the lease', () => {
    holding();
    renewals(4, {writeFault: {isRefused: true, detail: 'database space exceeded'}});
    expect([words(), holdsWitnessLease(desk.engine)]).toEqual([['not-ready'], true]);
    expect(desk.alarms()).toContain('ARBITER_FAILED');
    renewals(2);
    expect(words()).toEqual(['ready']);
    expect(desk.alarms()).not.toContain('ARBITER_FAILED');
  });

  it('that is late counts only the third time, and then as unknown', () => {
    const late = {writeFault: {isRefused: false, detail: 'no answer'}};
    holding();
    renewals(4, late);
    expect(words()).toEqual(['ready']);
    renewals(1, late);
    expect(words()).toEqual(['unknown']);
  });
});

describe('a warning of the witness', () => {
  it('is an alarm for as long as the answers have it, and costs no takeover', () => {
    const renew = (said: Said): void => {
      answer(said);
      desk.runUntil(desk.engine.witness.nextMs);
    };
    holding();
    desk.runUntil(desk.engine.witness.nextMs);
    renew({warnings: {space: 'little', version: 'old'}});
    expect(desk.alarms()).toContain('WITNESS_SPACE');
    expect(witnessChecks(desk.engine).map(({word}) => word)).toEqual(['ready']);
    renew({warnings: {version: 'old'}});
    expect(desk.alarms()).toContain('WITNESS_VERSION');
    expect(desk.alarms()).not.toContain('WITNESS_SPACE');
  });
});

describe('a reload that changes the arbiter', () => {
  const longer = {...config, witness: {...witness, ttlMs: 60_000}};
  const asked = () => desk.engine.witness.asked!;

  it('asks for a lease of its own: the former one ends by its former time', () => {
    holding();
    const leaseId = desk.engine.witness.lease.id;
    desk.give({type: 'reload', config: longer});
    desk.runUntil(desk.nowMs + 10);
    answer();
    desk.runUntil(desk.nowMs + 10);
    expect(asked().question).toMatchObject({kind: 'acquire', ttlMs: 60_000});
    expect(asked().question).not.toMatchObject({leaseId});
  });

  it('takes no answer to a question of before for one to its own', () => {
    desk.runUntil(10);
    const {id} = asked();
    desk.give({type: 'reload', config: longer});
    desk.runUntil(20);
    expect(asked().id).not.toBe(id);
  });
});

describe('a node that leaves', () => {
  const shutdown = {verb: 'shutdown', keep: false, keepMs: 0} as const;
  const asked = (): string | undefined => desk.engine.witness.asked?.question.kind;

  function leaves(change: Partial<typeof shutdown> | {keep: true} = {}): void {
    desk.probe('down');
    holding();
    if (asked() !== undefined) answer();
    desk.take();
    desk.command({...shutdown, ...change});
    desk.runUntil(desk.nowMs + 10);
  }

  it('gives its lease back before it says goodbye, and asks for none again', () => {
    leaves();
    expect(asked()).toBe('release');
    expect(holdsWitnessLease(desk.engine)).toBe(false);
    expect(desk.take().filter((line) => /^(reply|exit)/.test(line))).toEqual([]);
    answer({done: true});
    desk.runUntil(desk.nowMs + 1_000);
    expect(desk.take().filter((line) => /^(reply|exit|ask)/.test(line))).toMatchSnapshot();
  });

  it('does not wait for an etcd that does not answer', () => {
    leaves();
    desk.runUntil(desk.nowMs + 10_000);
    expect(desk.take()).toContain('exit 0');
  });

  it('keeps its lease where it keeps its services', () => {
    leaves({keep: true});
    expect(asked()).not.toBe('release');
    expect(holdsWitnessLease(desk.engine)).toBe(true);
  });
});

describe('a mark', () => {
  it('counts where it was asked for after the last sign of life', () => {
    holding();
    asksForMark();
    answer();
    expect(mark()).not.toBeNull();
  });

  it('that was asked for before the last sign of life does not', () => {
    holding();
    asksForMark();
    const issuedMs = desk.nowMs;
    desk.nowMs += 1;
    desk.runUntil(desk.nowMs);
    peer.runUntil(issuedMs + 1_000);
    exchange(peer, desk);
    answer({}, issuedMs);
    expect(mark()).toBeNull();
  });

  it('is gone with the next sign of life', () => {
    holding();
    asksForMark();
    answer();
    peer.runUntil(desk.nowMs + 1_000);
    exchange(peer, desk);
    expect(mark()).toBeNull();
  });

  it('that the arbiter refused is none', () => {
    holding();
    asksForMark();
    answer({done: false});
    expect(mark()).toBeNull();
  });
});
