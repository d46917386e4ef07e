/** The measured figures of the pages are those of docs/figures.json, and there are no others. */

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {describe, expect, onTestFinished, test} from 'vitest';
import {publish, readFigures, withRepeated} from '../bench/figures.ts';
import {row} from '../bench/measure.ts';
import {advertMs} from '../bench/products/keepalived.ts';
import {tokenMs} from '../bench/products/pacemaker.ts';
import {patroniSettings} from '../bench/products/patroni.ts';
import {lineAt, type Check} from '../tidy/files.ts';
import {gapOf, madeParts} from './figure-parts.ts';
import {expectPart, expectTable} from './made.ts';
import {page, pages, withoutBlocks} from './pages.ts';
import {placeOf, recipeNames} from './recipes.ts';

const figures = readFigures();
const made = madeParts(figures);
const marked = /<!-- figures: (\S+) -->\n[\s\S]*?<!-- end -->/g;

const number = String.raw`(?<![\w.#-])\d[\d,]*(?:\.\d+)?`;
const quantity = new RegExp(String.raw`${number} (?:[mun]?s|seconds?|[kKMG]B|%|x)(?![\w-])`);
/** What tells a result from a setting or a limit. */
const ofResults = new RegExp(
  String.raw`\b(?:measured (?:at|with|on)|took|median|average|percentile|p50|p99|of a core|` +
    String.raw`faster|slower|bench|idle|interruption|gaps? (?:is|was|of)|longest \d)`,
  'i',
);
/** On these pages every quantity would be read as a result. */
const strict = new Set(['README.md', 'docs/benchmarks.md']);

const blank = (text: string): string => text.replaceAll(/[^\n]/g, ' ');

/** Sentences and rows with a result, outside of the made parts. Code is a setting. */
const checkStrays: Check = (files) =>
  files.flatMap(({path, text}) => {
    const isMade = (name: string): boolean =>
      made.some((part) => part.page === path && part.name === name);
    const prose = withoutBlocks(text)
      .replaceAll(marked, (part, name: string) => (isMade(name) ? blank(part) : part))
      .replaceAll(/`[^`]*`/g, (code) => (code.includes('run bench') ? code : blank(code)));
    return [...prose.matchAll(/^\|.*|[^\s|](?:[^.\n]|\.(?=\S)|\n(?![\n|]))*/gm)]
      .map(({0: words, index}) => ({words: words.replaceAll(/\s+/g, ' '), index}))
      .filter(({words}) => quantity.test(words) && (strict.has(path) || ofResults.test(words)))
      .map(({words, index}) => `${path}:${lineAt(prose, index)}: not from figures.json: ${words}`);
  });

describe('the pages', () => {
  test.each(made)('$page has the figures of $name', ({page: path, name, text}) => {
    expectPart({page: path, after: `<!-- figures: ${name} -->\n\n`, before: '<!-- end -->'}, text);
  });

  test('the list of the recipes has their gaps', () => {
    const path = 'docs/recipes/index.md';
    const rows = [...page(path).text.matchAll(/^\| (\[.*?\]\((.*?)\).*) \|[^|]*\|$/gm)];
    const cells = recipeNames.map((name) => [
      rows.find(([, , link = '']) => placeOf(name) === `docs/recipes/${link}`)?.[1] ?? name,
      gapOf(figures, name),
    ]);
    expectTable(path, '| recipe | also needs | fencing | gap |', cells);
  });

  test('state no other measured figure', () => {
    expect(checkStrays(pages.filter(({path}) => path !== 'CHANGELOG.md'))).toEqual([]);
  });

  test.each([
    ...Object.entries(patroniSettings).map(([name, value]) => `${name}: ${String(value)}`),
    `token: ${tokenMs}`,
    ...Object.values(advertMs).map((ms) => `advert_int ${ms / 1_000}`),
  ])('show that a peer runs with %s', (setting) => {
    expect(page('docs/benchmarks.md').text).toContain(`\`${setting}\``);
  });
});

