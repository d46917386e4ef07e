/**
 * A table of fields reads an untrusted object, and gives it its type. A request must have no
 * unknown field. In files and answers those are ignored, because a later release may add some.
 * Only the object's own properties count, so `__proto__` is just an unknown field.
 */

import {isName, type NodeName, type ServiceName} from './ids.ts';
import {err, ok, type Result} from './result.ts';

interface Place {
  /** The object, such as `request.command`. */
  readonly where: string;
  readonly key: string;
  /** The fields of that object that have been read. */
  readonly before: Readonly<Record<string, unknown>>;
  readonly unknown: 'refused' | 'ignored';
}

/** Returns the value, or throws a `Refusal`. */
export type Field<Value> = (value: unknown, place: Place) => Value;

export interface Optional<Value = unknown> {
  readonly optional: Field<Value>;
}

interface Cases {
  readonly cases: Readonly<Record<string, Table>>;
}

/** The fields are read in their order. At most one of them has cases. */
export interface Table {
  readonly [key: string]: Field<unknown> | Optional | Cases;
}

/** The type of the objects that a table accepts. */
export type Read<T> = {
  readonly [Key in KeysOf<T, Field<unknown>>]: ValueOf<T[Key]>;
} & {
  readonly [Key in KeysOf<T, Optional>]?: ValueOf<T[Key]>;
} & (T[KeysOf<T, Cases>] extends never ? unknown : CasesOf<T, KeysOf<T, Cases>>);

/** One type for each table, told apart by the field `Key`. */
export type OneOf<Key extends PropertyKey, Tables> = {
  [Word in keyof Tables]: Readonly<Record<Key, Word>> & Read<Tables[Word]>;
}[keyof Tables];

type KeysOf<T, Kind> = {[Key in keyof T]: T[Key] extends Kind ? Key : never}[keyof T];
type ValueOf<F> = F extends Field<infer Value> | Optional<infer Value> ? Value : never;
type CasesOf<T, Key extends keyof T> = T[Key] extends Cases ? OneOf<Key, T[Key]['cases']> : never;

class Refusal extends Error {}

/** The error is about the first wrong field. `where` is its name for the object. */
export function readFields<T extends Table>(
  table: T,
  value: unknown,
  where: string,
  unknown: Place['unknown'] = 'refused',
): Result<Read<T>, string> {
  return caught(() => readObject(table, value, where, unknown));
}

/** Null if the value does not fit. Unknown fields are ignored. */
export function readOrNull<Value>(field: Field<Value>, value: unknown): Value | null {
  return or(field, null)(value, {where: '', key: '', before: {}, unknown: 'ignored'});
}

/** For a value that is passed on as it is, with the fields that this release does not know. */
export function fits<Whole>(
  field: Field<Partial<Record<keyof Whole, unknown>>>,
): (value: unknown) => value is Whole {
  return (value): value is Whole => readOrNull(field, value) !== null;
}

function caught<Value>(read: () => Value): Result<Value, string> {
  try {
    return ok(read());
  } catch (error) {
    if (error instanceof Refusal) return err(error.message);
    throw error;
  }
}

function readObject<T extends Table>(
  table: T,
  value: unknown,
  where: string,
  unknown: Place['unknown'],
): Read<T> {
  if (!isObject(value)) throw new Refusal(`${where}: expected an object, found ${show(value)}`);
  const read: Record<string, unknown> = {};
  const readAll = (fields: Table): void => {
    for (const [key, field] of Object.entries(fields)) {
      const isGiven = Object.hasOwn(value, key);
      const take = <Value>(one: Field<Value>): Value =>
        (read[key] = one(isGiven ? value[key] : undefined, {where, key, before: read, unknown}));
      if (typeof field === 'function') take(field);
      else if ('cases' in field) readAll(field.cases[take(choice(Object.keys(field.cases)))]!);
      else if (isGiven && take(field.optional) === undefined) delete read[key];
    }
  };
  readAll(table);
  const extra =
    unknown === 'refused' ? Object.keys(value).find((key) => !Object.hasOwn(read, key)) : undefined;
  if (extra !== undefined) throw new Refusal(`${where}: ${show(extra)} is not a known field`);
  return read as Read<T>;
}

export function expecting<Value>(what: string, isRight: (value: unknown) => boolean): Field<Value> {
  return (value, {where, key}) => {
    if (isRight(value)) return value as Value;
    throw new Refusal(`${where}: ${key}: expected ${what}, found ${show(value)}`);
  };
}

