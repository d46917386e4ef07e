/** Tables of the pages that only repeat a table of the code. `UPDATE=1` writes them. */

import {readdirSync, readFileSync} from 'node:fs';
import {expect, test} from 'vitest';
import {configCodes} from '../../src/config/findings/codes.ts';
import {ruleIds} from '../../src/config/times/inequalities.ts';
import {neverComputed, safetyRules} from '../../src/config/times/rules.ts';
import {
  leftKeys,
  nodeLists,
  oldSections,
  otherNames,
  unsupportedKeys,
  type Generation,
} from '../../src/config/language/generations.ts';
import {ocfCodes} from '../../src/drivers/app/ocf/codes.ts';
import {rulesOf} from '../../src/fsm/service-machine.ts';
import * as layout from '../../src/heartbeat/layout.ts';
import {excusesOf} from '../../src/tools/sim/checks/index.ts';
import {holds} from '../../src/tools/sim/checks/needs-operator.ts';
import {excuses} from '../../src/tools/sim/checks/excuses.ts';
import {outageExcuses, staysDown} from '../../src/tools/sim/checks/outage-excuses.ts';
import {fenceExcuses, resetExcuses} from '../../src/tools/sim/checks/needless-fence.ts';
import {metrics} from '../../src/operator/status/metrics.ts';
import {expectTable} from './made.ts';
import {sectionOf} from './pages.ts';

const code = (text: string): string => `\`${text}\``;

test('docs/reference/errors.md has each finding of a configuration', () => {
  const rows = Object.entries(configCodes).map(([name, {severity, sentence, remedy}]) => {
    return [code(name), severity, sentence, remedy];
  });
  expectTable('docs/reference/errors.md', '| code | severity | meaning | what to do |', rows);
});

test('docs/reference/metrics.md has each metric', () => {
  const rows = metrics.map(({name, type, help}) => [code(name), type, help]);
  expectTable('docs/reference/metrics.md', '| name | type | meaning |', rows);
});

test('docs/reference/rules.md has each rule of time', () => {
  const rows = ruleIds.map((id) => {
    const {formula, protects, duty, rows: evaluate} = safetyRules[id];
    const result = duty === 'must' ? 'an error' : 'a warning';
    return [id, code(formula), protects, evaluate === neverComputed ? 'not evaluated' : result];
  });
  const head = '| rule | formula | what the rule ensures | result of a violation |';
  expectTable('docs/reference/rules.md', head, rows);
});

test('docs/reference/rules.md has the conditions of a start, in their order', () => {
  const section = sectionOf('docs/reference/rules.md', 'Conditions of a start');
  const names = [...section.matchAll(/^\| `(\w+)` \|/gm)].map(([, name]) => name);
  expect(names).toEqual(rulesOf.service);
});

test('docs/safety.md has each excuse of the simulator', () => {
  const rows = excuses.map(({when, example, remedy}) => [when, example, remedy]);
  expectTable('docs/safety.md', '| cause | example | how to avoid it |', rows);
});

test.each([
  ['be powered off', fenceExcuses],
  ['reset itself', resetExcuses],
] as const)('the rules have each case in which a reachable node may %s', (what, cases) => {
  const rows = cases.map(({when, remedy}) => [when, remedy]);
  expectTable(
    'docs/reference/rules.md',
    `| why a reachable node may ${what} | how to avoid it |`,
    rows,
  );
});

test('docs/reference/rules.md has each case in which a transient fault restarts a service', () => {
  const rows = outageExcuses.map(({when, costs}) => [when, `a ${costs}`]);
  const head = '| situation during a transient fault | worst outcome |';
  expectTable('docs/reference/rules.md', head, rows);
  const lasting = staysDown.map(({when}) => [when]);
  expectTable('docs/reference/rules.md', '| why the service stays down |', lasting);
});

test('docs/internals/safety-evidence.md has each other exception of each rule', () => {
  const elsewhere = new Set<object>(
    [excuses, fenceExcuses, resetExcuses, outageExcuses, staysDown, holds].flat(),
  );
  const all = Object.entries(excusesOf).flatMap(([rule, own]) =>
    own.filter((one) => !elsewhere.has(one)).map((excuse) => ({rule, excuse})),
  );
  const rows = [...Map.groupBy(all, ({excuse}) => excuse as {readonly when: string})].map(
    ([{when}, uses]) => [uses.map(({rule}) => rule).join(', '), when],
  );
  expectTable('docs/internals/safety-evidence.md', '| rules | exception |', rows);
});

