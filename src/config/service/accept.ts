/**
 * Reads the section `[accept]`, in which an operator acknowledges a finding with a reason, as in
 * `HA_CONF_SINGLE_LINK = The provider offers only one network.` Such a finding becomes a note.
 *
 * The section of a service file covers only the findings about that file. The section of
 * cluster.conf covers the findings about all files that are not service files.
 */

import type {ConfigFiles} from '../config-files.ts';
import {readIni, unquote, type IniSection} from '../read/ini.ts';
import {didYouMean} from '../read/nearest.ts';
import {clusterFile, serviceOfFile} from './service-names.ts';
import type {CodeEntry} from '../findings/code-entry.ts';
import {configCodes} from '../findings/codes.ts';
import {printable, quote, silent, type Report} from '../findings/findings.ts';
import type {Finding} from '../findings/place.ts';

export const acceptSection = 'accept';

const entries: ReadonlyMap<string, CodeEntry> = new Map(Object.entries(configCodes));

function isAcceptable(code: string): boolean {
  const entry = entries.get(code);
  return entry !== undefined && (entry.severity !== 'error' || entry.isRisk === true);
}

/** Reports the lines of the section that accept nothing. */
export function checkAcceptSection(section: IniSection, report: Report): void {
  for (const entry of section.entries) {
    const code = entry.key.toUpperCase();
    if (!entries.has(code)) {
      const message = `${quote(entry.written ?? entry.key)} in [accept] is not a finding's code`;
      const usage = 'Write the code as "ha check" prints it, or move the line to its own section.';
      report('HA_CONF_IGNORED_LINE', entry, message, didYouMean(code, [...entries.keys()], usage));
    } else if (!isAcceptable(code)) {
      const message = `${code} is an error that cannot be accepted`;
      report('HA_CONF_BAD_VALUE', entry, message, 'Correct that error, and remove this line.');
    } else if (unquote(entry.raw) === '' || entry.scope !== null) {
      const message = `${code} in [accept] needs one reason that holds for all nodes`;
      report('HA_CONF_BAD_VALUE', entry, message, `Write ${code} = REASON.`);
    }
  }
}

export class Acceptances {
  readonly #texts: ConfigFiles['texts'];
  readonly #reasons = new Map<string, ReadonlyMap<string, string>>();

  constructor(texts: ConfigFiles['texts']) {
    this.#texts = texts;
  }

  /** Returns the operator's reason for accepting this kind of finding in the file, if any. */
  reasonFor(code: string, file: string): string | undefined {
    if (!isAcceptable(code)) return undefined;
    const isService = this.#texts.has(file) && serviceOfFile(file) !== null;
    const source = isService ? file : clusterFile;
    const reasons = this.#reasons.get(source) ?? this.#read(source);
    this.#reasons.set(source, reasons);
    return reasons.get(code);
  }

  /** Turns the finding into a note if the operator has accepted it. */
  apply(finding: Finding): Finding {
    const reason = this.reasonFor(finding.code, finding.file);
    if (reason === undefined) return this.#withMisplacedLine(finding);
    return {...finding, severity: 'note', hint: `Accepted: ${printable(reason)}`};
  }

  /** Adds a hint if a service file tries to accept a finding that only cluster.conf can accept. */
  #withMisplacedLine(finding: Finding): Finding {
    const {code, file} = finding;
    if (serviceOfFile(file) !== null) return finding;
    const other = [...this.#texts.keys()].find((one) => this.reasonFor(code, one) !== undefined);
    if (other === undefined) return finding;
    return {...finding, hint: `To accept this, move its line from ${other} to ${clusterFile}.`};
  }

  #read(file: string): ReadonlyMap<string, string> {
    const text = this.#texts.get(file) ?? '';
    const sections = text.includes(acceptSection) ? readIni(file, text, silent).sections : [];
    const lines = sections.find(({name}) => name === acceptSection)?.entries ?? [];
    return new Map(lines.map(({key, raw}) => [key.toUpperCase(), unquote(raw)]));
  }
}
