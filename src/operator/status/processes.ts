/** The processes of a service, for `ha status SVC`. */

import {formatDuration} from '../../base/common/duration.ts';
import type {ProcessView, ServiceProcesses} from '../../base/common/process-view.ts';
import {blank, dim, paragraph, type Line} from './lines.ts';
import {table} from './table.ts';

const shownMax = 20;

export function processLines(processes: ServiceProcesses | null): readonly Line[] {
  if (processes === null || processes.count + processes.faults.length === 0) return [];
  const {node, count, list, faults, noCgroups} = processes;
  const header = [`process on ${node}`, 'resource', 'pid', 'CPU time', 'memory'].map(dim);
  const rows = list.slice(0, shownMax).map(rowOf);
  const more = count > rows.length ? [`and ${count - rows.length} more`] : [];
  const lack =
    `${node} has no cgroups, because ${noCgroups}. Processes are found by their session and ` +
    'their environment, so one that has changed both is missed.';
  const tracking = noCgroups === undefined ? [] : paragraph(lack, 0, 'dim');
  return [
    blank,
    ...table([header, ...rows]),
    ...[...more, ...faults].map((text) => [dim(text)]),
    ...tracking,
  ];
}

function rowOf({name, rid, pid, cpuMs, memoryBytes}: ProcessView): readonly string[] {
  const cpu = cpuMs === null ? '-' : formatDuration(cpuMs);
  const memory = memoryBytes === null ? '-' : `${(memoryBytes / 2 ** 20).toFixed(1)} MiB`;
  return [name || '-', rid, String(pid), cpu, memory];
}
