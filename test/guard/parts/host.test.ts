/** The guard's timer, and its reset. */

import {describe, expect, it} from 'vitest';
import {resetNode, ticker} from '../../../src/guard/host.ts';
import type {GuardNews} from '../../../src/guard/types.ts';
import {web} from '../rig.ts';
import {machine} from './host.ts';

describe('the ticker', () => {
  it('ticks once for several wakes, and forgets the time of an earlier tick', () => {
    const {host, log, runTo} = machine();
    const duesMs = [500, 700, Infinity];
    const wake = ticker(host, () => (log('tick'), duesMs.shift()!));
    wake();
    wake();
    runTo(100);
    wake();
    expect(runTo(10 ** 7)).toEqual(['100 tick', '700 tick']);
  });

  it('waits for an hour at most', () => {
    const {host, log, runTo} = machine();
    ticker(host, () => (log('tick'), 10 ** 10))();
    expect(runTo(4_000_000)).toEqual(['0 tick', '3600000 tick']);
  });
});

describe('a reset', () => {
  const news: GuardNews = {service: web, kind: 'reset', remains: ['app#1'], lateMs: 0};

  it.each([
    [10, 10],
    [5_000, 100],
  ])('with a note of %i ms comes once, at %i ms', (noteMs, atMs) => {
    const {host, world, log, runTo} = machine();
    world.noteMs = noteMs;
    resetNode({...host, observe: ({kind}) => log(`seen ${kind}`)}, news, () => log('failed'));
    expect(runTo(9_000)).toEqual(['0 seen reset', '0 note reset', `${atMs} reset`]);
  });

  it('that fails says what is left', () => {
    const {host, world, runTo} = machine();
    const told: GuardNews[] = [];
    world.resetFault = 'EPERM';
    resetNode(host, news, (left) => told.push(left));
    runTo(1_000);
    expect(told).toEqual([
      {...news, kind: 'left', remains: ['app#1', expect.stringContaining('EPERM')]},
    ]);
  });
});
