/** Formats the errors, warnings and notes about the configuration as text. */

import type {Finding} from '../../config/findings/place.ts';
import {dim, paragraph, strong, type Line, type Tone} from '../../operator/status/lines.ts';
import {plural} from '../../base/common/plural.ts';

const severityTones: Readonly<Record<Finding['severity'], Tone>> = {
  error: 'bad',
  warning: 'warn',
  note: 'dim',
};

/**
 * Formats the findings for printing. Each has a line such as `cluster.conf:14: error: expected ...,
 * found ...`, followed by a hint on how to fix it.
 */
export function findingLines(directory: string, findings: readonly Finding[]): readonly Line[] {
  const count = (severity: Finding['severity']): string => {
    const found = findings.filter((finding) => finding.severity === severity).length;
    return plural(found, severity);
  };
  const refused = findings.some((finding) => finding.severity === 'error');
  const summary = `${directory}: ${count('error')}, ${count('warning')}, ${count('note')}`;
  return [
    ...findings.flatMap((finding): readonly Line[] => [
      [
        strong(finding.line === 0 ? finding.file : `${finding.file}:${finding.line}`),
        ': ',
        {text: finding.severity, tone: severityTones[finding.severity]},
        `: ${finding.message}`,
        dim(` (${finding.code})`),
      ],
      ...hintLines(finding.hint),
    ]),
    [{text: summary, tone: refused ? 'bad' : 'plain'}],
  ];
}

/**
 * Wraps a hint to the page width. If the hint ends with a shell command (`run: (COMMANDS)`), the
 * command is not wrapped, because users paste it into a shell. Some of these commands redirect a
 * secret into a file. With a line break before the `>`, they would print the secret on the screen
 * instead.
 */
function hintLines(hint: string): readonly Line[] {
  const [text = '', ...commands] = hint.split(/(?<= run:) (?=\()/);
  return [...paragraph(text, 4), ...commands.map((command) => [`    ${command}`])];
}
