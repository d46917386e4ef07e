/** The parts of a schema, and how the compiler compares one with the type of its data. */

import {z} from 'zod';
import type {DiskId, LinkId, NodeName, ResourceId, ServiceName} from '../../base/common/ids.ts';

type Name = DiskId | LinkId | NodeName | ResourceId | ServiceName;

/**
 * The type that a value has after a round trip through JSON: branded names become plain strings,
 * and `readonly` is dropped.
 */
type Json<Value> = Value extends Name
  ? string
  : Value extends readonly (infer Item)[]
    ? Json<Item>[]
    : Value extends object
      ? {-readonly [Key in keyof Value]: Json<Value[Key]>}
      : Value;

/** With each optional key present. Otherwise a type would pass for one that has more of them. */
type Whole<Value> = Value extends object ? {[Key in keyof Value]-?: Whole<Value[Key]>} : Value;

/**
 * Ties a schema to the type `View`. A call compiles only if the schema and the type have the same
 * keys, and allow exactly the same values.
 */
export function of<View>() {
  return <Schema extends z.ZodType<Json<View>>>(
    schema: [Json<View>, Whole<z.output<Schema>>] extends [z.output<Schema>, Whole<Json<View>>]
      ? Schema
      : never,
  ): Schema => schema;
}

/** The same for the outer keys alone, where the type says less about the values than the schema. */
export function withKeysOf<View>() {
  return <Schema extends z.ZodType>(
    schema: [keyof View, keyof z.output<Schema>] extends [keyof z.output<Schema>, keyof View]
      ? Schema
      : never,
  ): Schema => schema;
}

type Rows = Readonly<Record<string, readonly [value: z.ZodType, meaning: string]>>;

/** An object in which each key has its meaning, for the manual and for `conf/openapi.json`. */
export function keys<const Given extends Rows>(rows: Given) {
  const shape = Object.entries(rows).map(([key, [value, meaning]]) => [
    key,
    value.describe(meaning),
  ]);
  return z.strictObject(
    Object.fromEntries(shape) as {-readonly [Key in keyof Given]: Given[Key][0]},
  );
}

export const text = z.string();
export const texts = z.array(text);
export const flag = z.boolean();
export const count = z.int();
export const ms = z.number();
export const instant = text.meta({format: 'date-time'});
export const onlyTrue = z.literal(true).exactOptional();
export const anything = z.record(text, z.unknown());
