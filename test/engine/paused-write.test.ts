/** The daemon is paused while it writes, so each timer that is set fires before the write ends. */

import {expect, test} from 'vitest';
import {WriteAheadExecutor, type DurableEffect} from '../../src/engine/executor.ts';
import type {Effect} from '../../src/engine/index.ts';

function writing() {
  const timers = new Set<() => void>();
  const failures: boolean[] = [];
  const performed: string[] = [];
  const executor = new WriteAheadExecutor({
    timers: {
      soon: (work) => work(),
      later: (_, work) => (timers.add(work), () => void timers.delete(work)),
    } as ConstructorParameters<typeof WriteAheadExecutor>[0]['timers'],
    storage: {commit: () => undefined, remember: () => undefined, recover: () => undefined},
    perform: ({type}) => void performed.push(type),
    dropped: () => undefined,
    storageState: (failed) => void failures.push(failed),
  });
  executor.submit([{type: 'persist-node'} as DurableEffect]);
  const fire = (): void => {
    const due = [...timers];
    timers.clear();
    for (const work of due) work();
  };
  return {fire, failures, executor, performed};
}

test('one pause does not make a write late, but a disk that hangs does', () => {
  const {fire, failures} = writing();
  fire();
  expect(failures).toEqual([]);
  for (let count = 0; count < 10; count += 1) fire();
  expect(failures).toEqual([true]);
});

test('saving a confirmed position delays neither a heartbeat nor a probe', () => {
  const {executor, performed} = writing();
  const save = {type: 'persist-service', service: 'db', isUnawaited: true};
  executor.submit([{type: 'send'}, save] as Effect[]);
  executor.submit([{type: 'probe', service: 'db', record: {}}] as Effect[]);
  expect(performed).toEqual(['send', 'probe']);
});
