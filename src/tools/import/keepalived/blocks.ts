/**
 * Parses the nested blocks of keepalived.conf. Each statement has its words and its place in the
 * file.
 */

import type {Place} from '../../../config/findings/place.ts';
import {placeOf} from '../../../config/section/section.ts';
import type {SourceLine} from './lines.ts';

export interface Statement extends Place {
  /** The keyword and its arguments, without quotes. */
  readonly words: readonly string[];
  /** The statements between the braces. Null if there are no braces. */
  readonly body: readonly Statement[] | null;
}

export interface Blocks {
  readonly statements: readonly Statement[];
  /** Opening braces without a closing one, and closing braces without an opening one. */
  readonly faults: readonly (Place & {readonly text: string})[];
}

interface Token extends Place {
  readonly kind: 'word' | 'open' | 'close' | 'end';
  readonly text: string;
}

const depthMax = 16;

export function blocksOf(lines: readonly SourceLine[]): Blocks {
  const faults: (Place & {readonly text: string})[] = [];
  const tokens = lines.flatMap(tokensOf);
  let at = 0;
  const read = (depth: number, opener: Place | null): readonly Statement[] => {
    const found: Statement[] = [];
    while (at < tokens.length) {
      const token = tokens[at]!;
      at += 1;
      if (token.kind === 'close' && depth > 0) return found;
      if (token.kind === 'close') faults.push({...placeOf(token), text: 'a "}" without its "{"'});
      if (token.kind === 'open') {
        // This `{` has no keyword before it. Read it as a block without a name, so that its content
        // is not mistaken for statements of the enclosing block.
        const body = read(depth + 1, token);
        if (depth < depthMax) found.push({...placeOf(token), words: [], body});
      }
      if (token.kind !== 'word') continue;
      const words = [token.text];
      while (tokens[at]?.kind === 'word') words.push(tokens[at++]!.text);
      // The opening brace may be on a later line.
      let next = at;
      while (tokens[next]?.kind === 'end') next += 1;
      const hasBody = tokens[next]?.kind === 'open';
      if (hasBody) at = next + 1;
      const body = hasBody ? read(depth + 1, token) : null;
      if (depth < depthMax) found.push({...placeOf(token), words, body});
    }
    if (opener !== null) faults.push({...placeOf(opener), text: 'a "{" without its "}"'});
    return found;
  };
  return {statements: read(0, null), faults};
}

const escapes: Readonly<Record<string, string>> = {n: ' ', r: ' ', t: ' ', v: ' ', f: ' '};

function tokensOf({text, file, line}: SourceLine): readonly Token[] {
  const place = {file, line};
  const tokens: Token[] = [];
  let word: string | null = null;
  const end = (): void => {
    if (word !== null) tokens.push({...place, kind: 'word', text: word});
    word = null;
  };
  for (let at = 0; at < text.length; at += 1) {
    const char = text[at]!;
    if (/\s/.test(char)) end();
    else if (char === '"' || char === "'") {
      const quoted = quotedAt(text, at);
      word = (word ?? '') + quoted.text;
      at = quoted.end;
    } else if (char === '\\' && at + 1 < text.length) {
      at += 1;
      word = (word ?? '') + text[at]!;
    } else if ((char === '{' && !(word ?? '').endsWith('$')) || (char === '}' && !isOpen(word))) {
      end();
      tokens.push({...place, kind: char === '{' ? 'open' : 'close', text: char});
    } else word = (word ?? '') + char;
  }
  end();
  return [...tokens, {...place, kind: 'end', text: ''}];
}

/**
 * True if the word contains an unclosed `${NAME`. In that case the next `}` ends the variable name,
 * and not a block.
 */
function isOpen(word: string | null): boolean {
  return word !== null && word.lastIndexOf('${') > word.lastIndexOf('}');
}

/**
 * Returns the text between two quotes. Quotes of the other kind are kept, because a script may need
 * them.
 */
function quotedAt(text: string, start: number): {readonly text: string; readonly end: number} {
  const mark = text[start]!;
  let found = '';
  let at = start + 1;
  for (; at < text.length && text[at] !== mark; at += 1) {
    const next = text[at + 1];
    if (text[at] === '\\' && next !== undefined) {
      found += escapes[next] ?? next;
      at += 1;
    } else found += text[at]!;
  }
  return {text: found, end: at};
}
