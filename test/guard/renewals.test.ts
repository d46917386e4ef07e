/** A supervisor and its guard on a clock in memory, with the memory that they share. */

import {describe, expect, it} from 'vitest';
import {ok} from '../../src/base/common/result.ts';
import {VirtualClock} from '../../src/base/common/virtual-clock.ts';
import type {GuardHost} from '../../src/guard/host.ts';
import {GuardProcess} from '../../src/guard/process.ts';
import {sharedSize, type SharedMemory} from '../../src/guard/renewals.ts';
import {Supervisor} from '../../src/guard/supervisor.ts';
import type {GuardConnection} from '../../src/guard/supervisor-ports.ts';
import type {PendingDeadline, ServiceDeadline} from '../../src/guard/types.ts';
import {memoryOf} from '../../src/tools/sim/guard/guard.ts';
import {clusterConfig} from '../engine/rig.ts';
import {program, web} from './rig.ts';

const beatMs = 200;
const leaseMs = 3_000;
const config = clusterConfig({serviceClass: 'exclusive', disk: true});
const ignore = (): void => undefined;

function site(faultOf: (whole: SharedMemory) => Partial<Record<Side, SharedMemory>> = () => ({})) {
  const clock = new VirtualClock();
  const whole = memoryOf(new Float64Array(sharedSize));
  const memories = {guard: whole, daemon: whole, ...faultOf(whole)};
  const seen = {orders: 0, guardTimers: 0, daemonTimers: 0, killedMs: NaN, frozenMs: NaN};
  let held: (() => void)[] | null = null;
  const inGuard = (run: () => void): void => (held === null ? run() : void held.push(run));
  const hostOf = (side: Side, within: (run: () => void) => void): GuardHost => ({
    nowMs: () => clock.nowMs(),
    later: (ms, run) =>
      clock.at(clock.nowMs() + Math.max(0, ms), () => {
        seen[`${side}Timers`] += 1;
        within(run);
      }),
    afterInput: (run) => clock.at(clock.nowMs(), () => within(run)),
    resources: {
      kill: () => () => null,
      freeze() {
        if (side === 'guard') seen.frozenMs ||= clock.nowMs();
        return () => null;
      },
      holds: () => true,
      thaw: ignore,
    },
    note: ignore,
    save: (_saved, done) => done?.(),
    reset: ignore,
  });
  const guard = new GuardProcess({
    host: hostOf('guard', inGuard),
    version: '1',
    shared: {memory: memories.guard, place: {fd: 0, file: ''}},
    deadMan: (_ms, work) => work(),
    startStopHelper: () => ({tell: ignore, kill: ignore}),
    startLeaseWatcher: () => ({tell: ignore, kill: ignore}),
    exit: ignore,
  });
  const run = (ms: number): void => clock.runUntil(clock.nowMs() + ms);

  function daemon() {
    let found: readonly PendingDeadline[] = [];
    const line: GuardConnection = {
      pid: 2,
      hello: null,
      memory: memories.daemon,
      send(message) {
        if ('order' in message) seen.orders += 1;
        inGuard(() => guard.hear(message));
      },
      kill: () => void (seen.killedMs ||= clock.nowMs()),
      close: ignore,
    };
    const supervisor = new Supervisor({
      host: hostOf('daemon', (work) => work()),
      offsetMs: 0,
      version: '1',
      service: () => ({config: {...config.services[0]!, resources: []}, epoch: 1}),
      ask: ignore,
      saved: () => null,
      pack: () => '',
      watch: () => '',
      request: () => expect.unreachable('no order has `ask`'),
      packRequest: (order) => order,
      prepare: ignore,
      start: (done) => (Number.isNaN(seen.killedMs) ? done(ok(line)) : undefined),
      resetFault: () => null,
      dropNotes: ignore,
      report: ignore,
    });
    guard.accept({
      say: (one) => ('hello' in one ? void ({found} = one.hello) : supervisor.hear(line, one)),
      close: ignore,
    });
    supervisor.open(config, []);
    const order = (inMs = leaseMs): number => {
      const atMs = clock.nowMs();
      const times = {stopMs: atMs + inMs, endMs: atMs + inMs, suspendMs: 60_000};
      const terms: ServiceDeadline[] = [
        {services: [web], scope: 'service', isStopping: false, ...times},
      ];
      supervisor.order({atMs, quietMs: 1_000, mayReset: false, terms, released: 'others'});
      return times.endMs;
    };
    /** Returns the last deadline. */
    const renew = (forMs: number): number => {
      let endMs = NaN;
      for (let ms = 0; ms < forMs; ms += beatMs) {
        run(beatMs);
        endMs = order();
      }
      return endMs;
    };
    order();
    guard.hear({service: web, grips: {'app#1': program}});
    return {order, renew, found};
  }
  const pause = (): (() => void) => {
    const waiting = (held = []) as (() => void)[];
    return () => {
      held = null;
      for (const one of waiting) one();
    };
  };
  return {seen, run, daemon, pause, nowMs: () => clock.nowMs()};
}

