/** Real samples as they arrive on a bad way, or from somebody who means harm. */

import fc from 'fast-check';
import {keepOutput} from '../../src/base/host/output.ts';

/** What programs that read texts have stumbled over. */
const odd = [
  '\0',
  '\r\n',
  '\n\n',
  '\t',
  ' ',
  '=',
  ':',
  ',',
  '"',
  "'",
  '\\',
  '#',
  '%s',
  '${a}',
  '\u001B[2J',
  '\u0085',
  '\u202E',
  '\uFEFF',
  '\uFFFD',
  '\u{1F4A9}',
  '-1',
  '0',
  '0x10',
  '1e999',
  'NaN',
  '9'.repeat(20),
  '9'.repeat(400),
  '18446744073709551616',
  'null',
  '__proto__',
  'constructor',
  '[',
  '{"a":',
  '<a>',
  '(',
  '[ ... 7 bytes cut ... ]',
];

interface Edit {
  readonly kind: 'cut' | 'drop' | 'repeat' | 'swap' | 'flip' | 'insert' | 'splice';
  /** Where, and how much: shares of the text. */
  readonly at: number;
  readonly size: number;
  readonly times: number;
  readonly piece: string;
}

const share = fc.integer({min: 0, max: 1_000}).map((thousandths) => thousandths / 1_000);

function editsOf(samples: readonly string[]): fc.Arbitrary<readonly Edit[]> {
  const edit = fc.record({
    kind: fc.constantFrom('cut', 'drop', 'repeat', 'swap', 'flip', 'insert', 'splice'),
    at: share,
    size: share.map((part) => part ** 3),
    times: fc.constantFrom(1, 2, 3, 50, 3_000),
    piece: fc.constantFrom(...odd, ...samples),
  });
  return fc.array(edit, {minLength: 1, maxLength: 4});
}

/** Longer ones are refused before anybody reads them. */
const charsMax = 200_000;

function edited(text: string, {kind, at, size, times, piece}: Edit): string {
  const from = Math.floor(at * text.length);
  const to = from + Math.ceil(size * (text.length - from));
  const [before, part, after] = [text.slice(0, from), text.slice(from, to), text.slice(to)];
  const apply = {
    cut: () => before,
    drop: () => before + after,
    repeat: () => before + part.repeat(Math.min(times, Math.ceil(charsMax / part.length))) + after,
    swap: () => after + part + before,
    flip: () => before + flipped(part.slice(0, 1), times) + part.slice(1) + after,
    insert: () => before + piece.repeat(piece.length < 9 ? times : 1) + after,
    splice: () => before + piece.slice(Math.floor(size * piece.length)),
  };
  return apply[kind]().slice(0, charsMax);
}

function flipped(letter: string, bits: number): string {
  return letter && String.fromCharCode(letter.charCodeAt(0) ^ (1 << (bits % 8)));
}

/** Of bytes that were read in another encoding than they were written in. */
const encodings: Readonly<Record<string, (text: string) => string>> = {
  same: (text) => text,
  latin1: (text) => Buffer.from(text).toString('latin1'),
  utf16: (text) => Buffer.from(text, 'utf16le').toString('utf8'),
  dos: (text) => text.replaceAll('\n', '\r\n'),
  capitals: (text) => text.toUpperCase(),
};

/** Anything may have become of it. */
export function spoiled(samples: readonly string[]): fc.Arbitrary<string> {
  const names = ['same', 'same', 'same', 'same', ...Object.keys(encodings)];
  return fc
    .tuple(fc.constantFrom(...samples), editsOf(samples), fc.constantFrom(...names))
    .map(([text, edits, name]) => encodings[name]!(edits.reduce(edited, text)));
}

/** As a program's output is kept where it is too long: its head, its tail, and a mark between. */
export function shortened(sample: string): fc.Arbitrary<string> {
  const bytes = Buffer.from(sample);
  return fc.integer({min: 8, max: bytes.length - 1}).map((bytesMax) => {
    const keeper = keepOutput(bytesMax);
    keeper.push(bytes);
    return keeper.text();
  });
}
