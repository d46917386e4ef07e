/** Finds the keys and sections that an indentation has made part of the value above them. */

import {quote, type Report} from '../findings/findings.ts';
import type {IniEntry} from '../read/ini.ts';
import type {KeyTable} from '../read/key-spec.ts';
import {nearest} from '../read/nearest.ts';

/** The values of these keys are lists of `NAME=VALUE`, in which a name may equal that of a key. */
const listsPairs = /environment$|^run_args$|^mnt_opt$|^opts$|^options$/;

export function reportSwallowed(entry: IniEntry, keys: KeyTable, report: Report): void {
  for (const {line, text, key} of entry.lookalikes ?? []) {
    const isPair = listsPairs.test(entry.key) && text.startsWith(`${key}=`);
    // A misspelt key counts too, if it has the blank that an argument or a variable would not have.
    const isKey = (name: string): boolean =>
      Object.hasOwn(keys, name) ||
      (text.startsWith(`${name} =`) && nearest(name, Object.keys(keys)) !== null);
    if (key !== null && (isPair || !isKey(key))) continue;
    const message =
      `the line ${quote(text)} is indented, so it has no effect of its own, ` +
      `and becomes part of the value of "${entry.key}"`;
    const hint =
      'Remove the indentation. If the line does belong to that value, join it to the line above.';
    report('HA_CONF_IGNORED_LINE', {file: entry.file, line}, message, hint);
  }
}
