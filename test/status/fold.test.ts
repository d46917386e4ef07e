import {expect, it} from 'vitest';
import {fold} from '../../src/operator/status/fold.ts';
import {bad, textOf, type Line} from '../../src/operator/status/lines.ts';

const texts = (lines: readonly Line[]): readonly string[] =>
  lines.map((line) => line.map(textOf).join(''));

it('goes on below from a blank, and keeps the tones', () => {
  const folded = fold([['!  ', bad('web runs twice'), ', choose one']], 16);
  expect(texts(folded)).toEqual(['!  web runs', '  twice, choose', '  one']);
  expect(folded[1]).toEqual(['  ', bad('twice'), ', choose']);
});

it('keeps the margin of what is indented, and cuts a word that is too long', () => {
  expect(texts(fold([['   -> ha clear web']], 14))).toEqual(['   -> ha clear', '     web']);
  expect(texts(fold([['/dev/disk/by-id/x']], 10))).toEqual(['/dev/disk/', '  by-id/x']);
});

it('leaves alone what fits, whatever blanks end it', () => {
  const line = ['web', '  STARTED   '];
  expect(fold([line, []], 12)).toEqual([line, []]);
});
