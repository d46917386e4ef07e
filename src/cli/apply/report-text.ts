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
  off: 'is down. It fetches the files when it returns, unless its own files were edited',
  added: 'is new, so it was not contacted. It gets the files when you run ha join on it',
  removed: 'is being removed from the cluster, so it was not contacted',
};

/** What the nodes have said, and the result. */
export function outcomeText(report: ApplyReport): string {
  const nodes = report.nodes.flatMap(({node, state, code, lines}) => {
    const note = absent[state];
    if (note !== undefined) return report.result === 'refused' ? [] : [`${node} ${note}`];
    if (code === undefined) return [];
    const heading =
      `${node} ` +
      `${state === 'failed' ? 'has not finished' : 'rejects the change'} ` +
      `(${code}):`;
    return [heading, ...lines.map((line) => `  ${line}`)];
  });
  return toText([...nodes, resultLine(report)]);
}

function resultLine({result, generation, nodes}: ApplyReport): string {
  const ready = nodes.filter(({state}) => state === 'accepts' || state === 'in-force');
  const names = ready.map(({node}) => node).join(', ');
  const applied = `version ${generation} of the configuration`;
  const lines: Readonly<Record<ApplyReport['result'], string>> = {
    'applied': `${applied} is active on ${names}`,
    'unchanged': `nothing to do: ${applied} is active on ${names}`,
    'dry-run': `${names} would accept this as version ${generation}. Nothing was changed`,
    'unconfirmed':
      'nothing was changed, because the files were edited after you saw the preview. Run the ' +
      'command again',
    'refused': 'nothing was changed on any node',
    'incomplete':
      `${applied} is not active on every node yet. The nodes finish applying it ` +
      'automatically once the cause is fixed. To follow their progress, run: ha status',
  };
  return lines[result];
}
