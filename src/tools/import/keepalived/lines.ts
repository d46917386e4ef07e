/**
 * Preprocesses keepalived.conf for one node. Removes comments, evaluates conditions (`@node1`),
 * substitutes definitions (`$NAME=...`) and expands sequences (`~SEQ`, `~LST`).
 */

import type {Place} from '../../../config/findings/place.ts';

export interface SourceLine extends Place {
  readonly text: string;
  /** The directory of the file, which replaces `${_PWD}`. */
  readonly folder: string;
}

/** Limits for the size of the result, because definitions can produce any number of lines. */
const linesMax = 20_000;
const stepsMax = 100_000;
const nestingMax = 30;
const charsMax = 8_192;

export interface Expanded {
  readonly lines: readonly SourceLine[];
  /** The line at which a limit was exceeded. Null if no limit was exceeded. */
  readonly excess: Place | null;
}

export function linesFor(source: readonly SourceLine[], node: string): Expanded {
  const expansion = new Expansion(node.split('.')[0]!);
  return expansion.run(source);
}

/** Returns the names in conditions such as `@node1 priority 100`. */
export function conditionNames(source: readonly SourceLine[]): readonly string[] {
  const found = source.flatMap(({text}) => [
    ...withoutComment(text).matchAll(/(?:^|=)\s*@\^?([\w.-]+)(?=\s|$)/g),
  ]);
  return [...new Set(found.map((match) => match[1]!))];
}

/** Removes the comment from a line. It begins with `#` or `!` anywhere outside of quotes. */
export function withoutComment(text: string): string {
  let quote = '';
  for (let at = 0; at < text.length; at += 1) {
    const char = text[at]!;
    if (char === '\\') at += 1;
    else if (quote !== '') quote = char === quote ? '' : quote;
    else if (char === '"' || char === "'") quote = char;
    else if (char === '#' || char === '!') return text.slice(0, at).trim();
  }
  return text.trim();
}

/**
 * Turns `${_HASH}` and `${_BANG}` into `#` and `!`. keepalived has these escapes because both
 * characters start a comment.
 */
const withSigns = (text: string): string =>
  text.replaceAll('${_HASH}', '#').replaceAll('${_BANG}', '!');

class Expansion {
  readonly #node: string;
  readonly #values = new Map<string, readonly string[]>();
  readonly #lines: SourceLine[] = [];
  #steps = 0;
  #excess: Place | null = null;

  constructor(node: string) {
    this.#node = node;
  }

  run(source: readonly SourceLine[]): Expanded {
    for (let at = 0; at < source.length && this.#excess === null; at += 1) {
      const texts = [withoutComment(source[at]!.text)];
      // If a line ends with a backslash, the next line continues it.
      const first = source[at]!;
      while (texts.at(-1)!.endsWith('\\') && at + 1 < source.length) {
        at += 1;
        texts.push(withoutComment(source[at]!.text));
      }
      const parts = texts.map((text) => text.replace(/\s*\\$/, ''));
      if (/^(?:@\S+\s+)?\$\w+=/.test(parts[0]!)) this.#define(parts, first);
      else this.#add(parts.join(' '), first, 0);
    }
    return {lines: this.#lines, excess: this.#excess};
  }

  #define([first = '', ...more]: readonly string[], line: SourceLine): void {
    const text = this.#unconditional(first);
    const match = text === null ? null : /^\$(\w+)=(.*)$/.exec(text);
    if (match === null) return;
    const [, name = '', value = ''] = match;
    const values = value.trim() === '' && more.length > 0 ? more : [value.trim(), ...more];
    if (values.some(({length}) => length > charsMax)) this.#excess ??= line;
    this.#values.set(name, values);
  }

  /** Returns the line without its conditions. Null if it does not apply to this node. */
  #unconditional(text: string): string | null {
    let rest = text;
    for (;;) {
      const match = /^@(\^?)(\S+)\s*(.*)$/.exec(rest);
      if (match === null) return rest;
      const [, negated = '', name = '', after = ''] = match;
      if ((name === this.#node) === (negated === '^')) return null;
      rest = after;
    }
  }

  #add(written: string, line: SourceLine, depth: number): void {
    this.#steps += 1;
    const isTooMuch = this.#steps > stepsMax || this.#lines.length >= linesMax;
    if (isTooMuch || depth > nestingMax || written.length > charsMax) this.#excess ??= line;
    if (this.#excess !== null) return;
    const text = this.#unconditional(written);
    if (text === null || text === '') return;
    if (/^\$\w+=/.test(text)) {
      this.#define([text], line);
      return;
    }
    const repeated = /^~(SEQx?|LST)\(([^()]*)\)\s*(.*)$/.exec(text);
    if (repeated !== null) {
      const [, kind = '', list = '', rest = ''] = repeated;
      for (const values of kind === 'LST' ? listed(list) : counted(list, kind === 'SEQx')) {
        for (const [name, value] of values) this.#values.set(name, [value]);
        this.#add(rest, line, depth + 1);
        if (this.#excess !== null) return;
      }
      return;
    }
    const next = this.#substituted(text, line);
    if (next === null) this.#lines.push({...line, text: withSigns(text)});
    else for (const one of next) this.#add(one, line, depth + 1);
  }

  /** Replaces the first defined `$NAME` in the line. Returns null if there is none. */
  #substituted(text: string, line: SourceLine): readonly string[] | null {
    for (const match of text.matchAll(/\$(?:\{(\w+)\}|(\w+)(?=\s|$))/g)) {
      const name = match[1] ?? match[2]!;
      const value = this.#values.get(name) ?? this.#given(name, line);
      if (value === undefined) continue;
      const [first = '', ...more] = value;
      const whole = [text.slice(0, match.index) + first, ...more];
      whole.push(whole.pop()! + text.slice(match.index + match[0].length));
      return whole;
    }
    return null;
  }

  #given(name: string, {folder}: SourceLine): readonly string[] | undefined {
    if (name === '_PWD') return [folder];
    return name === '_INSTANCE' ? [this.#node] : undefined;
  }
}

type Values = readonly (readonly [name: string, value: string])[];

/** Reads the arguments of `~SEQ`: `VAR, START, STEP, END`. START and STEP may be absent. */
function* counted(list: string, isHex: boolean): Generator<Values> {
  const [name = '', ...numbers] = list.split(',').map((word) => word.trim());
  const given = numbers.map(Number);
  const end = given.at(-1) ?? 0;
  const start = given.length > 1 ? given[0]! : end > 0 ? 1 : -1;
  const step = given.length > 2 ? given[1]! : end >= start ? 1 : -1;
  if (!given.every(Number.isInteger) || given.length === 0 || step === 0) return;
  for (let at = start; step > 0 ? at <= end : at >= end; at += step) {
    yield [[name, at.toString(isHex ? 16 : 10)]];
  }
}

/** Reads the arguments of `~LST`: `VAR, A, B` or `{VAR1, VAR2}, {A1, A2}, {B1, B2}`. */
function* listed(list: string): Generator<Values> {
  const groups = [...list.matchAll(/\{([^{}]*)\}|([^,{}\s][^,{}]*)/g)].map((match) =>
    (match[1] ?? match[2]!).split(',').map((word) => word.trim()),
  );
  const [names = [], ...rows] = groups;
  for (const row of rows) yield names.map((name, at) => [name, row[at] ?? ''] as const);
}
