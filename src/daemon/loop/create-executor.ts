/** Creates the executor, and connects it to the state directory and to the rest of the daemon. */

import {performance} from 'node:perf_hooks';
import {spaceFault} from '../saved-state/free-space.ts';
import {DiskStorage} from '../saved-state/storage.ts';
import type {Prepared} from '../start/prepare.ts';
import {dropEffect, performEffect, type EffectPorts} from './effects.ts';
import {Executor} from './executor.ts';

export function createExecutor(
  {journal, store, spare, node}: Prepared,
  ports: EffectPorts,
  stateDirectory: string,
): Executor {
  const test = () => spaceFault(stateDirectory);
  const nowMs = () => performance.now();
  const executor = new Executor({
    storage: new DiskStorage({journal, facts: store, spare, node, nowMs, test}),
    perform: (effect) => performEffect(effect, ports),
    dropped: (effect, error) => dropEffect(effect, error, ports),
    storageState: (failed, detail) => ports.give({type: 'storage-state', failed, detail}),
  });
  executor.watch(test);
  return executor;
}
