/**
 * Raises an alarm if a replica is too old, because a failure of the active node would lose
 * everything written since the last transfer. A replica that has never received data raises the
 * alarm only after a transfer has failed. A refused transfer raises an alarm of its own at once.
 */

import {alarmOf} from '../../base/common/problem-codes.ts';
import type {AlarmView} from '../../state/view.ts';
import {oldestOf, type CopyLag, type CopyView} from '../../base/common/copy-view.ts';
import {formatAge, formatDuration} from '../../base/common/duration.ts';

export function lateCopies(copies: readonly CopyView[]): readonly AlarmView[] {
  return copies.flatMap((copy) => {
    if (copy.disabled) return [];
    return (copy.lags ?? []).flatMap((lag) => {
      if (lag.refusal !== undefined) return [refusalOf(copy, lag)];
      return isNews(lag) ? [lateAlarm(copy, lag)] : [];
    });
  });
}

export function isLate({ageMs, maxMs}: CopyLag): boolean {
  return ageMs === null || ageMs > maxMs;
}

function isNews(lag: CopyLag): boolean {
  return isLate(lag) && (lag.ageMs !== null || lag.fault !== null);
}

/**
 * Returns the age of a replica as text, for example `last copied 3 h ago (oldest: tank/web/db); the
 * last copy failed: ...`. The name in brackets is the dataset with the oldest data.
 */
export function lagText(lag: CopyLag): string {
  const {ageMs, fault} = lag;
  const oldest = oldestOf(lag);
  const whose = oldest === null ? '' : ` (oldest: ${oldest})`;
  const age = `${ageMs === null ? 'never copied' : `last copied ${formatAge(ageMs)} ago`}${whose}`;
  return fault === null ? age : `${age}; the last transfer failed: ${fault}`;
}

function lateAlarm({service, rid}: CopyView, lag: CopyLag): AlarmView {
  const bound = `at most ${formatDuration(lag.maxMs)}`;
  const text = `${rid} of ${service} on ${lag.node}: ${lagText(lag)} (allowed: ${bound})`;
  const remedies = [`ha sync update ${service} --rid ${rid}`, `ha status ${service}`];
  return {
    ...alarmOf('COPY_LATE', text, remedies),
    node: lag.node,
    part: `${service} ${rid}`,
    ageMs: lag.ageMs === null ? 0 : lag.ageMs - lag.maxMs,
  };
}

function refusalOf({service, rid}: CopyView, lag: CopyLag): AlarmView {
  const sync = lag.refusal === 'foreign-data' ? 'resync' : 'update';
  const how = sync === 'resync' ? ' --dry-run' : '';
  const text = `${rid} of ${service} on ${lag.node}: ${lagText(lag)}`;
  const remedies = [`ha sync ${sync} ${service} --rid ${rid}${how}`, `ha status ${service}`];
  return {
    ...alarmOf('COPY_REFUSED', text, remedies),
    node: lag.node,
    part: `${service} ${rid}`,
    ageMs: 0,
  };
}
