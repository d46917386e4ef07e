/** Stops the server of a recipe with SIGSTOP. It must be replaced, and serve its client again. */

import {expect} from 'vitest';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import type {Client} from './client.ts';
import type {Machine} from './machine.ts';
import {readyMs} from './ready.ts';

/** Only then is the time held against the forecast. `HANG=1` plays this without the long form. */
export const isHangTimed = process.env['LONG'] === '1' || process.env['HANG'] === '1';

/** What `ha timeline --json` says of a program that hangs. */
interface HungForecast {
  readonly outcome: string;
  readonly beginsMs: number | null;
  readonly untilMs: number | null;
}

interface Hang {
  readonly service: string;
  readonly program: string;
  readonly client: Client;
  /** Set in a test that is never part of the gate. */
  readonly isTimed?: true;
  /** Called when the server has ended, and with it what it kept in memory. */
  readonly onEnded?: (() => void) | undefined;
}

export async function hang(active: Machine, order: Hang): Promise<void> {
  const {service, program, client, onEnded, isTimed = isHangTimed} = order;
  const {forecasts} = JSON.parse(await active.type(`ha timeline ${service} --json`)) as {
    readonly forecasts: readonly {readonly hung: HungForecast}[];
  };
  const {outcome, beginsMs, untilMs} = forecasts[0]!.hung;
  expect(outcome).toMatch(/^(?:restart|move)$/);
  const hung = active.node.pidsOf(program);
  expect(hung).not.toEqual([]);
  const sinceMs = performance.now();
  for (const pid of hung) {
    try {
      process.kill(pid, 'SIGSTOP');
    } catch {
      // It has served one client, and has ended.
    }
  }
  const isGone = (): boolean => active.node.pidsOf(program).every((pid) => !hung.includes(pid));
  await waitFor(
    `the ${program} that hangs on ${active.name} has ended`,
    isGone,
    beginsMs! + readyMs,
  );
  const endedMs = Math.round(performance.now() - sinceMs);
  onEnded?.();
  await client.served();
  const servedMs = Math.round(performance.now() - sinceMs);
  console.info(
    `${program} hangs: ended after ${endedMs} ms (forecast ${beginsMs}), ` +
      `replaced after ${servedMs} ms (forecast ${untilMs})`,
  );
  if (!isTimed) return;
  expect(endedMs).toBeLessThanOrEqual(beginsMs!);
  expect(servedMs).toBeLessThanOrEqual(untilMs!);
}
