/** The wall clock is for people: when it steps by years, nothing else may notice. */

import {writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect} from 'vitest';
import {pairTest, type Pair} from './kit/pair.ts';
import {waitFor} from './harness/wait-for.ts';

const library = '/usr/lib/x86_64-linux-gnu/faketime/libfaketime.so.1';
const yearMs = 365 * 86_400_000;

/** Waits for a heartbeat of `other` that `asked` receives from now on. */
async function untilHeardAnew(pair: Pair, asked: string, other: string): Promise<void> {
  const sinceMs = performance.now();
  await waitFor(`${asked} hears ${other} again`, async () => {
    const passedMs = performance.now() - sinceMs;
    return ((await pair.status(asked)).nodes[other]?.heardAgeMs ?? Infinity) < passedMs;
  });
}

describe('a wall clock that steps', () => {
  pairTest('by years, forward and back, moves nothing', {}, async (pair) => {
    const clock = join(pair.cluster.shared, 'clock');
    writeFileSync(clock, '+0');
    const faked = [
      'env',
      `LD_PRELOAD=${library}`,
      `FAKETIME_TIMESTAMP_FILE=${clock}`,
      'FAKETIME_NO_CACHE=1',
      'FAKETIME_DONT_FAKE_MONOTONIC=1',
    ];
    await pair.start('node2');
    await pair.startAs('node1', [...faked, 'ha', 'daemon']);
    await pair.untilRuns('node1', 'node2');
    for (const years of [3, -20, 0, 5]) {
      writeFileSync(clock, `${years < 0 ? '' : '+'}${years}y`);
      await waitFor(`the view of node1 is off by ${years} years`, async () => {
        const {at} = await pair.status('node1');
        return Math.abs(Date.parse(at) - Date.now() - years * yearMs) < yearMs;
      });
      await untilHeardAnew(pair, 'node2', 'node1');
      await untilHeardAnew(pair, 'node1', 'node2');
    }
    await pair.must('node1', 'switch', 'web', '--to', 'node2');
    await pair.untilRuns('node2', 'node1');
    expect(pair.starts()).toEqual(['node1', 'node2']);
    expect(pair.doubleOwners()).toEqual([]);
  });
});
