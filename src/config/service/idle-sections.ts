/**
 * Detects sections that do nothing because they lack a key such as `start` or `target`. OpenSVC
 * accepts them. A key counts as missing only if it is neither set for any node nor inherited from
 * [DEFAULT].
 */

import type {Report} from '../findings/findings.ts';
import type {IniDocument, IniSection} from '../read/ini.ts';
import {nearest} from '../read/nearest.ts';
import {targetExample} from '../../drivers/copy/config/copy.ts';

/** Returns the keys that are set in the section or in [DEFAULT], including per-node keys. */
function keysFor(section: IniSection, {sections}: IniDocument): readonly string[] {
  const defaults = sections.find(({name}) => name === 'DEFAULT')?.entries ?? [];
  return [...section.entries, ...defaults].map(({key}) => key);
}

/** True if no key in `wanted` is set, and no key in the section looks like a misspelling of one. */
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
 * Reports an rsync section that has no `target`, and returns true for it. As in OpenSVC 3, such a
 * section copies nothing. In a file of OpenSVC 1.x (`NAME.env`) a missing `target` is an error,
 * which the reader of the section reports. If no key suggests rsync, the error is the missing type.
 */
export function copiesNothing(section: IniSection, document: IniDocument, report: Report): boolean {
  const keys = section.entries.map(({key}) => key);
  const isOld = document.file.endsWith('.env');
  const isClone = keys.includes('symid') || keys.includes('pairs');
  if (!keys.includes('type') && lacks(['src', 'dst', 'target'], section, document)) {
    const end = isOld ? '' : ', so it is ignored';
    const message = `[${section.name}] has no key "type" and nothing for rsync${end}`;
    const hint = isClone
      ? 'Write type = symclone, without ";" or "#" before it.'
      : 'Remove the ";" or "#" before "type", or write the key.';
    report(isOld ? 'HA_CONF_MISSING_KEY' : 'HA_CONF_IDLE_SECTION', section, message, hint);
    return true;
  }
  if (isOld || !lacks(['target'], section, document)) return false;
  const message = `[${section.name}] has no key "target", so its files are not copied to any node`;
  const hint =
    `Write target = ${targetExample} to copy them; this overwrites "dst" on all other nodes. ` +
    'If nothing should be copied, remove the section.';
  report('HA_CONF_IDLE_SECTION', section, message, hint);
  return true;
}