type Side = 'guard' | 'daemon';

describe('a renewal without a message', () => {
  it('wakes an idle guard about once a second, and its daemon never', () => {
    const {seen, daemon} = site();
    const {renew} = daemon();
    renew(20_000);
    Object.assign(seen, {orders: 0, guardTimers: 0, daemonTimers: 0});
    renew(90_000);
    expect(seen).toMatchObject({orders: 0, daemonTimers: 0, frozenMs: NaN, killedMs: NaN});
    expect(seen.guardTimers).toBeLessThanOrEqual(100);
  });

  it('holds until its deadline, and no longer', () => {
    const {seen, daemon, run} = site();
    const endMs = daemon().renew(10_000);
    run(2 * leaseMs);
    expect([seen.orders, seen.frozenMs]).toEqual([1, endMs]);
  });

  it('is not used for a deadline that moves earlier, and does not undo that', () => {
    const {seen, daemon, run} = site();
    const {renew, order} = daemon();
    renew(10_000);
    const endMs = order(10);
    run(2 * leaseMs);
    expect(seen.frozenMs).toBe(endMs);
  });

  it('does not revive a lease that has lapsed while the guard slept', () => {
    const {seen, daemon, run, pause, nowMs} = site();
    const {renew, order} = daemon();
    renew(beatMs);
    order(100);
    const resume = pause();
    run(100);
    order();
    resume();
    run(0);
    expect(seen.frozenMs).toBe(nowMs());
  });

  it('counts if the guard has slept through the deadline that it knew', () => {
    const {seen, daemon, run, pause} = site();
    const {order} = daemon();
    run(1);
    order(100);
    const resume = pause();
    for (const inMs of [100, 100, 100, 100, 200]) {
      run(80);
      order(inMs);
    }
    resume();
    run(100);
    expect([seen.orders, seen.frozenMs]).toEqual([2, NaN]);
  });

  it('is found by the next daemon, and is void from then on', () => {
    const {seen, daemon, run} = site();
    const first = daemon();
    const endMs = first.renew(10_000);
    const second = daemon();
    expect(second.found).toMatchObject([{service: web, endMs}]);
    first.order(10 * leaseMs);
    run(2 * leaseMs);
    expect(seen.frozenMs).toBe(endMs);
  });

  it('is left out if it is torn, and the one before it counts', () => {
    let isTorn = false;
    const tear = (whole: SharedMemory): SharedMemory => ({
      ...whole,
      write: (at, numbers) => whole.write(at, isTorn ? numbers.slice(0, -1) : numbers),
    });
    const {seen, daemon, run} = site((whole) => ({daemon: tear(whole)}));
    const {renew} = daemon();
    const endMs = renew(10_000);
    isTorn = true;
    renew(beatMs);
    run(2 * leaseMs);
    expect(seen.frozenMs).toBe(endMs);
  });

  it.each([
    ['daemon', 'read'],
    ['daemon', 'write'],
    ['guard', 'read'],
    ['guard', 'write'],
  ] as const)('gives way to messages if the %s can not %s', (side, call) => {
    const {seen, daemon, run} = site((whole) => ({[side]: {...whole, [call]: () => false}}));
    run(5_000);
    const endMs = daemon().renew(10_000);
    run(2 * leaseMs);
    expect(seen).toMatchObject({orders: 1 + 10_000 / beatMs, frozenMs: endMs, killedMs: NaN});
  });

  it.each([0, 200, 400, 600, 800])('hides no guard that hangs, from %i ms on', (afterMs) => {
    const {seen, daemon, pause, nowMs} = site();
    const {renew} = daemon();
    renew(10_000 + afterMs);
    const sinceMs = nowMs();
    pause();
    renew(3_000);
    expect(seen.killedMs - sinceMs).toBeGreaterThan(1_000);
    expect(seen.killedMs - sinceMs).toBeLessThanOrEqual(2_000 + beatMs);
  });
});
