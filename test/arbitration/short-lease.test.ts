/** Rule D27: what the end of a short lease proves, and what it leaves to the other rules. */

import {describe, expect, it} from 'vitest';
import {mayFenceWithoutDelay} from '../../src/judge/leases.ts';
import type {PeerEvidence} from '../../src/judge/types.ts';
import {naming} from '../naming.ts';
import {witness, ask, expiredDisk, freshLink, majority, peer, verdictOn} from './question.ts';

const nothingSaid = {onDisks: false, byMajority: false};
const onDisks = {...nothingSaid, onDisks: true};
const byMajority = {...nothingSaid, byMajority: true};

/** The slot has changed within the dead time, so the long lease would be far from its end. */
const recent = {...expiredDisk, changeAgeMs: 2_000};
const silent = {...recent, isSilent: true} as const;
const quorum = {...majority, quietMs: [6_000, 6_000]};
/** With the long lease the node would have 3 s left to stop its services. */
const slowStop = {...witness, ...silent, medium: witness.medium, stopMs: 4_000};

describe('a short lease that has ended', () => {
  it.each<readonly [string, Partial<PeerEvidence>, string]>([
    [
      'is a proof if the disk has no request for the long one',
      {short: onDisks, disks: [silent]},
      'take disk-lease-expired P2 D27',
    ],
    [
      'does not prove the reset by a watchdog',
      {short: onDisks, disks: [{...silent, watchdogMs: 5_000}]},
      'take disk-lease-expired P2 D27',
    ],
    [
      'is no proof before the disk was read',
      {short: nothingSaid, disks: [{...expiredDisk, changeAgeMs: 8_500}]},
      'wait disk-wait P0 D5',
    ],
    [
      'leaves a slot that changes as a sign of life',
      {short: nothingSaid, disks: [recent]},
      'refuse peer-disk-alive P0 D5',
    ],
    [
      'is no proof on a disk that this node can not write',
      {short: onDisks, disks: [{...silent, writeAgeMs: null}]},
      'refuse disk-unreadable P0 D9',
    ],
    [
      'is no proof while a link is heard',
      {short: onDisks, disks: [silent], links: [freshLink]},
      'refuse peer-alive P0 D1',
    ],
    [
      'is a proof if a majority has heard no request',
      {short: byMajority, quorum},
      'take quorum-granted P2 D27',
    ],
    [
      'is no proof before a majority has said so',
      {short: nothingSaid, quorum},
      'wait quorum-wait P0 D22',
    ],
    [
      'needs no time for the stop if the witness has no request',
      {short: onDisks, disks: [slowStop]},
      'take arbiter-granted P2 D27',
    ],
    [
      'is no proof on a witness that this node cannot write, whatever the disk shows',
      {short: onDisks, disks: [silent, {...slowStop, writeAgeMs: null}]},
      'refuse arbiter-unreachable P0 D9',
    ],
  ])('%s', (_title, change, says) => {
    expect(ask({peer: change})).toBe(says);
  });

  it('names the node, and who has seen no request', () => {
    const detailOf = (change: Partial<PeerEvidence>): string =>
      verdictOn({peer: change}).cause.detail;
    expect(detailOf({short: onDisks, disks: [silent]})).toEqual(naming('lease', 'node1', 'hb#9'));
    expect(detailOf({short: byMajority, quorum})).toEqual(naming('lease', 'node1', '2 nodes'));
  });

  it('allows fencing at once only if the disk has no request', () => {
    const times = {leaseMs: 8_000, deadMs: 5_000};
    expect(mayFenceWithoutDelay({...peer, short: onDisks, disks: [silent]}, times)).toBe(true);
    expect(mayFenceWithoutDelay({...peer, short: nothingSaid, disks: [recent]}, times)).toBe(false);
  });
});
