/**
 * Edits the files of OpenHA for `service -a`, `service -r`, `hb -a` and `hb -r`. One line is added
 * or removed. All other lines stay exactly as they are.
 */

import {servicesMax} from '../../base/common/limits.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import type {ConfigCode} from '../findings/codes.ts';
import {quote, silent} from '../findings/findings.ts';
import {fieldLines, monitorLine, serviceLine} from '../read/openha-lines.ts';

/** One line of the services file, as `service -a` receives it. */
export interface ServiceFields {
  readonly name: string;
  readonly script: string;
  readonly primary: string;
  readonly secondary: string;
  /** `/bin/true` means that there is no check script. */
  readonly check: string;
}

const nowhere = {file: '', line: 0};

/**
 * Adds a tab-separated line to the services file. If the service is already defined, this is an
 * error.
 */
export function addService(text: string, fields: ServiceFields): Result<string> {
  const {name, script, primary, secondary, check} = fields;
  const words = [name, script, primary, secondary, check];
  const parsed = serviceLine(words, nowhere);
  if (words.some(hasBlank))
    return refusal('HA_CONF_SERVICES_LINE', 'a field must not contain blanks');
  if (typeof parsed === 'string') return refusal('HA_CONF_SERVICES_LINE', `expected ${parsed}`);
  if (primary === secondary) {
    return refusal('HA_CONF_DUPLICATE_NODE', `expected two nodes, found ${primary} twice`);
  }
  const lines = fieldLines('services', text, silent);
  if (lines.some((line) => line.fields[0] === name)) {
    return refusal('HA_CONF_DUPLICATE_SERVICE', `service ${name} is already defined`);
  }
  if (lines.length >= servicesMax) {
    return refusal('HA_CONF_TOO_MANY', `expected at most ${servicesMax} services`);
  }
  return ok(withLine(text, words.join('\t')));
}

/** Removes the line of a service from the services file. */
export function removeService(text: string, name: string): Result<string> {
  const lines = fieldLines('services', text, silent);
  const line = lines.find(({fields}) => fields[0] === name);
  if (line === undefined) return refusal('HA_CONF_NO_SUCH_LINE', `no service ${quote(name)}`);
  return ok(withoutLine(text, line.line));
}

/** Adds a line to the monitor file. `words`: node, type and the other fields, as in the file. */
export function addMonitorLine(text: string, words: readonly string[]): Result<string> {
  const parsed = monitorLine(words, nowhere);
  if (words.some(hasBlank))
    return refusal('HA_CONF_MONITOR_LINE', 'a field must not contain blanks');
  if (typeof parsed === 'string') return refusal('HA_CONF_MONITOR_LINE', `expected ${parsed}`);
  const written = words.slice(0, -1).join(' ');
  const lines = fieldLines('monitor', text, silent);
  if (lines.some(({fields}) => fields.slice(0, -1).join(' ') === written)) {
    return refusal('HA_CONF_DUPLICATE_ENDPOINT', `the line ${quote(written)} already exists`);
  }
  return ok(withLine(text, words.join(' ')));
}

/**
 * Removes one line from the monitor file: the line whose first fields are `words`. So the caller
 * may leave out trailing fields, such as the timeout. It is an error if no line or several lines
 * match.
 */
export function removeMonitorLine(text: string, words: readonly string[]): Result<string> {
  const wanted = words.join(' ');
  const found = fieldLines('monitor', text, silent).filter(
    ({fields}) => fields.slice(0, words.length).join(' ') === wanted,
  );
  const [line, another] = found;
  if (line === undefined) return refusal('HA_CONF_NO_SUCH_LINE', `no line ${quote(wanted)}`);
  if (another !== undefined) {
    return refusal(
      'HA_CONF_MONITOR_LINE',
      `${found.length} lines begin with ${quote(wanted)}; give more options to select one`,
    );
  }
  return ok(withoutLine(text, line.line));
}

function hasBlank(word: string): boolean {
  return /[\s\p{Cc}]/u.test(word);
}

function refusal(code: ConfigCode, message: string): Result<never> {
  return err({code, message});
}

function withLine(text: string, line: string): string {
  const ends = text === '' || text.endsWith('\n') || text.endsWith('\r');
  return `${text}${ends ? '' : '\n'}${line}\n`;
}

/**
 * Removes the line with this number, counted from 1. Like the parser, it accepts `\n`, `\r` and
 * `\r\n` as line ends.
 */
function withoutLine(text: string, number: number): string {
  const lines = text.match(/[^\r\n]*(?:\r\n|\n|\r)|[^\r\n]+$/g) ?? [];
  return lines.filter((_, index) => index !== number - 1).join('');
}
