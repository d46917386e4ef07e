/** What the questions about an address prove, by the clock. */

import {describe, expect, it} from 'vitest';
import {Tally} from '../../../src/drivers/ip/address/monitor.ts';

const nobody = (): boolean => false;

function askedAt(...timesMs: readonly number[]): Tally {
  const tally = new Tally(200);
  for (const atMs of timesMs) tally.asked(atMs);
  return tally;
}

describe('an early search', () => {
  it.each([
    ['has not begun', [], 5_000, 'early'],
    ['has not given the last question its time', [0, 200, 400], 599, 'early'],
    ['has three questions without an answer', [0, 200, 400], 600, 'free'],
    ['has lasted long enough, with too few questions', [0, 390], 600, 'early'],
    ['has ended a while ago', [0, 200, 400], 801, 'unknown'],
    ['was interrupted', [0, 200, 400, 900], 1_000, 'early'],
  ])('that %s', (_title, timesMs, nowMs, expected) => {
    expect(askedAt(...timesMs).finding(nowMs, nobody)).toBe(expected);
  });

  it('begins anew when a packet may be lost', () => {
    const tally = askedAt(0, 200, 400);
    tally.doubt();
    expect(tally.finding(600, nobody)).toBe('unknown');
    tally.asked(600);
    expect(tally.finding(800, nobody)).toBe('early');
  });

  it('counts an answer until a whole search has followed it', () => {
    const tally = askedAt(0, 200, 400, 600);
    tally.hear('aa', 1);
    expect([790, 802].map((nowMs) => tally.finding(nowMs, nobody))).toEqual([
      {hardware: 'aa'},
      'free',
    ]);
  });

  it('with short gaps takes three of them, and outlasts a pause of several', () => {
    const tally = new Tally(50);
    for (const atMs of [0, 50, 100]) tally.asked(atMs);
    const found = [149, 150, 400, 501].map((nowMs) => tally.finding(nowMs, nobody));
    expect(found).toEqual(['early', 'free', 'free', 'unknown']);
  });

  it('does not take a pause after an answer for a search', () => {
    const tally = new Tally(50);
    for (const atMs of [0, 50, 100]) tally.asked(atMs);
    tally.hear('aa', 101);
    for (const atMs of [400, 450]) tally.asked(atMs);
    expect(tally.finding(500, nobody)).toBe('early');
    tally.asked(500);
    expect(tally.finding(550, nobody)).toBe('free');
  });

  it('waits whether a host that has answered before the start answers again', () => {
    const tally = askedAt(0, 200, 400);
    tally.hear('aa', 401);
    expect(tally.finding(600, nobody, 550)).toBe('early');
    tally.hear('aa', 601);
    expect(tally.finding(602, nobody, 550)).toEqual({hardware: 'aa'});
  });

  it('excuses one host, and not the other', () => {
    const tally = askedAt(0, 200, 400);
    const isOwner = (hardware: string): boolean => hardware === 'aa';
    tally.hear('aa', 401);
    expect(tally.finding(600, isOwner)).toBe('free');
    tally.hear('bb', 401);
    expect(tally.finding(600, isOwner)).toEqual({hardware: 'bb'});
  });
});
