/**
 * `[task#N]`: a command that runs on a schedule while the service runs on this node. A stop of the
 * service first ends the running command.
 */

import type {RunAs} from '../../base/common/run-as.ts';
import {ownOnly} from '../../config/read/key-spec.ts';
import type {ResourceBase} from '../../config/declare/base.ts';
import {containerOf, runKeys, type ImageContainer} from '../container/image/type.ts';
import {defineType, type HostNeeds, type ResourceKind} from '../../config/declare/kind.ts';
import {leftoverKeys, readLeftovers} from '../../config/declare/leftovers.ts';
import {readRunAs, runAsKeys, triedWith} from '../../config/declare/run-as.ts';
import {readStored, storedKeys, type WithStored} from '../../config/declare/stored.ts';
import type {Values} from '../../config/declare/values.ts';
import {key} from '../../config/read/key.ts';
import type {Settings} from '../../config/read/settings.ts';
import {reportMissing} from '../../config/declare/missing-key.ts';
import type {commonKeys} from '../../config/section/common-keys.ts';

type TaskBase = ResourceBase & Settings<typeof whenKeys>;

export interface TaskResource extends TaskBase, WithStored {
  readonly type: 'task';
  /** The command and its arguments. */
  readonly command: readonly string[];
  /** The user, working directory and limits for both `command` and `onError`. */
  readonly runAs: RunAs;
}

/** A task that runs in a container of its own, which is removed after the run. */
export interface ContainerTaskResource extends TaskBase {
  readonly type: 'task.container';
  readonly container: ImageContainer;
}

export type AnyTask = TaskResource | ContainerTaskResource;

/**
 * A token start timeout for a task, ms. A task is not run when the service starts, and so needs no
 * time then. The value is tiny because it is added to the start timeout of the whole service.
 */
const neverMs = 1;
/**
 * The default time limit for ending a task's command if it is still running when the service stops,
 * ms. The limit must cover SIGTERM, a SIGKILL some seconds later if the command ignores SIGTERM,
 * and the removal of the task's container if it has one.
 */
const stopMsDefault = 30_000;
/**
 * The default of `stop_timeout` in version 0.1. Nodes compare checksums of their service settings.
 * If `stop_timeout` is not set, the checksum uses this old default instead of the current one, so
 * that it still matches the checksum of a node that runs version 0.1.
 */
const digestStopMs = 5_000;

const whenKeys = {
  schedule: key.schedule('The [schedule](reference/schedules.md) on which the task runs.', {
    default: {entries: []},
    otherwise: 'never',
    scoped: true,
  }),
  run_timeout: key.duration('The timeout after which a run is killed. `timeout` is a synonym.', {
    range: ['100ms', '1d'],
    default: '1h',
    scoped: true,
    field: 'runMs',
  }),
  max_age: key.duration(
    'An alarm is raised unless a run that began within this time has succeeded.',
    {range: ['1s', '366d'], otherwise: 'no alarm', scoped: true},
  ),
  on_error: key.command(
    'A command that runs on the host after a failed run. The same timeout applies to it.',
    {scoped: true, joins: true},
  ),
};

const taskKeys = {
  command: key.command(
    'The program to run, with its arguments. A compound command, such as `A && B`, runs in ' +
      '`/bin/sh`.',
    {scoped: true, joins: true, otherwise: 'required'},
  ),
  ...whenKeys,
  // A task does not inherit the user and limits in [DEFAULT]. Those are meant for applications. A
  // task such as a backup may need different settings.
  ...ownOnly(runAsKeys),
  ...storedKeys,
  ...leftoverKeys,
};

const containerTaskKeys = {...runKeys, ...whenKeys};

export const taskKind: ResourceKind<TaskResource> = defineType({
  type: 'task',
  sections: [{section: 'task', types: ['', 'host']}],
  holdsData: false,
  inClone: () => true,
  keys: taskKeys,
  actions: ['stop', 'run'],
  read({command}, reading) {
    const {values} = reading;
    const stored = readStored(values, 'program', reading);
    const runAs = readRunAs(values, reading.report);
    reportMissing(values, 'command', '/path/program', reading);
    if (command === null || runAs === null || stored === null) return null;
    return {...taskBase(values), ...readLeftovers(values), type: 'task', command, runAs, ...stored};
  },
  needs({command, onError, runAs}) {
    const {scripts = [], programs = []} = programsOf([
      ...command.slice(0, 1),
      ...(onError?.slice(0, 1) ?? []),
    ]);
    return {
      scripts,
      programs,
      commands: triedWith(
        runAs,
        scripts.map((program) => ({runAs, program})),
      ),
    };
  },
  digest: timesOf,
});

export const containerTaskKind: ResourceKind<ContainerTaskResource> = defineType({
  type: 'task.container',
  sections: [{section: 'task', types: ['docker', 'podman', 'oci']}],
  holdsData: false,
  inClone: () => true,
  keys: containerTaskKeys,
  actions: ['stop', 'run'],
  read(_, {values, base, ...options}) {
    const container = containerOf(values, base, options);
    return container === null ? null : {...taskBase(values), type: 'task.container', container};
  },
  needs: ({container: {engine}, onError}) => ({
    ...(engine === 'oci' ? {anyProgram: ['podman', 'docker']} : {}),
    ...programsOf([...(engine === 'oci' ? [] : [engine]), ...(onError?.slice(0, 1) ?? [])]),
  }),
  digest: ({container: {name, image}, ...task}) => [name, image, ...timesOf(task)],
});

function timesOf({schedule, runMs}: Pick<TaskBase, 'schedule' | 'runMs'>) {
  return [runMs, ...schedule.entries.map(({text}) => text)];
}

function programsOf(all: readonly string[]): Pick<HostNeeds, 'scripts' | 'programs'> {
  return {
    scripts: all.filter((one) => one.startsWith('/')),
    programs: all.filter((one) => !one.startsWith('/')),
  };
}

function taskBase(values: Values<typeof whenKeys & typeof commonKeys>) {
  return {
    neutral: true,
    starts: false,
    startMs: neverMs,
    // The stop timeout does not default to the key `timeout`, which limits one run of the task. If
    // it did, every stop of the service could take as long as a whole run.
    stopMs: values.get('stop_timeout') ?? stopMsDefault,
    ...(values.get('stop_timeout') === null ? {digestStopMs} : {}),
    onError: values.get('on_error'),
    schedule: values.get('schedule'),
    maxAgeMs: values.get('max_age'),
    runMs: values.written('run_timeout') ?? values.get('timeout') ?? values.get('run_timeout'),
  } as const;
}
