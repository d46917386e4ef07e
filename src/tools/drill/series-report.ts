/** The report of `ha drill --all`, as text and as one HTML file without scripts. */

import {formatDuration} from '../../base/common/duration.ts';
import {plural} from '../../base/common/plural.ts';

export interface Entry {
  /** A description of the fault for the reader. */
  readonly title: string;
  /** What the forecast says, one line for each service. */
  readonly expected: readonly string[];
  readonly seen: readonly string[];
  /**
   * The outcome of one fault:
   * - `not made`: not tested, because the series ended earlier
   * - `left out`: skipped, because the forecast says that it would do harm
   * - `as forecast`, `otherwise`: tested, and the result did or did not match the forecast
   * - `failed`: the fault could not be injected
   */
  readonly result: 'not made' | 'left out' | 'as forecast' | 'otherwise' | 'interrupted' | 'failed';
  /** The lines that were shown during the fault, with their times. */
  readonly log: readonly string[];
}

export interface DrillReport {
  readonly cluster: string;
  readonly nodes: readonly string[];
  readonly by: string;
  readonly beganMs: number;
  readonly endedMs: number;
  readonly entries: readonly Entry[];
  /** Why the series ended early, or null. */
  readonly stopped: string | null;
  /** True if an operator ended the series. */
  readonly interrupted: boolean;
}

export const isPassed = ({entries, stopped}: DrillReport): boolean =>
  stopped === null && entries.some(({result}) => result === 'as forecast');

const advice = 'Run "ha status", then "ha explain SVC". Repeat the drill when the cause is known.';
const afterwards = 'Run "ha status" to see whether the cluster is healthy.';
const limits =
  'This drill did not test a power loss or a panic, because somebody must cause them by hand. ' +
  'To test them: "ha drill --power-off NODE" and "ha drill --panic NODE".';

const countOf = ({entries}: DrillReport, wanted: Entry['result']): number =>
  entries.filter(({result}) => result === wanted).length;

function verdictOf(report: DrillReport): string {
  const {entries, stopped, interrupted} = report;
  const left = countOf(report, 'left out');
  return [
    `The drill confirmed the forecast for ${countOf(report, 'as forecast')} ` +
      `of ${entries.length} faults.`,
    ...(left === 0
      ? []
      : [
          `The drill left out ${plural(left, 'fault')} that would cause a service to stay down ` +
            'or run twice.',
        ]),
    ...(stopped === null ? [] : [`The drill ended early: ${stopped}`]),
    ...(stopped === null ? [] : [interrupted ? afterwards : advice]),
  ].join('\n');
}

function resultOf(report: DrillReport): string {
  if (report.interrupted) return 'not complete: an operator ended the drill';
  if (!isPassed(report)) return 'NOT PASSED';
  return countOf(report, 'left out') === 0 ? 'passed' : 'passed, but some faults were not tested';
}

function factsOf(report: DrillReport): readonly (readonly [string, string])[] {
  const {cluster, nodes, by, beganMs, endedMs} = report;
  const lasted = formatDuration(Math.round((endedMs - beganMs) / 1_000) * 1_000);
  return [
    ['cluster', `${cluster} (${nodes.join(', ')})`],
    ['time', `${new Date(beganMs).toISOString().slice(0, 19)}Z, for ${lasted}`],
    ['by', by],
    ['result', resultOf(report)],
  ];
}

export function reportText(report: DrillReport): string {
  const entries = report.entries.flatMap(({title, expected, seen, result}) => [
    '',
    `${result}: ${title}`,
    ...expected.map((line) => `  forecast  ${line}`),
    ...seen.map((line) => `  seen      ${line}`),
  ]);
  const facts = factsOf(report).map(([name, value]) => `${name.padEnd(8)} ${value}`);
  return `${[...facts, '', verdictOf(report), ...entries, '', limits].join('\n')}\n`;
}

const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
};
const safe = (text: string): string => text.replaceAll(/[&<>"]/g, (one) => entities[one]!);
const cells = (lines: readonly string[]): string => lines.map(safe).join('<br>');

const style = `body{font:16px/1.5 sans-serif;max-width:70em;margin:2em auto;padding:0 1em}
table{border-collapse:collapse;width:100%}th,td{border:1px solid #999;padding:.4em;text-align:left;
vertical-align:top}pre{white-space:pre-wrap}.good{color:#060}.bad{color:#a00;font-weight:bold}`;

const classOf = (result: Entry['result']): string => {
  if (result === 'as forecast') return 'good';
  return result === 'otherwise' || result === 'failed' ? 'bad' : '';
};

export function reportHtml(report: DrillReport): string {
  const title = safe(`Failure drill of the cluster ${report.cluster}`);
  const facts = factsOf(report).map(([name, value]) => `<tr><th>${name}<td>${safe(value)}`);
  const rows = report.entries.map(({title: fault, expected, seen, result}) => {
    const mark = `<td class="${classOf(result)}">${result}`;
    return `<tr><td>${safe(fault)}<td>${cells(expected)}<td>${cells(seen)}${mark}`;
  });
  const logs = report.entries
    .filter(({log}) => log.length > 0)
    .map(({title: fault, log}) => `<h3>${safe(fault)}</h3>\n<pre>${safe(log.join('\n'))}</pre>`);
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>${title}</title>
<style>${style}</style>
<h1>${title}</h1>
<table>
${facts.join('\n')}
</table>
<p>${cells(verdictOf(report).split('\n'))}</p>
<h2>Faults</h2>
<table>
<tr><th>fault<th>forecast<th>seen<th>result
${rows.join('\n')}
</table>
<p>${safe(limits)}</p>
<h2>Timeline</h2>
${logs.join('\n')}
</html>
`;
}
