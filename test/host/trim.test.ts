/** A long-lived process gives back the memory that its buffers no longer need. */

import {execFileSync} from 'node:child_process';
import {expect, test} from 'vitest';
import {platform} from '../../src/base/os/platform.ts';

const urgency = new URL('../../src/base/os/linux/urgency.ts', import.meta.url).href;

/**
 * Fills 64 MB with buffers and drops all but every hundredth, so that the free memory is not at the
 * end of the heap. It prints how many MB have been returned when that is 40, or after 20 s.
 */
const program = `
  import {trimRegularly} from ${JSON.stringify(urgency)};
  import {setTimeout as delay} from 'node:timers/promises';
  await trimRegularly(20);
  globalThis.buffers = Array.from({length: 2_048}, () => Buffer.alloc(32_768, 1));
  const before = process.memoryUsage.rss();
  globalThis.buffers = globalThis.buffers.filter((_, index) => index % 100 === 47);
  const returned = () => (before - process.memoryUsage.rss()) / 1_024 / 1_024;
  while (returned() < 40 && process.uptime() < 20) {
    globalThis.gc();
    await delay(20);
  }
  console.log(returned());`;

test.runIf(platform === 'linux')(
  'free pages inside the heap are returned to the system',
  () => {
    const words = ['--expose-gc', '--input-type=module', '--eval', program];
    const returnedMb = Number(execFileSync(process.execPath, words, {encoding: 'utf8'}));
    expect(returnedMb).toBeGreaterThanOrEqual(40);
  },
  60_000,
);
