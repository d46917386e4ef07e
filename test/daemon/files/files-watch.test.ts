/** The regular check of the files, with a file system that does not answer. */

import {afterEach, beforeEach, expect, test, vi} from 'vitest';
import {FilesWatch} from '../../../src/daemon/files/files-watch.ts';
import {TreeWatch} from '../../../src/daemon/files/tree.ts';

/** The calls of stat(2) that have not ended yet. */
const hanging = vi.hoisted((): (() => void)[] => []);

vi.mock('node:fs/promises', async (original) => ({
  ...(await original<object>()),
  readdir: () => Promise.resolve([]),
  stat: () =>
    new Promise((_, reject) => {
      hanging.push(() => reject(new Error('no answer')));
    }),
}));

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('a file system that hangs blocks two threads, however long it hangs', async () => {
  const tree = new TreeWatch('/etc/ha');
  tree.listen(() => watch.look());
  const watch = new FilesWatch({
    watch: tree,
    options: {conf: '/etc/ha', nodeName: 'node1'},
    cluster: () => 'blue',
    judged: () => undefined,
    failed: () => undefined,
  });
  const paths = ['/dead/a', '/dead/b', '/dead/c'];
  watch.told({paths}, Date.now());
  await vi.advanceTimersByTimeAsync(3_600_000);
  expect(hanging).toHaveLength(2);
  // A reload does not end the check that hangs.
  watch.told({paths}, Date.now());
  await vi.advanceTimersByTimeAsync(3_600_000);
  expect(hanging).toHaveLength(2);
  // It answers again: the check ends, and the next one begins.
  while (hanging.length > 0) {
    hanging.shift()!();
    await vi.advanceTimersByTimeAsync(0);
  }
  await vi.advanceTimersByTimeAsync(5_000);
  expect(hanging).toHaveLength(2);
  tree.close();
  watch.close();
});
