/**
 * Messages that the pages quote in tables are messages of the program. Whoever rewords a message
 * learns here which page quotes it.
 */

import {expect, test} from 'vitest';
import {readFiles} from '../tidy/files.ts';
import {pages} from './pages.ts';

/** Those of other programs. */
const foreign = [
  'database space exceeded',
  'e2fsck -p ...: exit code 4',
  'has been modified since most recent snapshot',
  'directory is not empty',
];

/** Without the punctuation behind words, because a page quotes parts of sentences. */
const wordsOf = (text: string): readonly string[] =>
  text
    .trim()
    .split(/\s+/)
    .map((word) => word.replace(/(?<=.)[,.:;]$/, ''))
    .filter((word) => /[^,.:;"]/.test(word));

/** A template without a template in it, once its insertions are `*`. */
const innermost = /`((?:[^`\\$\n]|\\.|\$(?!\{))*)`/g;

/** All literals of a file. `*` stands for an insertion, as `is *,` for `is ${state},`. */
function literalsIn(code: string): readonly string[] {
  // A long text is a sum of strings, which may have different quotes.
  let text = code.replaceAll(/['`](?:.*['`] \+\n\s*['`])+.*['`]/g, (sum) => {
    const inner = sum.slice(1, -1).replaceAll(/['`] \+\n\s*['`]/g, '');
    return sum[0] === sum.at(-1) ? `${sum[0]}${inner}${sum[0]}` : `\`${inner}\``;
  });
  const found = [...text.matchAll(/'((?:[^'\\\n]|\\.)+)'|"([^"\n]+)"/g)];
  const literals = found.map(([, single, double]) => single ?? double ?? '');
  for (let depth = 0; depth < 3; depth += 1) {
    text = text.replaceAll(/\$\{[^{}`]*\}/g, '*');
    literals.push(...[...text.matchAll(innermost)].map((match) => match[1]!));
    text = text.replaceAll(innermost, '0');
  }
  return literals;
}

const source = readFiles('src', 'conf/packages')
  .flatMap(({text}) => literalsIn(text))
  .map((text) => wordsOf(text.replaceAll("\\'", "'")))
  .filter((words) => words.length > 1);

/** Examples in a quoted message, such as `node2`, `/a` and `down`, stand for insertions. */
const isExample = (word: string): boolean => /[\dA-Z/(]|^(?:up|down|stopped)$/.test(word);

/** True if the literal begins with these words. */
function begins(literal: readonly string[], [word, ...rest]: readonly string[]): boolean {
  if (word === undefined) return true;
  const [written, ...others] = literal;
  if (written === undefined) return false;
  if (written.replace('*', '') === word) return begins(others, rest);
  const [head = ''] = written.split('*');
  if (head === written || !isExample(word) || !word.startsWith(head)) return false;
  return begins(others, rest) || begins(['*', ...others], rest);
}

/** The ends of all literals that begin with a word, by that word. */
const endsBy = Map.groupBy(
  source.flatMap((literal) => literal.map((_, start) => literal.slice(start))),
  ([word = '']) => word,
);

function isIn(words: readonly string[]): boolean {
  const plain = words.slice(words.findIndex((word) => !isExample(word)));
  return (endsBy.get(plain[0] ?? '') ?? []).some((end) => begins(end, plain));
}

/** Some sentences are put together from two literals. */
function isMade(words: readonly string[]): boolean {
  const cuts = words.map((word, cut) => [
    words.slice(0, cut),
    words.slice(word === 'and' ? cut + 1 : cut),
  ]);
  const longEnough = cuts.filter((parts) => parts.every(({length}) => length > 2));
  return isIn(words) || longEnough.some((parts) => parts.every(isIn));
}

/** `...` in a quoted message stands for anything. */
const isSaid = (message: string): boolean =>
  message
    .split('...')
    .map(wordsOf)
    .filter((words) => words.length > 1)
    .every(isMade);

/** Texts between backquotes in the first column of tables that begin with `message` or `text`. */
function quotedIn(text: string): readonly string[] {
  const tables = [...text.matchAll(/^\| (?:message|text) \|.*\n\|[-|]+\n((?:\|.*\n)+)/gm)];
  return tables
    .flatMap(([, rows = '']) => rows.trimEnd().split('\n'))
    .flatMap((row) => [...row.split(' | ')[0]!.matchAll(/`([^`]+)`/g)].map((match) => match[1]!));
}

test('messages on the pages are those of the program, with `...` for insertions', () => {
  const quoted = pages.flatMap(({path, text}) =>
    quotedIn(text).map((message) => ({path, message})),
  );
  expect(quoted.length).toBeGreaterThan(50);
  expect(quoted.filter(({message}) => !isSaid(message) && !foreign.includes(message))).toEqual([]);
});

test.each([
  ['a node that sleeps well', false],
  ['this node was drained by USER ...', true],
])('%s', (message, said) => {
  expect(isSaid(message)).toBe(said);
});
