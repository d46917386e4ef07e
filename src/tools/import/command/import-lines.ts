/**
 * The output of `ha import`: which files it wrote, what works differently now, and what to type
 * next.
 */

import type {Finding} from '../../../config/findings/place.ts';
import type {Written} from './write-imported.ts';
import type {Imported, ImportNote} from '../types.ts';
import {blank, dim, paragraph, strong, type Line} from '../../../operator/status/lines.ts';
import {findingLines} from '../../../cli/config/config-lines.ts';
import {withoutSecrets} from '../../../operator/status/without-secrets.ts';

interface Report {
  readonly imported: Imported;
  readonly written: readonly Written[];
  readonly findings: readonly Finding[];
  readonly conf: string;
  readonly isDry: boolean;
}

export function importLines(report: Report): readonly Line[] {
  const {imported, written, findings, conf, isDry} = report;
  const done = isDry ? 'would be written' : 'written';
  return [
    ...written.map(({path, isNew}): Line => [
      strong(path),
      isNew ? `: ${done}` : ': exists, not changed',
    ]),
    ...(isDry ? textLines(imported) : []),
    ...noteLines('Works differently', 'changed', imported.notes),
    ...noteLines('Has no equivalent in ha', 'missing', imported.notes),
    ...noteLines('Is not needed in ha', 'needless', imported.notes),
    blank,
    ...findingLines(conf, findings),
    blank,
    [isDry ? 'To write these files, run the command without --dry-run.' : nextStep(report)],
    ...(isDry || imported.afterwards === undefined ? [] : [[imported.afterwards]]),
  ];
}

/** Shows the texts of the files without their passwords, because people may pass this output on. */
function textLines({cluster, shown}: Imported): readonly Line[] {
  const files = shown ?? [{name: 'cluster.conf', text: cluster}];
  return files.flatMap(({name, text}) => {
    const lines = withoutSecrets(text.trimEnd()).split('\n');
    return [blank, [strong(`${name}:`)], ...lines.map((line): Line => [dim(line)])];
  });
}

function nextStep({conf, findings}: Report): string {
  const isRefused = findings.some(({severity}) => severity === 'error');
  if (isRefused) return `Next: correct the errors in ${conf}, and run: ha check`;
  return (
    `Next: run ha init to create ${conf}/secret.key, ` +
    `copy ${conf} to the other nodes, and run ha check`
  );
}

function noteLines(
  title: string,
  kind: ImportNote['kind'],
  notes: readonly ImportNote[],
): readonly Line[] {
  const own = notes.filter((note) => note.kind === kind);
  if (own.length === 0) return [];
  return [
    blank,
    [strong(`${title}:`)],
    ...own.flatMap(({text, command}): readonly Line[] => [
      ...paragraph(`- ${withoutSecrets(text)}`, 2),
      ...(command === undefined ? [] : [[`    ${command}`]]),
    ]),
  ];
}
