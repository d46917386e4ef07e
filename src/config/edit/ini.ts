/**
 * Sets or removes one key of a configuration file, for `ha config set` and `unset`. All other lines
 * stay exactly as they are. The changed line keeps its indentation and comment. The new text is
 * read again to check that only this key has changed.
 */

import {err, ok, type Result} from '../../base/common/result.ts';
import type {ConfigCode} from '../findings/codes.ts';
import {quote, silent} from '../findings/findings.ts';
import {readIni, stripComment, unquote, type IniEntry, type IniSection} from '../read/ini.ts';
import {readLines} from '../read/lines.ts';
import {valueCharsMax} from '../findings/limits.ts';

/** Identifies one key in a file: its section, its name, and the text after `@`. */
export interface KeyPath {
  readonly section: string;
  readonly key: string;
  readonly scope: string | null;
}

interface Lines {
  /** Lines with their line ends. */
  readonly lines: readonly string[];
  readonly end: string;
}

const linePattern = /[^\r\n]*(?:\r\n|\n|\r)|[^\r\n]+$/g;

/** Returns the text with the new value. A missing section is added at the end of the file. */
export function setKey(text: string, path: KeyPath, value: string): Result<string> {
  const fault = faultOf(path, value);
  if (fault !== null) return fault;
  const written = writtenValue(value);
  if (written === null) {
    return refusal(
      'HA_CONF_BAD_VALUE',
      'the value cannot be quoted in the file, because it has both single and double quotes',
    );
  }
  const found = find(text, path);
  const edited =
    found.entry === null
      ? inserted(text, found.section, {path, written})
      : replaced(text, found.entry, written);
  const back = find(edited, path).entry;
  const others = rest(edited, path) === rest(text, path);
  if (others && back !== null && unquote(back.raw) === value) return ok(edited);
  const name = `${path.section}.${nameOf(path)}`;
  return refusal(
    'HA_CONF_SYNTAX',
    `${quote(value)} cannot be written as the value of ${name}: ` +
      'the file would be read back with a different value, or with other keys changed',
  );
}

/** Returns the text without the key and its continuation lines. */
export function unsetKey(text: string, path: KeyPath): Result<string> {
  const {entry} = find(text, path);
  if (entry === null) {
    const name = `${path.section}.${nameOf(path)}`;
    return refusal('HA_CONF_NO_SUCH_KEY', `the file has no key ${name}`);
  }
  const {lines} = split(text);
  const gone = linesOf(lines, entry.line);
  const edited = lines.filter((_, index) => !gone.includes(index)).join('');
  if (rest(edited, path) === rest(text, path) && find(edited, path).entry === null) {
    return ok(edited);
  }
  const name = `${path.section}.${nameOf(path)}`;
  return refusal('HA_CONF_SYNTAX', `${name} cannot be removed without changing other keys`);
}

/**
 * Returns all keys and values of the file as one text, except the key at `path`. Comparing this
 * text before and after an edit of that key shows whether the edit changed anything else.
 */
function rest(text: string, path: KeyPath): string {
  const {sections} = readIni('', text, silent);
  const lines = sections.flatMap(({name, entries}) =>
    entries
      .filter((one) => name !== path.section || nameOf(one) !== nameOf(path))
      .map(({key, scope, raw}) => JSON.stringify([name, key, scope, raw])),
  );
  return lines.join('\n');
}

/**
 * Returns the entry with this section, key and scope. If the file has several, the first one
 * applies. Null if there is none.
 */
export function findKey(text: string, path: KeyPath): IniEntry | null {
  return find(text, path).entry;
}

function find(
  text: string,
  {section: name, key, scope}: KeyPath,
): {readonly section: IniSection | null; readonly entry: IniEntry | null} {
  const {sections} = readIni('', text, silent);
  const section = sections.find((one) => one.name === name) ?? null;
  const entry = section?.entries.find(
    (one) => one.key === key && one.scope?.toLowerCase() === scope?.toLowerCase(),
  );
  return {section, entry: entry ?? null};
}

function nameOf({key, scope}: Pick<KeyPath, 'key' | 'scope'>): string {
  return scope === null ? key : `${key}@${scope.toLowerCase()}`;
}

