import type {Finding} from './place.ts';

interface Checked {
  readonly findings: readonly Finding[];
}

/**
 * Returns the findings that a change adds. If only the line number of a finding has changed, it is
 * not new. The same finding for another service is new.
 */
export function newFindings(before: Checked, after: Checked): readonly Finding[] {
  const name = ({code, file, message}: Finding): string =>
    `${code}\n${file}\n${message.replaceAll(/\bline \d+|:\d+(?=\))/g, 'line')}`;
  const known = new Set(before.findings.map(name));
  return after.findings.filter((finding) => !known.has(name(finding)));
}
