/**
 * docs/reference/: the tables of keys are made from their declarations, the rest is written by
 * hand. `UPDATE=1` writes the tables, and begins the page of a new type.
 */

import {posix} from 'node:path';
import {describe, expect, test} from 'vitest';
import {knownNames} from '../../src/config/language/names.ts';
import {modifierNames} from '../../src/config/language/reference.ts';
import {conditionActions, triggerActions} from '../../src/config/section/action-keys.ts';
import {kindList} from '../../src/drivers/types.ts';
import {keyTables, sectionTables} from '../config/key-tables.ts';
import {codes, hasRow, keyTable} from './key-rows.ts';
import {expectPart, expectTable, writePage} from './made.ts';
import {anchorsOf, page, pages} from './pages.ts';

const reference = pages.filter(({path}) =>
  /^docs\/reference\/(?:types\/|actions|array-proxy|cluster-conf|service-file)/.test(path),
);

/** Makes the links of declarations relative to the page `from`. */
function linked(table: string, from: string): string {
  return table.replaceAll(/\]\(([\w./-]*)(?:#([\w-]+))?\)/g, (_, file: string, anchor?: string) => {
    const path = file === '' ? pageWith(anchor!) : `docs/${file}`;
    const way = path === from ? '' : posix.relative(posix.dirname(from), path);
    return `](${way}${anchor === undefined ? '' : `#${anchor}`})`;
  });
}

function pageWith(anchor: string): string {
  const paths = reference.filter(({text}) => anchorsOf(text).has(anchor)).map(({path}) => path);
  expect(paths, `reference pages with the heading #${anchor}`).toHaveLength(1);
  return paths[0]!;
}

test('each key says what it means', () => {
  const silent = Object.entries(keyTables).flatMap(([heading, keys]) =>
    Object.entries(keys)
      .filter(hasRow)
      .flatMap(([key, {doc = ''}]) => (doc === '' ? [`${heading} ${key}`] : [])),
  );
  expect(silent).toEqual([]);
});

describe('the pages of the files', () => {
  const found = reference.flatMap(({path, text}) =>
    [...text.matchAll(/^#+ (`\[.*)\n(?:[^#|\n].*\n|\n)*(?=\| key )/gm)].map(([after, heading]) => ({
      path,
      after,
      heading: heading!,
    })),
  );

  test('have the sections that the code knows', () => {
    expect(found.map(({heading}) => heading).sort()).toEqual(Object.keys(sectionTables).sort());
  });

  test.each(found)('have the keys of $heading', ({path, after, heading}) => {
    expectPart({page: path, after}, linked(keyTable(sectionTables[heading]!), path));
  });

  test('list the keys that must agree', () => {
    const rows = Object.entries(sectionTables).flatMap(([heading, keys]) => {
      const names = Object.keys(keys).filter((key) => keys[key]!.agree === true);
      return names.length === 0 ? [] : [[heading, codes(names)]];
    });
    expectTable('docs/configuration.md', '| section | keys that must agree |', rows);
  });
});

describe('the pages of the types', () => {
  const systems = '| Linux | FreeBSD | illumos |\n|---|---|---|\n';
  const untested = '| not tested | not tested | not tested |\n';
  const types = kindList
    .filter(({sections}) => sections.length > 0)
    .map(({type, keys, sections}) => {
      const path = `docs/reference/types/${type}.md`;
      const written = reference.find((one) => one.path === path)?.text;
      const head = `# ${type}\n\n**Who needs this:** administrators who use the type \`${type}\`.`;
      const text =
        written ?? `${head}\n\n## Keys\n\n\n## How it was tested\n\n${systems}${untested}`;
      const forms = sections.map(({section, types: words}) => {
        const named = words === 'any' ? [] : words.filter((word) => word !== '');
        if (named.length === 0) return `\`[${section}#N]\``;
        const choice = `with \`type = ${named.join('` or `')}\``;
        return `\`[${section}#N]\` ${choice}${words.includes('') ? ', or without a type' : ''}`;
      });
      return {type, keys, path, text, forms, isNew: written === undefined};
    });

  test.each(types)('have the keys of $type', ({keys, path, text, forms, isNew}) => {
    if (isNew && process.env['UPDATE'] === '1') writePage(path, text);
    const made = `The section is ${forms.join(',\nor ')}.
It accepts the [keys of all resources](#familyn).\n\n${keyTable(keys)}`;
    expectPart({page: path, after: '\n## Keys\n\n', before: '\n## '}, linked(made, path));
  });

  test('are listed with their titles', () => {
    const rows = types.map(({type, text, forms}) => [
      `[\`${type}\`](${type}.md)`,
      /^# (.*)/.exec(text)![1]!,
      forms[0]!,
    ]);
    expectTable('docs/reference/types/index.md', '| type | description | section |', rows);
  });

  test('say how they were tested, as the overview does', () => {
    const alike = Map.groupBy(types, ({text}) => /^\| (.*) \|/.exec(text.split(systems)[1]!)![1]!);
    const rows = [...alike].map(([cells, group]) => [codes(group.map(({type}) => type)), cells]);
    expectTable('docs/reference/resources.md', '| type | Linux | FreeBSD | illumos |', rows);
  });
});

describe('the page of the service file', () => {
  const {text} = page('docs/reference/service-file.md');

  test('names each action with commands and conditions, each name in braces, each modifier', () => {
    const between = (start: string): readonly string[] => {
      const part = text.replaceAll('\n', ' ').split(start)[1]!.split('.')[0]!;
      return [...part.matchAll(/`([a-z_]+)`/g)].map((match) => match[1]!);
    };
    expect(between('`blocking_post_ACTION`, where')).toEqual(triggerActions);
    expect(between('`ACTION_depends` in older files, where')).toEqual(conditionActions);
    expect(between('names are predefined:').toSorted()).toEqual([...knownNames].toSorted());
    for (const name of modifierNames) expect(text).toContain(`{${name}:x}`);
  });
});
