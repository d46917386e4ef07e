/** The corners of one deadline. By default its stop is due at 4000, and its end at 8000. */

import {describe, expect, it} from 'vitest';
import {serviceName} from '../../../src/base/common/ids.ts';
import {noKillTarget} from '../../../src/base/common/kill-target.ts';
import {
  newsKinds,
  type GuardNews,
  type DeadlineMessage,
  type ServiceDeadline,
} from '../../../src/guard/types.ts';
import {address, program, rig, web} from '../rig.ts';
import {orderAt} from './host.ts';

const db = serviceName('db');
const same = {stopMs: 4_000, endMs: 8_000};
const suspends = {suspendMs: 60_000};
const addresses = {scope: 'addresses', stopMs: 8_000, endMs: 8_000} as const;
const alone = {isAlone: true} as const;
const resumes = {resumed: [web]};
const withMain = {...program, mains: [{pid: 2, started: 1}]};
const withLoose = {'app#1': program, 'fs#1': noKillTarget};
const newsOf = (kind: GuardNews['kind'], lateMs = 0, service = web) => ({
  service,
  kind,
  remains: [],
  lateMs,
});

function held(
  term: Partial<ServiceDeadline> = {},
  rest: Partial<DeadlineMessage> = {},
  ...of: Parameters<typeof rig>
) {
  const all = rig(...of);
  all.order(term, rest);
  /** The guard has stood still until then. */
  const wake = (ms: number): void => ((all.world.nowMs = ms), all.tick());
  /** What happens from now on. */
  const later = (untilMs = 30_000): readonly string[] => {
    all.done.length = 0;
    all.tick();
    all.runTo(untilMs);
    return all.done;
  };
  return {...all, wake, later};
}

function at(ms: number, ...of: Parameters<typeof held>) {
  const all = held(...of);
  all.runTo(ms);
  all.done.length = 0;
  return all;
}

describe('the daemon', () => {
  it('is absent before its first order, after its quiet time, and when it is gone', () => {
    const {guard, order} = rig();
    expect(guard.isDaemonAbsent(0)).toBe(true);
    order({});
    expect([1_999, 2_000].map((ms) => guard.isDaemonAbsent(ms))).toEqual([false, true]);
    guard.daemonGone();
    expect(guard.isDaemonAbsent(0)).toBe(true);
  });

  it('renews without making the guard look stalled', () => {
    const {guard, world, done, wake} = held({stopMs: 8_000});
    world.canStop = false;
    guard.renew({order: orderAt(0, {stopMs: 12_000, endMs: 12_000}), atMs: 1_000, movedMs: 4_000});
    wake(12_000);
    expect([guard.isDaemonAbsent(2_999), done[0]]).toEqual([false, '12000 kill']);
  });

  it('releases only what it names, and may name what is not held', () => {
    const {guard, order, later} = held();
    order(null, {released: [db]});
    guard.mirrorRealGuard(newsOf('ended', 0, db), 0);
    guard.resourceStopped(db, 'a');
    expect(later(5_000)).toEqual(['4000 stopping']);
  });

  it.each([
    [program, address, ['8000 remove', '8000 ended']],
    [noKillTarget, {...program, isWhole: false}, ['8000 kill', '8400 reset a']],
  ])('may still better a kill target during the stop', (before, after, lines) => {
    const {guard, later} = at(5_000, {}, {}, {a: before, b: program});
    guard.setKillTargets(web, {a: after});
    expect(later()).toEqual(lines);
  });

  it('moves no deadline at the moment of its end', () => {
    const {world, order, done} = at(7_999);
    world.nowMs = 8_000;
    order({});
    expect(done[0]).toBe('8000 kill');
  });

  it('revives no deadline that is over by naming earlier ones', () => {
    const {guard, order, later} = at(5_000);
    guard.stopEnded(web, true);
    order({...same, endMs: 7_000});
    order(same);
    expect(later()).toEqual([]);
  });
});

