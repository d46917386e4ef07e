/** Turns the values of a section into an object, as the declarations of its keys say. */

import type {Report} from '../findings/findings.ts';
import type {Place} from '../findings/place.ts';
import type {KeySpec, KeyTable, KeyValue, ValueOrDefault} from './key-spec.ts';

type Camel<Name> = Name extends `${infer Head}_${infer Rest}`
  ? `${Head}${Capitalize<Camel<Rest>>}`
  : Name & string;

/** The name of a key's field. */
export type Field<Name, Spec> = Spec extends {readonly field: infer Given extends string}
  ? Given
  : Name extends 'type'
    ? never
    : Spec extends {readonly fate: string} | {readonly feeds: string}
      ? never
      : `${Camel<Name>}${Spec extends {readonly type: 'duration'} ? 'Ms' : ''}`;

/** A field for each key, except `type` and the keys without effect. */
export type Settings<Keys> = {
  readonly [Name in keyof Keys as Field<Name, Keys[Name]>]: Keys[Name] extends {
    readonly required: string;
  }
    ? KeyValue<Keys[Name]>
    : ValueOrDefault<Keys[Name]>;
};

/** A section that has at least the keys `Name`. */
interface Source<Name> {
  readonly name: string;
  readonly place: Place;
  get(key: Name, node?: string): unknown;
  has(key: Name, node?: string): boolean;
  placeOf(key: Name, node?: string): Place;
}

/** Returns the settings for keys that have neither `required` nor `check`. */
export function settingsOf<Keys extends KeyTable>(
  keys: Keys,
  values: Source<NoInfer<keyof Keys & string>>,
  node?: string,
): Settings<Keys> {
  const fields = fieldsOf(keys).map(({name, field}) => [field, values.get(name, node)]);
  return Object.fromEntries(fields) as Settings<Keys>;
}

/**
 * Returns the settings, or null after an error. It reports each required key that is missing. If
 * there is none, it reports the first value that fails its `check`.
 */
export function checkedSettings<Keys extends KeyTable>(
  keys: Keys,
  values: Source<NoInfer<keyof Keys & string>>,
  {report, node}: {readonly report: Report; readonly node?: string},
): Settings<Keys> | null {
  const fields = fieldsOf(keys);
  const lacking = fields.filter(
    ({name, spec}) => spec.required !== undefined && values.get(name, node) === null,
  );
  for (const {name, spec} of lacking) {
    // An invalid value has already been reported.
    if (values.has(name, node)) continue;
    const message = `[${values.name}] lacks the key "${name}"`;
    report('HA_CONF_MISSING_KEY', values.place, message, `Write ${name} = ${spec.required}.`);
  }
  if (lacking.length > 0) return null;
  for (const {name, spec} of fields) {
    if (spec.check === undefined) continue;
    const value = values.get(name, node);
    const fault = value === null ? null : spec.check(value as never);
    if (fault === null) continue;
    report('HA_CONF_BAD_VALUE', values.placeOf(name, node), fault.message, fault.hint);
    return null;
  }
  return settingsOf(keys, values, node);
}

type Agreed = string | number | boolean;

/**
 * Returns the fields of the keys with `agree`, for a digest. They have the order of the table, so
 * another order makes nodes of different releases disagree.
 */
export function agreedOf(keys: KeyTable, settings: object): readonly Agreed[] {
  const values = settings as Readonly<Record<string, Agreed | readonly Agreed[] | null>>;
  return fieldsOf(keys).flatMap(({spec, field}) => {
    if (spec.agree !== true) return [];
    if (!(field in values)) throw new TypeError(`the settings lack the field ${field}`);
    return values[field] ?? '';
  });
}

interface KeyField {
  readonly name: string;
  readonly spec: KeySpec;
  readonly field: string;
}

/** Computed once for each table, because a table is read for each service and node. */
const known = new WeakMap<KeyTable, readonly KeyField[]>();

export function fieldsOf(keys: KeyTable): readonly KeyField[] {
  const fields =
    known.get(keys) ??
    Object.entries(keys).flatMap(([name, spec]) => {
      if (spec.field !== undefined) return [{name, spec, field: spec.field}];
      if (name === 'type' || (spec.fate ?? spec.feeds) !== undefined) return [];
      const camel = name.replaceAll(/_(.)/g, (_, letter: string) => letter.toUpperCase());
      return [{name, spec, field: spec.type === 'duration' ? `${camel}Ms` : camel}];
    });
  known.set(keys, fields);
  return fields;
}
