/** Creates the task manager, and connects it to the rest of the daemon. */

import type {ServiceConfig} from '../../config/types.ts';
import {lastLook, runningEpoch, type Engine} from '../../engine/index.ts';
import type {Runner} from '../../failover/io/runner.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {Tasks, type TaskPorts} from './tasks.ts';

export interface TasksSetup extends Pick<
  TaskPorts,
  'node' | 'state' | 'wallMs' | 'driver' | 'log' | 'peer'
> {
  readonly engine: () => Engine;
  readonly runner: Pick<Runner, 'isQuiet' | 'probe'>;
  /** A task runs under the same name as the rest of its service, so that a stop finds it. */
  readonly asStarted: (service: ServiceConfig) => ServiceConfig;
}

export function createTasks({engine, runner, asStarted, driver, ...ports}: TasksSetup): Tasks {
  const epochOf = (name: ServiceName): number | null => runningEpoch(engine(), name);
  const hostName = (name: ServiceName) => engine().byName.get(name)?.startedAs?.name ?? name;
  return new Tasks({
    ...ports,
    driver: {
      ...driver,
      run(task, context, unmet) {
        const service = asStarted(context.service);
        const own = service.resources.find(({rid, type}) => rid === task.rid && type === task.type);
        return driver.run((own ?? task) as typeof task, {...context, service}, unmet);
      },
    },
    mayRun: (name) => epochOf(name) !== null && runner.isQuiet(hostName(name)),
    epochOf: (name) => epochOf(name) ?? 0,
    lastLook: (name) => lastLook(engine(), name),
    look: (service) => runner.probe(asStarted(service)),
  });
}
