/** The text of `ha apply` and `ha config diff`. */

import {someOf} from '../../base/common/plural.ts';
import type {ApplyReport, FileChange, NodeOutcome} from '../../operator/control/apply-types.ts';
import {printable} from '../../operator/status/text.ts';

/** The most files that one line about files that are not carried names. */
const namesMax = 5;

export const toText = (lines: readonly string[]): string =>
  lines.map((line) => `${printable(line)}\n`).join('');

export function fileLines({path, change, from, modes, lines}: FileChange): readonly string[] {
  const what = from === undefined ? change : `renamed from ${from}`;
  const mode = modes === undefined ? '' : `, mode ${modes[0]} to ${modes[1]}`;
  const hidden = lines === null ? ' (the content is not shown)' : '';
  const shown = change === 'removed' ? [] : (lines ?? []);
  return [`${path}: ${what}${mode}${hidden}`, ...shown.map((line) => `  ${line}`)];
}

/** What the change is, and what it does. */
export function previewText({result, files, services, notCarried, warnings}: ApplyReport): string {
  const reasons = Map.groupBy(notCarried, ({why}) => why);
  const left = [...reasons].map(([why, all]) => {
    const paths = all.map(({path}) => path);
    return `not copied: ${someOf(paths, namesMax)} (${why})`;
  });
  return toText([
    ...files.flatMap(fileLines),
    ...services.map(({service, text}) => `service ${service}: ${text}`),
    ...(result === 'unchanged' ? [] : warnings),
    ...left,
  ]);
}

const absent: Readonly<Partial<Record<NodeOutcome['state'], string>>> = {
  off: 'is off. It fetches the files when it is back, unless its own were changed',
  added: 'is new, and was not asked. It gets the files from: ha join',
  removed: 'leaves the cluster, and was not asked',
};

/** What the nodes have said, and the result. */
export function outcomeText(report: ApplyReport): string {
  const nodes = report.nodes.flatMap(({node, state, code, lines}) => {
    const note = absent[state];
    if (note !== undefined) return report.result === 'refused' ? [] : [`${node} ${note}`];
    if (code === undefined) return [];
    const heading = `${node} ${state === 'failed' ? 'is not done' : 'refuses'} (${code}):`;
    return [heading, ...lines.map((line) => `  ${line}`)];
  });
  return toText([...nodes, resultLine(report)]);
}

function resultLine({result, generation, nodes}: ApplyReport): string {
  const ready = nodes.filter(({state}) => state === 'accepts' || state === 'in-force');
  const names = ready.map(({node}) => node).join(', ');
  const applied = `version ${generation} of the configuration`;
  const lines: Readonly<Record<ApplyReport['result'], string>> = {
    'applied': `${applied} is in force on ${names}`,
    'unchanged': `nothing to do: ${applied} is in force on ${names}`,
    'dry-run': `${names} would accept this as version ${generation}. Nothing was changed`,
    'unconfirmed': 'the files have changed since you were asked. Nothing was changed',
    'refused': 'nothing was changed on any node',
    'incomplete':
      `${applied} is not in force everywhere yet. The nodes complete it by ` +
      'themselves when the cause is gone. To follow that, type: ha status',
  };
  return lines[result];
}
