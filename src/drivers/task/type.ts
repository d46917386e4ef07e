/**
 * `[task#N]`: a command that runs on a schedule while the service runs on this node. A stop of the
 * service first ends the running command.
 */

import type {RunAs} from '../../base/common/run-as.ts';
import type {Schedule} from '../../base/common/schedule/types.ts';
import {ownOnly, type KeyTable} from '../../config/read/key-spec.ts';
import {dayMs} from '../../config/read/spans.ts';
import type {commonKeys, ResourceBase} from '../../config/resources/base.ts';
import {containerOf, runKeys, type ImageContainer} from '../container/image/type.ts';
import {defineKind, type HostNeeds} from '../../config/resources/kind.ts';
import {leftoverKeys, readLeftovers} from '../../config/resources/leftovers.ts';
import {readRunAs, runAsKeys, triedWith} from '../../config/resources/run-as.ts';
import {readStored, storedKeys, type WithStored} from '../../config/resources/stored.ts';
import type {Values} from '../../config/resources/values.ts';

interface TaskBase extends ResourceBase {
  /** A command that runs if the exit code of the task is not 0. Null if there is none. */
  readonly onError: readonly string[] | null;
  readonly schedule: Schedule;
  /** Time limit of one run, ms. */
  readonly runMs: number;
}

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
const runMsDefault = 3_600_000;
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
  schedule: {type: 'schedule', fallback: 'never', scoped: true},
  run_timeout: {type: 'duration', minMs: 100, maxMs: dayMs, fallback: '1h', scoped: true},
  on_error: {type: 'command', fallback: '-', scoped: true, joins: true},
} as const satisfies KeyTable;

const taskKeys = {
  type: {type: 'choice', choices: ['host'], fallback: '`host`'},
  command: {type: 'command', fallback: '-', scoped: true, joins: true},
  ...whenKeys,
  // A task does not inherit the user and limits in [DEFAULT]. Those are meant for applications. A
  // task such as a backup may need different settings.
  ...ownOnly(runAsKeys),
  ...storedKeys,
  ...leftoverKeys,
} as const satisfies KeyTable;

const containerTaskKeys = {...runKeys, ...whenKeys} as const satisfies KeyTable;

export const taskKind = defineKind<TaskResource, typeof taskKeys>({
  type: 'task',
  sections: [{section: 'task', types: ['', 'host']}],
  holdsData: false,
  keys: taskKeys,
  actions: ['stop', 'run'],
  read(values, base, options) {
    const {report} = options;
    const stored = readStored(values, 'program', options);
    const command = values.get('command');
    const runAs = readRunAs(values, report);
    if (command === null) {
      if (!values.has('command')) {
        const message = `[${values.name}] lacks the key "command"`;
        report('HA_CONF_MISSING_KEY', values.place, message, 'Write command = /path/program.');
      }
      return null;
    }
    if (runAs === null || stored === null) return null;
    const resource: TaskResource = {
      ...taskBase(values, base),
      ...readLeftovers(values),
      type: 'task',
      command,
      runAs,
      ...stored,
    };
    return {resource, startOrder: null, stopOrder: null};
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

export const containerTaskKind = defineKind<ContainerTaskResource, typeof containerTaskKeys>({
  type: 'task.container',
  sections: [{section: 'task', types: ['docker', 'podman', 'oci']}],
  holdsData: false,
  keys: containerTaskKeys,
  actions: ['stop', 'run'],
  read(values, base, options) {
    const container = containerOf(values, base, options);
    if (container === null) return null;
    const resource: ContainerTaskResource = {
      ...taskBase(values, base),
      type: 'task.container',
      container,
    };
    return {resource, startOrder: null, stopOrder: null};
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

function taskBase(values: Values<typeof whenKeys & typeof commonKeys>, base: ResourceBase) {
  return {
    ...base,
    neutral: true,
    starts: false,
    startMs: neverMs,
    // The stop timeout does not default to the key `timeout`, which limits one run of the task. If
    // it did, every stop of the service could take as long as a whole run.
    stopMs: values.get('stop_timeout') ?? stopMsDefault,
    ...(values.get('stop_timeout') === null ? {digestStopMs} : {}),
    onError: values.get('on_error'),
    schedule: values.get('schedule') ?? {entries: []},
    runMs: values.get('run_timeout') ?? values.get('timeout') ?? runMsDefault,
  } as const;
}
