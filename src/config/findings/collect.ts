/**
 * Collects the findings (errors, warnings and notes) about a configuration. They are not thrown, so
 * that one run reports everything that is wrong. The number of findings is limited for each
 * severity separately, so that a flood of notes can not crowd out an error.
 */

import type {CodeEntry} from './code-entry.ts';
import {findingsMax} from './limits.ts';
import {configCodes, type ConfigCode} from './codes.ts';
import {printable, type Report} from './findings.ts';
import type {Finding, Place} from './place.ts';

export interface Findings {
  readonly report: Report;
  /** The findings, sorted by file and line. If some were left out, a last note says how many. */
  readonly list: () => readonly Finding[];
}

const endChars = 480;

/** `acceptances` turns the findings that an operator has accepted into notes. */
export function collectFindings(acceptances?: {apply(finding: Finding): Finding}): Findings {
  const kept: Record<Finding['severity'], Finding[]> = {error: [], warning: [], note: []};
  const told = new Set<string>();
  let leftOut = 0;
  const report: Report = (code, place, message, hint) => {
    const {severity, remedy, isRisk}: CodeEntry = configCodes[code];
    // The same value may be checked once for each node. This key suppresses duplicate findings.
    const key = `${code} ${place.file}:${place.line} ${message}`;
    if (told.has(key) || (code === 'HA_CONF_NO_NODES' && isRefused(kept.error, place))) return;
    const orAccept = isRisk ? ` Or accept the risk with ${code} = REASON in [accept].` : '';
    const plain = {
      file: place.file,
      line: place.line,
      severity,
      code,
      message: printable(shortened(message)),
      hint: printable(`${hint ?? remedy}${orAccept}`),
    };
    const finding = acceptances?.apply(plain) ?? plain;
    const list = kept[finding.severity];
    if (list.length >= findingsMax) {
      leftOut += 1;
      return;
    }
    told.add(key);
    list.push(finding);
  };
  const list = (): readonly Finding[] => {
    const all = [...kept.error, ...kept.warning, ...kept.note].sort(byPlace);
    if (leftOut > 0) all.push(overflow(leftOut));
    return all;
  };
  return {report, list};
}

/** A name may be as long as a line. The two ends of its message still say what is wrong. */
function shortened(message: string): string {
  if (message.length <= 2 * endChars + 3) return message;
  return `${message.slice(0, endChars)}...${message.slice(-endChars)}`.toWellFormed();
}

/**
 * True if an error about the whole file (line 0) was already reported, for example that the file
 * can not be read. The caller then drops the error "no nodes", which would only be a consequence of
 * the first error.
 */
function isRefused(errors: readonly Finding[], {file}: Place): boolean {
  return errors.some((one) => one.file === file && one.line === 0);
}

function byPlace(left: Finding, right: Finding): number {
  if (left.file !== right.file) return left.file < right.file ? -1 : 1;
  return left.line - right.line;
}

function overflow(count: number): Finding {
  const code: ConfigCode = 'HA_CONF_MORE_FINDINGS';
  const {severity, remedy} = configCodes[code];
  const limit = `ha shows at most ${findingsMax} findings of each severity`;
  const message = `${count} more findings are not shown: ${limit}`;
  return {file: '', line: 0, severity, code, message, hint: remedy};
}
