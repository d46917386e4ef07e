/**
 * `ha schedule [SVC]` shows the tasks, when they last ran and when they are due. `ha run` runs a
 * task now.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {formatAge, formatDuration} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {resourceId, serviceName} from '../../base/common/ids.ts';
import {bad, blank, dim, good, warn, type Line, type Piece} from '../../operator/status/lines.ts';
import {table} from '../../operator/status/table.ts';
import {askView, nodeFlag} from '../ask-daemon/ask.ts';
import {findService} from '../config/find-service.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {carryOut} from '../ask-daemon/wait-options.ts';
import {printJson, printLines} from '../terminal/print.ts';
import type {TaskView} from '../../base/common/schedule/types.ts';

export async function schedule(invocation: Invocation): Promise<number> {
  const seen = await askView(invocation);
  if (typeof seen === 'number') return seen;
  const {view, stale} = seen;
  const [name] = invocation.operands;
  const service = name === undefined ? null : findService(invocation.world, view, name);
  if (typeof service === 'number') return service;
  const tasks = (view.tasks ?? []).filter(
    (one) => service === null || one.service === service.name,
  );
  if (stale !== null) {
    const age = formatAge(stale.ageMs);
    invocation.world.stderr.write(`ha: ${stale.why} The following status is ${age} old.\n`);
  }
  if (invocation.flags['json'] === true) printJson(invocation.world, tasks.map(jsonOf));
  else if (tasks.length === 0) {
    printLines(invocation.world, [['No task is configured: add [task#1] to a SERVICE.conf.']]);
  } else printLines(invocation.world, [...taskTable(view, tasks), ...failures(tasks)]);
  return stale === null ? exitCodes.done : exitCodes.unreachable;
}

/** Runs the task on the node where the service runs, and waits for its end. */
export function run(invocation: Invocation): Promise<number> {
  const [service = '', rid = ''] = invocation.operands;
  return carryOut(invocation, `${rid} of ${service}`, ({wait}) => ({
    op: 'run-task',
    node: nodeFlag(invocation),
    service: serviceName(service),
    rid: resourceId(rid),
    ...(wait ? {} : {wait}),
    ...(invocation.flags['dry-run'] === true ? {dryRun: true} : {}),
  }));
}

function taskTable(view: DaemonView, tasks: readonly TaskView[]): readonly Line[] {
  const head = ['SERVICE', 'TASK', 'LAST RUN', 'RESULT', 'NEXT RUN', 'SCHEDULE'].map(dim);
  const rows = tasks.map((task): readonly Piece[] => [
    task.service,
    task.rid,
    task.last === null ? '-' : timeOf(task.last.begunMs),
    resultOf(task),
    nextOf(view, task),
    task.schedule.join(', ') || 'never',
  ]);
  return table([head, ...rows], {elastic: 5});
}

function resultOf({running, last}: TaskView): Piece {
  if (running) return warn('running');
  if (last === null) return '-';
  if (last.ok === null || last.endedMs === null) return warn('unknown');
  const took = formatDuration(Math.max(0, last.endedMs - last.begunMs));
  return last.ok ? good(`ok, ${took}`) : bad(`failed, ${took}`);
}

function nextOf(view: DaemonView, {nextMs, service, held}: TaskView): Piece {
  if (held !== undefined) return warn('held back');
  if (nextMs !== null) return timeOf(nextMs);
  const owner = view.services.find((one) => one.name === service)?.owner ?? null;
  return owner === null || owner === view.node ? '-' : `on ${owner}`;
}

/** Shows why tasks failed, and why others wait. */
function failures(tasks: readonly TaskView[]): readonly Line[] {
  const lines = tasks.flatMap(({service, rid, last, running, held}): readonly Line[] => {
    const failed = !running && last?.ok === false ? [last.detail] : [];
    const waits = held === undefined ? [] : [`held back: ${held}`];
    return [...failed, ...waits].map((text) => [`${service} ${rid}: ${text}`]);
  });
  return lines.length === 0 ? [] : [blank, ...lines];
}

/** Formats a time in the local time zone, for example `2026-11-20 22:11`. */
function timeOf(ms: number): string {
  const date = new Date(ms);
  const two = (value: number): string => String(value).padStart(2, '0');
  const day = `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;
  return `${day} ${two(date.getHours())}:${two(date.getMinutes())}`;
}

function jsonOf(task: TaskView): unknown {
  const iso = (ms: number | null): string | null =>
    ms === null ? null : new Date(ms).toISOString();
  const {service, rid, running, last, nextMs} = task;
  return {
    service,
    rid,
    schedule: task.schedule,
    running,
    last:
      last === null
        ? null
        : {begun: iso(last.begunMs), ended: iso(last.endedMs), ok: last.ok, detail: last.detail},
    next: iso(nextMs),
    ...(task.held === undefined ? {} : {held: task.held}),
  };
}