it.each([
  ['that is held', 8_000, () => at(0)],
  ['that must not reset', Infinity, () => at(0, {}, {mayReset: false})],
  ['of addresses', Infinity, () => at(0, addresses)],
  ['whose service is suspended', Infinity, () => at(8_500, suspends)],
  ['whose service has ended', Infinity, () => at(8_500)],
])('a deadline %s may lead to a reset at %d', (_, ms, begin) => {
  const {guard, tick} = begin();
  tick();
  expect(guard.resettableMs).toBe(ms);
});

it.each([
  ['is saved while it is held', [{service: web, endMs: 8_000}], () => at(0)],
  ['is not saved if it only removes addresses', [], () => at(0, addresses)],
  ['is not saved once its service is suspended', [], () => at(8_500, suspends)],
  ['is not saved once its service has ended', [], () => at(8_500)],
])('a deadline %s', (_, deadlines, begin) => {
  expect(begin().guard.toSave().deadlines).toEqual(deadlines);
});

describe('the stop of the guard', () => {
  it.each([
    [9_000, ['9000 stopping']],
    [5_000, []],
  ])('that has failed is tried again for a stop at %i, or not', (stopMs, lines) => {
    const {guard, order, done, runTo} = at(5_000);
    guard.stopEnded(web, false);
    order({stopMs});
    runTo(12_000);
    expect(done).toEqual(lines);
  });

  it('that runs is not begun again for a later deadline, nor kept by the lease watcher', () => {
    const {guard, order, later} = at(5_000);
    guard.extendByWatcher(20_000);
    order({});
    expect(later()).toEqual(['13000 kill', '13000 remove', '13000 ended']);
  });

  it.each([true, false])('that has not begun does not end', (isClean) => {
    const {guard, later} = held();
    guard.stopEnded(web, isClean);
    expect(later(5_000)).toEqual(['4000 stopping']);
  });

  it('that ends after the kill spares the reset', () => {
    const {guard, done, runTo} = at(8_100, {}, {}, withLoose);
    guard.stopEnded(web, true);
    runTo(30_000);
    expect(done).toEqual(['8100 stopped']);
  });

  it('says how late it is, and so does the kill', () => {
    const {news, wake} = held();
    for (const ms of [4_050, 8_070]) wake(ms);
    expect(news).toEqual([newsOf('stopping', 50), newsOf('ended', 70)]);
  });

  it.each([withLoose, null])('says what is left if it may not reset', (targets) => {
    expect(at(9_000, {}, {mayReset: false}, targets).news.at(-1)).toMatchSnapshot();
  });
});

describe('after a stall', () => {
  it.each([
    [8_100, 'kill'],
    [8_101, 'freeze'],
  ])('until %i the step is a %s', (ms, step) => {
    const {world, done, runTo, wake} = held();
    world.canStop = false;
    runTo(5_000);
    wake(ms);
    expect(done[0]).toBe(`${ms} ${step}`);
  });

  it.each([
    [{}, 'freeze'],
    [{isTaken: true}, 'kill'],
  ] as const)('an order with %j leads to a %s', (term, step) => {
    const {world, order, done} = held(suspends);
    world.nowMs = 9_000;
    order({...suspends, ...term});
    expect(done[0]).toBe(`9000 ${step}`);
  });

  it('a takeover is remembered even if the next order does not mention it', () => {
    const {guard, done, wake} = held(suspends);
    guard.order(orderAt(9_000, {...suspends, isTaken: true}));
    guard.order(orderAt(9_000, suspends));
    wake(9_000);
    expect(done[0]).toBe('9000 kill');
  });

  it('the pause lasts until the reset if a kill could not stop everything', () => {
    const {world, runTo, wake, later} = held({}, {}, withLoose);
    world.canStop = false;
    runTo(5_000);
    wake(8_101);
    expect(later()).toEqual(['8600 kill', '8600 reset fs#1']);
  });

  it('what is being stopped is killed', () => {
    const [own, daemons] = [at(5_000), at(5_000, {...suspends, isStopping: true})];
    for (const {wake} of [own, daemons]) wake(9_000);
    expect([own.done[0], daemons.done[0]]).toEqual(['9000 kill', '9000 kill']);
  });

  it.each([
    [8_101, 0, 8_600],
    [8_550, 200, 8_950],
    [8_551, 200, 10_951],
  ])('until %i, with a lag of %i, what is loose causes a reset at %i', (ms, lagMs, resetMs) => {
    const {world, done, runTo, wake} = held({}, {}, withLoose, lagMs);
    world.canStop = false;
    runTo(5_000);
    wake(ms);
    runTo(30_000);
    expect(done.at(-1)).toBe(`${resetMs} reset fs#1`);
  });

  it.each([
    [8_100, 8_100],
    [8_101, 8_601],
  ])('until %i addresses go at %i', (ms, endMs) => {
    const {guard, done, runTo, wake, later} = held(addresses, alone);
    wake(ms);
    runTo(ms + 300);
    guard.extendByWatcher(20_000);
    expect([...done, ...later()]).toEqual([`${endMs} remove`, `${endMs} unplugged`]);
  });

  it('a new deadline of the addresses ends their grace', () => {
    const {order, wake, later} = held(addresses, alone);
    wake(9_000);
    order({...addresses, endMs: 9_100}, alone);
    expect(later()[0]).toBe('9100 remove');
  });
});

