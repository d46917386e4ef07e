import {expect, test} from 'vitest';
import {
  packAnswer,
  packingsMax,
  unpackAnswer,
} from '../../../src/operator/control/io/packed-answer.ts';
import {jsonPieces} from '../../../src/operator/control/json-pieces.ts';
import {answerCharsMax} from '../../../src/operator/control/types.ts';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';

test.each([
  ['nothing', null],
  ['what is empty', {a: {}, b: [], c: [[]], d: ''}],
  ['what has no value', {a: undefined, b: [undefined, 1], c: {d: {e: undefined}}}],
  ['what lies deep', {'a "b"': [{c: [{d: [1, {e: 'ü\n'}]}]}], 'f': {g: {h: 2}}, 'i': true}],
])('the pieces of %s are its JSON text', (_name, value) => {
  expect([...jsonPieces(value)].join('')).toBe(JSON.stringify(value));
});

test('an answer of 64 Mi characters is packed, and one more is not', async () => {
  const half = answerCharsMax / 2;
  const text = (chars: number): string[] => ['"', 'x'.repeat(half - 1), 'x'.repeat(chars), '"'];
  const parts = await packAnswer(text(half - 1));
  expect(unpackAnswer(parts as readonly string[])).toHaveLength(answerCharsMax - 2);
  expect(await packAnswer(text(half))).toMatchObject({exit: exitCodes.failed});
});

test('eight are packed at once, one more is refused, and later ones are taken', async () => {
  const pack = () => packAnswer(['"', 'x', '"']);
  const packed = await Promise.all(Array.from({length: packingsMax + 1}, pack));
  expect(packed.slice(0, -1).map((parts) => unpackAnswer(parts as readonly string[]))).toEqual(
    Array.from({length: packingsMax}, () => 'x'),
  );
  expect(packed.at(-1)).toMatchObject({exit: exitCodes.busy});
  expect(unpackAnswer((await pack()) as readonly string[])).toBe('x');
});
