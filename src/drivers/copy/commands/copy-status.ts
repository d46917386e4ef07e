/**
 * `ha dr status [SVC]` shows how far the replicas lag behind, now and over the last days. That lag
 * is the data that would be lost if the active node failed.
 */

import {oldestOf, type CopyLag, type CopyView} from '../../../base/common/copy-view.ts';
import {formatAge, formatDuration} from '../../../base/common/duration.ts';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import {serviceName} from '../../../base/common/ids.ts';
import type {LagTrace} from '../../../base/common/lag-trace.ts';
import {messageOf} from '../../../base/common/result.ts';
import {lagPlot, lagSvg} from '../../../operator/status/lag-plot.ts';
import {bad, dim, good, type Line, type Piece} from '../../../operator/status/lines.ts';
import {table} from '../../../operator/status/table.ts';
import {ask, askView, nodeFlag} from '../../../cli/ask-daemon/ask.ts';
import type {Invocation} from '../../../cli/command-line/invocation.ts';
import {printJson, printLines} from '../../../cli/terminal/print.ts';

interface Row extends CopyLag {
  readonly service: string;
  readonly rid: string;
}

export async function drStatus(invocation: Invocation, name: string | null): Promise<number> {
  const seen = await askView(invocation);
  if (typeof seen === 'number') return seen;
  const {view, stale} = seen;
  const {world, flags} = invocation;
  if (stale !== null) {
    world.stderr.write(`ha: ${stale.why} The following status is ${formatAge(stale.ageMs)} old.\n`);
  }
  const rows = (view.copies ?? []).filter((one) => name === null || one.service === name);
  const lags = rows.flatMap(rowsOf);
  if (flags['json'] === true) printJson(world, lags);
  else if (lags.length === 0) {
    const whose = name === null ? 'No service is replicated' : `${name} is not replicated`;
    printLines(world, [[`${whose}. To replicate, add a [sync#1] section to the service file.`]]);
  } else printLines(world, lines(lags));
  if (stale !== null) return exitCodes.unreachable;
  if (flags['json'] !== true && lags.length > 0) {
    const drawn = await draw(invocation, name);
    if (drawn !== null) {
      world.stderr.write(`ha: ${drawn}\n`);
      return exitCodes.failed;
    }
  }
  return lags.some(isLate) ? exitCodes.failed : exitCodes.done;
}

/**
 * Plots the age of the replicas over time. With `--svg FILE`, the graph is written to that file.
 * Otherwise it is printed below the table, but only if a service was named. Returns null on
 * success, otherwise an error message.
 */
async function draw(invocation: Invocation, name: string | null): Promise<string | null> {
  const {world, flags} = invocation;
  const {svg} = flags;
  if (name === null && svg === undefined) return null;
  const service = name === null ? null : serviceName(name);
  const answer = await ask(invocation, {op: 'copy-lags', node: nodeFlag(invocation), service});
  if (!answer.ok) return answer.error.message;
  const {data, text} = answer.value;
  if (!Array.isArray(data)) return text || 'the daemon has no history of the replication lag';
  const traces = data as readonly LagTrace[];
  const nowMs = world.wallMs();
  if (typeof svg !== 'string') {
    const locale = world.env['LC_ALL'] ?? world.env['LC_CTYPE'] ?? world.env['LANG'] ?? '';
    const plain = !/utf-?8/i.test(locale);
    printLines(
      world,
      traces.flatMap((trace) => lagPlot(trace, {nowMs, plain})),
    );
    return null;
  }
  const {replaceManagedFile} = await import('../../../base/host/replace-file.ts');
  try {
    await replaceManagedFile(svg, lagSvg(traces, nowMs), 0o644);
    return null;
  } catch (error) {
    return `${svg}: ${messageOf(error)}`;
  }
}

function rowsOf({service, rid, disabled, lags = []}: CopyView): readonly Row[] {
  return disabled ? [] : lags.map((lag) => ({service, rid, ...lag}));
}

const isLate = ({ageMs, maxMs}: CopyLag): boolean => ageMs === null || ageMs > maxMs;

function lines(rows: readonly Row[]): readonly Line[] {
  const head = ['SERVICE', 'COPY', 'ON', 'WOULD LOSE', 'AT MOST', ''].map(dim);
  const cells = rows.map((row): readonly Piece[] => [
    row.service,
    row.rid,
    row.node,
    row.ageMs === null ? 'all' : formatAge(row.ageMs),
    formatDuration(row.maxMs),
    isLate(row) ? bad('LATE') : good('ok'),
  ]);
  const notes = rows.flatMap((row): readonly Line[] => {
    const where = `${row.rid} on ${row.node}`;
    const oldest = oldestOf(row);
    return [
      ...(oldest === null ? [] : [[`${where}: the most outdated dataset is ${oldest}`]]),
      ...(row.fault === null ? [] : [[`${where}: the last transfer failed: ${row.fault}`]]),
    ];
  });
  return [...table([head, ...cells]), ...notes];
}
