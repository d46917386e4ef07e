/** Changes a service file or `cluster.conf` for `ha config set`, `unset` and `edit`. */

import {findKey, setKey, unsetKey} from '../../config/edit/ini.ts';
import {silent} from '../../config/findings/findings.ts';
import {readIni, unquote} from '../../config/read/ini.ts';
import {assignedValue, parseAssignment, parseKeyPath} from '../../config/edit/key-path.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {HaError, Result} from '../../base/common/result.ts';
import {printable} from '../../operator/status/text.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {install} from './install-file.ts';
import {openClusterFile, openServiceFile} from './service-file.ts';

export async function changeService(invocation: Invocation): Promise<number> {
  const {operands} = invocation;
  const opened = await (operands[1] === 'cluster' ? openClusterFile : openServiceFile)(invocation);
  if (typeof opened === 'number') return opened;
  if (operands[0] === 'edit') {
    const {editService} = await import('./edit-service.ts');
    return editService(invocation, opened);
  }
  const text = withKeys(invocation, opened.text, operands[0] === 'set' ? 'set' : 'unset');
  if (typeof text === 'number') return text;
  if (opened.service !== 'cluster' || operands[0] !== 'set')
    return install(invocation, opened, text);
  const kw = await (await import('./unicast-addresses.ts')).lackedAddresses(text);
  for (const word of kw) invocation.world.stdout.write(`from its name: ${printable(word)}\n`);
  const whole = withKeys({...invocation, flags: {kw}}, text, 'set');
  return typeof whole === 'number' ? whole : install(invocation, opened, whole);
}

/**
 * Applies the `--kw` options to the file's text, and returns the new text. If there is an error,
 * prints it and returns the exit code.
 */
export function withKeys(
  invocation: Invocation,
  before: string,
  action: 'set' | 'unset',
): string | number {
  const change = action === 'set' ? assigned : without;
  let text = before;
  for (const key of invocation.flags['kw'] as readonly string[]) {
    const edited = change(text, key);
    if (!edited.ok) return explain(invocation, edited.error);
    text = edited.value;
  }
  return text;
}

function sectionNames(text: string): readonly string[] {
  return readIni('', text, silent).sections.map(({name}) => name);
}

function assigned(text: string, word: string): Result<string> {
  const change = parseAssignment(word, sectionNames(text));
  if (!change.ok) return change;
  const old = findKey(text, change.value);
  const value = assignedValue(change.value, old === null ? null : unquote(old.raw));
  return value.ok ? setKey(text, change.value, value.value) : value;
}

function without(text: string, word: string): Result<string> {
  const path = parseKeyPath(word, sectionNames(text));
  return path.ok ? unsetKey(text, path.value) : path;
}

function explain({world}: Invocation, {code, message, hint}: HaError): number {
  world.stderr.write(`ha: ${printable(message)} (${code})\n`);
  if (hint !== undefined) world.stderr.write(`${printable(hint)}\n`);
  return code === 'HA_CONF_NO_SUCH_KEY' ? exitCodes.noSuch : exitCodes.usage;
}
