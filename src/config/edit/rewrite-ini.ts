/**
 * Changes a name wherever it occurs in a configuration file: in section headers, after `@`, and
 * inside values. Comments, indentation, quotes and continuation lines stay as they are.
 */

import {linesOf, split} from './ini.ts';
import {silent} from '../findings/findings.ts';
import {readIni, stripComment, unquote, type IniEntry, type IniSection} from '../read/ini.ts';

export interface EntryChange {
  /** The new text after `@`. */
  readonly scope?: string;
  /** Called for each line of the value, without the key and without the comment. */
  readonly value?: (part: string) => string;
}

export interface Rewrite {
  /** Returns the new name of a section, or null to remove the section with its keys. */
  readonly section?: (name: string) => string | null;
  /** Returns what changes in an entry, or null to remove the entry. */
  readonly entry?: (entry: IniEntry, section: IniSection) => EntryChange | null;
}

export function sectionsOf(text: string): readonly IniSection[] {
  return readIni('', text, silent).sections;
}

export function rewriteIni(text: string, rewrite: Rewrite): string {
  const {lines} = split(text);
  const edited = [...lines];
  for (const section of sectionsOf(text)) {
    const name = rewrite.section === undefined ? section.name : rewrite.section(section.name);
    if (name === null) {
      edited.fill('', ...extentOf(lines, section));
      continue;
    }
    edited[section.line - 1] = lines[section.line - 1]!.replace(section.name, () => name);
    for (const entry of section.entries) {
      const change = rewrite.entry === undefined ? {} : rewrite.entry(entry, section);
      for (const at of linesOf(lines, entry.line)) {
        edited[at] = change === null ? '' : changedLine(lines[at]!, change, at === entry.line - 1);
      }
    }
  }
  return edited.join('');
}

/** From the header to the last key and the empty line after it, as a range of indices. */
function extentOf(lines: readonly string[], {line, entries}: IniSection): [number, number] {
  const last = entries.at(-1);
  const end = last === undefined ? line : linesOf(lines, last.line).at(-1)! + 1;
  return [line - 1, lines[end]?.trim() === '' ? end + 1 : end];
}

const keyPattern = /^\s*[A-Za-z_][\w.+-]*(?:@[\w.-]+)?\s*[=:][ \t]*/;

function changedLine(line: string, {scope, value}: EntryChange, isFirst: boolean): string {
  const head = (isFirst ? keyPattern : /^[ \t]*/).exec(line)![0];
  const part = stripComment(line).slice(head.length);
  const tail = line.slice(head.length + part.length);
  const changed = value?.(part) ?? part;
  // An empty line would end the value, so a continuation line goes with its last word.
  if (!isFirst && part !== '' && changed === '' && tail.trim() === '') return '';
  const key = scope === undefined ? head : head.replace(/@[\w.-]+/, `@${scope}`);
  return `${key}${changed}${tail}`;
}

/** The words of a value that is a list. */
export function wordsOf({raw}: IniEntry): readonly string[] {
  return unquote(raw)
    .split(/\s+/)
    .filter((word) => word !== '');
}

/** Changes each word of a list. A word for which `change` returns null is removed. */
export function eachWord(change: (word: string) => string | null): EntryChange {
  const value = (part: string): string =>
    part
      .replaceAll(/([ \t]*)([^\s"'`]+)/g, (_, gap: string, word: string) => {
        const changed = change(word);
        return changed === null ? '' : `${gap}${changed}`;
      })
      .replace(/^(["'`]?)[ \t]+/, '$1');
  return {value};
}

/** Adds a word at the end of a list. */
export function withLastWord(entry: IniEntry, added: string): EntryChange {
  const last = wordsOf(entry).at(-1);
  return eachWord((word) => (word === last ? `${word} ${added}` : word));
}

/**
 * Changes the lines of one of OpenHA's files. `change` gets the fields of a line. It returns the
 * same number of fields, or null to remove the line.
 */
export function rewriteFields(
  text: string,
  change: (fields: readonly string[]) => readonly string[] | null,
): string {
  const lines = split(text).lines.map((line) => {
    if (!/^\s*[^#\s]/.test(line)) return line;
    const fields = change(line.trim().split(/\s+/))?.values();
    return fields === undefined ? '' : line.replaceAll(/\S+/g, (old) => fields.next().value ?? old);
  });
  return lines.join('');
}

/** The files whose text differs after `edit`, with their new text. */
export function changedTexts(
  texts: ReadonlyMap<string, string>,
  edit: (file: string, text: string) => string,
): ReadonlyMap<string, string> {
  const edited = [...texts].map(([file, text]) => [file, edit(file, text)] as const);
  return new Map(edited.filter(([file, text]) => text !== texts.get(file)));
}
