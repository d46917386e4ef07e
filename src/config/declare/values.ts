/** The values of one section for one node. The `read` function of each resource type gets them. */

import type {KeyTable, KeyValue, ValueOrDefault} from '../read/key-spec.ts';
import type {Section} from '../section/section.ts';
import type {Place} from '../findings/place.ts';

export interface Values<Keys extends KeyTable> {
  /** The name of the section, such as `ip#0`. */
  readonly name: string;
  readonly place: Place;
  /** Returns the value of a key, or its default if it is missing, or invalid and reported. */
  get<Key extends keyof Keys & string>(key: Key): ValueOrDefault<Keys[Key]>;
  /** Like `get`, but returns null instead of the default. */
  written<Key extends keyof Keys & string>(key: Key): KeyValue<Keys[Key]> | null;
  /** True if the key was written, even if its value was invalid. */
  has(key: keyof Keys & string): boolean;
  /** The position of the key, or of the section if the key was not written. */
  placeOf(key: keyof Keys & string): Place;
  /** Returns the values of the same section as they apply to another node. */
  on(node: string): Values<Keys>;
}

export function valuesOn<Keys extends KeyTable>(
  name: string,
  section: Section<Keys>,
  node: string,
): Values<Keys> {
  return {
    name,
    place: section.place,
    get: (key) => section.get(key, node),
    written: (key) => section.written(key, node),
    has: (key) => section.has(key, node),
    placeOf: (key) => section.placeOf(key, node),
    on: (other) => valuesOn(name, section, other),
  };
}
