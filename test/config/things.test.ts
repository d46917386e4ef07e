/**
 * Goes through every type and every key. A new one changes things.txt, so that somebody has to read
 * what it claims, and whether its edit reaches a resource that is up.
 */

import {isDeepStrictEqual} from 'node:util';
import {expect, test} from 'vitest';
import {liveFields, thingsOf} from '../../src/drivers/things.ts';
import {kindList, type ResourceConfig} from '../../src/drivers/types.ts';
import {expectTable} from '../docs/made.ts';
import {valuesFor} from '../promises/key-values.ts';
import {sections} from '../promises/sections.ts';
import {accept, openhaFiles, wrap} from './support.ts';

/** Values for keys that accept none of the usual ones. */
const more = [
  'container#1',
  'iqn.2026-01.net.example:other',
  '600144f0c0ffee000000000000000002',
  '1123abcd:4567abcd:89abcdef:01234567',
  '/var/lib/postgresql/16/main',
  '000190101235',
  '00003:00004',
  '000190101234:00005',
  'box2',
  'hetzner web-ip',
  'daily=9',
  '80/tcp:8080',
  'A=web/a',
  'blackhole 10.0.0.0/8',
  'table 7',
];

function resourcesOf(name: string, lines = sections[name]!.lines): readonly ResourceConfig[] {
  const {config} = sections[name]!.read(lines);
  if (config === null || !('services' in config)) return [];
  const all = config.services.find((one) => one.name === 'web')!.resources;
  return all.filter(({rid}) => /#1/.test(rid));
}

const namesOf = (type: string): readonly string[] =>
  Object.keys(sections).filter((name) => name.split(' ')[0] === type);

const samples = [
  ...kindList.flatMap(({type}) => namesOf(type)).flatMap((name) => resourcesOf(name)),
  ...accept(openhaFiles).services.flatMap(({resources}) => resources),
];

/** The resource before and after each edit of the key that the reader accepts. */
function edits(type: string, key: string, values: readonly string[]) {
  return namesOf(type).flatMap((name) => {
    const [before] = resourcesOf(name).filter((one) => one.type === type);
    const rest = sections[name]!.lines.filter((line) => !line.startsWith(`${key} =`));
    return values.flatMap((value) =>
      resourcesOf(name, [...rest, `${key} = ${value}`])
        .filter((after) => after.type === type && after.rid === before!.rid)
        .map((after) => ({before: before!, after})),
    );
  });
}

function changedFields(before: ResourceConfig, after: ResourceConfig): readonly string[] {
  return Object.keys({...before, ...after}).filter(
    (field) =>
      field !== 'place' &&
      !isDeepStrictEqual(Reflect.get(before, field), Reflect.get(after, field)),
  );
}

const judged = kindList.map(({type, keys}) => {
  const fates = Object.entries(keys).map(([key, spec]) => {
    const usual = edits(type, key, valuesFor(spec).slice(0, spec.type === 'boolean' ? 2 : 99));
    const isSeen = usual.some(({before, after}) => changedFields(before, after).length > 0);
    const all = isSeen || spec.fate !== undefined ? usual : edits(type, key, more);
    const isLive = all.flatMap(({before, after}) =>
      changedFields(before, after).map((field) => liveFields(before).includes(field)),
    );
    const fate = isLive.length === 0 ? 'no field' : isLive.includes(false) ? 'kept' : 'live';
    return {key, fate, all};
  });
  return {type, fates};
});

test('each type has a sample here', () => {
  const known = new Set<string>(samples.map(({type}) => type));
  expect(kindList.map(({type}) => type).filter((type) => !known.has(type))).toEqual([]);
});

test('what each type claims, and what an edit of each key does while it is up', async () => {
  const lines = judged.flatMap(({type, fates}) => {
    const things = samples.filter((one) => one.type === type).flatMap((one) => thingsOf(one, {}));
    const keys = [...Map.groupBy(fates, ({fate}) => fate)].map(
      ([fate, list]) => `${fate}: ${list.map(({key}) => key).join(' ')}`,
    );
    const claims = new Set(things.map(({scope, id}) => `  ${scope}: ${id}`));
    return [type, ...claims, ...keys.toSorted().flatMap((line) => wrap(line, '  '))];
  });
  await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot('things.txt');
});

test('no edit that takes effect at once changes what a stop has to end', () => {
  const ids = (one: ResourceConfig): string => JSON.stringify(thingsOf(one, {}).map(({id}) => id));
  const moved = judged.flatMap(({type, fates}) =>
    fates
      .filter(({fate}) => fate === 'live')
      .filter(({all}) =>
        all.some(({before, after}) => !before.neutral && ids(before) !== ids(after)),
      )
      .map(({key}) => `${type} ${key}`),
  );
  expect(moved).toEqual([]);
});

test('a third node changes no field that would have to wait for a restart', () => {
  const nodes = 'nodes = node1 node2 node3';
  const cluster = `[cluster]\nname = blue\n${nodes}\n[hb#1]\ntype = multicast\n`;
  const waiting = kindList.flatMap(({type, sections: [heading]}) => {
    if (['sync.hp3par', 'ip.netns'].includes(type) || heading === undefined) return [];
    const lines = [`[${heading.section}#1]`, ...sections[type]!.lines, '[fs#9]', 'type = flag'];
    const own = lines.join('\n');
    const [before, after] = ['nodes = node1 node2', nodes].map(
      (line) =>
        accept({'cluster.conf': cluster, 'web.conf': `[DEFAULT]\n${line}\n${own}`}).services[0]!,
    );
    return before!.resources.flatMap((one, at) =>
      changedFields(one, after!.resources[at]!)
        .filter((field) => !liveFields(one).includes(field))
        .map((field) => `${type} ${field}`),
    );
  });
  expect(waiting).toEqual([]);
});

test('the manual says what each type claims', () => {
  const rows = judged.flatMap(({type, fates}) => {
    const own = samples.filter((one) => one.type === type).slice(0, 1);
    const things = own.flatMap((one) => thingsOf(one, {}));
    if (things.length === 0) return [];
    const texts = things.map(({text, scope}) => {
      const note = {cluster: '', node: ' (on one node)', service: ' (may be shared)'}[scope];
      return `${text}${note}`;
    });
    const live = fates.filter(({fate}) => fate === 'live').map(({key}) => `\`${key}\``);
    return [[`\`${type}\``, texts.join('; '), own[0]!.neutral ? 'all' : live.join(', ')]];
  });
  const head = '| type | example of what it claims | keys that take effect without a restart |';
  expectTable('docs/reference/resources.md', head, rows);
});
