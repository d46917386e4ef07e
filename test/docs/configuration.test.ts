/**
 * The tables of docs/configuration.md: keys, values and defaults are made from the code, what a key
 * means is written by hand. A key that another table explains is only named. Keys with the same
 * value, default and meaning share a row.
 */

import {describe, expect, test} from 'vitest';
import {rangeOf, unitOf, type KeySpec, type KeyTable} from '../../src/config/read/key-spec.ts';
import {runKeys} from '../../src/drivers/container/image/type.ts';
import {btrfsCopyKeys} from '../../src/drivers/copy/btrfs/type.ts';
import {defaultKeys} from '../../src/config/keys.ts';
import {conditionActions, triggerActions} from '../../src/config/resources/action-keys.ts';
import {knownNames} from '../../src/config/language/names.ts';
import {modifierNames} from '../../src/config/language/reference.ts';
import {runAsKeys} from '../../src/config/resources/run-as.ts';
import {storedKeys} from '../../src/config/resources/stored.ts';
import {keyTables} from '../config/key-tables.ts';
import {expectPart} from './made.ts';
import {page} from './pages.ts';

const path = 'docs/configuration.md';
const head = '\n| key | value | default | meaning |\n|---|---|---|---|\n';
const {text} = page(path);

/** Keys that mean the same in the table of another heading. */
const same: Readonly<Record<string, {readonly as: string; readonly keys: readonly string[]}>> = {
  '`[service#NAME]`': {as: '`[DEFAULT]`', keys: Object.keys(defaultKeys)},
  '`[hb#N]` with `type = unicast`': {
    as: '`type = multicast`',
    keys: ['iface', 'port', 'dead'],
  },
  '`[app#N]` with `type = simple`': {
    as: '`[app#N]`',
    keys: ['ready', 'retcodes', ...Object.keys({...runAsKeys, ...storedKeys})],
  },
  '`[sync#N]` with `type = zfs`': {
    as: '`[sync#N]`',
    keys: ['bwlimit', 'schedule', 'sync_schedule', 'sync_max_delay'],
  },
  '`[sync#N]` with `type = btrfs`': {
    as: '`type = zfs`',
    keys: Object.keys(btrfsCopyKeys).filter(
      (key) => !['src', 'dst', 'target', 'recursive'].includes(key),
    ),
  },
  '`[sync#N]` with `type = btrfssnap`': {
    as: '`[sync#N]`',
    keys: ['schedule', 'sync_schedule', 'sync_max_delay'],
  },
  '`[task#N]`': {as: '`[app#N]`', keys: Object.keys({...runAsKeys, ...storedKeys})},
  '`[task#N]` with `type = docker`': {as: '`[container#N]`', keys: Object.keys(runKeys)},
};

/** Many types take all of these. One sentence names the types. */
const reserving = ['scsireserv', 'prkey', 'no_preempt_abort', 'promote_rw'];
const reserves = (heading: string): boolean =>
  heading !== '`[DEFAULT]`' && reserving.every((key) => key in keyTables[heading]!);

type Fate = 'shown' | 'reserving' | 'heading' | 'unused' | 'refused' | 'default' | 'same';

function fateOf(heading: string, key: string, spec: KeySpec): Fate {
  if (spec.fate !== undefined) return spec.fate;
  const isNamed = heading.includes('`type = ') || ('choices' in spec && spec.choices.length === 1);
  if (key === 'type' && 'choices' in spec && isNamed) return 'heading';
  if (reserves(heading) && reserving.includes(key)) return 'reserving';
  if (same[heading]?.keys.includes(key) === true) return 'same';
  return (spec.fallback ?? '').includes('`[DEFAULT]`') ? 'default' : 'shown';
}

/** Tables of one section: `[disk#N]`, and `[disk#N]` with each `type`. */
const sections = Map.groupBy(Object.entries(keyTables), ([heading]) => heading.split(' with ')[0]!);
/** The row above the keys of one type. */
const titleOf = (heading: string): string => `**${heading.split(' with ')[1] ?? heading}**`;

/** What the page says of each type and key: `**title**`, or `**title** key`. */
function meaningsBelow(section: string): ReadonlyMap<string, string> {
  const [, body = ''] = text.split(`\n### ${section}\n`);
  const [rows = ''] = body.split('\n##');
  const found = new Map<string, string>();
  let title = titleOf(section);
  for (const [, cell = '', meaning = ''] of rows.matchAll(/^\| (.+?) \|.* \| ([^|]+) \|$/gm)) {
    if (cell.startsWith('**')) title = cell;
    const keys = cell.startsWith('`') ? [...cell.matchAll(/`(\w+)`/g)] : [];
    if (keys.length === 0) found.set(cell, meaning);
    for (const [, key] of keys) found.set(`${title} ${key}`, meaning);
  }
  return found;
}

