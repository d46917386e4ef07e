/** The daemon is paused while it writes, so each timer that is set fires before the write ends. */

import {expect, test} from 'vitest';
import {WriteAheadExecutor, type DurableEffect} from '../../src/engine/executor.ts';

function writing() {
  const timers = new Set<() => void>();
  const failures: boolean[] = [];
  const executor = new WriteAheadExecutor({
    timers: {
      soon: (work) => work(),
      later: (_, work) => (timers.add(work), () => void timers.delete(work)),
    } as ConstructorParameters<typeof WriteAheadExecutor>[0]['timers'],
    storage: {commit: () => undefined, remember: () => undefined, recover: () => undefined},
    perform: () => undefined,
    dropped: () => undefined,
    storageState: (failed) => void failures.push(failed),
  });
  executor.submit([{type: 'persist-node'} as DurableEffect]);
  const fire = (): void => {
    const due = [...timers];
    timers.clear();
    for (const work of due) work();
  };
  return {fire, failures};
}

test('one pause does not make a write late, but a disk that hangs does', () => {
  const {fire, failures} = writing();
  fire();
  expect(failures).toEqual([]);
  for (let count = 0; count < 10; count += 1) fire();
  expect(failures).toEqual([true]);
});
