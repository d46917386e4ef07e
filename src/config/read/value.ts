/** Validates one value according to its key's type. Every invalid value is reported. */

import {ipv4Bytes} from '../../base/common/ip-address.ts';
import {ipText, ipv6GroupText, targetText} from './address-values.ts';
import {durationMsMax, formatDuration, parseDuration} from '../../base/common/duration.ts';
import {isName} from '../../base/common/ids.ts';
import {parseSchedule} from '../../base/common/schedule/parse.ts';
import type {Schedule} from '../../base/common/schedule/types.ts';
import {quote, type Report} from '../findings/findings.ts';
import {unquote, type IniEntry} from './ini.ts';
import {
  rangeOf,
  type ChoiceKey,
  type Condition,
  type DurationKey,
  type IntegerKey,
  type KeySpec,
  type Verb,
} from './key-spec.ts';
import {shellOperator} from './shell-command.ts';
import {didYouMean, nearest} from './nearest.ts';
import {wordsMax} from '../findings/limits.ts';
import {conditionsMax, parseRequires} from './requires.ts';
import {parseSize} from './size.ts';
import {plainWords, splitWords, type WordsFailure} from './words.ts';

export type CheckedValue =
  number | boolean | string | readonly string[] | Verb | Schedule | readonly Condition[];

/** Returns the checked value, or null if it was invalid. */
export function checkValue(entry: IniEntry, spec: KeySpec, report: Report): CheckedValue | null {
  const text = unquote(entry.raw);
  if (text === '' && spec.emptyIsValue === true) return text;
  switch (spec.type) {
    case 'duration':
      return checkDuration({...entry, raw: text}, spec, report);
    case 'period':
      return checkPeriod({...entry, raw: text}, report);
    case 'schedule':
      return checkSchedule(entry, report);
    case 'integer':
      if (spec.orNever === true && text.toLowerCase() === 'never') return 'never';
      return checkInteger({...entry, raw: text}, spec, report);
    case 'boolean':
      return readBoolean(text) ?? bad(entry, 'yes or no', report);
    case 'choice':
      return checkChoice({...entry, raw: text}, spec, report);
    case 'choices':
      return checkChoices({...entry, raw: text}, spec.choices, report);
    case 'names':
      return checkNames({...entry, raw: text}, (word) => isNameWith(word, spec.suffix), report);
    case 'inside':
      return /^container#\w+$/i.test(text) || readBoolean(text) !== null
        ? text
        : bad(entry, 'yes, no or a container such as container#0', report);
    case 'instances':
      return checkNames({...entry, raw: text}, isInstance, report);
    case 'command':
      return (
        (spec.joins === true ? inShell(entry, report)?.words : null) ??
        checkCommand(entry, spec.pathOnly ?? false, report)
      );
    case 'addresses':
      return checkAddresses({...entry, raw: text}, report);
    case 'paths':
      return checkPaths({...entry, raw: text}, report);
    case 'urls':
      return checkUrls({...entry, raw: text}, report);
    case 'verb':
      return inShell(entry, report) ?? checkVerb(entry, false, report);
    case 'size':
      return checkSize({...entry, raw: text}, report);
    case 'requires':
      return checkRequires({...entry, raw: text}, report);
    case 'tags':
      return [
        ...new Set(
          text
            .toLowerCase()
            .split(/[\s,]+/)
            .filter((tag) => tag !== ''),
        ),
      ];
    default:
      return checkText({...entry, raw: text}, spec.type, report);
  }
}

/** Accepts the booleans of OpenSVC, and also on and off. Null if the text is not a boolean. */
export function readBoolean(text: string): boolean | null {
  const word = text.toLowerCase();
  if (['true', 'yes', 'y', 't', '1', 'on'].includes(word)) return true;
  return ['false', 'no', 'n', 'f', '0', 'off'].includes(word) ? false : null;
}

/**
 * True for an IPv4 address without leading zeros. Some programs read a number with a leading zero
 * as octal.
 */
export function isAddress(text: string): boolean {
  return ipv4Bytes(text) !== null;
}

/**
 * True for 224.0.1.0 to 239.255.255.255. Lower multicast addresses are reserved for routing
 * protocols.
 */
export function isGroup(text: string): boolean {
  const bytes = ipv4Bytes(text);
  if (bytes === null || bytes[0]! < 224 || bytes[0]! > 239) return false;
  return bytes[0] !== 224 || bytes[1] !== 0 || bytes[2] !== 0;
}

