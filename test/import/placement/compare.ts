/** Decides whether the report of an import names each difference between two placements. */

import type {Difference, Imported} from '../../../src/tools/import/types.ts';

/** The nodes of each primitive that runs. `ID:primary` has the node where it is promoted. */
export type Places = ReadonlyMap<string, readonly string[]>;

export interface Failure {
  readonly id: string;
  readonly node: string;
  readonly kind: 'exit code' | 'timeout';
}

export interface Aftermath {
  readonly places: Places;
  /** The primitives that were stopped or demoted on the way. */
  readonly stopped: ReadonlySet<string>;
}

export const resourceOf = (key: string): string => key.split(':')[0]!;

export function placesOf(found: readonly (readonly [key: string, node: string])[]): Places {
  const places = new Map<string, readonly string[]>();
  for (const [key, node] of found) places.set(key, [...(places.get(key) ?? []), node].sort());
  return places;
}

/** Only what an operator can read in a line counts. A general rule names only its nodes. */
export function toldIn({notes}: Imported): readonly Difference[] {
  return notes.flatMap(({text, difference}) => {
    if (difference === undefined) return [];
    const {resources, nodes = [], through = [], isGeneral = false} = difference;
    const words = text.split(/\W+/);
    const named = isGeneral ? nodes : [...resources, ...nodes, ...through];
    return named.every((one) => words.includes(one)) ? [difference] : [];
  });
}

export interface Comparison {
  readonly same: number;
  readonly named: number;
  readonly faults: readonly string[];
}

/** A line only counts for the resources that it names, and for the kind of change that it says. */
export function compare(theirs: Places, ours: Places, told: readonly Difference[]): Comparison {
  const keys = [...new Set([...theirs.keys(), ...ours.keys()])];
  const changed = keys.filter((key) => theirs.get(key)?.join() !== ours.get(key)?.join());
  const named = new Set<string>();
  const covers = (key: string, {resources, effect, nodes, through}: Difference): boolean => {
    if (!resources.includes(resourceOf(key)) || effect === 'failure') return false;
    if (through !== undefined && ![...named].some((one) => through.includes(resourceOf(one))))
      return false;
    const [before, after] = [theirs.get(key) ?? [], ours.get(key) ?? []];
    const left = before.filter((node) => !after.includes(node));
    const come = after.filter((node) => !before.includes(node));
    const isNamed = (node: string): boolean => nodes?.includes(node) ?? true;
    if (effect === 'fewer') return come.length <= left.length && left.every(isNamed);
    return effect === 'any' || (come.length === left.length && [...left, ...come].every(isNamed));
  };
  for (let size = -1; size < named.size;) {
    size = named.size;
    for (const key of changed) if (told.some((one) => covers(key, one))) named.add(key);
  }
  const on = (places: Places, key: string): string => places.get(key)?.join(' ') ?? 'nowhere';
  const faults = changed
    .filter((key) => !named.has(key))
    .map((key) => `${key}: Pacemaker ${on(theirs, key)}, ha ${on(ours, key)}`);
  return {same: keys.length - changed.length, named: named.size, faults};
}
