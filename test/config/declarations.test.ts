/** What follows from the declaration of a key. */

import {describe, expect, expectTypeOf, test} from 'vitest';
import {readIni} from '../../src/config/read/ini.ts';
import {key} from '../../src/config/read/key.ts';
import {readSection} from '../../src/config/section/section.ts';
import {agreedOf, checkedSettings, type Settings} from '../../src/config/read/settings.ts';
import {valuesFor} from '../promises/key-values.ts';
import {sections} from '../promises/sections.ts';
import {sectionTables} from './key-tables.ts';
import {parse} from './support.ts';
import {collectFindings} from '../../src/config/findings/collect.ts';

describe('a table of keys', () => {
  const keys = {
    dev: key.path('', {required: '/dev/sdb', field: 'device', agree: true}),
    pool_name: key.word('', {check: (name) => (name === 'bad' ? {message: name} : null)}),
    wait: key.duration('', {range: ['1s', '1m'], default: '5s', agree: true}),
    mode: key.choice('', {choices: ['a', 'b'], default: 'a'}),
    label: {type: 'text', fate: 'unused'},
  } as const;

  function read(lines: string) {
    const {report, list} = collectFindings();
    const [section] = readIni('web.conf', `[disk#1]\n${lines}\n`, report).sections;
    const values = readSection(section!, keys, {report, nodes: []});
    const settings = checkedSettings(keys, values, {report});
    return {settings, findings: list().map(({code, line}) => [code, line])};
  }

  test('gives the settings with their defaults, their type and their digest', () => {
    const {settings} = read('dev = /dev/sdc\nmode = b');
    expect(settings).toEqual({device: '/dev/sdc', poolName: null, waitMs: 5_000, mode: 'b'});
    expect(agreedOf(keys, settings!)).toEqual(['/dev/sdc', 5_000]);
    expectTypeOf<Settings<typeof keys>>().toEqualTypeOf<
      Readonly<{device: string; poolName: string | null; waitMs: number; mode: 'a' | 'b'}>
    >();
  });

  test.each([
    ['mode = b', 'HA_CONF_MISSING_KEY', 1],
    ['dev = sdc', 'HA_CONF_RELATIVE_PATH', 2],
    ['dev = /dev/sdc\npool_name = bad', 'HA_CONF_BAD_VALUE', 3],
  ])('refuses %j with one finding', (lines, code, line) => {
    expect(read(lines)).toEqual({settings: null, findings: [[code, line]]});
  });
});

describe('a key of cluster.conf is in the digest if and only if it has `agree`', () => {
  /** Values for keys that accept none of the usual ones. */
  const more = ['10.9.0.7', '128', 'node1 node2 node3', 'https://s3.example.com/leases/red'];
  /** The other lines of the section, for keys that the usual ones do not permit. */
  const beside: Readonly<Record<string, readonly string[]>> = {
    no_quorum: ['name = blue', 'nodes = node1 node2 node3'],
    verify: ['command = /opt/off node2'],
    agent: [],
    action: ['agent = fence_ipmilan'],
  };
  // Its only link also serves a third node.
  const cluster = {
    lines: ['name = blue', 'nodes = node1 node2'],
    read: (lines: readonly string[]) =>
      parse({'cluster.conf': `[hb#1]\ntype = multicast\n[cluster]\n${lines.join('\n')}\n`}),
  };
  const all: typeof sections = {...sections, 'cluster.conf [cluster]': cluster};
  const places = Object.entries(all).flatMap(([name, section]) => {
    const [file, heading, type] = name.split(' ');
    const keys =
      sectionTables[`\`${heading}\``] ?? sectionTables[`\`${heading}\` with \`type = ${type}\``];
    return file === 'cluster.conf' ? [{name, section, keys: keys!}] : [];
  });

  test.each(places)('$name', ({section, keys}) => {
    const digestOf = (lines: readonly string[]): readonly string[] => {
      const {config} = section.read(lines);
      return config !== null && 'digest' in config ? [config.digest] : [];
    };
    const wrong = Object.entries(keys).filter(([name, spec]) => {
      const start = `${name}${spec.scoped === true ? '@node1' : ''} = `;
      const lines = beside[name] ?? section.lines;
      const [before] = [...digestOf(lines), ...digestOf(section.lines)];
      const others = lines.filter((line) => !line.startsWith(start));
      const values = [...(spec.type === 'ip' ? [] : valuesFor(spec)), ...more];
      const digests = values.flatMap((value) => digestOf([...others, start + value]));
      const changes = digests.some((digest) => digest !== before);
      return name !== 'type' && changes !== (spec.agree === true);
    });
    expect(wrong.map(([name]) => name)).toEqual([]);
  });
});