type Meanings = ReturnType<typeof meaningsBelow>;

function rowsOf(heading: string, keys: KeyTable, meanings: Meanings): readonly string[] {
  const withFate = (fate: Fate): readonly (readonly [string, KeySpec])[] =>
    Object.entries(keys).filter(([key, spec]) => fateOf(heading, key, spec) === fate);
  const shown = withFate('shown').map(([key, spec]) => {
    const value = rangeOf(spec) === '-' ? unitOf(spec) : rangeOf(spec);
    const cells = [value, spec.fallback, meanings.get(`${titleOf(heading)} ${key}`) ?? ''];
    return {key, scope: spec.scoped === true ? ' `@node`' : '', cells};
  });
  const alike = Map.groupBy(shown, ({scope, cells}) => [scope, ...cells].join('|'));
  const rows = [...alike.values()].map((group) => {
    const {scope, cells} = group[0]!;
    return [group.map(({key}) => `\`${key}\``).join(', ') + scope, ...cells];
  });
  const others = [
    ['default', 'as in `[DEFAULT]`'],
    ['same', `as in ${same[heading]?.as}`],
    ['unused', 'no effect'],
    ['refused', 'refused'],
  ] as const;
  const named = others.flatMap(([fate, label]) => {
    const names = withFate(fate).map(([key]) => `\`${key}\``);
    return names.length === 0 ? [] : [[label, '', '', names.join(', ')]];
  });
  return [...rows, ...named].map((cells) => `| ${cells.map((cell) => `${cell} `).join('| ')}|\n`);
}

function tableOf(section: string): string {
  const meanings = meaningsBelow(section);
  // Without a type first.
  const members = sections.get(section)!.toSorted(([one], [other]) => {
    return Number(one !== section) - Number(other !== section);
  });
  const rows = members.flatMap(([heading, keys]) => {
    const title = titleOf(heading);
    const above = `| ${title} | | | ${meanings.get(title) ?? ''} |\n`;
    return [...(members.length === 1 ? [] : [above]), ...rowsOf(heading, keys, meanings)];
  });
  return rows.join('').replaceAll(/\|  (?=\|)/g, '| ');
}

describe('docs/configuration.md', () => {
  const made = [...sections.keys()].map((section) => ({section, table: tableOf(section)}));

  test.each(made)('has the keys of $section', ({section, table}) => {
    const [, below = ''] = text.split(`\n### ${section}\n`);
    const intro = below.slice(0, below.indexOf(head));
    expect(intro, 'a table below the heading').not.toContain('\n### ');
    expectPart({page: path, after: `\n### ${section}\n${intro}${head}`}, table);
  });

  test('says what each type and key means', () => {
    const silent = made.flatMap(({section, table}) =>
      [...table.matchAll(/^\| ([*`].+?) \|.*\| \|$/gm)].map(([, cell]) => `${section} ${cell}`),
    );
    expect(silent).toEqual([]);
  });

  test('names each action with commands and conditions, each name in braces, each modifier', () => {
    const between = (start: string): readonly string[] => {
      const part = text.split(start)[1]!.split('.')[0]!;
      return [...part.matchAll(/`([a-z_]+)`/g)].map((match) => match[1]!);
    };
    expect(between('Commands around an action')).toEqual(triggerActions);
    expect(between('Conditions of an action')).toEqual(conditionActions);
    expect(between('\nNames:').toSorted()).toEqual([...knownNames].toSorted());
    for (const name of modifierNames) expect(text).toContain(`{${name}:x}`);
  });

  test('names each type that can reserve its disks', () => {
    const [, sentence = ''] = text.split('\nReservations:');
    const named = [...sentence.split('.')[0]!.matchAll(/`([^`]+)`/g)].map((match) => match[1]!);
    const types = Object.keys(keyTables)
      .filter((heading) => reserves(heading))
      .map((heading) => /`(?:type = )?([^`]+)`$/.exec(heading)![1]!.replace('[disk#N]', 'vg'));
    expect(named.toSorted()).toEqual([...reserving, '[DEFAULT]', ...types].toSorted());
  });

  test('has no section that the code does not know', () => {
    const headings = [...text.matchAll(/^### (`.*)$/gm)].map((match) => match[1]!);
    expect(headings).toEqual([...sections.keys()]);
  });
});
