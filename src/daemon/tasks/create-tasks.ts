/** Creates the task manager, and connects it to the rest of the daemon. */

import {lastLook, runningEpoch, type Engine} from '../../engine/index.ts';
import type {Runner} from '../../failover/io/runner.ts';
import type {ServiceName} from '../../kernel/ids.ts';
import {Tasks, type TaskPorts} from './tasks.ts';

export interface TasksSetup extends Pick<
  TaskPorts,
  'node' | 'state' | 'wallMs' | 'driver' | 'log' | 'peer'
> {
  readonly engine: () => Engine;
  readonly runner: Pick<Runner, 'isQuiet' | 'probe'>;
}

export function createTasks({engine, runner, ...ports}: TasksSetup): Tasks {
  const epochOf = (name: ServiceName): number | null => runningEpoch(engine(), name);
  return new Tasks({
    ...ports,
    mayRun: (name) => epochOf(name) !== null && runner.isQuiet(name),
    epochOf: (name) => epochOf(name) ?? 0,
    lastLook: (name) => lastLook(engine(), name),
    look: (service) => runner.probe(service),
  });
}
