import {expect, test} from 'vitest';
import {keyRounds} from '../../src/config/cluster/key-rounds.ts';
import {isKeyText} from '../../src/config/cluster/key-text.ts';

const [one, two, three] = ['a1', 'b2', 'c3'].map((pair) => pair.repeat(32)) as [
  string,
  string,
  string,
];
const textsOf = (text: string, secret: string): readonly string[] =>
  keyRounds(text, secret).map((round) => round.text);
const keysOf = (text: string): readonly string[] => text.match(/^\d.*/gm) ?? [];
const understands = (reader: string, signer: string): boolean =>
  keysOf(reader).includes(keysOf(signer)[0]!);

test('three rounds lead to the new key alone, and keep the comments', () => {
  expect(textsOf(`# ours\n1 ${one}\n# end`, two)).toEqual([
    `# ours\n1 ${one}\n2 ${two}\n# end`,
    `# ours\n2 ${two}\n1 ${one}\n# end`,
    `# ours\n2 ${two}\n# end`,
  ]);
});

test.each([1, 7, 65_535])('a change from key %i goes on where it was interrupted', (id) => {
  const texts = textsOf(`${id} ${one}\n`, two);
  expect(texts.every(isKeyText)).toBe(true);
  expect(textsOf(texts[0]!, three)).toEqual(texts);
  expect(textsOf(texts[1]!, three)).toEqual(texts.slice(1));
});

test('after a round that reached one of two nodes, a repetition on either locks nobody out', () => {
  const texts = [`1 ${one}\n`, ...textsOf(`1 ${one}\n`, two)];
  for (const at of [0, 1, 2]) {
    const nodes = texts.slice(at, at + 2);
    for (const own of nodes) {
      const [next = ''] = textsOf(own, three);
      for (const other of nodes) {
        expect([understands(next, other), understands(other, next)]).toEqual([true, true]);
      }
    }
  }
});
