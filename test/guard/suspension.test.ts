/** The guard suspends a service at its deadline, and lets it go on only by order. */

import {describe, expect, it} from 'vitest';
import {lastStepsMs} from '../../src/base/common/ending.ts';
import {noKillTarget} from '../../src/base/common/kill-target.ts';
import {address, program, rig, web} from './rig.ts';

const suspendMs = 60_000;
const resumed = [web];
const timeOf = (line = ''): number => Number.parseInt(line, 10);

function suspended() {
  const made = rig();
  made.order({suspendMs});
  made.runTo(10_000);
  expect(made.done.splice(0)).toEqual(['8000 freeze', '8000 suspended', '8000 remove']);
  return made;
}

describe('a suspended service', () => {
  it('stays suspended when only its lease is back', () => {
    const {guard, done, order, runTo} = suspended();
    order({suspendMs});
    runTo(13_000);
    expect(done).toEqual([]);
    expect(guard.pendingDeadlines()).toEqual([
      {service: web, endMs: 8_000, isDoomed: true, isSuspended: true},
    ]);
  });

  it('goes on by order, until its next deadline', () => {
    const {done, order, runTo} = suspended();
    order({suspendMs}, {resumed});
    runTo(18_000);
    expect(done.slice(0, 3)).toEqual(['10000 thaw', '10000 resumed', '18000 freeze']);
  });

  it('is not thawed by an order that arrives after its new deadline', () => {
    const {world, done, order} = suspended();
    world.nowMs = 20_000;
    order({suspendMs, stopMs: 14_000, endMs: 18_000}, {atMs: 10_000, resumed});
    expect(done).toEqual(['20000 freeze', '20000 suspended', '20000 remove']);
  });

  it('is killed without a thaw when the daemon stops it', () => {
    const {done, order} = suspended();
    order({isStopping: true});
    expect(done).toEqual(['10000 kill', '10000 remove', '10000 ended']);
  });

  it('is killed when it is released, because nobody would thaw it', () => {
    const {done, order} = suspended();
    order(null);
    expect(done).toEqual(['10000 kill', '10000 release']);
  });

  it('goes on if one order resumes and releases it', () => {
    const {done, order} = suspended();
    order(null, {resumed});
    expect(done).toEqual(['10000 thaw', '10000 resumed', '10000 release']);
  });

  it('is killed at the limit', () => {
    const {done, runTo} = suspended();
    runTo(100_000);
    expect(done).toEqual(['68000 kill', '68000 remove', '68000 ended']);
  });

  it('is killed when somebody else has thawed it', () => {
    const {world, done, runTo} = suspended();
    world.survives = true;
    runTo(10_600);
    expect(done[0]).toBe('10500 kill');
  });

  it('waits for its kill targets under a new guard, and causes no reset', () => {
    const {guard, done, order, runTo, tick} = rig({'app#1': noKillTarget});
    order({suspendMs, stopMs: -9_000, endMs: -9_000, isSuspended: true});
    runTo(3_000);
    guard.setKillTargets(web, {'app#1': program});
    tick();
    runTo(30_000);
    expect(done).toEqual(['3000 freeze', '3000 suspended']);
  });
});

describe('a stand-in that knows no kill targets yet', () => {
  function hears(atMs: number) {
    const made = rig(null);
    made.order({suspendMs});
    made.world.nowMs = atMs;
    return made;
  }
  const news = {service: web, kind: 'suspended', remains: [], lateMs: 0} as const;

  it.each([
    ['before its own deadline', 7_900, false],
    ['after a stall', 9_000, false],
    ['when it has begun a second look', 9_000, true],
  ])('leaves alone what the guard has suspended, and hears of it %s', (_, atMs, isLate) => {
    const {guard, done, runTo, tick} = hears(atMs);
    if (isLate) tick();
    done.length = 0;
    guard.mirrorRealGuard(news, atMs);
    tick();
    runTo(12_000);
    guard.setKillTargets(web, {'app#1': program});
    tick();
    runTo(30_000);
    expect(done).toEqual(['12000 freeze', '12000 suspended']);
  });

  it('resets the node if it has heard nothing of the guard', () => {
    const {done, runTo} = hears(0);
    runTo(30_000);
    expect(done).toEqual(['4000 stopping', expect.stringMatching(/^8400 reset/)]);
  });
});

