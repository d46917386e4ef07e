/**
 * The same configuration in many spellings: each must give the same files as the plain one. The
 * seed determines them.
 */

import {expect, it} from 'vitest';
import {readKeepalived} from '../../src/tools/import/io/read-keepalived.ts';
import {accepted, chanceOf, imported, textsOf, type Files} from './kit.ts';

const filesOfRun = 150;
const seed = 5_110_223;

/** A word with its arguments, and its block. */
type Line = readonly [words: readonly string[], body?: readonly Line[]];

class Spelling {
  readonly #chance: () => number;
  readonly definitions: string[] = [];

  constructor(chance: () => number) {
    this.#chance = chance;
  }

  often(share: number): boolean {
    return this.#chance() < share;
  }

  one<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#chance() * items.length)]!;
  }

  word(word: string): string {
    if (word.includes(' ')) return `"${word}"`;
    if (this.often(0.1)) return this.one([`"${word}"`, `'${word}'`]);
    if (!this.often(0.1)) return word;
    const name = `V${this.definitions.length}`;
    this.definitions.push(`$${name}=${word}`);
    return `\${${name}}`;
  }

  line([[first = '', ...rest], body]: Line, depth: number): readonly string[] {
    const blanks = this.one(['  ', '\t', '    ', '']).repeat(depth);
    const gap = this.one([' ', ' ', '\t', '   ']);
    const head = blanks + [first, ...rest.map((word) => this.word(word))].join(gap);
    const end = this.often(0.2) ? this.one([' # note {', ' ! old }', '\t#']) : '';
    const before = this.often(0.1) ? [this.one(['', '! {', '# vrrp_instance x {'])] : [];
    if (body === undefined) return [...before, `${head}${end}`];
    const inside = body.flatMap((line) => this.line(line, depth + 1));
    if (body.length === 1 && this.often(0.3) && !/[#!]/.test(inside.join(''))) {
      return [...before, `${head} { ${inside.join(' ').trim()} }`];
    }
    const open = this.often(0.2) ? [`${head}${end}`, `${blanks}{`] : [`${head} {${end}`];
    return [...before, ...open, ...inside, `${blanks}}${end}`];
  }
}

function modelOf({one, often}: {one: Spelling['one']; often: Spelling['often']}): readonly Line[] {
  const names = ['web', 'mail', 'db'].slice(0, one([1, 2, 3]));
  const instances = names.map((name, at): Line => {
    const words: Line[] = [
      [['state', one(['MASTER', 'BACKUP'])]],
      [['interface', one(['eth0', 'bond0.12'])]],
      [['virtual_router_id', `${at + 1}`]],
      [['priority', one(['90', '100', '150'])]],
      [['virtual_ipaddress'], [[[`192.0.2.${at + 1}/24`]], [[`2001:db8::${at + 1}/64`]]]],
    ];
    if (often(0.4)) words.push([['track_script'], [[['alive']]]]);
    if (often(0.3)) words.push([['notify_master', `/opt/${name} up now`]]);
    if (often(0.3)) words.push([['nopreempt']]);
    return [['vrrp_instance', name], words];
  });
  const script: Line = [['vrrp_script', 'alive'], [[['script', '/bin/pidof a b']]]];
  const group: Line = [['vrrp_sync_group', 'all'], [[['group'], names.map((name) => [[name]])]]];
  return [script, ...instances, ...(often(0.3) ? [group] : [])];
}

const plain = (lines: readonly Line[]): string =>
  lines
    .map(([words, body]) => {
      const head = words.map((word) => (word.includes(' ') ? `"${word}"` : word)).join(' ');
      return body === undefined ? `${head}\n` : `${head} {\n${plain(body)}}\n`;
    })
    .join('');

function written(spelling: Spelling, model: readonly Line[]): Files {
  const parts = model.map((line) => `${spelling.line(line, 0).join('\n')}\n`);
  const isApart = spelling.often(0.2);
  const rest = isApart ? `include more.conf\n${parts.slice(1).join('')}` : parts.join('');
  const text = `${[...spelling.definitions, ''].join('\n')}${rest}`;
  const end = spelling.one(['\n', '\r\n', '\n']);
  const whole = text.replaceAll('\n', end);
  const bytes = spelling.one([
    whole,
    `\uFEFF${whole}`,
    Buffer.from(`\uFEFF${whole}`, 'utf16le'),
    Buffer.from(`# caf\u00E9${end}${whole}`, 'latin1'),
  ]);
  return {'keepalived.conf': bytes, ...(isApart ? {'more.conf': parts[0]!} : {})};
}

it('reads every spelling like the plain file', async () => {
  const chance = chanceOf(seed);
  const around = {nodes: ['node1', 'node2']};
  for (let count = 0; count < filesOfRun; count += 1) {
    const spelling = new Spelling(chance);
    const model = modelOf({
      one: (items) => spelling.one(items),
      often: (share) => spelling.often(share),
    });
    const expected = await imported(readKeepalived, {'keepalived.conf': plain(model)}, around);
    const files = written(spelling, model);
    const result = await imported(readKeepalived, files, around);
    expect(textsOf(result), String(files['keepalived.conf'])).toEqual(textsOf(expected));
    accepted(result);
  }
});
