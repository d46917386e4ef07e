/**
 * Sections that OpenSVC accepts although they start nothing and copy nothing. A section only counts
 * as such if the missing key is set for no node, and is not inherited either.
 */

import type {Report} from './findings.ts';
import type {IniDocument, IniSection} from './ini.ts';
import {nearest} from './nearest.ts';
import {targetExample} from './resources/copy.ts';

/** The keys of the section and of [DEFAULT], for any node. */
function keysFor(section: IniSection, {sections}: IniDocument): readonly string[] {
  const defaults = sections.find(({name}) => name === 'DEFAULT')?.entries ?? [];
  return [...section.entries, ...defaults].map(({key}) => key);
}

/** True if none of the keys is set, and the section has no key that looks like a misspelt one. */
function lacks(wanted: readonly string[], section: IniSection, document: IniDocument): boolean {
  return (
    !keysFor(section, document).some((key) => wanted.includes(key)) &&
    section.entries.every(({key}) => nearest(key, wanted) === null)
  );
}

/** True for an `[app#N]` with `check`, but without `start` and `stop`. */
export function onlyChecks(section: IniSection, document: IniDocument): boolean {
  const hasCheck = section.entries.some(({key}) => key === 'check');
  return hasCheck && lacks(['start', 'stop'], section, document);
}

/**
 * True for a copy by rsync without `target`, and reports it. OpenSVC 3 copies nothing for such a
 * section. Version 1.x, whose files end in `.env`, refuses it.
 */
export function copiesNothing(section: IniSection, document: IniDocument, report: Report): boolean {
  if (document.file.endsWith('.env') || !lacks(['target'], section, document)) return false;
  const message = `[${section.name}] has no key "target", so its files are not copied to any node`;
  const hint =
    `Write target = ${targetExample} to overwrite dst on all other nodes. ` +
    'If nothing should be copied, remove the section.';
  report('HA_CONF_IDLE_SECTION', section, message, hint);
  return true;
}
