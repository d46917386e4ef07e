/** The guard's own rules, for a service that is not to be suspended. */

import {describe, expect, it} from 'vitest';
import {checkMs} from '../../src/base/common/ending.ts';
import {noKillTarget} from '../../src/base/common/kill-target.ts';
import {address, program, rig, web} from './rig.ts';

describe('the guard', () => {
  it('does nothing while the deadline moves', () => {
    const {done, order, runTo} = rig();
    for (let ms = 0; ms < 60_000; ms += 3_900) {
      runTo(ms);
      order({});
    }
    expect(done).toEqual([]);
  });

  it('runs the stop, and ends nothing if that succeeds', () => {
    const {guard, done, order, runTo} = rig();
    order({});
    runTo(5_000);
    guard.stopEnded(web, true);
    runTo(20_000);
    expect(done).toEqual(['4000 stopping', '5000 stopped']);
    expect(guard.isIdle).toBe(true);
  });

  it('keeps its kill target when its own stop has emptied the cgroup', () => {
    const {guard, done, order, runTo} = rig();
    order({});
    runTo(5_000);
    guard.resourceStopped(web, 'ip#1');
    guard.setKillTargets(web, {'app#1': {...program, isWhole: false}, 'ip#1': noKillTarget});
    runTo(20_000);
    expect(done).toEqual(['4000 stopping', '8000 kill', '8000 ended']);
  });

  it('kills and then removes the addresses, if the stop fails', () => {
    const {guard, done, order, runTo} = rig();
    order({});
    runTo(5_000);
    guard.stopEnded(web, false);
    runTo(20_000);
    expect(done).toEqual(['4000 stopping', '8000 kill', '8000 remove', '8000 ended']);
  });

  it('leaves the stop to a daemon that does it, until that daemon falls silent', () => {
    const {done, order, runTo} = rig();
    order({});
    runTo(3_900);
    order({stopMs: 4_000, endMs: 8_000, isStopping: true});
    runTo(7_000);
    expect(done).toEqual(['5900 stopping']);
  });

  it('gives daemons that are starting half of the time for the stop, and no more', () => {
    const {guard, done, order, runTo, tick} = rig();
    order({});
    for (const ms of [3_000, 5_000, 5_900]) {
      runTo(ms);
      guard.expectDaemon();
      tick();
    }
    runTo(7_000);
    expect(done).toEqual(['6000 stopping']);
  });

  it('does not begin a stop for which the daemon has come back in time', () => {
    const {world, done, order, runTo, tick} = rig();
    world.canStop = false;
    order({});
    runTo(4_300);
    order({});
    world.canStop = true;
    tick();
    runTo(8_200);
    expect(done).toEqual([]);
  });

  it.each([
    ['a process survives', {'app#1': program}, 'app#1'],
    ['it can not hold a resource', {'fs#1': noKillTarget}, 'fs#1'],
  ])('resets the node if %s', (_, killTargets, left) => {
    const {world, done, order, runTo} = rig(killTargets);
    world.survives = true;
    order({});
    runTo(20_000);
    expect(done.at(-1)).toBe(`${8_000 + checkMs} reset ${left}`);
  });

  it('takes a service that nobody has described for one that it can not hold', () => {
    const {done, order, runTo} = rig(null);
    order({}, {mayReset: false});
    runTo(20_000);
    expect(done.at(-1)).toBe(`${8_000 + checkMs} left`);
  });

  it('needs no reset for a resource whose stop is confirmed during the check', () => {
    const {guard, done, order, runTo} = rig({'fs#1': noKillTarget, 'app#1': program});
    order({});
    runTo(8_100);
    guard.resourceStopped(web, 'fs#1');
    runTo(20_000);
    expect(done).toEqual(['4000 stopping', '8000 kill', '8110 ended']);
  });

  it('needs no reset for a service that the daemon releases during the check', () => {
    const {done, order, runTo} = rig({'fs#1': noKillTarget});
    order({});
    runTo(8_100);
    order(null);
    runTo(20_000);
    expect(done).toEqual(['4000 stopping', '8100 release']);
  });

  it('ends the service after a pause of the machine, although the daemon has a new lease', () => {
    const {world, done, order, runTo} = rig();
    order({});
    world.nowMs = 30_000;
    order({});
    runTo(60_000);
    expect(done.slice(0, 3)).toEqual(['30000 freeze', '30000 suspended', '30000 remove']);
    expect(done.slice(3)).toEqual(['32000 kill', '32000 remove', '32000 ended']);
  });

  it('ends nothing after its own pause if the daemon has renewed in time', () => {
    const {guard, world, done, order, tick} = rig();
    order({});
    world.nowMs = 9_000;
    const term = {services: [web], scope: 'service', isStopping: false} as const;
    const terms = [{...term, stopMs: 11_000, endMs: 15_000}];
    guard.order({atMs: 7_000, quietMs: 2_000, mayReset: true, released: [], terms});
    tick();
    expect(done).toEqual([]);
  });

  it('acts once on a deadline, and holds the next one', () => {
    const {guard, done, order, runTo} = rig();
    order({});
    runTo(9_000);
    order({stopMs: 4_000, endMs: 8_000});
    expect(done.filter((one) => one.endsWith('ended'))).toHaveLength(1);
    order({});
    expect(guard.pendingDeadlines()).toEqual([{service: web, endMs: 17_000, isDoomed: false}]);
  });
});

