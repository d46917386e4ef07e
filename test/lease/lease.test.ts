/** How the lease follows a change of its terms. This node has one peer and one disk. */

import {describe, expect, test} from 'vitest';
import {Grants} from '../../src/lease/grants.ts';
import {Lease, type Grantors, type LeaseBasis} from '../../src/lease/lease.ts';
import type {Terms} from '../../src/lease/terms.ts';

const termsWith = (leaseMs: number, change: Partial<Terms> = {}): Terms => ({
  ackMs: 5_000,
  storeMs: new Map([['disk', leaseMs]]),
  leaseMs,
  shortMs: Infinity,
  extendedMs: 0,
  ...change,
});
const pair: Grantors = {
  stores: {disks: [{id: 'disk'}], witness: null},
  peers: new Map([['peer', -Infinity]]),
  quorum: null,
};
const service = {contenders: ['self', 'peer'], stopMs: 30_000};
/** Each test changes the terms with this report. */
const change = {sequence: 10, atMs: 2_000};

function grantsWith(terms: Terms): Grants {
  const grants = new Grants(terms);
  grants.enrol(['peer', 'disk'], 0);
  return grants;
}

/** Completes a write of the report `sequence` that was issued at `atMs`. */
function write(grants: Grants, sequence: number, atMs: number, tookMs = 10): boolean {
  return grants.store('disk', {sequence, atMs}, atMs + tookMs);
}

function leaseOf(grants: Grants, nowMs = 3_000, basis: LeaseBasis = 'proven'): Lease {
  return new Lease(grants, pair, {nowMs, basis});
}

const endOf = (grants: Grants): number => leaseOf(grants).mustBeStoppedMs(service);

describe('looser terms', () => {
  function lengthened(): Grants {
    const grants = grantsWith(termsWith(8_000));
    write(grants, 5, 1_000);
    grants.announce(termsWith(30_000, {ackMs: 20_000}), change);
    return grants;
  }

  test('do not extend an earlier write', () => {
    expect(endOf(lengthened())).toBe(9_000);
  });

  test('do not apply to a later write of an older report', () => {
    const grants = lengthened();
    expect(write(grants, 9, 2_500)).toBe(false);
    expect(endOf(grants)).toBe(10_500);
  });

  test('apply from the write of their first report', () => {
    const grants = lengthened();
    expect(write(grants, 10, 2_000)).toBe(true);
    expect(endOf(grants)).toBe(32_000);
    expect(write(grants, 11, 2_500)).toBe(false);
  });

  test('apply to a peer that has acknowledged a later heartbeat than their first', () => {
    const grants = lengthened();
    expect(grants.acknowledge('peer', 2_000)).toBe(false);
    expect(endOf(grants)).toBe(9_000);
    expect(grants.acknowledge('peer', 2_001)).toBe(true);
    expect(endOf(grants)).toBe(22_001);
  });

  test('reserve more time for a stop only when no older grant can be running', () => {
    const grants = lengthened();
    expect(leaseOf(grants, 8_999).reserveMs(service)).toBe(4_000);
    expect(leaseOf(grants, 9_000).reserveMs(service)).toBe(15_000);
  });

  test('do not extend the lease that a new daemon presumes', () => {
    const grants = grantsWith(termsWith(8_000));
    grants.announce(termsWith(30_000), change);
    grants.enrol(['peer', 'disk'], 2_000);
    expect(leaseOf(grants, 3_000, 'presumed').mustBeStoppedMs(service)).toBe(8_000);
    expect(endOf(grants)).toBe(-Infinity);
  });
});

describe('stricter terms', () => {
  test('shorten an earlier write and an earlier acknowledgement at once', () => {
    const grants = grantsWith(termsWith(30_000, {ackMs: 20_000}));
    write(grants, 5, 1_000);
    grants.acknowledge('peer', 1_000);
    grants.announce(termsWith(8_000), change);
    expect(endOf(grants)).toBe(9_000);
  });

  test('are not loosened by a short lease that is longer than an old acknowledgement', () => {
    const grants = grantsWith(termsWith(8_000, {ackMs: 1_000}));
    grants.acknowledge('peer', 1_000);
    grants.announce(termsWith(8_000, {ackMs: 10_000, shortMs: 9_000}), change);
    expect(endOf(grants)).toBe(2_000);
  });

  test('outlast a return to the former terms, until that is confirmed', () => {
    const grants = grantsWith(termsWith(8_000));
    write(grants, 5, 1_000);
    grants.acknowledge('peer', 1_000);
    grants.announce(termsWith(8_000, {shortMs: 4_000}), {sequence: 7, atMs: 1_500});
    grants.announce(termsWith(8_000), change);
    expect([endOf(grants), grants.countShort()]).toEqual([5_000, 2]);
    write(grants, 10, 2_000);
    expect([endOf(grants), grants.countShort()]).toEqual([10_000, 1]);
  });
});

describe('the extension of the last node', () => {
  function extended(): Grants {
    const grants = grantsWith(termsWith(8_000));
    grants.announce(termsWith(8_000, {extendedMs: 64_000}), change);
    return grants;
  }

  test.each([
    [3_999, 66_000],
    [4_000, 10_000],
  ])('after a first write that takes %d ms lasts until %d', (tookMs, endMs) => {
    const grants = extended();
    write(grants, 10, 2_000, tookMs);
    expect(endOf(grants)).toBe(endMs);
  });

  test.each([
    [62_999, 67_000],
    [63_000, 11_000],
  ])('after a second write that takes %d ms lasts until %d', (tookMs, endMs) => {
    const grants = extended();
    write(grants, 10, 2_000);
    write(grants, 11, 3_000, tookMs);
    expect(endOf(grants)).toBe(endMs);
  });
});

test('an acknowledgement that arrives out of order does not shorten the lease', () => {
  const grants = grantsWith(termsWith(8_000));
  grants.acknowledge('peer', 2_000);
  grants.acknowledge('peer', 1_000);
  expect(endOf(grants)).toBe(7_000);
});

test('a store that a reload has added is presumed only from that moment', () => {
  const grants = new Grants(termsWith(8_000));
  grants.enrol(['peer'], 0);
  grants.enrol(['peer', 'disk'], 2_000);
  expect(leaseOf(grants, 3_000, 'presumed').mustBeStoppedMs(service)).toBe(10_000);
  expect(endOf(grants)).toBe(-Infinity);
});

test('a copy of the table is independent of the original', () => {
  const grants = grantsWith(termsWith(8_000));
  write(grants, 5, 1_000);
  grants.announce(termsWith(30_000), change);
  const copy = grants.copy();
  write(copy, 9, 2_500);
  expect([endOf(grants), endOf(copy)]).toEqual([9_000, 10_500]);
});
