/** The guard's request for the long lease, with a helper and stores that the test plays. */

import {describe, expect, it} from 'vitest';
import {LongLeaseRequester, storeRequest} from '../../../src/guard/lease-request.ts';
import type {ChildListener, FromLeaseWatcher} from '../../../src/guard/messages.ts';
import type {LeaseExtension} from '../../../src/guard/types.ts';
import {configOf, defaultShape} from '../../../src/tools/sim/shape.ts';
import {node1} from '../../engine/rig.ts';
import {machine} from './host.ts';

function helper(disks: number, etcd = false) {
  const said: FromLeaseWatcher[] = [];
  const writes: (() => void)[] = [];
  const config = configOf({...defaultShape, disks, ...(etcd && {etcd})});
  storeRequest(
    {node: node1, config},
    {
      writeRequest: (_store, done) => void writes.push(done),
      say: (one) => void said.push(one),
    },
  );
  return {said, writes};
}

describe('the helper', () => {
  it.each([
    [1, 1],
    [2, 2],
    [3, 2],
  ])('of %i disks needs %i', (disks, needed) => {
    const {said, writes} = helper(disks);
    expect(writes).toHaveLength(disks);
    for (const done of writes.slice(1, needed)) done();
    expect(said).toEqual([]);
    writes[0]!();
    expect(said).toEqual([{stored: 'disks'}]);
  });

  it('reports the witness by itself, and does not count it among the disks', () => {
    const {said, writes} = helper(3, true);
    expect(writes).toHaveLength(4);
    writes[0]!();
    writes[3]!();
    expect(said).toEqual([{stored: 'arbiter'}]);
    writes[1]!();
    expect(said).toEqual([{stored: 'arbiter'}, {stored: 'disks'}]);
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
    expect(grants).toEqual([{askedMs: 0, atMs: 100, untilMs: {service: 9_000, addresses: 6_000}}]);
    runTo(5_000);
    expect([requests.requestIfDue(ask, false), runTo(5_000)]).toEqual([Infinity, ['5000 killed']]);
  });
});