export const flag = expecting<boolean>('true or false', (value) => typeof value === 'boolean');

export const number = expecting<number>('a number', Number.isFinite);
export const anyText = expecting<string>('a text', (value) => typeof value === 'string');

const name = expecting('a name', (value) => typeof value === 'string' && isName(value));
export const node = name as Field<NodeName>;
export const service = name as Field<ServiceName>;

export function count(low = 0, high = Number.MAX_SAFE_INTEGER): Field<number> {
  return expecting(
    `a whole number from ${low} to ${high}`,
    (value) => Number.isSafeInteger(value) && Number(value) >= low && Number(value) <= high,
  );
}

export function text(charsMax: number): Field<string> {
  const what = `a text of at most ${charsMax} characters without control characters`;
  return expecting(what, (value) => isText(value, charsMax));
}

export function texts(max: number, charsMax: number): Field<readonly string[]> {
  return expecting(
    `a list of at most ${max} texts, each with at most ${charsMax} characters`,
    (value) =>
      Array.isArray(value) && value.length <= max && value.every((one) => isText(one, charsMax)),
  );
}

export function choice<const Word extends string | boolean>(words: readonly Word[]): Field<Word> {
  return expecting(`one of ${words.join(', ')}`, (value) => words.includes(value as Word));
}

export function object<T extends Table>(table: T): Field<Read<T>> {
  return (value, {where, key, unknown}) => readObject(table, value, `${where}.${key}`, unknown);
}

export function list<Value>(field: Field<Value>, max = Infinity): Field<readonly Value[]> {
  const what = max === Infinity ? 'a list' : `a list of at most ${max} entries`;
  const whole = expecting<unknown[]>(what, (value) => Array.isArray(value) && value.length <= max);
  return (value, place) => whole(value, place).map((one) => field(one, place));
}

/** Of the first `max` entries of a list, those that fit. */
export function fitting<Value>(field: Field<Value>, max = Infinity): Field<readonly Value[]> {
  const all = list(or(field, undefined));
  return (value, place) =>
    all(Array.isArray(value) ? value.slice(0, max) : value, place).filter(
      (one) => one !== undefined,
    );
}

/** An object with any keys. */
export function entries<Value>(field: Field<Value>): Field<Readonly<Record<string, Value>>> {
  const whole = expecting<object>('an object', isObject);
  return (value, place) =>
    Object.fromEntries(
      Object.entries(whole(value, place)).map(([key, one]) => [key, field(one, place)]),
    );
}

/** `otherwise` stands for a value that is absent or does not fit. */
export function or<Value, const Other>(
  field: Field<Value>,
  otherwise: Other,
): Field<Value | Other> {
  return (value, place) => {
    const read = value === undefined ? null : caught(() => field(value, place));
    return read?.ok === true ? read.value : otherwise;
  };
}

export function mapped<From, To>(field: Field<From>, map: (value: From) => To): Field<To> {
  return (value, place) => map(field(value, place));
}

export function orNull<Value>(field: Field<Value>): Field<Value | null> {
  return (value, place) => (value === null ? null : field(value, place));
}

/** Adds a condition to a field. */
export function only<Value>(
  field: Field<Value>,
  what: string,
  isRight: (value: Value) => boolean,
): Field<Value> {
  return (value, place) => {
    const read = field(value, place);
    if (isRight(read)) return read;
    throw new Refusal(`${place.where}: ${place.key}: expected ${what}`);
  };
}

/** A field that may be absent. A new field must be, because older clients do not send it. */
export const optional = <Value>(field: Field<Value>): Optional<Value> => ({optional: field});

/** An optional field that counts as absent if it does not fit. */
export const ifFits = <Value>(field: Field<Value>): Optional<Value> =>
  optional(or(field, undefined) as Field<Value>);

/** A word that says which table has the other fields of the object. */
export const cases = <Tables extends Cases['cases']>(tables: Tables) => ({cases: tables});

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Describes a value in a message. Lists and objects may be deeply nested, so they are left out. */
export function show(value: unknown): string {
  if (value === undefined) return 'nothing';
  if (Array.isArray(value)) return 'a list';
  return isObject(value) ? 'an object' : JSON.stringify(value).slice(0, 40);
}

/** Control characters could manipulate the terminal that prints the text. */
function isText(value: unknown, charsMax: number): boolean {
  return typeof value === 'string' && value.length <= charsMax && !/\p{Cc}/u.test(value);
}

/** The value of a JSON text. Undefined if the text is not JSON. */
export function parseJson(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    return undefined;
  }
}
