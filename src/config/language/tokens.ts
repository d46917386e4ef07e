/**
 * Splits an expression into tokens. The value that a reference such as `{nodename}` inserts is
 * always a single token. So operators or quotes in that value can not change the expression.
 */

export type Value = number | string | boolean | readonly Value[];

export type Token =
  | {readonly kind: 'value'; readonly value: Value}
  | {readonly kind: 'operator'; readonly text: string};

/**
 * A part of an expression. `value`: the value of a reference. `text`: the text outside of
 * references.
 */
export type Piece =
  {readonly kind: 'text'; readonly text: string} | {readonly kind: 'value'; readonly text: string};

/** Limit for the tokens of one expression. */
const tokensMax = 256;

const number = /\d+(?:\.\d+)?/y;
const operator = /\*\*|\/\/|[<>=!]=|[-+*/%<>()[\],]/y;
const word = /[A-Za-z_]+/y;
const words: Readonly<Record<string, Token>> = {
  and: {kind: 'operator', text: 'and'},
  or: {kind: 'operator', text: 'or'},
  not: {kind: 'operator', text: 'not'},
  in: {kind: 'operator', text: 'in'},
  if: {kind: 'operator', text: 'if'},
  else: {kind: 'operator', text: 'else'},
  True: {kind: 'value', value: true},
  False: {kind: 'value', value: false},
};

interface Scan {
  readonly tokens: Token[];
  /** The quote that is still open, and the text that was read after it. Null outside of quotes. */
  open: {readonly mark: string; text: string} | null;
}

/**
 * Returns the tokens, or null if the text is not an expression. A bare word such as `date` is not
 * allowed in an expression: references are written as `{name}`.
 */
export function tokensOf(pieces: readonly Piece[]): readonly Token[] | null {
  const scan: Scan = {tokens: [], open: null};
  for (const piece of pieces) {
    if (piece.kind === 'value') addValue(scan, piece.text);
    else if (!addText(scan, piece.text)) return null;
  }
  return scan.open !== null || scan.tokens.length > tokensMax ? null : scan.tokens;
}

function addValue(scan: Scan, text: string): void {
  if (scan.open === null) scan.tokens.push({kind: 'value', value: valueOf(text)});
  else scan.open.text += text;
}

/** Returns false if the text contains something that is not allowed in an expression. */
function addText(scan: Scan, text: string): boolean {
  let at = 0;
  while (at < text.length) {
    const end = scan.open === null ? endOfToken(scan, text, at) : endOfQuote(scan, text, at);
    if (end === null) return false;
    at = end;
  }
  return true;
}

function endOfQuote(scan: Scan, text: string, at: number): number {
  const open = scan.open!;
  const end = text.indexOf(open.mark, at);
  open.text += text.slice(at, end < 0 ? undefined : end);
  if (end < 0) return text.length;
  scan.tokens.push({kind: 'value', value: open.text});
  scan.open = null;
  return end + 1;
}

function endOfToken(scan: Scan, text: string, at: number): number | null {
  const char = text[at]!;
  if (/\s/.test(char)) return at + 1;
  if (char === '"' || char === "'") {
    scan.open = {mark: char, text: ''};
    return at + 1;
  }
  const read = tokenAt(text, at);
  if (read !== null) scan.tokens.push(read.token);
  return read?.end ?? null;
}

/** Converts the value of a reference to a number, if it is one. */
function valueOf(text: string): Value {
  return /^-?\d{1,15}(?:\.\d{1,15})?$/.test(text) ? Number(text) : text;
}

function tokenAt(text: string, at: number): {readonly token: Token; readonly end: number} | null {
  const found = (pattern: RegExp): string | null => {
    pattern.lastIndex = at;
    return pattern.exec(text)?.[0] ?? null;
  };
  const digits = found(number);
  if (digits !== null) {
    return {token: {kind: 'value', value: Number(digits)}, end: at + digits.length};
  }
  const mark = found(operator);
  if (mark !== null) return {token: {kind: 'operator', text: mark}, end: at + mark.length};
  const name = found(word);
  if (name === null || !Object.hasOwn(words, name)) return null;
  return {token: words[name]!, end: at + name.length};
}
