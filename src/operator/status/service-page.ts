/**
 * `ha status SVC` prints the resources of the service on this node, the state of the service on
 * each node, the readiness checks, its processes, and its problems.
 */

import {repairSentences} from './repairs.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import type {CopyState, InstanceView, ServiceView} from '../../state/view-services.ts';
import {formatAge, formatDuration} from '../../base/common/duration.ts';
import type {ProcessView, ServiceProcesses} from '../../base/common/process-view.ts';
import {readinessItems} from './abnormal-readiness.ts';
import {serviceItems} from './abnormal-services.ts';
import {alarmItem, problemOf} from './problems.ts';
import {checkLines} from './checks.ts';
import {copyReason, copySentences} from './copy-states.ts';
import {holdSentences} from './guard.ts';
import {problemLines} from './abnormal.ts';
import {withAdvice, workItems} from './advice.ts';
import {
  blank,
  dim,
  faded,
  pageWidth,
  paragraph,
  type Line,
  type Piece,
  type Tone,
} from './lines.ts';
import {instanceCell, instanceLines} from './matrix.ts';
import {isStandby, type Stale} from './model.ts';
import {staleLines} from './overview.ts';
import {resourceTable} from './resource-table.ts';
import {table} from './table.ts';
import {displayWidth, wrap} from './text.ts';
import {tree} from './tree.ts';

interface PageOptions {
  readonly processes?: ServiceProcesses | null;
  /** Adds the epochs, the reason of the state, and the guard. */
  readonly all?: boolean;
  /** Shows the resources as OpenSVC does. */
  readonly asTree?: boolean;
}

export function servicePage(
  view: DaemonView,
  service: ServiceView,
  stale: Stale | null,
  {processes = null, all = false, asTree = false}: PageOptions = {},
): readonly Line[] {
  // The deadline in a saved status has long moved or passed.
  const sentences = stale === null ? holdSentences(view, service, all) : [];
  const held = sentences.flatMap((sentence) => paragraph(sentence, 0));
  const guard = held.length === 0 ? [] : [blank, ...held];
  const failed = service.instances.flatMap(({node, local}) =>
    repairSentences(stale === null ? local : null).flatMap((text) =>
      paragraph(`On ${node}, ${text}`, 0),
    ),
  );
  const below = [
    ...(failed.length === 0 ? [] : [blank, ...failed]),
    ...copyLines(service),
    ...checkLines(service.instances),
    ...processLines(processes),
    ...guard,
  ];
  const resources = (asTree ? tree : resourceTable)(view, service);
  const body = [...resources, blank, ...instances(view, service, all), ...below];
  if (stale !== null) return [...staleLines(stale), blank, ...faded(body)];
  const alarms = view.alarms.filter((alarm) => alarm.service === service.name);
  const narrowed = {...view, services: [service]};
  // The tables above show what these items say, so only those with a remedy are listed.
  const remedies = readinessItems(narrowed)
    .filter(({commands}) => commands.length > 1)
    .map((item) => ({...item, sentences: [], commands: item.commands.slice(0, 1)}));
  const inTable = copySentences(view, service);
  const own = serviceItems(narrowed)
    .filter(({isImplied}) => isImplied !== true)
    .map((item) => ({...item, sentences: item.sentences.filter((one) => !inTable.includes(one))}));
  const items = [...workItems(narrowed), ...alarms.map(alarmItem), ...own, ...remedies].map((one) =>
    problemOf(withAdvice(view, one), service.name),
  );
  return [...body, ...problemLines(view, items)];
}

function instances(view: DaemonView, service: ServiceView, all: boolean): readonly Line[] {
  const header = ['node', 'state', 'for', ...(all ? ['epoch'] : [])];
  const rows = service.instances.map((instance): readonly Piece[] => [
    instance.local === null ? instance.node : `${instance.node} (here)`,
    instanceCell(view, service, instance),
    formatAge(instance.stateAgeMs),
    ...(all ? [String(instance.epoch), noteOn(instance)] : []),
  ]);
  return [...instanceLines(service), ...table([header.map(dim), ...rows])];
}

function noteOn(instance: InstanceView): string {
  if (instance.local === null) return instance.owner ? 'owner' : '';
  return isStandby(instance) ? '' : instance.local.cause.reason;
}

const copyTones: Readonly<Record<CopyState['word'], Tone>> = {
  'complete': 'good',
  'in-quorum': 'good',
  'asynchronous': 'warn',
  'incomplete': 'bad',
  'unknown': 'warn',
};

function copyLines({instances: all, nodes}: ServiceView): readonly Line[] {
  const header = ['data on', 'is', 'because'];
  const nodeWidth = Math.max(...[header[0]!, ...nodes].map((text) => displayWidth(text)));
  const width = Math.max(30, pageWidth - nodeWidth - '  asynchronous  '.length);
  const rows = all.flatMap(({node, copy}): (readonly Piece[])[] => {
    if (copy === undefined) return [];
    const [first = '', ...rest] = wrap(copyReason(copy), width);
    const word = {text: copy.word, tone: copyTones[copy.word]};
    return [[node, word, first], ...rest.map((text) => ['', '', text])];
  });
  return rows.length === 0 ? [] : [blank, ...table([header.map(dim), ...rows])];
}

// The processes of a service, for `ha status SVC`.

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
