/** Lets the compiler compare a schema with the type of its data. */

import type {z} from 'zod';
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

/**
 * Ties a schema to the type `View`. A call compiles only if the schema and the type allow exactly
 * the same values.
 */
export function of<View>() {
  return <Schema extends z.ZodType<Json<View>>>(
    schema: Json<View> extends z.output<Schema> ? Schema : never,
  ): Schema => schema;
}
