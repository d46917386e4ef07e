/** A machine with a clock in memory, which writes down what is asked of it. */

import {VirtualClock} from '../../../src/base/common/virtual-clock.ts';
import type {Timers} from '../../../src/base/common/work.ts';
import type {GuardHost} from '../../../src/guard/host.ts';
import type {DeadlineMessage, SavedDeadlines, ServiceDeadline} from '../../../src/guard/types.ts';
import {web} from '../rig.ts';

export function machine() {
  const clock = new VirtualClock();
  const lines: string[] = [];
  /** `noteMs`: how long the disk takes for a note. */
  const world = {noteMs: 10, resetFault: null as string | null, survives: false, holds: true};
  const file = {saved: null as SavedDeadlines | null};
  const log = (what: string): void => void lines.push(`${clock.nowMs()} ${what}`);
  const timers: Timers = {
    nowMs: () => clock.nowMs(),
    later: (ms, run) => clock.at(clock.nowMs() + ms, run),
    soon: (run) => void clock.at(clock.nowMs(), run),
  };
  const step = (what: string) => () => (log(what), () => (world.survives ? 'alive' : null));
  const host: GuardHost = {
    ...timers,
    afterInput: (run) => timers.soon(run),
    resources: {
      holds: () => world.holds,
      kill: ({processes}) => (processes === undefined ? () => null : step('kill')()),
      freeze: step('freeze'),
      thaw: () => log('thaw'),
    },
    note: ({kind}, done) => (log(`note ${kind}`), void timers.later(world.noteMs, done)),
    save: (saved, done) => ((file.saved = saved), done?.()),
    reset: (failed) => (
      log('reset'),
      world.resetFault === null ? undefined : failed(world.resetFault)
    ),
  };
  /** Runs the clock, and returns the lines since the last call. */
  const runTo = (ms: number): readonly string[] => (clock.runUntil(ms), lines.splice(0));
  return {host, timers, world, file, log, runTo};
}

/** An order of `atMs`, by which `web` is stopped 4 s later and ended 8 s later. */
export function orderAt(
  atMs: number,
  term: Partial<ServiceDeadline> | null = {},
  rest: Partial<DeadlineMessage> = {},
): DeadlineMessage {
  const times = {stopMs: atMs + 4_000, endMs: atMs + 8_000};
  const whole: ServiceDeadline = {
    services: [web],
    scope: 'service',
    isStopping: false,
    ...times,
    ...term,
  };
  return {
    atMs,
    quietMs: 2_000,
    mayReset: true,
    terms: term ? [whole] : [],
    released: 'others',
    ...rest,
  };
}