function faultOf(path: KeyPath, value: string): Result<never> | null {
  if (!/^[^[\]\s#;](?:[^[\]\p{Cc};]*[^[\]\s;])?$/u.test(path.section)) {
    return refusal(
      'HA_CONF_BAD_NAME',
      `${quote(path.section)} is not a valid section name; use a name such as DEFAULT or app#1`,
    );
  }
  if (!/^[a-z_][a-z0-9_.+-]*$/.test(path.key) || !/^[\w.-]+$/.test(path.scope ?? 'x')) {
    return refusal(
      'HA_CONF_BAD_NAME',
      `expected a key in the form key or key@node, found ${quote(nameOf(path))}`,
    );
  }
  if (/\p{Cc}/u.test(value) || value.length > valueCharsMax || value !== value.trim()) {
    const length = `at most ${valueCharsMax} characters`;
    const expected = `one line of ${length}, without leading or trailing spaces`;
    return refusal('HA_CONF_BAD_VALUE', `expected ${expected}, found ${quote(value)}`);
  }
  return null;
}

function refusal(code: ConfigCode, message: string): Result<never> {
  return err({code, message});
}

/**
 * Returns the value as it must be written in the file, in quotes if the parser would otherwise
 * misread it. Null if the parser would misread it even in quotes.
 */
export function writtenValue(value: string): string | null {
  for (const text of [value, `"${value}"`, `'${value}'`]) {
    if (stripComment(`k = ${text}`) === `k = ${text}`.trimEnd() && unquote(text) === value)
      return text;
  }
  return null;
}

export function split(text: string): Lines {
  const lines = text.match(linePattern) ?? [];
  return {lines, end: /\r\n|\n|\r/.exec(text)?.[0] ?? '\n'};
}

/**
 * Returns the indices of the lines that make up one entry, counted from 0. An entry has several
 * lines if its value continues on indented lines or stands between backquotes. `line` is the number
 * of the entry's first line, counted from 1.
 */
export function linesOf(lines: readonly string[], line: number): readonly number[] {
  const indices = [line - 1];
  if (/[=:]\s*`[^`]*$/.test(lines[line - 1]!.trimEnd())) {
    const end = lines.findIndex((text, at) => at >= line && text.trimEnd().endsWith('`'));
    return Array.from({length: (end < 0 ? line - 1 : end) - line + 2}, (_, at) => line - 1 + at);
  }
  const depth = depthOf(lines[line - 1]!);
  for (let at = line; at < lines.length; at += 1) {
    // The reader leaves out a damaged line, so it is no part of the value.
    if (readLines('', lines[at]!, silent)[0]?.line !== 1) continue;
    const text = lines[at]!.trim();
    if (text === '') break;
    if (stripComment(text) === '') continue;
    if (depthOf(lines[at]!) <= depth) break;
    indices.push(at);
  }
  return indices;
}

function depthOf(line: string): number {
  return line.length - line.trimStart().length;
}

function replaced(text: string, entry: IniEntry, written: string): string {
  const {lines} = split(text);
  const more = linesOf(lines, entry.line).slice(1);
  return lines
    .map((line, index) => (index === entry.line - 1 ? withValue(line, written) : line))
    .filter((_, index) => !more.includes(index))
    .join('');
}

/**
 * Returns the line with the new value. A comment at the end of the line stays in the same column if
 * the value is short enough.
 */
function withValue(line: string, written: string): string {
  const [, head = '', body = '', end = ''] =
    /^(\s*[A-Za-z_][\w.+-]*(?:@[\w.-]+)?\s*[=:][ \t]*)([^\r\n]*)([\r\n]*)$/.exec(line) ?? [];
  const kept = stripComment(`k = ${body}`).slice('k = '.length);
  if (kept === written) return line;
  const comment = body.slice(kept.length);
  const gap = comment.trimStart() === '' ? '' : comment;
  const spare = kept.length - written.length;
  const blanks = gap.length - gap.trimStart().length;
  const filled = gap === '' ? '' : ' '.repeat(Math.max(1, blanks + spare)) + gap.trimStart();
  return `${head}${written}${filled}${end}`;
}

function inserted(
  text: string,
  section: IniSection | null,
  {path, written}: {readonly path: KeyPath; readonly written: string},
): string {
  const {lines, end} = split(text);
  const name = path.scope === null ? path.key : `${path.key}@${path.scope}`;
  const line = `${name} = ${written}`.trimEnd() + end;
  const whole = [...lines];
  const last = whole.at(-1);
  if (last !== undefined && !/[\r\n]$/.test(last)) whole[whole.length - 1] = last + end;
  if (section === null) {
    const gap = whole.length === 0 || whole.at(-1)!.trim() === '' ? [] : [end];
    return [...whole, ...gap, `[${path.section}]${end}`, line].join('');
  }
  const after = section.entries.at(-1)?.line ?? section.line;
  const used = section.entries.length === 0 ? [after - 1] : linesOf(whole, after);
  const indent = /^[ \t]*/.exec(whole[after - 1]!)![0];
  return whole.toSpliced(used.at(-1)! + 1, 0, indent + line).join('');
}
