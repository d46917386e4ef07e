/**
 * Reads the file format of OpenSVC, with line numbers: `[section]`, `key = value` and `key@node =
 * value`. Comments begin with `#` or `;`, at the beginning of a line or after a blank. Continuation
 * lines are indented deeper than their key. A value may also stand between backquotes, over several
 * lines. A syntax error is reported, and reading continues after it.
 */

import {quote, type Report} from '../findings/findings.ts';
import {sectionsMax, valueCharsMax} from '../findings/limits.ts';
import {checkEncoding, readLines, type Line} from './lines.ts';
import type {Place} from '../findings/place.ts';

/**
 * One entry of a file, written as `key@scope = value`. `key` is converted to lower case. `raw` is
 * the value with its quotes, but without a trailing comment.
 */
export interface IniEntry extends Place {
  readonly key: string;
  /**
   * The key in its original case. This matters for keys that are passed to other programs. Absent
   * if it equals `key`.
   */
  readonly written?: string;
  /** Text after `@`, as written, or null. */
  readonly scope: string | null;
  readonly raw: string;
  /**
   * The trailing comment, if it begins with `;`. It is kept in order to warn about a value such as
   * `cmd1 ; cmd2`, whose author probably did not mean `cmd2` as a comment.
   */
  readonly cut?: string;
  /** True if the value spans several lines. In `raw`, the lines are joined with spaces. */
  readonly isContinued?: true;
  /** The continuation lines that would be a key or a section if they were not indented. */
  readonly lookalikes?: readonly Lookalike[];
}

export interface Lookalike {
  readonly line: number;
  /** The line without its indentation. */
  readonly text: string;
  /** Null for the header of a section. */
  readonly key: string | null;
}

export interface IniSection extends Place {
  readonly name: string;
  readonly entries: readonly IniEntry[];
}

export interface IniDocument {
  readonly file: string;
  /** The sections in the order of the file. If a section appears twice, the first one applies. */
  readonly sections: readonly IniSection[];
}

interface OpenSection extends Place {
  readonly name: string;
  readonly entries: IniEntry[];
}

interface ReaderState {
  readonly sections: OpenSection[];
  section: OpenSection | null;
  /**
   * The indentation of the current key. A line with a deeper indentation continues its value. Null
   * if no value can be continued.
   */
  indent: number | null;
  /**
   * The entry whose value has an opening backquote, but no closing one yet. Null if there is none.
   */
  quoted: IniEntry | null;
}

/** Further ones are not reported, so that a long value is read in linear time. */
const lookalikesMax = 32;

export function readIni(file: string, text: string, report: Report): IniDocument {
  const state: ReaderState = {sections: [], section: null, indent: null, quoted: null};
  for (const line of readLines(file, text, report)) {
    const content = state.quoted === null ? stripComment(line.text) : line.text;
    readLine(state, line, report);
    // The value of OpenSVC's key `comment` is a comment too.
    if (state.section?.entries.at(-1)?.key !== 'comment') checkEncoding(line, content, report);
  }
  if (state.quoted !== null) reportOpen(state.quoted, report);
  return {file, sections: withoutDuplicates(state.sections, report)};
}