describe('the wait for the lease watcher', () => {
  it.each([
    [[4_200], 5_200],
    [[4_200, 6_200], 6_200],
    [[4_200, 6_201], 7_201],
  ])('after stalls until %j ends at %i', (stallsMs, stopMs) => {
    const {done, wake, runTo} = held({}, alone);
    for (const ms of stallsMs) wake(ms);
    runTo(7_999);
    expect(done).toEqual([`${stopMs} stopping`]);
  });

  it('goes beyond a deadline that has come', () => {
    const {world, wake} = held({}, alone);
    wake(8_000);
    expect(world.dueMs).toBe(9_000);
  });

  it.each([
    [3_500, 4_000],
    [4_000, 5_000],
  ])('after a stall until %i lets a stop begin at %i', (ms, stopMs) => {
    const {done, order, wake, runTo} = held({}, alone);
    order({services: [db], stopMs: 1_000}, {...alone, released: []});
    wake(ms);
    runTo(6_000);
    expect(done[0]).toBe(`${stopMs} stopping`);
  });

  it.each([
    ['a look', 16_000, (all: ReturnType<typeof held>) => all.guard.extendByWatcher(20_000)],
    ['a later order', 8_200, (all: ReturnType<typeof held>) => all.order({}, alone)],
    ['a peer that is back', 8_000, (all: ReturnType<typeof held>) => all.order(same)],
  ])('ends with %s', (_, dueMs, end) => {
    const all = held({}, alone);
    all.wake(4_200);
    end(all);
    all.tick();
    expect(all.world.dueMs).toBe(dueMs);
  });
});

