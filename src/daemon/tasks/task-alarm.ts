/** Decides whether a task, such as a backup, needs the operator's attention. */

import {formatDuration} from '../../base/common/duration.ts';
import {alarmOf} from '../../base/common/problem-codes.ts';
import {lastOkMs} from '../../base/common/schedule/last-ok.ts';
import type {JobRun} from '../../base/common/schedule/types.ts';
import type {ServiceConfig} from '../../config/types.ts';
import type {AnyTask} from '../../drivers/task/type.ts';
import type {AlarmView} from '../../state/view.ts';

interface WatchedTask {
  readonly service: ServiceConfig;
  readonly resource: AnyTask;
  /** Since when this daemon has known the task. */
  readonly knownMs: number;
}

interface Runs {
  readonly last: JobRun | null;
  /** The last run that has ended. Its failure counts until another run has succeeded. */
  readonly result: JobRun | null;
}

/**
 * Returns an alarm if the task's last run has failed, or if none has succeeded within `max_age`. A
 * task with neither a schedule nor that key raises none, because its operator has seen the failure.
 */
export function taskAlarm(task: WatchedTask, runs: Runs, nowMs: number): AlarmView | null {
  const {rid, schedule, maxAgeMs} = task.resource;
  const service = task.service.name;
  const isWatched = schedule.entries.length > 0 || maxAgeMs !== null;
  const failure = isWatched && runs.result?.ok === false ? runs.result : null;
  const okMs = lastOkMs(runs.last);
  const overdueMs = (okMs ?? task.knownMs) + (maxAgeMs ?? Infinity);
  if (failure === null && nowMs < overdueMs) return null;

  const since = okMs === null ? 'yet' : `since ${new Date(okMs).toISOString().slice(0, 16)}Z`;
  const limit = nowMs < overdueMs ? '' : ` (max_age ${formatDuration(maxAgeMs!)})`;
  const why = failure === null ? '' : `; the last run has failed: ${failure.detail}`;
  const text = `${rid} of ${service} has not succeeded ${since}${limit}${why}`;
  const remedies = [`ha schedule ${service}`, `ha run ${service} ${rid}`];
  const ageMs = Math.max(0, nowMs - Math.min(overdueMs, failure?.endedMs ?? Infinity));
  return {...alarmOf('IMPAIRED', text, remedies), service, ageMs};
}
