/** docs/reference/json.md is made from the schema of the status. `UPDATE=1` writes it. */

import {expect, test} from 'vitest';
import {z} from 'zod';
import {printedStatus} from '../../src/operator/web/status-schema/status.ts';
import {expectPart, tableOf} from './made.ts';

/** The part of JSON Schema that the status uses. */
interface Schema {
  readonly $ref?: string;
  readonly $defs?: Readonly<Record<string, Schema>>;
  readonly type?: string | readonly string[];
  readonly format?: string;
  readonly description?: string;
  readonly const?: boolean;
  readonly enum?: readonly string[];
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | false;
  readonly required?: readonly string[];
}

function valueOf(schema: Schema): string {
  const {$ref, anyOf, items, additionalProperties: each, type = []} = schema;
  const name = $ref?.split('/').at(-1);
  if (name !== undefined) return `[${name}](#${name.toLowerCase()})`;
  if (anyOf !== undefined) return anyOf.map(valueOf).join(' or ');
  if (items !== undefined) return `list of ${valueOf(items)}`;
  if (each && valueOf(each) !== '') return `map of ${valueOf(each)}`;
  const words = schema.const === undefined ? schema.enum : [schema.const];
  if (words !== undefined) return words.map((word) => `\`${word}\``).join(', ');
  return schema.format === 'date-time' ? 'time' : [type].flat().join(' or ');
}

/** The keys of an object. One inside it that has no name of its own follows with its path. */
function rowsOf(schema: Schema, path = ''): readonly (readonly string[])[] {
  const {anyOf = [], items, additionalProperties: each, properties = {}, required = []} = schema;
  if (items !== undefined) return rowsOf(items, `${path}[]`);
  if (each) return rowsOf(each, `${path}.*`);
  const own = Object.entries(properties).flatMap(([key, value]) => {
    const whole = path === '' ? key : `${path}.${key}`;
    const absent = required.includes(key) ? '' : ', or absent';
    return [
      [`\`${whole}\``, valueOf(value) + absent, value.description ?? ''],
      ...rowsOf(value, whole),
    ];
  });
  return [...own, ...anyOf.flatMap((one) => rowsOf(one, path))];
}

function section([name, schema]: readonly [string, Schema]): string {
  const words = schema.description === undefined ? '' : `${schema.description}\n\n`;
  const table = tableOf('| key | value | meaning |', rowsOf(schema));
  return `## ${name}\n\n${words.replaceAll('. ', '.\n')}${table}`;
}

test('docs/reference/json.md has each key of the status', () => {
  const {$defs = {}, ...whole} = z.toJSONSchema(printedStatus) as Schema;
  const parts = Object.entries($defs).toSorted(([one], [other]) => (one < other ? -1 : 1));
  const made = [['Status', whole] as const, ...parts].map(section).join('\n');
  expect(made).toContain('| `takeover` | [Takeover](#takeover) |');
  expectPart({page: 'docs/reference/json.md', after: '(#status).\n\n', before: '<!--'}, made);
});