describe('a suspension', () => {
  it('that does not hold is killed and reset within the time of the last steps', () => {
    const {world, runTo, later} = held(suspends);
    world.survives = true;
    runTo(8_000);
    expect([world.dueMs, ...later()]).toEqual([
      8_010,
      '8300 kill',
      '8300 remove',
      '8600 reset app#1',
    ]);
  });

  it('leaves the kill its time after a further stall', () => {
    const {world, runTo, wake, later} = held(suspends);
    world.survives = true;
    runTo(8_000);
    wake(8_550);
    expect(later()).toEqual(['8850 reset app#1']);
  });

  it('is checked twice a second, and its end is never late', () => {
    const {world, news, runTo, later} = at(8_100, suspends);
    world.survives = true;
    expect(later(8_500)[0]).toBe('8500 kill');
    world.survives = false;
    runTo(9_000);
    expect(news.at(-1)).toEqual(newsOf('ended'));
  });

  it('ends the processes that can not be frozen', () => {
    const {later} = held(suspends, {}, {a: {...program, suspend: 'end'}});
    expect(later(9_000)).toEqual(['8000 kill', '8000 suspended']);
  });

  it('is given up also by an order from before the deadline', () => {
    const {order, done} = at(9_000, suspends);
    order({isStopping: true}, {atMs: 7_900});
    expect(done[0]).toBe('9000 kill');
  });

  it('is not shortened by a takeover report from before it, or about another service', () => {
    const {guard, runTo, later} = held(suspends);
    guard.endSuspension(web);
    runTo(9_000);
    guard.endSuspension(db);
    expect(later(70_000)[0]).toBe('68000 kill');
  });

  it('ends with a kill of the paused processes even if the kill targets have changed', () => {
    const {guard, later} = at(9_000, suspends);
    guard.setKillTargets(web, {'ip#1': address});
    guard.endSuspension(web);
    expect(later()).toEqual(['9000 kill', '9000 remove', '9000 ended']);
  });

  it('says how late it has begun and ended', () => {
    const {news, order, wake, world} = held(suspends);
    wake(8_030);
    world.nowMs = 8_100;
    order(suspends, {...resumes, atMs: 8_060});
    expect(news).toEqual([newsOf('suspended', 30), newsOf('resumed', 40)]);
  });

  it.each([
    [9_001, ['9000 thaw', '9000 resumed']],
    [9_000, ['9000 remove', '9000 unplugged']],
  ])('of what has become an address service until %i ends by its new deadline', (endMs, lines) => {
    const {order, done} = at(9_000, suspends);
    order({...addresses, endMs}, resumes);
    expect(done).toEqual(lines);
  });

  it('of an earlier guard is thawed too', () => {
    const {order, done} = held(suspends);
    order(suspends, resumes);
    expect(done).toEqual(['0 thaw', '0 resumed']);
  });

  it('is not resumed after the kill, nor if there is none', () => {
    const [killed, running] = [at(8_100, {}, {}, withLoose), held()];
    killed.order({}, resumes);
    running.order(null, resumes);
    expect([killed.later(), running.done]).toEqual([['8400 reset fs#1'], ['0 release']]);
  });
});

describe('the main processes', () => {
  it('are checked when a stop would have to begin', () => {
    const {world, tick, later} = held(suspends, {}, {a: withMain, b: program});
    world.isStray = true;
    tick();
    world.isStray = false;
    expect([world.dueMs, held(suspends).world.dueMs]).toEqual([4_000, 8_000]);
    expect(later(9_000).at(-1)).toBe('8000 suspended');
  });

  it.each([
    ['that are not known', program, {}],
    ['of a service that was found suspended', withMain, {isSuspended: true}],
  ] as const)('%s are not checked', (_, a, term) => {
    const {world, later} = held({...suspends, ...term}, {}, {a});
    world.isStray = true;
    expect(later(9_000)).toEqual(['8000 freeze', '8000 suspended']);
  });
});

describe('a stand-in', () => {
  it.each(newsKinds)('is idle after the news %s only if that is an end', (kind) => {
    const {guard} = held();
    guard.mirrorRealGuard(newsOf(kind), 0);
    expect(guard.isIdle).toBe(['stopped', 'ended', 'unplugged', 'reset', 'left'].includes(kind));
  });

  it('knows each kind of news that a note may have', () => {
    expect(newsKinds.join(' ')).toMatchSnapshot();
  });

  it.each([
    ['stays silent', () => undefined, ['9200 thaw', '9200 resumed']],
    [
      'has thawed',
      (all: ReturnType<typeof held>) => all.guard.mirrorRealGuard(newsOf('resumed'), 9_000),
      [],
    ],
    [
      'is released',
      (all: ReturnType<typeof held>) => all.order(null),
      ['9000 thaw', '9000 resumed', '9000 release'],
    ],
  ])('thaws by its own clock if the guard %s', (_, act, lines) => {
    const all = at(9_000, suspends);
    all.order(suspends, {...resumes, atMs: 9_200});
    act(all);
    all.runTo(10_000);
    expect(all.done).toEqual(lines);
  });

  it.each(['suspended', 'resumed'] as const)(
    'keeps its own suspension after the news %s',
    (kind) => {
      const {guard, later} = at(9_000, suspends);
      guard.mirrorRealGuard(newsOf(kind), 9_000);
      expect(later()).toEqual([]);
    },
  );

  it('that has killed without kill targets does not begin again', () => {
    const {guard, later} = at(8_100, {}, {}, null);
    guard.mirrorRealGuard(newsOf('suspended'), 8_100);
    expect(later()).toEqual([expect.stringMatching(/^8400 reset/)]);
  });
});