test('each exception in the source of the checks belongs to a rule, and so is printed', () => {
  const folder = new URL('../../src/tools/sim/checks/', import.meta.url);
  const source = readdirSync(folder).map((name) => readFileSync(new URL(name, folder), 'utf8'));
  const written = source.join('').match(/(?<!readonly )\bcovers: /g) ?? [];
  const listed = [...new Set(Object.values(excusesOf).flat())].filter((one) => 'covers' in one);
  expect(listed).toHaveLength(written.length);
});

test('docs/reference/alarms.md has all that needs an operator', () => {
  const rows = holds.map(({what, why}) => [what.replaceAll(/\]\((?!#)/g, '](../'), why]);
  expectTable('docs/reference/alarms.md', '| condition | why it needs an operator |', rows);
});

test('the manual has each code of an agent, with what a monitor says by it', () => {
  const byState = Map.groupBy(Object.entries(ocfCodes), ([, {monitor, broken}]) =>
    broken === true ? `${monitor}, broken` : monitor,
  );
  const rows = [...byState].map(([state, codes]) => [
    codes.map(([exit]) => exit).join(', '),
    state,
  ]);
  expectTable(
    'docs/reference/types/app.ocf.md',
    '| exit code of `monitor` | state of the resource |',
    rows,
  );
});

test('the manual lists each agent that does not imply class data', () => {
  const source = readFileSync(
    new URL('../../src/drivers/app/ocf/type.ts', import.meta.url),
    'utf8',
  );
  const declared = /const harmlessAgents = \[([^\]]+)\]/.exec(source)![1]!.match(/\w+/g)!;
  const text = sectionOf('docs/reference/types/app.ocf.md', 'Agents that do not imply class data');
  const listed = text.slice(text.indexOf('\n|')).match(/(?<=`)\w+(?=`)/g)!;
  expect(listed.toSorted()).toEqual(declared.toSorted());
});

test('docs/internals/wire-format.md has each field of the header', () => {
  const rows = layout.headerFields.map(({name, bytes, meaning}) => {
    return [`${layout.at[name]}`, `${bytes}`, code(name), meaning];
  });
  expectTable('docs/internals/wire-format.md', '| offset | bytes | field | meaning |', rows);
});

const generation = (all: readonly Generation[]): string =>
  all.length === 3 ? 'all' : all.join(', ');
const section = (family: string): string => {
  const [name = '', type] = family.split('.');
  const whole = name === 'DEFAULT' || name === 'cluster' ? `[${name}]` : `[${name}#N]`;
  return code(whole) + (type === undefined ? '' : ` with ${code(`type = ${type}`)}`);
};

test('docs/reference/opensvc.md has each other name', () => {
  const sections = oldSections.map(({old, family, type, generations}) => [
    generation(generations),
    code(`[${old}#N]`),
    `${section(family)} with ${code(`type = ${type}`)}`,
  ]);
  const keys = otherNames.map(({family, word, here, generations}) => [
    generation(generations),
    `${code(word)} in ${section(family)}`,
    code(here),
  ]);
  const lists = Object.entries(nodeLists).map(([word, {key, value}]) => [
    '1',
    code(`${word} = NODE`),
    code(`${key}@NODE = ${value}`),
  ]);
  expectTable(
    'docs/reference/opensvc.md',
    '| generation | name in OpenSVC | name in understudy |',
    [...sections, ...keys, ...lists],
  );
});

test('docs/reference/opensvc.md has each key that is not supported', () => {
  const rows = unsupportedKeys.map(({family, keys, generations, hint}) => [
    generation(generations),
    section(family),
    keys.map((key) => code(key)).join(', '),
    hint,
  ]);
  const head = '| generation | section | keys | what to do |';
  expectTable('docs/reference/opensvc.md', head, rows);
});

test('docs/reference/opensvc.md has each key without effect', () => {
  const rows = leftKeys.map(({family, keys, generations, why}) => [
    generation(generations),
    section(family),
    keys.map((key) => code(key)).join(', '),
    why,
  ]);
  const head = '| generation | section | keys | reason |';
  expectTable('docs/reference/opensvc.md', head, rows);
});
