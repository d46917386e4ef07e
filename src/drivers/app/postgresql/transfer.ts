/**
 * Runs the programs that rewind or clone a standby, which may take hours. It reports their progress
 * for the status, and abandons a program that has stopped making progress (rules/progress.ts).
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {formatAge} from '../../../base/common/duration.ts';
import {formatBytes} from '../../../base/common/size.ts';
import type {ProcessFacts} from '../../../base/os/parts/processes.ts';
import {system} from '../../../base/os/system.ts';
import {Progress, type Sample} from './rules/progress.ts';
import {answerMs, asPgFailure, PgFailure, Server, type RunOptions} from './server.ts';

/** What is known about a program from other sources than its processes. */
interface Outside {
  /** How much is done, as a phrase. */
  readonly done?: string;
  /** A number whose change counts as progress. */
  readonly counter?: number;
  readonly awaited?: string;
  /** Set if only the program's main process counts, and not the children that it has forked. */
  readonly ignoresForks?: true;
}

export interface Transfer extends RunOptions {
  /** What the program does, for example `rewinding from node2`. */
  readonly title: string;
  /**
   * The name of a program that sleeps until data arrives. Each wake-up of its main process counts
   * as progress, so a slow network is noticed even before a whole block has been written.
   */
  readonly receiver?: string;
  readonly outside?: () => Promise<Outside>;
}

/**
 * How long a program may make no progress. The time doubles with each abandoned program until one
 * succeeds, so that a pause which recurs in every attempt cannot prevent the repair.
 */
const patienceMs = 45_000;
const doublingsMax = 4;
const sampleMs = 3_000;

/** Runs a program as a part of a start. Throws if it fails, or if it was abandoned. */
export async function runTransfer(
  server: Server,
  argv: readonly string[],
  transfer: Transfer,
): Promise<void> {
  const {host, resource, context, memory} = server;
  const {title, receiver: _receiver, outside: _outside, ...how} = transfer;
  const limitMs = patienceMs * 2 ** Math.min(memory.abandonedTransfers, doublingsMax);
  const end = new AbortController();
  const signal = AbortSignal.any([context.signal, end.signal]);
  const runner = new Server({host, resource, context: {...context, signal}}, memory);
  let pid: number | null = null;
  context.report?.(title);
  const ran = runner
    .run(argv, {...how, action: 'start', onSpawn: (spawned) => (pid = spawned)})
    .catch(asPgFailure)
    .finally(() => end.abort());
  const watched = watch(runner, transfer, {limitMs, pid: () => pid}).finally(() => end.abort());
  const [result, isStuck] = await Promise.all([ran, watched]);
  context.report?.('');
  if (!(result instanceof PgFailure)) return void (memory.abandonedTransfers = 0);
  if (!isStuck) throw result;
  memory.abandonedTransfers += 1;
  const text = `${title} was abandoned, because it made no progress for ${formatAge(limitMs)}`;
  throw new PgFailure('timed-out', text);
}

/** Watches the program. Returns true if it is stuck, and false once it has ended. */
async function watch(
  {context: {signal, report}}: Server,
  transfer: Transfer,
  {limitMs, pid}: {readonly limitMs: number; readonly pid: () => number | null},
): Promise<boolean> {
  const progress = new Progress(performance.now(), limitMs);
  while (await sleep(sampleMs, true, {signal}).catch(() => false)) {
    const outside = (await transfer.outside?.()) ?? {};
    const sample = await sampleOf(pid(), transfer, outside).catch(() => null);
    if (signal.aborted) break;
    const nowMs = performance.now();
    progress.note(nowMs, sample);
    const [stillMs, leftMs] = [progress.stillMs(nowMs), progress.leftMs(nowMs)];
    if (leftMs === 0) return true;
    const parts = [transfer.title, outside.done ?? sample?.done];
    if (stillMs > 0) parts.push(`no progress for ${formatAge(stillMs)}`);
    if (sample?.awaited) parts.push(`waiting for ${sample.awaited}`);
    else if (stillMs > 0) parts.push(`to be abandoned in ${formatAge(leftMs)}`);
    report?.(parts.filter(Boolean).join(', '));
  }
  return false;
}