function bad(entry: IniEntry, expected: string, report: Report, hint?: string): null {
  const message = `"${entry.key}" must be ${expected}, but is ${quote(entry.raw)}`;
  report('HA_CONF_BAD_VALUE', entry, message, hint ?? `Write ${expected}.`);
  return null;
}

/**
 * Reports a reference such as `{nodename}` in a file that does not support references, and returns
 * true if there is one. Without this check, a script would get the literal text `{nodename}`
 * instead of the node's name.
 */
export function refersToOthers(entry: IniEntry, report: Report): boolean {
  const match = /\{[\w#][\w#.[\]:/-]*\}/.exec(entry.raw);
  if (match === null) return false;
  report(
    'HA_CONF_REFERENCE',
    entry,
    `${entry.key} contains the reference ${quote(match[0])}, which is not supported in this file`,
  );
  return true;
}

function checkDuration(entry: IniEntry, spec: DurationKey, report: Report): number | null {
  const negative = entry.raw.startsWith('-');
  const valueMs = parseDuration(negative ? entry.raw.slice(1) : entry.raw, spec.bare ?? 's');
  if (valueMs === null) return badDuration(entry, report);
  if (negative || (valueMs === 0 && spec.minMs > 0)) {
    const message = `"${entry.key}" must be a positive duration, but is ${quote(entry.raw)}`;
    const hint = `Write ${formatDuration(spec.minMs)} or more.`;
    report('HA_CONF_INTERVAL_NOT_POSITIVE', entry, message, hint);
    return null;
  }
  if (valueMs >= spec.minMs && valueMs <= spec.maxMs) return valueMs;
  if (valueMs < spec.minMs && spec.isRaised === true) {
    const least = formatDuration(spec.minMs);
    const message = `${entry.key} = ${entry.raw} is too short, so the minimum of ${least} is used`;
    const hint = 'Write a longer time. "ms" means milliseconds, and "m" means minutes.';
    report('HA_CONF_VALUE_REPLACED', entry, message, hint);
    return spec.minMs;
  }
  const message = `"${entry.key}" must be ${rangeOf(spec)}, but is ${quote(entry.raw)}`;
  const bound = valueMs < spec.minMs ? spec.minMs : spec.maxMs;
  const hint = `Write ${entry.key} = ${formatDuration(bound)}.`;
  report('HA_CONF_OUT_OF_RANGE', entry, message, hint);
  return null;
}

function badDuration(entry: IniEntry, report: Report): null {
  const expected = `a duration of at most ${formatDuration(durationMsMax)}`;
  return bad(entry, expected, report, 'Write it as "500ms", "10s", "5m" or "1h30m".');
}

/**
 * Reads an interval in the syntax of OpenSVC's schedules, such as `@10` (10 minutes) or `@10m`, or
 * a plain duration. A schedule with a time window, such as `02:00-04:00`, is refused.
 */
function checkPeriod(entry: IniEntry, report: Report): number | null {
  const text = entry.raw.startsWith('@') ? entry.raw.slice(1) : entry.raw;
  const valueMs = parseDuration(text, entry.raw.startsWith('@') ? 'm' : 's');
  const hint =
    'Write only an interval, such as "@1" (every minute). Time windows are not allowed here.';
  return valueMs ?? bad(entry, 'an interval such as "@10"', report, hint);
}

const sizeHint =
  'Write a number of bytes, a size such as 512k, 10m, 2g or 1t (1k is 1024), ' +
  'or a share such as 50%FREE.';

/**
 * Reads a size and returns it in bytes. A percentage such as `50%FREE` is returned as text: the
 * resource that uses it computes the actual size.
 */
function checkSize(entry: IniEntry, report: Report): number | string | null {
  if (/^\d{1,3}%(?:FREE|VG|ORIGIN|PVS)?$/i.test(entry.raw)) return entry.raw.toUpperCase();
  const bytes = parseSize(entry.raw);
  return bytes ?? bad(entry, 'a size', report, sizeHint);
}

function checkRequires(entry: IniEntry, report: Report): readonly Condition[] | null {
  const conditions = parseRequires(entry.raw);
  if (typeof conditions === 'number') {
    const expected = `must have at most ${conditionsMax} conditions`;
    const message = `"${entry.key}" ${expected}, but has ${conditions}`;
    report('HA_CONF_BAD_VALUE', entry, message, 'Use fewer conditions.');
    return null;
  }
  if (typeof conditions !== 'string') return conditions;
  const hint = 'List each resource with its allowed states, for example: fs#1(up,stdby up) ip#0.';
  return bad({...entry, raw: conditions}, 'conditions', report, hint);
}

/**
 * Parses a schedule. Quotes around the whole value are removed; those around list items are kept.
 */
function checkSchedule(entry: IniEntry, report: Report): Schedule | null {
  const schedule = parseSchedule(unquote(entry.raw));
  if (schedule.ok) return schedule.value;
  const hint =
    'Write it as "@10" or ["02:00-03:00 mon-fri", "! 12:00-14:00"]: docs/reference/schedules.md.';
  report('HA_CONF_BAD_VALUE', entry, `${entry.key} ${schedule.error}`, hint);
  return null;
}

function checkInteger(entry: IniEntry, spec: IntegerKey, report: Report): number | null {
  const value = numberOf(entry.raw, spec.unit);
  if (value === null && spec.booleanIsZero === true && readBoolean(entry.raw) !== null) {
    const message = `${entry.key} = ${entry.raw} is not a number, so 0 is used, as in OpenSVC`;
    report('HA_CONF_VALUE_REPLACED', entry, message, `Write a number, such as ${entry.key} = 3.`);
    return 0;
  }
  if (value === null) return bad(entry, `a number, ${rangeOf(spec)}`, report);
  if (value >= spec.min && value <= spec.max) return value;
  const message = `"${entry.key}" must be ${rangeOf(spec)}, but is ${quote(entry.raw)}`;
  const hint = `Write ${entry.key} = ${value < spec.min ? spec.min : spec.max}.`;
  report('HA_CONF_OUT_OF_RANGE', entry, message, hint);
  return null;
}

/**
 * Reads a number. Some keys allow a unit: `10k` for a count, or `1h` for a number of seconds.
 * Returns null if the text is not a number.
 */
function numberOf(text: string, unit: IntegerKey['unit']): number | null {
  if (/^-?\d{1,15}$/.test(text)) return Number(text);
  if (unit === 'many') return parseSize(text);
  const valueMs = unit === 'seconds' ? parseDuration(text, 's') : null;
  return valueMs === null ? null : Math.ceil(valueMs / 1_000);
}

function checkChoice(
  entry: IniEntry,
  {choices, instead = {}}: Pick<ChoiceKey, 'choices' | 'instead'>,
  report: Report,
): string | null {
  const word = entry.raw.toLowerCase();
  if (choices.includes(word)) return word;
  const expected = choices.join(' or ');
  const hint = Object.hasOwn(instead, word)
    ? instead[word]
    : didYouMean(word, choices, `Write ${expected}.`);
  return bad(entry, expected, report, hint);
}

function checkChoices(
  entry: IniEntry,
  choices: readonly string[],
  report: Report,
): readonly string[] | null {
  const words = entry.raw.split(/[\s,]+/).filter((word) => word !== '');
  if (words.length === 0 || words.length > 2) return bad(entry, 'one or two words', report);
  const chosen = words.map((raw) => checkChoice({...entry, raw}, {choices}, report));
  return chosen.every((word) => word !== null) ? chosen : null;
}

/** True for `NAME` and `NAME@NODE`: a service, or a service on one node. */
function isNameWith(word: string, suffix: string | undefined): boolean {
  return isName(
    suffix !== undefined && word.endsWith(suffix) ? word.slice(0, -suffix.length) : word,
  );
}

function isInstance(text: string): boolean {
  const parts = text.split('@');
  return parts.length <= 2 && parts.every((part) => isName(part));
}

function checkNames(
  entry: IniEntry,
  isUsable: (name: string) => boolean,
  report: Report,
): readonly string[] | null {
  const names = plainWords(entry.raw);
  if (names.length === 0) return bad(entry, 'names separated by blanks', report);
  const usable = names.filter((name) => isUsable(name));
  for (const name of names) {
    if (isUsable(name)) continue;
    const message = `"${entry.key}" must list names, but ${quote(name)} is not a valid name`;
    report('HA_CONF_BAD_NAME', entry, message);
  }
  return usable.length === 0 ? null : usable;
}

function checkAddresses(entry: IniEntry, report: Report): readonly string[] | null {
  const words = entry.raw.match(/\S+/g)?.map(targetText);
  if (words?.every((word) => word !== null) === true) return words;
  return bad(entry, 'IP addresses such as 192.0.2.1, 2001:db8::1 or fe80::1%eth0', report);
}

function checkPaths(entry: IniEntry, report: Report): readonly string[] | null {
  const words = plainWords(entry.raw);
  if (words.length === 0) return bad(entry, 'paths separated by blanks', report);
  const odd = words.find((word) => !isPath(word));
  if (odd === undefined) return words;
  const message = `"${entry.key}" must list absolute paths, but contains ${quote(odd)}`;
  report('HA_CONF_RELATIVE_PATH', entry, message, 'Write the whole path, beginning with a slash.');
  return null;
}

/** Reads a list of URLs without a path, such as `https://HOST:PORT`, and removes duplicates. */
function checkUrls(entry: IniEntry, report: Report): readonly string[] | null {
  const words = entry.raw.split(/[\s,]+/).filter((word) => word !== '');
  const odd = words.find((word) => !isOrigin(word));
  if (words.length > 0 && odd === undefined) {
    return [...new Set(words.map((word) => word.replace(/\/$/, '').toLowerCase()))];
  }
  const found = {...entry, raw: odd ?? entry.raw};
  return bad(found, 'URLs such as https://192.0.2.1:2379', report);
}

function isOrigin(text: string): boolean {
  const match =
    /^https?:\/\/(?:[a-z\d](?:[a-z\d.-]{0,252}[a-z\d])?|\[[\da-f:.]+\]):(\d{1,5})\/?$/i.exec(text);
  const port = Number(match?.[1] ?? 0);
  return port > 0 && port < 65_536;
}

/**
 * If a command contains a shell operator, wraps it in `/bin/sh -c`, as OpenSVC does. Returns null
 * for any other command.
 */
function inShell(entry: IniEntry, report: Report): (Verb & {readonly kind: 'command'}) | null {
  const operator = shellOperator(entry);
  if (operator === null) return null;
  const message = `"${entry.key}" runs in /bin/sh, because it contains ${quote(operator)}`;
  report('HA_CONF_IN_SHELL', entry, message);
  return {kind: 'command', words: ['/bin/sh', '-c', entry.raw]};
}

/** Words that people write instead of `no` or `yes`. They are rejected, not run as a program. */
const notPrograms = /^(?:none|null|never|disabled|enabled)$/i;

/**
 * Reads `yes`, `no`, a number, or a command. The program of a command may be a name that is looked
 * up in the fixed PATH of the daemon. With `pathOnly`, the program must be an absolute path.
 */
function checkVerb(entry: IniEntry, pathOnly: boolean, report: Report): Verb | null {
  const flag = readBoolean(unquote(entry.raw));
  if (flag === false) return {kind: 'no'};
  const number = /^\d{1,6}$/.exec(unquote(entry.raw));
  if (number !== null) return {kind: 'script', order: Number(number[0])};
  if (flag === true) return {kind: 'script', order: null};
  const words = splitWords(withoutQuotes(entry.raw));
  if (!words.ok) return badCommand(entry, words.error, report);
  if (!isWhole(entry, report)) return null;
  const [first = '', ...others] = words.value;
  const isBare = !pathOnly && /^[A-Za-z0-9][\w.+-]*$/.test(first);
  const isMisspelt = notPrograms.test(first) || nearest(first, ['yes', 'true', 'false']) !== null;
  if (isBare && others.length === 0 && isMisspelt) {
    return bad(entry, 'yes, no, a number or a command', report);
  }
  if (isBare || first.startsWith('/')) return {kind: 'command', words: words.value};
  const program = quote(first);
  const message = `"${entry.key}" must name its program by an absolute path, not ${program}`;
  report('HA_CONF_RELATIVE_PATH', entry, message, 'Write the whole path, beginning with a slash.');
  return null;
}

/**
 * Checks a command that is followed by ` ;` and more text. ha treats the text after the `;` as a
 * comment, but OpenSVC 2.x runs it in a shell. If that text looks like a second command, this
 * function reports an error and returns false. For any other text, it reports only a warning.
 */
function isWhole(entry: IniEntry, report: Report): boolean {
  const rest = entry.cut?.replace(/^[;\s]+/, '') ?? '';
  if (rest === '') return true;
  if (!/^(?:[/.{$"']|\w+=)|^\S*\/|;/.test(rest)) {
    const message = `${entry.key}: ${quote(`; ${rest}`)} is treated as a comment and is not run`;
    report('HA_CONF_COMMENT', entry, message);
    return true;
  }
  const found = quote(`; ${rest}`);
  report(
    'HA_CONF_SHELL',
    entry,
    `"${entry.key}" runs without a shell, so it cannot have a second command: ${found}`,
  );
  return false;
}

/**
 * Matches words that are typical arguments, such as `start`. This helps to tell a quoted command
 * (`"/opt/web start"`) from a quoted path that contains a blank (`"/opt/my app"`).
 */
const usualWord =
  /^(?:-.*|\d+|start|stop|status|restart|reload|check|info|run|up|down|on|off|enable|disable)$/i;

/**
 * Removes the quotes if they enclose a program with its arguments, as in `"/opt/web start"`. Keeps
 * the quotes if the text looks like a single path with a blank in it, as in `"/opt/my app/run"` or
 * `"/opt/my app"`.
 */
function withoutQuotes(raw: string): string {
  const inner = unquote(raw);
  const last = /^\/\S* (\S+)$/.exec(inner)?.[1];
  const isPathWithBlank =
    /^\/\S* [^-/\s]\S*\//.test(inner) ||
    (last !== undefined && !last.startsWith('/') && !usualWord.test(last));
  return isPathWithBlank ? raw : inner;
}

function checkCommand(
  entry: IniEntry,
  pathOnly: boolean,
  report: Report,
): readonly string[] | null {
  const verb = checkVerb(entry, pathOnly, report);
  if (verb === null || verb.kind === 'command') return verb?.words ?? null;
  const hint = 'Write the absolute path of a program, followed by any arguments.';
  return bad(entry, 'a command', report, hint);
}

function badCommand(entry: IniEntry, failure: WordsFailure, report: Report): null {
  if (failure.kind === 'shell') {
    const message = `"${entry.key}" runs without a shell, so it cannot use ${quote(failure.at)}`;
    report('HA_CONF_SHELL', entry, message);
    return null;
  }
  if (failure.kind === 'many') {
    const message = `"${entry.key}" must have at most ${wordsMax} words, but has ${failure.at}`;
    report('HA_CONF_BAD_VALUE', entry, message, 'Put the command into a script.');
    return null;
  }
  const expected = {
    quote: 'a command with closing quotes',
    empty: 'yes, no, a number or a command',
  }[failure.kind];
  return bad(entry, expected, report);
}

function checkText(entry: IniEntry, type: string, report: Report): string | null {
  const text = entry.raw;
  switch (type) {
    case 'name':
      if (isName(text)) return text;
      report('HA_CONF_BAD_NAME', entry, `"${entry.key}" must be a name, but is ${quote(text)}`);
      return null;
    case 'address':
      return isAddress(text) ? text : bad(entry, 'an IPv4 address such as 192.168.1.10', report);
    case 'ip':
      return ipText(text) ?? bad(entry, 'an IP address such as 192.168.1.10 or fd00::10', report);
    case 'group': {
      const hint = 'Write a group such as 239.192.71.1, or ff12::71:1 for IPv6.';
      const group = isGroup(text) ? text : ipv6GroupText(text);
      return group ?? bad(entry, 'a multicast group', report, hint);
    }
    case 'path':
      if (isPath(text)) return text;
      report(
        'HA_CONF_RELATIVE_PATH',
        entry,
        `"${entry.key}" must be an absolute path, but is ${quote(text)}`,
      );
      return null;
    case 'file':
      if (isPath(text) || isName(text)) return text;
      report(
        'HA_CONF_RELATIVE_PATH',
        entry,
        `"${entry.key}" must be an absolute path or a file name in SERVICE.d, ` +
          `but is ${quote(text)}`,
      );
      return null;
    case 'text':
      return text === '' ? bad(entry, 'a text', report) : text;
    default:
      return /^\S+$/.test(text) ? text : bad(entry, 'one word', report);
  }
}

/** True for an absolute path that does not contain `..`. */
export function isPath(text: string): boolean {
  return text.startsWith('/') && text.length > 1 && !text.split('/').includes('..');
}
