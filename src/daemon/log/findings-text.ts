/** Formats configuration errors and warnings as lines with the position, the message and a hint. */

import type {Finding} from '../../config/findings/place.ts';

/**
 * Formats one error or warning, for example:
 * `cluster.conf:14: error: beat expected a duration ... Write "1s". (HA_CONF_BAD_VALUE)`
 */
export function findingLine(finding: Finding): string {
  const {severity, code, message, hint} = finding;
  return `${placeOf(finding)}: ${severity}: ${message}${hint === '' ? '' : `. ${hint}`} (${code})`;
}

const levels = {error: 'error', warning: 'warn', note: 'info'} as const;

/** Returns the log level for each line. */
export function levelsOf(
  findings: readonly Finding[],
): ReadonlyMap<string, 'error' | 'warn' | 'info'> {
  return new Map(findings.map((one) => [findingLine(one), levels[one.severity]]));
}

/** Formats the position as `cluster.conf:14`. */
export function placeOf({file, line}: Pick<Finding, 'file' | 'line'>): string {
  return line > 0 ? `${file}:${line}` : file;
}

/** Sorts errors first, because they prevent the use of the configuration. */
export function errorsFirst(findings: readonly Finding[]): readonly Finding[] {
  const rank = {error: 0, warning: 1, note: 2} as const;
  return findings.toSorted((left, right) => rank[left.severity] - rank[right.severity]);
}

/** The maximum number of warnings that a reload shows. `ha check` shows all of them. */
const warningsShown = 20;

/**
 * Returns the warnings as lines. A warning is about something that may be a mistake, such as an
 * unknown key.
 */
export function warningLines(findings: readonly Finding[]): readonly string[] {
  const warnings = findings.filter(({severity}) => severity === 'warning').map(findingLine);
  const more = warnings.length - warningsShown;
  const rest = more > 0 ? [`and ${more} more warnings; to see them, run: ha check`] : [];
  return [...warnings.slice(0, warningsShown), ...rest];
}
