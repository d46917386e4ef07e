/** Turns parsed settings into JSON and back. Plain JSON would lose maps, sets and `Infinity`. */

interface Tagged {
  readonly $map?: readonly [unknown, unknown][];
  readonly $set?: readonly unknown[];
  readonly $number?: string;
}

/** `without` names keys that are left out, at any depth. */
export function asText(settings: unknown, without: Pick<Set<string>, 'has'> = new Set()): string {
  return JSON.stringify(settings, (key, value: unknown) => {
    if (without.has(key)) return undefined;
    if (value instanceof Map) return {$map: [...value]};
    if (value instanceof Set) return {$set: [...value]};
    return typeof value === 'number' && !Number.isFinite(value) ? {$number: `${value}`} : value;
  });
}

/** Reads what `asText` has written. Throws if it is no JSON. */
export function fromText(text: string): unknown {
  return JSON.parse(text, (_key, value: Tagged | null) => {
    if (value?.$map !== undefined) return new Map(value.$map);
    if (value?.$set !== undefined) return new Set(value.$set);
    return value?.$number === undefined ? value : Number(value.$number);
  });
}
