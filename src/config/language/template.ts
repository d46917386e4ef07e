/**
 * Parses a value with references: `{nodename}`, `{env.{kind}}`, `$(2 * {#nodes})`. Text that only
 * looks similar is not changed: `${HOME}`, `{a,b}`, `{{.Names}}` and `$(date)` belong to a shell or
 * to a program. `\{` stands for a brace.
 */

/** Limit for nested braces. */
const nestingMax = 20;
/**
 * The maximum length of a reference and of an expression, in characters. A longer text is not
 * evaluated.
 */
const referenceCharsMax = 256;
const expressionCharsMax = 1_024;

export type Part =
  | {readonly kind: 'text'; readonly text: string}
  | {readonly kind: 'reference'; readonly name: readonly Part[]; readonly source: string}
  | {readonly kind: 'expression'; readonly parts: readonly Part[]; readonly source: string};

/** False if the value contains nothing to evaluate. */
export function mayRefer(raw: string): boolean {
  return raw.includes('{') || raw.includes('$(');
}

export function parseTemplate(raw: string): readonly Part[] {
  return partsOf(raw, expressionAt);
}

/**
 * Splits a value into plain text, references and expressions. The argument `expression` is the
 * parser for `$(...)`. To split the text inside an expression, the caller passes a parser that
 * never matches, because expressions can not be nested.
 */
function partsOf(raw: string, expression: typeof expressionAt): readonly Part[] {
  const parts: Part[] = [];
  let plain = '';
  let at = 0;
  const push = (part: Part): void => {
    if (plain !== '') parts.push({kind: 'text', text: plain});
    plain = '';
    parts.push(part);
  };
  while (at < raw.length) {
    const found = referenceAt(raw, at, 0) ?? expression(raw, at);
    if (found !== null) {
      push(found.part);
      at = found.end;
    } else if (raw[at] === '\\' && raw[at + 1] === '{') {
      plain += '{';
      at += 2;
    } else {
      plain += raw[at]!;
      at += 1;
    }
  }
  if (plain !== '') parts.push({kind: 'text', text: plain});
  return parts;
}

interface Found {
  readonly part: Part;
  readonly end: number;
}

/**
 * The characters that are allowed between the braces of a reference such as `{nodename}`.
 * `referenceAt` is stricter about the first character: that must be a letter, a digit, `_` or `#`.
 */
const nameChar = /[\w#.[\]:/+-]/;

function referenceAt(raw: string, start: number, depth: number): Found | null {
  if (raw[start] !== '{' || raw[start - 1] === '$' || raw[start - 1] === '\\') return null;
  if (depth === nestingMax) return null;
  const name: Part[] = [];
  let text = '';
  let at = start + 1;
  while (at < raw.length && raw[at] !== '}') {
    if (at - start > referenceCharsMax) return null;
    const inner = referenceAt(raw, at, depth + 1);
    if (inner !== null) {
      if (text !== '') name.push({kind: 'text', text});
      text = '';
      name.push(inner.part);
      at = inner.end;
    } else if (nameChar.test(raw[at]!) && (at > start + 1 || /[\w#]/.test(raw[at]!))) {
      text += raw[at]!;
      at += 1;
    } else return null;
  }
  if (at >= raw.length || at === start + 1) return null;
  if (text !== '') name.push({kind: 'text', text});
  return {part: {kind: 'reference', name, source: raw.slice(start, at + 1)}, end: at + 1};
}

/**
 * Reads the text from `$(` to the matching `)`. The text can be an expression or a shell command.
 * Both are returned as an expression here, and are told apart later, during evaluation.
 */
function expressionAt(raw: string, start: number): Found | null {
  if (raw[start] !== '$' || raw[start + 1] !== '(' || raw[start - 1] === '\\') return null;
  let depth = 0;
  const last = Math.min(raw.length, start + expressionCharsMax);
  for (let at = start + 1; at < last; at += 1) {
    if (raw[at] === '(') depth += 1;
    if (raw[at] === ')') depth -= 1;
    if (depth > 0) continue;
    const parts = partsOf(raw.slice(start + 2, at), () => null);
    return {part: {kind: 'expression', parts, source: raw.slice(start, at + 1)}, end: at + 1};
  }
  return null;
}