/** Observes a program and its descendants. Returns null if the system does not show enough. */
async function sampleOf(
  pid: number | null,
  {receiver}: Transfer,
  {counter = 0, awaited, ignoresForks}: Outside,
): Promise<(Sample & {readonly done: string}) | null> {
  const {processes} = system;
  const all = await processes.list('none');
  const family = new Set(all.filter((one) => one.pid === pid || one.group === pid));
  for (const {pid: parent} of family)
    for (const one of all) if (one.parent === parent) family.add(one);
  const isFork = ({name, parent}: ProcessFacts): boolean =>
    all.some((one) => one.pid === parent && one.name === name);
  const members = [...family].filter((one) => ignoresForks !== true || !isFork(one));
  const found = members.map(async (one) => {
    const activity = await processes.activityOf(one.pid);
    // Other processes also wake up for timers, as the WAL receiver of pg_basebackup does.
    const isReceiver = one.name === receiver && !isFork(one);
    return activity === null ? [] : [{...activity, wakeUps: isReceiver ? activity.wakeUps : 0}];
  });
  const seen = (await Promise.all(found)).flat();
  if (seen.length === 0) return null;
  const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);
  const counters = seen.map((one) => [one.readBytes, one.writtenBytes, one.wakeUps]);
  const [read, written] = [seen.map((one) => one.readBytes), seen.map((one) => one.writtenBytes)];
  return {
    counters: `${counters.join(' ')} ${counter}`,
    cpuMs: sum(members.map(({cpuMs}) => cpuMs)),
    awaited: awaited ?? (seen.some((one) => one.waitsForDisk) ? 'the local disk' : null),
    done: `${formatBytes(sum(read))} read and ${formatBytes(sum(written))} written`,
  };
}

/**
 * Returns an observer for pg_basebackup, which asks the source how far the backup has come. If the
 * source does not respond, its last answer stands, because TCP keepalives detect a dead source.
 */
export function baseBackupObserver(server: Server, source: string): () => Promise<Outside> {
  // The margin allows for the time that a query takes to reach the source.
  const sinceMs = performance.now() - 2 * answerMs;
  let last: Outside = {};
  return async () => {
    // The process that served an abandoned attempt may still exist, so older ones are left out.
    const query = `select phase, backup_streamed, backup_total, exists (select from pg_stat_activity
        where backend_type = 'checkpointer' and wait_event = 'CheckpointerMain')
      from pg_stat_progress_basebackup join pg_stat_activity using (pid)
      where usename = current_user
        and backend_start > now() - interval '${Math.ceil(performance.now() - sinceMs)} ms'
      order by client_addr = inet_client_addr() desc, backend_start desc limit 1`;
    const row = await server.sql(source, [query]).catch(asPgFailure);
    if (!(row instanceof PgFailure)) last = baseBackupState(row.trim(), source);
    return last;
  };
}

/** Interprets the source's row about a base backup. It is empty once all files have been sent. */
function baseBackupState(row: string, source: string): Outside {
  if (row === '') return {};
  const [phase = '', streamed, total, isCheckpointerIdle] = row.split('|');
  // A child of pg_basebackup receives the WAL, and keeps doing so even if the copy is stuck.
  const ignoresForks = true;
  if (phase.includes('checkpoint') && isCheckpointerIdle !== 't')
    return {ignoresForks, awaited: `a checkpoint on ${source}`};
  if (phase.includes('estimating')) return {ignoresForks, awaited: `${source} to list its files`};
  const whole = total ? ` of ${formatBytes(Number(total))}` : '';
  return {ignoresForks, done: `${formatBytes(Number(streamed))}${whole} sent`};
}

/**
 * Returns an observer of a directory's size, for a command that may leave its work to a process
 * which is not its child, such as one in a container.
 */
export function directoryObserver(server: Server, folder: string): () => Promise<Outside> {
  let last: Outside = {};
  let dueMs = 0;
  return async () => {
    const sinceMs = performance.now();
    if (sinceMs < dueMs) return last;
    const size = await server.run(['du', '-sk', folder], {withinMs: sampleMs}).catch(asPgFailure);
    // Measuring a large directory is expensive, so it gets at most a tenth of the time.
    dueMs = sinceMs + 10 * (performance.now() - sinceMs);
    if (size instanceof PgFailure) return (last = {});
    const bytes = Number.parseInt(size, 10) * 1_024;
    return (last = {done: `${formatBytes(bytes)} restored`, counter: bytes});
  };
}
