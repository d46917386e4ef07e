/** How many calls of hastctl run at a time. No process is started: the test answers each call. */

import {afterEach, beforeEach, expect, test, vi} from 'vitest';
import type {HastDisk} from '../../../src/drivers/disk/hast/type.ts';
import {createHastDriver} from '../../../src/drivers/disk/hast/driver.ts';
import {overseeRuns, type RunResult} from '../../../src/base/host/run.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {asking, contextFor, fsResource} from '../scripts.ts';

// The folder of devices is empty, and is read without a wait for the disk.
vi.mock('node:fs/promises', async (original) => ({
  ...(await original<object>()),
  readdir: () => Promise.resolve([]),
}));
beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const names = ['d1', 'd2', 'd3', 'd4', 'd5', 'd6'];
const disk = {
  ...fsResource(),
  type: 'disk.hast',
  names,
  conf: '/etc/hast.conf',
} as unknown as HastDisk;

/** A hastd that takes `answerMs` for each answer. */
function slowHastd(answerMs: number) {
  const roles = new Map(names.map((name) => [name, 'init']));
  const counts = {now: 0, most: 0, all: 0};
  const answer = async ({argv}: {readonly argv: readonly string[]}): Promise<RunResult> => {
    counts.all += 1;
    counts.now += 1;
    counts.most = Math.max(counts.most, counts.now);
    await new Promise((resolve) => void setTimeout(resolve, answerMs));
    counts.now -= 1;
    if (argv[1] === 'role') roles.set(argv[5]!, argv[4]!);
    const stdout = [...roles].map(([name, role]) => `${name}:\n  role: ${role}\n`).join('');
    return {kind: 'exited', code: 0, stdout, stderr: '', fault: '', durationMs: 0} as RunResult;
  };
  const during = <Value>(work: () => Value): Value => overseeRuns(answer, work);
  return {counts, during, driver: createHastDriver({node: nodeName('node1')})};
}

test('stops, probes and checks of readiness share four places', async () => {
  const {counts, during, driver} = slowHastd(100);
  const context = contextFor(disk);
  const stop = during(() => driver.stop(disk, context));
  await vi.advanceTimersByTimeAsync(150);
  const probes = during(() => names.map(() => driver.probe(disk, context)));
  const checks = during(() => names.map(() => driver.ready(disk, asking(context))));
  await vi.runAllTimersAsync();
  await Promise.all(checks);
  expect((await stop).kind).toBe('done');
  expect((await Promise.all(probes)).map(({state}) => state)).toEqual(names.map(() => 'down'));
  expect(counts.most).toBe(4);
});

test.each(['deadline', 'cancel'])(
  'a call that waits ends by its %s, and is not made',
  async (how) => {
    const {counts, during, driver} = slowHastd(9_000);
    void during(() => names.slice(0, 4).map(() => driver.probe(disk, contextFor(disk))));
    const controller = new AbortController();
    const changes = how === 'cancel' ? {signal: controller.signal} : {deadlineMs: 1_000};
    let state = 'waits';
    void during(async () => ({state} = await driver.probe(disk, contextFor(disk, changes))));
    await vi.advanceTimersByTimeAsync(500);
    expect(state).toBe('waits');
    controller.abort();
    await vi.advanceTimersByTimeAsync(600);
    expect(state).toBe('unknown');
    await vi.runAllTimersAsync();
    expect(counts.all).toBe(4);
  },
);
