/** Reading about many processes at once. */

import {expect, test} from 'vitest';
import {readEach} from '../../src/base/os/read-each.ts';

test('the values keep the order of the processes, although the first read ends last', async () => {
  const lastRead = Promise.withResolvers<void>();
  const pids = Array.from({length: 40}, (_, index) => index + 1);
  const values = await readEach(pids, async (pid) => {
    if (pid === 1) await lastRead.promise;
    if (pid === 40) lastRead.resolve();
    return pid === 7 ? null : pid;
  });
  expect(values).toEqual(pids.filter((pid) => pid !== 7));
});
