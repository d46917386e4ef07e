/**
 * Represents human-readable output as lines of coloured text spans. All commands print through this
 * module, so that text is escaped in one place. Output must be understandable without colour: a
 * state is always given in words too.
 */

import {printable, wrap} from './text.ts';

export type Tone = 'plain' | 'good' | 'warn' | 'bad' | 'dim' | 'strong';

/**
 * Colours and styles as SGR parameters of ECMA-48. Only the eight basic colours are used, because
 * they are readable with every terminal theme.
 */
const codes: Readonly<Record<Tone, string>> = {
  plain: '',
  good: '32',
  warn: '33',
  bad: '31;1',
  dim: '2',
  strong: '1',
};

/**
 * The process settings that decide whether colour is used. A field is undefined if its environment
 * variable is not set.
 */
export interface ColourFacts {
  readonly isTerminal: boolean;
  /** NO_COLOR: any non-empty value turns colour off (no-color.org). */
  readonly noColor: string | undefined;
  readonly term: string | undefined;
}

export function wantsColour(facts: ColourFacts): boolean {
  const refused = facts.noColor !== undefined && facts.noColor !== '';
  return facts.isTerminal && !refused && facts.term !== 'dumb';
}

/** Wraps a text in its colour, or returns it unchanged if colour is off. */
export function paint(text: string, options: {readonly tone: Tone; readonly on: boolean}): string {
  const code = options.on ? codes[options.tone] : '';
  return code === '' || text === '' ? text : `\u001b[${code}m${text}\u001b[0m`;
}

export interface Span {
  readonly text: string;
  readonly tone: Tone;
}
export type Piece = string | Span;
export type Line = readonly Piece[];

/** The text output fits a terminal with 80 columns. */
export const pageWidth = 80;

export const blank: Line = [];
export const good = (text: string): Span => ({text, tone: 'good'});
export const warn = (text: string): Span => ({text, tone: 'warn'});
export const bad = (text: string): Span => ({text, tone: 'bad'});
export const dim = (text: string): Span => ({text, tone: 'dim'});
export const strong = (text: string): Span => ({text, tone: 'strong'});

export function textOf(piece: Piece): string {
  return typeof piece === 'string' ? piece : piece.text;
}

/** Wraps a text at `pageWidth`, and indents each line by `indent` columns. */
export function paragraph(text: string, indent = 0, tone: Tone = 'plain'): readonly Line[] {
  const margin = ' '.repeat(indent);
  return wrap(text, pageWidth - indent).map((line) => [margin, {text: line, tone}]);
}

/** Dims all lines. Used when a cached status is shown, so that nobody takes it for the live one. */
export function faded(lines: readonly Line[]): readonly Line[] {
  return lines.map((line) => line.map((piece) => dim(textOf(piece))));
}

/**
 * Joins the lines into one string. Trailing blanks are removed, and each line ends with a newline.
 */
export function toText(lines: readonly Line[], options: {readonly colour: boolean}): string {
  return lines.map((line) => `${lineText(line, options.colour)}\n`).join('');
}

function lineText(line: Line, colour: boolean): string {
  const pieces = line.map((piece) => ({
    text: printable(textOf(piece)),
    tone: typeof piece === 'string' ? ('plain' as const) : piece.tone,
  }));
  while (pieces.length > 0) {
    const last = pieces[pieces.length - 1]!;
    const trimmed = last.text.trimEnd();
    if (trimmed === last.text && trimmed !== '') break;
    pieces.pop();
    if (trimmed !== '') pieces.push({text: trimmed, tone: last.tone});
  }
  return pieces.map((piece) => paint(piece.text, {tone: piece.tone, on: colour})).join('');
}
