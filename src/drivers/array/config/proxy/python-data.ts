/**
 * Reads values in the syntax of Python: `NAME = value` with strings, numbers, lists, tuples and
 * dictionaries. Any other code is refused, and the error has the line number. The file is never
 * executed.
 */

import {err, ok, type Result} from '../../../../base/common/result.ts';

export type PythonValue = string | number | boolean | null | readonly PythonValue[] | PythonTable;

/** A dictionary is stored as a list of pairs, because its keys may be lists. */
export interface PythonTable {
  readonly pairs: readonly (readonly [PythonValue, PythonValue])[];
}

export interface PythonFault {
  readonly line: number;
  readonly message: string;
}

/** Limit for nested values. A configuration needs fewer levels. */
const depthMax = 8;

interface Token {
  readonly kind: 'text' | 'number' | 'word' | 'mark' | 'end';
  readonly text: string;
  readonly line: number;
}

/** Returns the values by name. If a name appears twice, the last value applies, as in Python. */
export function readPython(source: string): Result<ReadonlyMap<string, PythonValue>, PythonFault> {
  try {
    const reader = new Reader(tokensOf(source.replaceAll(/\r\n?/g, '\n')));
    return ok(reader.all());
  } catch (error) {
    if (error instanceof Refusal) return err({line: error.line, message: error.message});
    throw error;
  }
}

class Refusal extends Error {
  readonly line: number;

  constructor(line: number, message: string) {
    super(message);
    this.line = line;
  }
}

const patterns: readonly (readonly [Token['kind'] | 'skip', RegExp])[] = [
  ['skip', /(?:[ \t\f]|\\\n|#[^\n]*)+/y],
  ['text', /[rRuUbB]{0,2}(?:'''[^]*?'''|"""[^]*?"""|'(?:[^'\\\n]|\\[^])*'|"(?:[^"\\\n]|\\[^])*")/y],
  ['number', /-?\d+(?:\.\d+)?/y],
  ['word', /[A-Za-z_]\w*/y],
  ['mark', /[^]/y],
];

function tokensOf(source: string): readonly Token[] {
  const tokens: Token[] = [];
  let line = 1;
  for (let at = 0; at < source.length;) {
    const [kind, text] = tokenAt(source, at);
    if (kind !== 'skip') tokens.push({kind, text, line});
    // An unclosed text is refused. Each quote inside it would look for the end anew.
    if (text === "'" || text === '"') break;
    line += text.split('\n').length - 1;
    at += text.length;
  }
  return [...tokens, {kind: 'mark', text: '\n', line}, {kind: 'end', text: 'the end', line}];
}

function tokenAt(source: string, at: number): readonly [Token['kind'] | 'skip', string] {
  for (const [kind, pattern] of patterns) {
    pattern.lastIndex = at;
    const found = pattern.exec(source);
    if (found !== null) return [kind, found[0]];
  }
  return ['mark', source[at]!];
}

const closing: Readonly<Record<string, string>> = {'(': ')', '[': ']', '{': '}'};
const words = new Map([
  ['True', true],
  ['False', false],
  ['None', null],
]);

class Reader {
  readonly #tokens: readonly Token[];
  #at = 0;
  #depth = 0;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  all(): ReadonlyMap<string, PythonValue> {
    const values = new Map<string, PythonValue>();
    for (;;) {
      while (this.#take('\n') || this.#take(';'));
      const name = this.#next();
      if (name.kind === 'end') return values;
      if (name.kind !== 'word' || !this.#take('=')) refuse(name, 'NAME = value');
      values.set(name.text, this.#value());
      const after = this.#next();
      if (after.text !== '\n' && after.text !== ';') refuse(after, 'the end of the line');
    }
  }

  /** Returns the next token. Inside brackets, line ends are skipped. */
  #next(): Token {
    while (this.#depth > 0 && this.#tokens[this.#at]!.text === '\n') this.#at += 1;
    const token = this.#tokens[this.#at]!;
    if (token.kind !== 'end') this.#at += 1;
    return token;
  }

  #take(mark: string): boolean {
    const before = this.#at;
    const {kind, text} = this.#next();
    if (kind === 'mark' && text === mark) return true;
    this.#at = before;
    return false;
  }

  #value(): PythonValue {
    const token = this.#next();
    if (token.kind === 'text') return this.#texts(token);
    if (token.kind === 'number') return Number(token.text);
    const word = token.kind === 'word' ? words.get(token.text) : undefined;
    if (word !== undefined) return word;
    if (token.kind !== 'mark' || closing[token.text] === undefined) {
      refuse(token, 'a text, number, list or dictionary');
    }
    if (this.#depth === depthMax) refuse(token, `at most ${depthMax} nested brackets`);
    this.#depth += 1;
    const value = token.text === '{' ? this.#table() : this.#list(token.text);
    this.#depth -= 1;
    return value;
  }

  /** Joins adjacent string literals. As in Python, `'a' 'b'` is `'ab'`. */
  #texts(first: Token): string {
    let text = textOf(first.text);
    for (;;) {
      const before = this.#at;
      const next = this.#next();
      if (next.kind !== 'text') {
        this.#at = before;
        return text;
      }
      text += textOf(next.text);
    }
  }

  /**
   * Reads the elements up to the closing bracket. As in Python, `(x)` is the value x, but `(x,)`
   * and `[x]` are lists.
   */
  #list(open: string): PythonValue {
    const end = closing[open]!;
    const items: PythonValue[] = [];
    let commas = 0;
    while (!this.#take(end)) {
      if (items.length > commas) refuse(this.#next(), `a comma or ${end}`);
      items.push(this.#value());
      if (this.#take(',')) commas += 1;
    }
    return open === '(' && items.length === 1 && commas === 0 ? items[0]! : items;
  }

  #table(): PythonTable {
    const pairs: (readonly [PythonValue, PythonValue])[] = [];
    let commas = 0;
    while (!this.#take('}')) {
      if (pairs.length > commas) refuse(this.#next(), 'a comma or }');
      const key = this.#value();
      if (!this.#take(':')) refuse(this.#next(), 'a colon');
      pairs.push([key, this.#value()]);
      if (this.#take(',')) commas += 1;
    }
    return {pairs};
  }
}

function refuse({text, line}: Token, expected: string): never {
  const found = text === '\n' ? 'the end of the line' : text.slice(0, 40);
  throw new Refusal(line, `expected ${expected}, found ${found}`);
}

const escapes: Readonly<Record<string, string>> = {
  '\n': '',
  'n': '\n',
  't': '\t',
  'r': '\r',
  '\\': '\\',
  "'": "'",
  '"': '"',
};

/** Returns the text without its quotes. An unknown escape sequence stays unchanged. */
function textOf(token: string): string {
  const [prefix = ''] = /^[a-z]*/i.exec(token) ?? [];
  const quoted = token.slice(prefix.length);
  const width = /^(?:'''|""")/.test(quoted) ? 3 : 1;
  const inner = quoted.slice(width, -width);
  if (/r/i.test(prefix)) return inner;
  return inner.replaceAll(/\\(?:x([\da-f]{2})|u([\da-f]{4})|([^]))/gi, (whole, x, u, one) => {
    const code = (x ?? u) as string | undefined;
    if (code !== undefined) return String.fromCharCode(Number.parseInt(code, 16));
    return escapes[one as string] ?? whole;
  });
}
