/** A guard with a clock and resources in memory. */

import {Guard} from '../../src/guard/guard.ts';
import type {
  KillTargets,
  GuardNews,
  DeadlineMessage,
  ServiceDeadline,
} from '../../src/guard/types.ts';
import type {KillTarget} from '../../src/base/common/kill-target.ts';
import {serviceName} from '../../src/base/common/ids.ts';

export const web = serviceName('web');
export const address: KillTarget = {
  addresses: [{address: '192.0.2.1'}],
  isWhole: true,
  suspend: 'end',
};
export const program: KillTarget = {processes: [{group: '/web'}], isWhole: true, suspend: 'freeze'};

export function rig(
  killTargets: KillTargets | null = {'app#1': program, 'ip#1': address},
  lagMs = 0,
) {
  const done: string[] = [];
  const news: GuardNews[] = [];
  const world = {nowMs: 0, dueMs: Infinity, canStop: true, survives: false, isStray: false};
  const note = (what: string): void => void done.push(`${world.nowMs} ${what}`);
  const guard = new Guard(
    {
      stop: () => world.canStop,
      release: () => note('release'),
      holds: () => !world.isStray,
      kill({addresses = [], processes = []}) {
        if (addresses.length > 0) note('remove');
        if (processes.length > 0) note('kill');
        return () => (world.survives && processes.length > 0 ? 'alive' : null);
      },
      freeze() {
        note('freeze');
        return () => (world.survives ? 'running' : null);
      },
      thaw: () => note('thaw'),
      reset: ({remains}) => note(`reset ${remains.map((one) => one.split(':')[0]).join()}`),
      tell: (one) => (news.push(one), note(one.kind)),
    },
    lagMs,
  );
  if (killTargets !== null) guard.setKillTargets(web, killTargets);
  const tick = (): void => void (world.dueMs = guard.tick(world.nowMs));
  const order = (
    term: Partial<ServiceDeadline> | null,
    rest: Partial<DeadlineMessage> = {},
  ): void => {
    const times = {stopMs: world.nowMs + 4_000, endMs: world.nowMs + 8_000};
    const whole: ServiceDeadline = {
      services: [web],
      scope: 'service',
      isStopping: false,
      ...times,
      ...term,
    };
    const terms = term === null ? [] : [whole];
    const usual = {atMs: world.nowMs, quietMs: 2_000, mayReset: true, released: 'others'} as const;
    guard.order({...usual, terms, ...rest});
    tick();
  };
  const runTo = (ms: number): void => {
    while (world.dueMs <= ms) {
      world.nowMs = world.dueMs;
      tick();
    }
    world.nowMs = ms;
  };
  return {guard, world, done, news, order, runTo, tick};
}
