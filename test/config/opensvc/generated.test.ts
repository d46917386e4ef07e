/**
 * Service files from the table of generations: the same service, written as people write it. Each
 * spelling must be read like the plain file. The seed determines the files. Together they have
 * every word of the table that a service can have here.
 */

import {describe, expect, it} from 'vitest';
import {decodeText} from '../../../src/config/io/decode-text.ts';
import {
  leftKeys,
  nodeLists,
  oldSections,
  otherNames,
} from '../../../src/config/language/generations.ts';
import type {ServiceConfig} from '../../../src/config/types.ts';
import {accepted} from './read.ts';

const filesOfRun = 2_000;
const seed = 7_060_119;

type Key = readonly [key: string, value: string];
interface Part {
  readonly family: string;
  readonly keys: readonly Key[];
}

const part = (family: string, ...keys: readonly Key[]): Part => ({family, keys});

/** Sections in the names of this program. Numbers are added where they are used. */
const parts: readonly Part[] = [
  part('ip', ['ipname', '192.0.2.7'], ['ipdev', 'eth0'], ['netmask', '24']),
  part('ip', ['ipname', 'mail.example.com'], ['ipdev', 'bond0.12'], ['optional', 'true']),
  part('disk', ['type', 'vg'], ['name', 'vgmail'], ['scsireserv', 'true']),
  part('disk', ['type', 'lv'], ['vg', 'vg1'], ['name', 'spool'], ['monitor', 'true']),
  part('disk', ['type', 'zpool'], ['name', 'tank']),
  part('disk', ['type', 'loop'], ['file', '/srv/images/a.img']),
  part('disk', ['type', 'drbd'], ['res', 'mail']),
  part('disk', ['type', 'raw'], ['devs', '/dev/mapper/a /dev/mapper/b']),
  part('disk', ['type', 'md'], ['uuid', '5fb1b0c4:4be2a1f6:0f3c92d8:a1b2c3d4'], ['name', 'm']),
  part(
    'disk',
    ['type', 'hp3par'],
    ['array@node1', 'a1'],
    ['array@node2', 'a2'],
    ['rcg@node1', 'disks'],
    ['rcg@node2', 'disks.r1'],
    ['mode', 'async'],
    ['sync_max_delay', '2h'],
  ),
  part(
    'sync',
    ['type', 'hp3par'],
    ['array@node1', 'a1'],
    ['array@node2', 'a2'],
    ['rcg@node1', 'mail'],
    ['rcg@node2', 'mail.r1'],
    ['mode', 'async'],
    ['sync_max_delay', '90m'],
  ),
  part(
    'ip',
    ['type', 'netns'],
    ['netns', 'container#1'],
    ['ipname', '192.0.2.8'],
    ['ipdev', 'br0'],
  ),
  part(
    'task',
    ['type', 'podman'],
    ['image', 'redis:7'],
    ['command', 'redis-cli'],
    ['netns', 'host'],
  ),
  part('app', ['start', '/opt/e'], ['check', '/opt/e status'], ['monitor@node1', 'true']),
  part('app', ['start', '/opt/f'], ['check', '/opt/f status'], ['optional@node1', 'true']),
  part('app', ['start', '/opt/g'], ['check', '/opt/g status'], ['disable@node1', 'true']),
  part(
    'app',
    ['start', '/opt/h'],
    ['check', '/opt/h status'],
    ['disable', 'true'],
    ['disable@node1', 'false'],
  ),
  part('volume', ['name', 'mail'], ['directories', 'data']),
  part('fs', ['type', 'ext4'], ['dev', '/dev/vg1/mail'], ['mnt', '/srv/mail'], ['perm', '750']),
  part('fs', ['type', 'nfs'], ['dev', 'nas:/vol/a'], ['mnt', '/mnt/a'], ['mnt_opt', 'ro,hard']),
  part('fs', ['dev', 'LABEL=old'], ['mnt', '/srv/old'], ['disable', 'true']),
  part('share', ['type', 'nfs'], ['path', '/srv/mail'], ['opts', '192.0.2.0/24(rw,sync)']),
  part(
    'container',
    ['type', 'docker'],
    ['image', 'redis:7'],
    ['netns', 'host'],
    ['guestos', 'unix'],
  ),
  part('container', ['image', 'nginx'], ['command', 'nginx -g "daemon off;"'], ['netns', 'host']),
  part('app', ['start', '/opt/a start'], ['stop', '/opt/a stop'], ['check', '/opt/a status']),
  part('app', ['type', 'simple'], ['start', '/opt/b --port 25'], ['user', 'mail']),
  part('app', ['script', '/opt/c'], ['start', '10'], ['stop', '10'], ['limit_nofile', '10k']),
  part('task', ['command', '/opt/d --all'], ['schedule', '@60']),
  part(
    'sync',
    ['type', 'rsync'],
    ['src', '/srv/a/'],
    ['dst', '/srv/a'],
    ['target', 'nodes'],
    ['sync_max_delay', '2h'],
    ['exclude', 'tmp'],
  ),
];

