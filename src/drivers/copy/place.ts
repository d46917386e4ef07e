/**
 * Runs replication commands on this host, or on another host over ssh.
 *
 * All commands of one transfer share one ssh connection, because connecting for each would be slow.
 * A command opens its own connection if the shared one is not up yet or was lost.
 */

import {mkdir} from 'node:fs/promises';
import type {NodeName} from '../../base/common/ids.ts';
import {remoteOptions} from '../../base/common/remote-shell.ts';
import {call, commandLine, Deadline} from '../kit.ts';
import type {ActContext, Call, DriverHost, Ran, ResourceConfig} from '../kit.ts';
import type {TellProgress} from './copier.ts';

export interface PlaceJob {
  readonly host: DriverHost;
  readonly resource: Pick<ResourceConfig, 'rid' | 'type'>;
  readonly context: ActContext;
  /**
   * The socket of the shared ssh connection to the other node. Absent if each command opens its own
   * connection.
   */
  readonly socket?: string;
  /** Called with the progress of a transfer. */
  readonly tell?: TellProgress;
}

/** The name of the node on which a command runs. Null for this host. */
export type Place = NodeName | null;

export function nameOf({node}: DriverHost, place: Place): NodeName {
  return place ?? node;
}

/**
 * Replication commands get the environment variable HA_COPY. The operator's ssh configuration can
 * test it, to log in with a separate account for replication.
 */
const environmentOf = ({resource: {type}}: PlaceJob) => ({HA_COPY: type.replace('task.', '')});

/**
 * Returns the command line that runs `argv` at `place`. For this host (`place` is null), that is
 * `argv` itself. For another host, it is an ssh command.
 */
function wordsAt(
  place: Place,
  argv: readonly string[],
  socket: string | undefined,
): readonly string[] {
  if (place === null) return argv;
  const shared = socket === undefined ? [] : ['-S', socket];
  return ['ssh', ...remoteOptions, ...shared, '--', place, commandLine(argv)];
}

export function callAt(
  job: PlaceJob,
  place: Place,
  rest: Pick<Call, 'argv'> & Partial<Call>,
): Promise<Ran> {
  const {host, resource, context, socket} = job;
  const argv = wordsAt(place, rest.argv, socket);
  const environment = environmentOf(job);
  return call({host, resource, context, action: 'run', environment, ...rest, argv});
}

let count = 0;

/**
 * Runs `work` with a shared ssh connection. Then waits for ssh to exit, so that no process is left
 * behind.
 */
export async function withConnection<Job extends PlaceJob, Value>(
  job: Job,
  place: Place,
  work: (job: Job) => Promise<Value>,
): Promise<Value> {
  if (place === null) return work(job);
  const {host, resource, context} = job;
  const folder = `${host.environment?.['HA_RUN'] ?? '/run/ha'}/ssh`;
  try {
    await mkdir(folder, {recursive: true, mode: 0o700});
  } catch {
    return work(job); // The transfer also works without a shared connection.
  }
  count += 1;
  const socket = `${folder}/${process.pid}.${count}`;
  const ending = new AbortController();
  const signal = AbortSignal.any([context.signal, ending.signal]);
  const argv = ['ssh', ...remoteOptions, '-M', '-N', '-S', socket, '--', place];
  // Start the shared ssh connection through `call`. `call` records the process, so that the next
  // daemon can find and kill it if this daemon dies. Errors of the connection are not logged here,
  // because each command that uses the connection reports them too.
  // It must outlast the work: its end would look like a broken connection, not like a timeout.
  const quiet = {
    ...context,
    deadline: Deadline.in(context.deadline.limitMs),
    signal,
    log: () => undefined,
  };
  const master = call({
    host,
    resource,
    context: quiet,
    action: 'run',
    environment: environmentOf(job),
    argv,
  });
  try {
    return await work({...job, socket});
  } finally {
    ending.abort();
    await master;
  }
}