/** Converts the family at the start of a name to lower case, so that `IP#1` is read as `ip#1`. */
export function withPlainFamily(name: string): string {
  return name.replace(/^[A-Za-z]+(?=#)/, (family) => family.toLowerCase());
}

/** Removes the quotes around a value that is quoted as a whole. */
export function unquote(raw: string): string {
  const match = /^(["'])(.*)\1$/.exec(raw);
  return match !== null && !match[2]!.includes(match[1]!) ? match[2]! : raw;
}

function readLine(state: ReaderState, line: Line, report: Report): void {
  const indent = line.text.length - line.text.trimStart().length;
  const whole = line.text.trim();
  const content = stripComment(whole);
  if (state.quoted !== null && !content.startsWith('[')) {
    continueQuoted(state, whole, report);
    return;
  }
  if (state.quoted !== null) reportOpen(state.quoted, report);
  state.quoted = null;
  if (content === '') {
    if (whole === '') state.indent = null;
    return;
  }
  if (state.indent !== null && indent > state.indent) {
    continueEntry(state, content, report);
    noteLookalike(state, {line: line.line, text: content});
    noteCut(state, whole.slice(content.length));
    return;
  }
  state.indent = null;
  if (content.startsWith('[')) openSection(state, {...line, text: content}, report);
  else if (addEntry(state, {...line, text: content}, report)) {
    state.indent = indent;
    noteCut(state, whole.slice(content.length));
  }
}

/**
 * If a `;` comment follows the value of the entry just read, saves that comment in the entry's
 * field `cut`. If the value turns out to be a command, a later check warns that the text after `;`
 * is not run.
 */
function noteCut({section}: ReaderState, comment: string): void {
  const cut = comment.trim();
  const last = section?.entries.pop();
  if (last !== undefined) section!.entries.push(cut.startsWith(';') ? {...last, cut} : last);
}

/** Records a line that looks like a key or a header. section/swallowed.ts decides if it is one. */
function noteLookalike({section}: ReaderState, {line, text}: Omit<Lookalike, 'key'>): void {
  const match = /^(?:\[[A-Za-z]+(?:#[\w.-]+)?\]$|([a-z_]+)(?:@[\w.-]+)?\s*=)/.exec(text);
  const last = section!.entries.at(-1)!;
  if (match === null || (last.lookalikes?.length ?? 0) >= lookalikesMax) return;
  const lookalikes = [...(last.lookalikes ?? []), {line, text, key: match[1] ?? null}];
  section!.entries.splice(-1, 1, {...last, lookalikes});
}

function openSection(state: ReaderState, line: Line, report: Report): void {
  const match = /^\[\s*([^[\]]+?)\s*\]$/.exec(line.text);
  // Open a new section even if the header is invalid, so that the keys below it do not end up in
  // the previous section. The keys of an invalid section are ignored.
  const name = withPlainFamily(match?.[1] ?? '');
  state.section = {file: line.file, line: line.line, name, entries: []};
  if (match === null) {
    report('HA_CONF_SYNTAX', line, `expected "[section]", found ${quote(line.text)}`);
    return;
  }
  if (state.sections.length === sectionsMax) {
    const message = `the file has more than ${sectionsMax} sections, which is the limit`;
    report('HA_CONF_TOO_MANY', line, message);
    return;
  }
  state.sections.push(state.section);
}

function addEntry(state: ReaderState, line: Line, report: Report): boolean {
  const match = /^([A-Za-z_][\w.+-]*)(?:@([\w.-]+))?\s*[=:]\s*(.*)$/.exec(line.text);
  if (match === null) {
    report('HA_CONF_SYNTAX', line, `expected "key = value", found ${quote(line.text)}`);
    return false;
  }
  if (state.section === null) {
    const message = `the key ${quote(match[1]!)} is not inside a section`;
    report('HA_CONF_SYNTAX', line, message, 'Write the line "[cluster]" or "[DEFAULT]" above it.');
    return false;
  }
  const {file, line: number} = line;
  const [, written = '', scope = null, raw = ''] = match;
  const key = written.toLowerCase();
  const own = key === written ? {} : {written};
  const entry = {file, line: number, key, ...own, scope, raw: withoutBackquotes(raw)};
  state.section.entries.push(entry);
  if (/^`[^`]*$/.test(raw)) state.quoted = entry;
  return true;
}

/** Removes the backquotes that OpenSVC 3 writes around a long value. */
function withoutBackquotes(raw: string): string {
  return /^`[^`]*`$/.test(raw) ? raw.slice(1, -1).trim() : raw;
}

function continueQuoted(state: ReaderState, content: string, report: Report): void {
  continueEntry(state, content, report);
  if (!content.endsWith('`')) return;
  const entries = state.section!.entries;
  const last = entries.pop()!;
  entries.push({...last, raw: withoutBackquotes(last.raw)});
  state.quoted = null;
  state.indent = null;
}

function reportOpen(entry: IniEntry, report: Report): void {
  const message = `the value of ${entry.key} has no closing backquote`;
  report(
    'HA_CONF_SYNTAX',
    entry,
    message,
    'Write the closing backquote, or remove the opening one.',
  );
}

function continueEntry(state: ReaderState, content: string, report: Report): void {
  const entries = state.section!.entries;
  const last = entries.pop()!;
  const raw = `${last.raw} ${content}`.trim();
  entries.push(raw.length <= valueCharsMax ? {...last, raw, isContinued: true} : last);
  if (raw.length <= valueCharsMax) return;
  const message = `the value of ${last.key} is too long: the limit is ${valueCharsMax} characters`;
  report('HA_CONF_VALUE_TOO_LONG', last, message);
}

/**
 * Removes the comment, which begins with `#` or `;` after a blank. Inside quotes, these characters
 * do not begin a comment.
 */
export function stripComment(text: string): string {
  let end = 0;
  while (end < text.length) {
    const char = text[end]!;
    const wordStart = end === 0 || /[\s=]/.test(text[end - 1]!);
    if ((char === '#' || char === ';') && wordStart && text[end - 1] !== '=') break;
    end = wordStart ? endOfQuoted(text, end) : end + 1;
  }
  return text.slice(0, end).trimEnd();
}

/**
 * Returns the position after the quoted text that begins at `start`. If no quoted text begins
 * there, returns the position after this character.
 */
function endOfQuoted(text: string, start: number): number {
  const pattern = text[start] === '"' ? /"(?:[^"\\]|\\.)*"/y : /'[^']*'/y;
  pattern.lastIndex = start;
  return pattern.test(text) ? pattern.lastIndex : start + 1;
}

function withoutDuplicates(
  sections: readonly OpenSection[],
  report: Report,
): readonly IniSection[] {
  const first = new Map<string, IniSection>();
  for (const section of sections) {
    const earlier = first.get(section.name);
    if (earlier === undefined) {
      first.set(section.name, {...section, entries: uniqueEntries(section.entries, report)});
      continue;
    }
    const message = `the section [${section.name}] is already defined in line ${earlier.line}`;
    report('HA_CONF_DUPLICATE_SECTION', section, message);
  }
  return [...first.values()];
}

function uniqueEntries(entries: readonly IniEntry[], report: Report): readonly IniEntry[] {
  const first = new Map<string, IniEntry>();
  for (const entry of entries) {
    const name = entry.scope === null ? entry.key : `${entry.key}@${entry.scope.toLowerCase()}`;
    const earlier = first.get(name);
    if (earlier === undefined) {
      first.set(name, entry);
      continue;
    }
    if (entry.raw === earlier.raw) continue;
    const message = `the key ${quote(name)} is already set in line ${earlier.line}`;
    report('HA_CONF_DUPLICATE_KEY', entry, message);
  }
  return [...first.values()];
}
