/** The guard's request for the long lease, with a helper, disks and an etcd that the test plays. */

import {describe, expect, it} from 'vitest';
import type {WitnessAnswer, WitnessQuestion} from '../../../src/arbitration/witness.ts';
import {wait} from '../../../src/base/common/work.ts';
import {requestOf, LongLeaseRequester, storeRequest} from '../../../src/guard/lease-request.ts';
import type {ChildListener, FromLeaseWatcher} from '../../../src/guard/messages.ts';
import type {LeaseExtension} from '../../../src/guard/types.ts';
import {configOf, defaultShape} from '../../../src/tools/sim/shape.ts';
import {node1} from '../../engine/rig.ts';
import {machine} from './host.ts';

function helper(disks: number, leaseId: string | null, {canAsk = true} = {}) {
  const {timers, runTo} = machine();
  const said: FromLeaseWatcher[] = [];
  const writes: (() => void)[] = [];
  const questions: WitnessQuestion[] = [];
  let resume: (answer: WitnessAnswer) => void;
  const ask = (question: WitnessQuestion) => {
    questions.push(question);
    return wait<WitnessAnswer>((given) => (resume = given));
  };
  const config = configOf({...defaultShape, disks});
  storeRequest(requestOf({node: node1, config, witness: {lease: {id: leaseId}}}), {
    timers,
    writeRequest: (_disk, done) => void writes.push(done),
    ask: canAsk ? ask : null,
    say: (one) => void said.push(one),
  });
  const answer = (outcome: object): void => {
    resume({outcome} as WitnessAnswer);
    runTo(0);
  };
  return {said, writes, questions, answer};
}

describe('the helper', () => {
  it.each([
    [1, 1],
    [2, 2],
    [3, 2],
  ])('of %i disks needs %i', (disks, needed) => {
    const {said, writes} = helper(disks, null);
    expect(writes).toHaveLength(disks);
    for (const done of writes.slice(1, needed)) done();
    expect(said).toEqual([]);
    writes[0]!();
    expect(said).toEqual([{stored: 'disks'}]);
  });

  it.each([
    [{ok: true, done: true}, [{stored: 'arbiter'}]],
    [{ok: true, done: false}, []],
    [{ok: false}, []],
  ])('asks etcd under the lease of the daemon, and after %j says %j', (outcome, expected) => {
    const {said, questions, answer} = helper(0, 'a');
    expect(questions).toEqual([{kind: 'term', leaseId: 'a', entry: {life: 0, isShort: false}}]);
    answer(outcome);
    expect(said).toEqual(expected);
  });

  it('does not ask etcd without a lease, or without a way to it', () => {
    expect(helper(0, null).questions).toEqual([]);
    expect(helper(0, 'a', {canAsk: false}).questions).toEqual([]);
  });
});

describe('the guard', () => {
  const ask = {sinceMs: 0, atMs: 0, diskMs: 8_000, arbiterMs: 9_000, addressesMs: 6_000};

  function guard() {
    const {timers, log, runTo} = machine();
    const [listeners, grants] = [[] as ChildListener<FromLeaseWatcher>[], [] as LeaseExtension[]];
    const requests = new LongLeaseRequester({
      nowMs: () => timers.nowMs(),
      start: (listener) => {
        listeners.push(listener);
        return {tell: () => log('told'), kill: () => log('killed')};
      },
      granted: (grant) => void grants.push(grant),
    });
    return {requests, listeners, grants, runTo};
  }

  it('asks only if it has an order, and the lease is short', () => {
    const {requests, runTo} = guard();
    expect(requests.requestIfDue(ask, true)).toBe(Infinity);
    requests.order = 'order';
    expect([requests.requestIfDue(undefined, true), runTo(0)]).toEqual([Infinity, []]);
  });

  it('takes only a stored request for granted, and ends the helper after 5 s', () => {
    const {requests, listeners, grants, runTo} = guard();
    requests.order = 'order';
    expect([requests.requestIfDue(ask, false), runTo(100)]).toEqual([5_000, ['0 told']]);
    listeners[0]!.hear({keptMs: 60_000});
    listeners[0]!.hear({stored: 'arbiter'});
    expect(grants).toEqual([{askedMs: 0, atMs: 100, untilMs: {service: 9_000, addresses: 0}}]);
    runTo(5_000);
    expect([requests.requestIfDue(ask, false), runTo(5_000)]).toEqual([Infinity, ['5000 killed']]);
  });
});
