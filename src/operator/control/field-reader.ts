/**
 * Validates and reads the fields of an untrusted object. Unknown fields are refused, and the first
 * error message is kept. Only the object's own properties count, so `__proto__` is just an unknown
 * field.
 */

import {isName} from '../../base/common/ids.ts';

export class FieldReader {
  readonly #where: string;
  readonly #fields: Readonly<Record<string, unknown>>;
  readonly #read = new Set<string>();
  #error: string | null = null;

  constructor(value: unknown, where: string) {
    this.#where = where;
    const fits = typeof value === 'object' && value !== null && !Array.isArray(value);
    this.#fields = fits ? (value as Record<string, unknown>) : {};
    if (!fits) this.#error = `${where}: expected an object, found ${show(value)}`;
  }

  /**
   * The first error, or null. Call this only after reading all expected fields, because any field
   * that has not been read is reported as unknown.
   */
  get error(): string | null {
    if (this.#error !== null) return this.#error;
    const unknown = Object.keys(this.#fields).find((key) => !this.#read.has(key));
    return unknown === undefined ? null : `${this.#where}: ${show(unknown)} is not a known field`;
  }

  fail(message: string): void {
    this.#error ??= `${this.#where}: ${message}`;
  }

  /** True if the field is present. Use it for newer fields, which older clients do not send. */
  has(key: string): boolean {
    return Object.hasOwn(this.#fields, key);
  }

  text(key: string, charsMax: number): string {
    const value = this.#take(key);
    if (typeof value === 'string' && value.length <= charsMax && isPlain(value)) return value;
    this.#expected(
      key,
      `a text of at most ${charsMax} characters without control characters`,
      value,
    );
    return '';
  }

  textOrNull(key: string, charsMax: number): string | null {
    return this.#isNull(key) ? null : this.text(key, charsMax);
  }

  texts(key: string, {max, charsMax}: {max: number; charsMax: number}): readonly string[] {
    const value = this.#take(key);
    const isText = (one: unknown): one is string =>
      typeof one === 'string' && one.length <= charsMax && isPlain(one);
    if (Array.isArray(value) && value.length <= max && value.every(isText)) return value;
    const what = `a list of at most ${max} texts, each with at most ${charsMax} characters`;
    this.#expected(key, what, value);
    return [];
  }

  /** Reads the name of a node or service. */
  name(key: string): string {
    const value = this.#take(key);
    if (typeof value === 'string' && isName(value)) return value;
    this.#expected(key, 'a name', value);
    return '';
  }

  nameOrNull(key: string): string | null {
    return this.#isNull(key) ? null : this.name(key);
  }

  flag(key: string): boolean {
    const value = this.#take(key);
    if (typeof value === 'boolean') return value;
    this.#expected(key, 'true or false', value);
    return false;
  }

  flagOrNull(key: string): boolean | null {
    return this.#isNull(key) ? null : this.flag(key);
  }

  /** Reads a whole number from `low` to `high`. */
  count(key: string, low: number, high: number): number {
    const value = this.#take(key);
    const fits = typeof value === 'number' && Number.isSafeInteger(value);
    if (fits && value >= low && value <= high) return value;
    this.#expected(key, `a whole number from ${low} to ${high}`, value);
    return low;
  }

  /** Reads a whole number from 0 to `high`, or null. */
  countOrNull(key: string, high: number): number | null {
    return this.#isNull(key) ? null : this.count(key, 0, high);
  }

  choice<Word extends string>(key: string, words: readonly Word[]): Word {
    const value = this.#take(key);
    const found = words.find((word) => word === value);
    if (found === undefined) this.#expected(key, `one of ${words.join(', ')}`, value);
    return found ?? words[0]!;
  }

  /**
   * Reads a field that is itself an object. An error inside that object also counts as an error of
   * this reader.
   */
  nested<Value>(key: string, read: (fields: FieldReader) => Value): Value {
    const fields = new FieldReader(this.#take(key), `${this.#where}.${key}`);
    const value = read(fields);
    if (fields.error !== null) this.#error ??= fields.error;
    return value;
  }

  nestedOrNull<Value>(key: string, read: (fields: FieldReader) => Value): Value | null {
    return this.#isNull(key) ? null : this.nested(key, read);
  }

  #isNull(key: string): boolean {
    this.#read.add(key);
    return Object.hasOwn(this.#fields, key) && this.#fields[key] === null;
  }

  #take(key: string): unknown {
    this.#read.add(key);
    return Object.hasOwn(this.#fields, key) ? this.#fields[key] : undefined;
  }

  #expected(key: string, what: string, value: unknown): void {
    this.fail(`${key}: expected ${what}, found ${show(value)}`);
  }
}

/**
 * Describes a value in an error message. Lists and objects are not written out, because they may be
 * deeply nested.
 */
export function show(value: unknown): string {
  if (value === undefined) return 'nothing';
  if (Array.isArray(value)) return 'a list';
  if (typeof value === 'object' && value !== null) return 'an object';
  return JSON.stringify(value).slice(0, 40);
}

/**
 * True if the text has no control characters, which could manipulate the terminal that prints it.
 */
function isPlain(text: string): boolean {
  // oxlint-disable-next-line no-control-regex -- this pattern must find control characters
  return !/[\u0000-\u001f\u007f-\u009f]/.test(text);
}