/** Numbers from 0 to 1, the same for the same seed (mulberry32). */
function chanceOf(start: number): () => number {
  let state = start;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** Words that a generated file can not have, with the reason. */
const leftOut = new Map([
  ['DEFAULT affinity', 'it needs another service'],
  ['DEFAULT anti_affinity', 'it needs another service'],
  ['container docker_data_dir', 'only LXC has it'],
]);

class Writer {
  readonly #chance: () => number;
  /** The words of the table that were written, as `FAMILY WORD`. */
  readonly used = new Set<string>();

  constructor(chance: () => number) {
    this.#chance = chance;
  }

  one<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#chance() * items.length)]!;
  }

  often(share: number): boolean {
    return this.#chance() < share;
  }

  shuffled<Item>(items: readonly Item[]): readonly Item[] {
    return items
      .map((item) => [this.#chance(), item] as const)
      .sort(([left], [right]) => left - right)
      .map(([, item]) => item);
  }

  /** Another name of the key, if OpenSVC has one. */
  key(family: string, written: string): string {
    const [key = '', scope] = written.split('@');
    const names = otherNames.filter((one) => one.family === family && one.here === key);
    const other = names.length > 0 && this.often(0.5) ? this.one(names) : null;
    if (other !== null) this.used.add(`${family} ${other.word}`);
    const name = other?.word ?? key;
    const word = this.often(0.05) ? name.toUpperCase() : name;
    return scope === undefined ? word : `${word}@${scope}`;
  }

  /** `disable_on = node1` for `disable@node1 = true`. Null if the key has no such form. */
  listOf([written, value]: Key): Key | null {
    const [key, node = ''] = written.split('@');
    const list = Object.entries(nodeLists).find(
      ([, one]) => node !== '' && one.key === key && one.value === value,
    );
    if (list === undefined || this.often(0.5)) return null;
    this.used.add(`all ${list[0]}`);
    return [list[0], node];
  }

  /** A line that OpenSVC knows and that has no effect here. */
  idle(family: string): readonly string[] {
    const keys = leftKeys.filter((one) => one.family === family).flatMap((one) => one.keys);
    if (keys.length === 0 || this.often(0.6)) return [];
    const key = this.one(keys);
    this.used.add(`${family} ${key}`);
    return [`${key} = 1`];
  }

  value(value: string): string {
    const word = value === 'true' ? this.one(['true', 'True', 'yes', '1', 'on']) : value;
    const isPlain = !/["'`]/.test(word);
    if (isPlain && this.often(0.15)) return `"${word}"`;
    if (isPlain && word.includes(' ') && this.often(0.15)) {
      return `\`\n  ${word.split(' ').join('\n  ')}\n\``;
    }
    return word.includes(' ') && isPlain && this.often(0.2) ? word.replaceAll(' ', '\n    ') : word;
  }

  line(family: string, plain: Key): readonly string[] {
    const [key, value] = this.listOf(plain) ?? plain;
    const mark = this.one([' = ', '=', ' =', '= ', '\t= ', ': ']);
    const written = this.value(value);
    const comment =
      written.includes('\n') || this.often(0.8) ? '' : this.one(['  # note', '\t# 2']);
    const before = this.often(0.1) ? [this.one(['', '# cl\u00E9 \u00E0 jour', '; old'])] : [];
    return [...before, `${this.key(family, key)}${mark}${written}${comment}`];
  }

  section(number: number, {family, keys}: Part): readonly string[] {
    const type = keys.find(([key]) => key === 'type')?.[1];
    const olds = oldSections.filter((one) => one.family === family && one.type === type);
    const old = this.one(olds);
    const isOld = olds.length > 0 && this.often(0.4);
    if (isOld) this.used.add(`${family} ${old.old}`);
    const name = `${isOld ? old.old : family}#${number}`;
    const left = isOld ? keys.filter(([key]) => key !== 'type') : keys;
    const kind = type === 'hp3par' && family === 'disk' ? 'disk.hp3par' : family;
    const lines = this.shuffled(left).flatMap((key) => this.line(kind, key));
    return [`[${name}]`, ...lines, ...this.idle(kind), ...(this.often(0.7) ? [''] : [])];
  }
}

const head: readonly Key[] = [
  ['priority', '20'],
  ['topology', 'failover'],
  ['env', 'PRD'],
  ['flex_min', '1'],
  ['flex_max', '1'],
  ['sync_max_delay', '2h'],
];

/** The words of the table that a service can have, as `FAMILY WORD`. */
function wordsOfTable(): readonly string[] {
  const types = new Set(parts.map(({keys}) => keys.find(([key]) => key === 'type')?.[1]));
  const families = new Set(['DEFAULT', 'disk.hp3par', ...parts.map(({family}) => family)]);
  return [
    ...oldSections.filter(({type}) => types.has(type)).map(({family, old}) => `${family} ${old}`),
    ...otherNames
      .filter(({family}) => families.has(family))
      .map(({family, word}) => `${family} ${word}`),
    ...Object.keys(nodeLists).map((word) => `all ${word}`),
    ...leftKeys
      .filter(({family}) => families.has(family))
      .flatMap(({family, keys}) => keys.map((key) => `${family} ${key}`)),
  ].filter((word) => !leftOut.has(word));
}

const plainApp = parts.find(({family}) => family === 'app')!;
const pause = part('container', ['type', 'podman'], ['image', 'pause'], ['netns', 'none']);

/** The same sections, once as this program documents them and once as people write them. */
function pairOf(writer: Writer, chance: () => number): readonly [plain: string, bytes: Buffer] {
  const chosen = writer.shuffled(parts).slice(0, 1 + Math.floor(chance() * 5));
  const needsPause = chosen.some(({keys}) => keys.some(([, value]) => value === 'container#1'));
  const first = needsPause ? [plainApp, pause] : [plainApp];
  const own = [...first, ...chosen.filter((one) => one !== plainApp)];
  const top = [['nodes', 'node1 node2'] as const, ...writer.shuffled(head).slice(0, 2)];
  const plain = own.flatMap(({family, keys}, at) => [
    `[${family}#${at}]`,
    ...keys.map(([key, value]) => `${key} = ${value}`),
  ]);
  const free = [
    writer.one(['[DEFAULT]', '[default]', '[ DEFAULT ]']),
    ...writer.shuffled(top).flatMap((key) => writer.line('DEFAULT', key)),
    ...writer.idle('DEFAULT'),
    '',
    ...own.flatMap((one, at) => writer.section(at, one)),
  ].join(writer.one(['\n', '\r\n']));
  const start = ['[DEFAULT]', ...top.map(([key, value]) => `${key} = ${value}`)];
  const encoding = writer.one(['utf8', 'utf8', 'latin1'] as const);
  return [[...start, ...plain, ''].join('\n'), Buffer.from(free, encoding)];
}

/** All that a start and a stop depend on. Resources lose their names, as `vg#1` is `disk#1`. */
function meaningOf(service: ServiceConfig): string {
  const {resources, nodes, serviceClass, priority} = service;
  return JSON.stringify(
    [nodes, serviceClass, priority, resources],
    (key, value: unknown) => {
      if (key === 'place' || key === 'rid') return undefined;
      if (typeof value === 'string') return value.replace(/^web\.md\./, 'web.disk.');
      return value instanceof Map ? [...value] : value;
    },
    1,
  );
}

describe('a generated service file', () => {
  it(`is read like the plain one, in ${filesOfRun} spellings`, {timeout: 300_000}, () => {
    const chance = chanceOf(seed);
    const writer = new Writer(chance);
    for (let at = 0; at < filesOfRun; at += 1) {
      const [plain, bytes] = pairOf(writer, chance);
      const text = decodeText(bytes);
      const [left, right] = [accepted(plain), accepted(text)].map((one) => meaningOf(one));
      if (left !== right) expect(`${text}\n${right}`).toBe(`${text}\n${left}`);
    }
    expect(wordsOfTable().filter((word) => !writer.used.has(word))).toEqual([]);
  });
});