test.each([
  [{runs: 1, counts: {verifiedWrites: 40}}, true],
  [{runs: 20, counts: {verifiedWrites: 40}}, true],
  [{runs: 1, counts: {verifiedWrites: 0}}, false],
  [{runs: 20, counts: {verifiedWrites: 0}}, false],
  [{runs: 1}, false],
])('a recipe with the power cuts %j claims that no write was lost: %s', (run, claims) => {
  const cuts = {what: 'power cuts', at: '', value: 3_000, worst: 3_000, unit: 'ms', ...run};
  const parts = madeParts({...figures, 'recipes/nfs': {...figures['clients']!, figures: [cuts]}});
  const {text} = parts.find(({name}) => name === 'recipes/nfs')!;
  expect(text.includes('no write lost')).toBe(claims);
});

test.each([
  ['README.md', 'A switch needs 25 ms.', 1],
  ['README.md', 'With `dead = 1 s` and 2 nodes.', 0],
  ['docs/a.md', 'The checks take 0.9 %\nof a core.', 1],
  ['docs/a.md', '| 20 power cuts | median 3.7 s |', 1],
  ['docs/a.md', 'It needs 3.5 ms (`npm run bench`).', 1],
  ['docs/a.md', '<!-- figures: mine -->\n\nIt took 3 s.\n\n<!-- end -->', 1],
  ['docs/a.md', 'It is tried again after 30 s. The median is used.', 0],
])('in %s, %j has %i stray figures', (path, text, count) => {
  expect(checkStrays([{path, text}])).toHaveLength(count);
});

describe('the file', () => {
  test.each(Object.entries(figures))('says how %s was measured', (_name, part) => {
    expect([part.method, part.machine]).not.toContain('');
    expect(part.date).toMatch(/^\d{4}-\d\d-\d\d$/);
    expect(part.figures.filter(({runs}) => !(runs >= 1))).toEqual([]);
  });

  function copy(): string {
    const folder = mkdtempSync(join(tmpdir(), 'ha-figures-'));
    onTestFinished(() => rmSync(folder, {recursive: true}));
    const old = {...figures, clients: {...figures['clients'], method: 'Otherwise.'}};
    writeFileSync(join(folder, 'figures.json'), JSON.stringify(old));
    return join(folder, 'figures.json');
  }

  test('gets the rows of a part that say their runs, and keeps all other parts', () => {
    const path = copy();
    const waits = {what: 'waits', at: 'keepalived', unit: 'ms', limit: 2_000, runs: 3};
    const rows = [row({...waits, value: Infinity}), row({what: 'aside', value: 1, unit: 'ms'})];
    publish('clients', 'So.', rows, path);
    const now = readFigures(path);
    const [machine, date] = [expect.any(String), expect.any(String)];
    const clients = {method: 'So.', machine, date, figures: [{...waits, value: null}]};
    expect(now).toEqual({...figures, clients});
    expect(madeParts(now).find(({name}) => name === 'clients')?.text).toContain('over 2,000 ms');
  });

  test('takes a repeated trial only beside a whole run of the same day', () => {
    const path = copy();
    const trial = (what: string, value: number) => row({what, value, unit: 'ms', runs: 1});
    expect(() => withRepeated('new', [trial('b', 3)], path)).toThrow('whole run');
    publish('new', 'So.', [trial('a', 1), trial('b', 2)], path);
    expect(withRepeated('new', [trial('b', 3)], path)).toMatchObject([{value: 1}, {value: 3}]);
  });

  test('is not changed by a part that could not run, or that measured nothing', () => {
    const path = copy();
    const before = readFigures(path);
    publish('clients', 'So.', [], path);
    const rows = [row({what: 'waits', value: Number.NaN, unit: 'ms', runs: 1})];
    expect(() => publish('clients', 'So.', rows, path)).toThrow('none was measured');
    expect(readFigures(path)).toEqual(before);
  });
});