describe('the guard of a service of class address', () => {
  const term = {scope: 'addresses', stopMs: 1_000, endMs: 1_000} as const;

  it('only removes the addresses', () => {
    const {done, order, runTo} = rig({'ip#1': address, 'app#1': program, 'fs#1': noKillTarget});
    order(term);
    runTo(20_000);
    expect(done).toEqual(['1000 remove', '1000 unplugged']);
  });

  it('lets a daemon that was stalled with it keep them', () => {
    const {world, done, order, runTo, tick} = rig();
    order(term);
    world.nowMs = 3_000;
    tick();
    runTo(3_200);
    order({...term, endMs: 4_200});
    runTo(4_000);
    expect(done).toEqual([]);
  });
});

describe('the guard of a node that is alone', () => {
  const isAlone = true;

  it('keeps the service while the lease watcher moves the deadline, and no longer', () => {
    const {guard, done, order, runTo, tick} = rig();
    order({}, {isAlone});
    for (let ms = 1_000; ms <= 60_000; ms += 1_000) {
      runTo(ms);
      guard.extendByWatcher(ms + 8_000);
      tick();
    }
    expect(guard.pendingDeadlines()).toEqual([{service: web, endMs: 68_000, isDoomed: false}]);
    // A daemon that wakes still has its old times.
    order({stopMs: 4_000, endMs: 8_000});
    runTo(80_000);
    expect(done).toEqual(['64000 stopping', '68000 kill', '68000 remove', '68000 ended']);
  });

  it('moves neither a deadline whose stop has begun, nor that of an address', () => {
    for (const scope of ['service', 'addresses'] as const) {
      const {guard, done, order, runTo, tick} = rig();
      order({scope}, {isAlone});
      runTo(5_000);
      guard.extendByWatcher(13_000);
      tick();
      runTo(9_000);
      expect(done).toContain('8000 remove');
    }
  });

  it.each([
    {wokeMs: 30_000, keptMs: 38_000, first: '34000 stopping'},
    {wokeMs: 30_000, keptMs: null, first: '31000 kill'},
    {wokeMs: 7_500, keptMs: null, first: '8000 freeze'},
  ])('waits for one look after a stall: $first', ({wokeMs, keptMs, first}) => {
    const {guard, world, done, order, runTo, tick} = rig();
    order({}, {isAlone});
    world.nowMs = wokeMs;
    // A renewal after the deadline proves nothing.
    if (wokeMs > 8_000) order({}, {isAlone});
    tick();
    if (keptMs !== null) guard.extendByWatcher(keptMs);
    tick();
    runTo(40_000);
    expect(done[0]).toBe(first);
  });

  it.each(['order', 'look'])('goes on waiting after one %s from before the stall', (late) => {
    const {guard, world, done, order, runTo, tick} = rig();
    order({}, {isAlone});
    world.nowMs = 20_000;
    tick();
    if (late === 'order') order({stopMs: 4_100, endMs: 8_100}, {isAlone, atMs: 100});
    else guard.extendByWatcher(8_100);
    tick();
    runTo(40_000);
    expect(done[0]).toBe('21000 kill');
  });

  it('waits again after a further stall, but not for ever', () => {
    const {world, done, order, tick} = rig();
    order({}, {isAlone});
    for (world.nowMs = 10_000; world.nowMs < 90_000; world.nowMs += 10_000) tick();
    expect(done[0]).toBe('40000 freeze');
  });
});
