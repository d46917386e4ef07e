/**
 * Finds the credentials that one line of a file assigns. Where a value ends depends on the kind of
 * line: a shell command follows the quoting rules of the shell, whereas the files of aws, s3cmd and
 * rclone take the rest of the line.
 */

import {err, ok, type Result} from '../../../base/common/result.ts';

const namePatterns = {
  id: 'access[_ ]?key(?:[_ ]?id)?',
  secret: 'secret[_ ]?(?:access[_ ]?)?key',
  // s3cmd calls the session token `access_token`.
  token: '(?:session[_ ]?|security_?|access_)?token',
  expiration: '(?:credential_)?expiration',
} as const;

export type Field = keyof typeof namePatterns;

export interface Assignment {
  readonly field: Field;
  readonly value: string;
  /** Null if the value comes from JSON. */
  readonly line: number | null;
}

interface Place {
  readonly line: number;
  readonly isInSection: boolean;
}

/** A value, and the part of the line that follows it. */
type Value = Result<{readonly value: string; readonly rest: string}, string>;

const fieldPatterns = Object.entries(namePatterns).map(
  ([field, pattern]) => [field as Field, new RegExp(`^(?:aws_?)?${pattern}$`, 'i')] as const,
);
const anyName = `(?:aws_?)?(?:${Object.values(namePatterns).join('|')})`;
const assignment = new RegExp(`(?<=^|[\\s;&])(${anyName})\\s*([=:])(\\s*)`, 'i');
const shellCommand = /(?:^|[;&]\s*)(?:export|declare|typeset|readonly)\s/;
const shellPiece = /'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)|([^\s;&|'"\\]+)/gy;
const expansionInShell = /(?<!\\)(?:`|\$[\w({])/;
/** In an environment file, a `$` in the middle of a value is an ordinary character. */
const expansion = /^[$`]|(?<!\\)\$[({]/;

const unclosed = err('has a quote that is not closed. Close the quote, or remove it');
const unclear = err('has a value whose end is unclear. Put the whole value in single quotes');
const computed = err(
  'takes its value from a variable or a command. Write the value itself, in single quotes',
);

/** Returns what a variable, JSON key or CSV column of this name holds, or null. */
export function fieldNamed(name: string): Field | null {
  return fieldPatterns.find(([, pattern]) => pattern.test(name))?.[0] ?? null;
}

export function assignmentsIn(text: string, place: Place): Result<readonly Assignment[], string> {
  const found: Assignment[] = [];
  // The value of another INI key, such as a URL with a token, holds none of our credentials.
  const key = place.isInSection ? /^(\w+)\s*=/.exec(text)?.[1] : undefined;
  let left = key === undefined || fieldNamed(key) !== null ? text : '';
  for (let match = assignment.exec(left); match !== null; match = assignment.exec(left)) {
    if (/\s#/.test(left.slice(0, match.index))) break;
    // Only an INI section may have a colon in place of the equals sign.
    if (match[2] === ':' && !place.isInSection) break;
    const field = fieldNamed(match[1]!)!;
    const read = valueAfter(match, {...place, isShell: shellCommand.test(text)});
    if (!read.ok)
      return field === 'expiration' ? ok(found) : err(`line ${place.line} ${read.error}`);
    found.push({field, value: read.value.value.trim(), line: place.line});
    left = read.value.rest;
  }
  return ok(found);
}

function valueAfter(match: RegExpExecArray, place: Place & {readonly isShell: boolean}): Value {
  const [whole, name = '', , space] = match;
  const text = match.input.slice(match.index + whole.length);
  if (space !== '' && text.startsWith('#')) return ok({value: '', rest: ''});
  if (place.isShell) return shellWord(text, expansionInShell);
  if (place.isInSection || name !== name.toUpperCase()) return iniValue(text);
  return /^["']/.test(text) ? shellWord(text, expansion) : variableValue(text);
}

function shellWord(text: string, expands: RegExp): Value {
  let [value, length] = ['', 0];
  for (const [piece, single, double, escaped, plain] of text.matchAll(shellPiece)) {
    if (expands.test(double ?? plain ?? '')) return computed;
    value += single ?? double?.replaceAll(/\\([$`"\\])/g, '$1') ?? escaped ?? plain!;
    length += piece.length;
  }
  const rest = text.slice(length);
  if (/^["']/.test(rest)) return unclosed;
  return endsCommandOrWord(rest) ? ok({value, rest}) : unclear;
}

/** False for a rest such as `;x` or ` x`, which may be a part of the secret that lacks quotes. */
function endsCommandOrWord(rest: string): boolean {
  return /^\s*(?:$|\\$|#|(?:;|&&)(?:\s|$|export\s|[A-Z_]+=)|\w+=|[A-Z]+_\w+)/.test(rest);
}

/** An unquoted value of an environment file, in which only white space ends the value. */
function variableValue(text: string): Value {
  const end = /\s|;(?=\s|$|export\s|[A-Z_]+=)|$/.exec(text)!.index;
  const [value, rest] = [text.slice(0, end), text.slice(end)];
  if (expansion.test(value)) return computed;
  return endsCommandOrWord(rest) ? ok({value, rest}) : unclear;
}

/** The rest of the line, without enclosing quotes and without a comment that follows a space. */
function iniValue(text: string): Value {
  const [, quote, quoted] = /^(["'])(.*?)\1(?:\s+[#;]|$)/.exec(text) ?? [];
  if (quote !== undefined) return ok({value: quoted!, rest: ''});
  if (/^["']/.test(text)) return text.includes(text[0]!, 1) ? unclear : unclosed;
  // s3cmd may write an unset value as `None`.
  return ok({value: text.replace(/\s+[#;].*/, '').replace(/^None$/, ''), rest: ''});
}
