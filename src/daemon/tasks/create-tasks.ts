/** Connects the tasks to the rest of the daemon. Their code is loaded once there is a task. */

import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import {lastProbe, runningEpoch, type Engine} from '../../engine/index.ts';
import type {Runner} from '../../failover/io/runner.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {lazy} from '../../base/common/lazy.ts';
import type {TaskPorts, Tasks} from './tasks.ts';

export interface TasksSetup extends Pick<
  TaskPorts,
  'node' | 'state' | 'wallMs' | 'driver' | 'log' | 'peer' | 'alarmsChanged'
> {
  readonly config: () => ClusterConfig;
  readonly engine: () => Engine;
  readonly runner: Pick<Runner, 'isQuiet' | 'probe'>;
  /** A task runs under the same name as the rest of its service, so that a stop finds it. */
  readonly asStarted: (service: ServiceConfig) => ServiceConfig;
}

export type NodeTasks = Omit<Tasks, 'apply'> & {apply(): Promise<void>};

const code = lazy('the code for tasks', async () => {
  const {Tasks: Loaded} = await import('./tasks.ts');
  return (ports: TaskPorts) => new Loaded(ports);
});

export async function loadTasks({services}: Pick<ClusterConfig, 'services'>): Promise<void> {
  const resources = services.flatMap((one) => one.resources);
  if (resources.some(({type}) => type === 'task' || type === 'task.container')) await code.load();
}

export function createTasks(setup: TasksSetup): NodeTasks {
  let made: Tasks | undefined;
  let isRead = false;
  const tasks = (): Tasks | undefined => (made ??= code.ifLoaded()?.(portsOf(setup)));
  const load = async (): Promise<void> => {
    await loadTasks(setup.config());
    if (isRead || tasks() === undefined) return;
    isRead = true;
    await tasks()!.load();
  };
  return {
    load,
    apply: () => load().then(() => tasks()?.apply(setup.config())),
    rename: (names) => tasks()?.rename(names),
    changed: () => tasks()?.changed(),
    note: (job, run) => tasks()?.note(job, run),
    views: () => tasks()?.views() ?? [],
    alarms: () => tasks()?.alarms() ?? [],
    async run(...order) {
      // Without a task, this only serves to refuse the order.
      if (tasks() === undefined) await code.load();
      return tasks()!.run(...order);
    },
    close: async () => tasks()?.close(),
  };
}

function portsOf({engine, runner, asStarted, driver, ...ports}: TasksSetup): TaskPorts {
  const epochOf = (name: ServiceName): number | null => runningEpoch(engine(), name);
  const hostName = (name: ServiceName) => engine().byName.get(name)?.startedAs?.name ?? name;
  return {
    ...ports,
    driver: {
      run(task, context, unmet) {
        const service = asStarted(context.service);
        const own = service.resources.find(({rid, type}) => rid === task.rid && type === task.type);
        return driver.run((own ?? task) as typeof task, {...context, service}, unmet);
      },
    },
    mayRun: (name) => epochOf(name) !== null && runner.isQuiet(hostName(name)),
    epochOf: (name) => epochOf(name) ?? 0,
    lastLook: (name) => lastProbe(engine(), name),
    look: (service) => runner.probe(asStarted(service)),
  };
}