describe('at its deadline', () => {
  it('a process that neither freezes nor dies causes a reset in time', () => {
    const {world, done, order, runTo} = rig();
    world.survives = true;
    order({suspendMs});
    runTo(20_000);
    expect(done.at(-1)).toMatch(/reset app#1$/);
    expect(timeOf(done.at(-1))).toBeLessThan(8_000 + lastStepsMs);
  });

  it('a service without a freezer has had its stop', () => {
    const {done, order, runTo} = rig({'app#1': {processes: program.processes!, isWhole: true}});
    order({suspendMs});
    runTo(20_000);
    expect(done).toEqual(['4000 stopping', '8000 kill', '8000 ended']);
  });
});

describe('after a pause of the machine, what only its stop ends', () => {
  function woken(atMs = 30_000) {
    const made = rig({'app#1': program, 'fs#1': noKillTarget, 'ip#1': address});
    made.order({});
    made.world.nowMs = atMs;
    made.tick();
    expect(made.done.splice(0)).toEqual(
      ['freeze', 'suspended', 'remove'].map((one) => `${atMs} ${one}`),
    );
    return made;
  }

  it('goes on if nobody has taken over', () => {
    const {done, order, runTo} = woken();
    runTo(31_000);
    order({}, {resumed});
    runTo(34_000);
    expect(done).toEqual(['31000 thaw', '31000 resumed']);
  });

  it('causes a reset if another node has', () => {
    const {done, order, runTo} = woken();
    order({isStopping: true, isTaken: true});
    runTo(40_000);
    expect(done.at(-1)).toBe('30400 reset fs#1');
  });

  it('causes a reset if nobody answers, because another node may have', () => {
    const {done, runTo} = woken();
    runTo(60_000);
    expect(done[0]).toBe('32000 kill');
    expect(done.at(-1)).toBe('32400 reset fs#1');
  });

  it('causes a reset in time if the deadline can still be met', () => {
    const {done, runTo} = woken(8_100);
    runTo(60_000);
    expect(done.at(-1)).toMatch(/reset fs#1$/);
    expect(timeOf(done.at(-1))).toBeLessThan(8_000 + lastStepsMs);
  });
});

describe('a server that was restarted from outside', () => {
  function held() {
    const made = rig({'app#1': {...program, mains: [{pid: 7, started: 1}]}});
    made.order({suspendMs});
    return made;
  }

  it('gets its stop in place of a suspension', () => {
    const {guard, world, done, runTo} = held();
    world.isStray = true;
    runTo(5_000);
    guard.stopEnded(web, true);
    runTo(20_000);
    expect(done).toEqual(['4000 stopping', '5000 stopped']);
  });

  it('causes a reset if there is no time left for that', () => {
    const {world, done, runTo} = held();
    runTo(7_999);
    world.isStray = true;
    runTo(20_000);
    expect(done).toEqual(['8000 kill', '8400 reset app#1']);
  });

  it('is suspended once the daemon has taken it back', () => {
    const {guard, world, done, runTo} = held();
    world.isStray = true;
    runTo(3_000);
    world.isStray = false;
    guard.setKillTargets(web, {'app#1': {...program, mains: [{pid: 8, started: 2}]}});
    runTo(20_000);
    expect(done).toEqual(['8000 freeze', '8000 suspended']);
  });

  it('is not taken for one whose stop has ended the main process', () => {
    const {world, done, order, runTo} = held();
    order({isStopping: true}, {quietMs: 60_000});
    world.isStray = true;
    runTo(20_000);
    expect(done).toEqual(['8000 kill', '8000 ended']);
  });
});
