/** The metrics of backups and archives. */

import {lastOkMs} from '../../base/common/schedule/last-ok.ts';
import type {RoleView} from '../../state/view-services.ts';
import {flag, one, seconds, type Metric} from './metric.ts';

function ofArchives(value: (one: NonNullable<RoleView['archive']>) => number): Metric['samples'] {
  return ({services}) =>
    services.flatMap(({name: service, instances}) =>
      instances.flatMap(({node, role}) =>
        role?.archive === undefined ? [] : one(value(role.archive), {service, node}),
      ),
    );
}

export const backupMetrics: readonly Metric[] = [
  {
    name: 'ha_task_success_age_seconds',
    type: 'gauge',
    help:
      "Time since the start of a task's last successful run on any node; absent if none is " +
      'known.',
    samples: ({tasks = [], at}) =>
      tasks.flatMap(({service, rid, last}) => {
        const okMs = lastOkMs(last);
        return okMs === null
          ? []
          : one(seconds(Math.max(0, Date.parse(at) - okMs)), {service, rid});
      }),
  },
  {
    name: 'ha_archive_lag_bytes',
    type: 'gauge',
    help:
      'Amount of WAL that has not been archived yet. Exported only by a primary that ' +
      'archives its WAL.',
    samples: ofArchives(({lagBytes}) => lagBytes),
  },
  {
    name: 'ha_archive_gap',
    type: 'gauge',
    help:
      '1 if the WAL archive may have a gap that the primary cannot fill, because it does ' +
      'not have that WAL either. The next backup resets it to 0.',
    samples: ofArchives(({hasGap}) => flag(hasGap)),
  },
];
