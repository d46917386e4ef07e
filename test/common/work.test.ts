import {describe, expect, it} from 'vitest';
import {VirtualClock} from '../../src/base/common/virtual-clock.ts';
import {
  all,
  awaited,
  caught,
  drive,
  promised,
  sleep,
  Task,
  wait,
} from '../../src/base/common/work.ts';
import type {Runtime, Work} from '../../src/base/common/work.ts';

class Bench implements Runtime {
  readonly clock = new VirtualClock();
  readonly faults: string[] = [];

  nowMs(): number {
    return this.clock.nowMs();
  }

  later(ms: number, run: () => void): () => void {
    return this.clock.at(this.nowMs() + ms, run);
  }

  soon(run: () => void): void {
    this.later(0, run);
  }

  onFault(place: string): void {
    this.faults.push(place);
  }

  *after<Value>(ms: number, value: Value | Error): Work<Value> {
    yield* sleep(this, ms);
    if (value instanceof Error) throw value;
    return value;
  }

  /** Each result of the work, with the time at which it came. */
  play<Value>(work: Work<Value>): readonly (readonly [number, Value])[] {
    const ends: [number, Value][] = [];
    drive(this, work, (value) => ends.push([this.nowMs(), value]));
    this.clock.runUntil(1_000);
    return ends;
  }
}

describe('work', () => {
  it('runs side by side in `all`, and keeps the order of the results', () => {
    const bench = new Bench();
    const works = [bench.after(30, 'slow'), bench.after(10, 'fast')];
    expect(bench.play(all(bench, works))).toEqual([[30, ['slow', 'fast']]]);
  });

  it('passes an error of a part to the one who waits for it', () => {
    const bench = new Bench();
    const parts = (): Work<unknown> =>
      all(bench, [bench.after(5, 1), bench.after<number>(9, new Error())]);
    expect(bench.play(caught(bench, 'here', parts, () => 'caught'))).toEqual([[9, 'caught']]);
    expect(bench.faults).toEqual(['here']);
  });

  it('goes on only after the code that woke it has returned, and only once', () => {
    const bench = new Bench();
    const steps: unknown[] = [];
    const waking = wait<number>((resume) => [1, 2].forEach(resume));
    drive(bench, waking, (value) => steps.push(value));
    steps.push('returned');
    bench.clock.runUntil(1);
    expect(steps).toEqual(['returned', 1]);
  });

  it.each([
    [20, [20, 'late']],
    [80, [50, 'done']],
  ])('is waited for at most %d ms', (ms, end) => {
    const bench = new Bench();
    const task = new Task(bench, bench.after(50, 'done'));
    expect(bench.play(task.within(ms, () => 'late'))).toEqual([end]);
  });

  it('wakes from its sleep when it is cancelled', () => {
    const bench = new Bench();
    const controller = new AbortController();
    bench.later(7, () => controller.abort());
    expect(bench.play(sleep(bench, 500, controller.signal))).toEqual([[7, undefined]]);
  });

  it('carries the value and the error of a promise', async () => {
    const timers = Object.assign(new Bench(), {soon: (run: () => void) => queueMicrotask(run)});
    const error = new Error('no');
    expect(await promised(timers, awaited(Promise.resolve(4)))).toBe(4);
    await expect(promised(timers, awaited(Promise.reject(error)))).rejects.toBe(error);
  });
});
